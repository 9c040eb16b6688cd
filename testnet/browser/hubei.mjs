// An ordinary park in Hubei, with invented tenants: its true quarter hours, the two papers that its
// office has each month, and the bills that the landlord calculates from them by hand.

const BANDS = ["sharp", "peak", "flat", "valley"];
const [SHARP, PEAK, FLAT, VALLEY] = [0, 1, 2, 3];
const QUARTER_MS = 900_000;
const START = Date.UTC(2026, 11, 1);
const [KVA, KVA_PRICE, FEED_IN] = [1000, 26.3, 0.4161];
export const ROOF_KW = 500;

/** The utility's prices in the order of `BANDS`. */
const PRICES = {
  "2026-12": [1.09356, 0.873305, 0.661688, 0.424158],
  "2027-01": [1.062014, 0.85309, 0.652359, 0.427049],
};

const working = (from, until) => (hour, isSunday) =>
  !isSunday && from <= hour && hour < until ? 1 : 0.07;

/** Room, name, ratio, kVA, whether it has bands, peak kW, and the share of that in an hour. */
const TENANTS = [
  ["1栋1层", "黄石精工模具有限公司", 120, 250, true, 130, working(8, 22)],
  ["2栋", "湖北鑫源注塑有限公司", 150, 315, true, 110, working(0, 24)],
  ["3栋东", "大冶宏达五金厂", 60, 125, true, 66, working(8, 17.5)],
  ["3栋西", "黄石佳美服饰有限公司", 40, 80, true, 36, working(8, 20.5)],
  ["4栋", "鄂东冷链仓储有限公司", 50, 100, true, 32, () => 1],
  ["1栋2层", "楚天包装印刷厂", 30, 63, true, 28, working(8, 17.5)],
  ["门面101", "顺达汽修", 20, 30, false, 11, working(8, 17.5)],
  ["门面102", "好再来食堂", 1, 20, false, 6, working(6, 18.5)],
];
const COMMON = ["公区", "物业办公及路灯", 15, null, true, 6, (hour) => (hour < 6 ? 1 : 0.7)];
const ROOF = ["1栋屋顶", "光伏发电", 200, null, false];
const MAIN = ["配电房", "园区总表", 1500, null, true];
const METERS = [...TENANTS, COMMON, ROOF, MAIN];

function bandOf(hour) {
  if (hour >= 16) return hour >= 18 && hour < 20 ? SHARP : PEAK;
  return hour < 6 || (hour >= 12 && hour < 14) ? VALLEY : FLAT;
}

const sum = (values) => values.reduce((all, it) => all + it, 0);
const rounded = (value) => Math.round(value * 100) / 100;

/** What each meter displays in each band at a time, and the export up to then. */
function registersAt(end) {
  const all = METERS.map((_, meter) => BANDS.map((_, band) => 200 + 97 * meter + 311 * band));
  let exported = 0;
  for (let time = START; time < end; time += QUARTER_MS) {
    const date = new Date(time);
    const hour = date.getUTCHours() + date.getUTCMinutes() / 60;
    const sky = [1, 0.45, 0.9, 0.2, 1, 0.7, 0.25, 0.9][date.getUTCDate() % 8];
    const sun = Math.max(0, Math.cos(((hour - 12.25) / 10.2) * Math.PI));
    const loads = [...TENANTS, COMMON].map((it) => (it[5] * it[6](hour, !date.getUTCDay())) / 4);
    const solar = (ROOF_KW * 0.55 * sky * sun) / 4;
    const net = sum(loads) * 1.018 + 0.55 - solar;
    exported += Math.max(0, -net);
    for (const [meter, energy] of [...loads, solar, Math.max(0, net)].entries()) {
      all[meter][bandOf(hour)] += energy / METERS[meter][2];
    }
  }
  return { displays: all.map((bands) => bands.map(rounded)), exported };
}

/** The month's utility bill as its form's fields, the tenants' bills, and the billing sheet. */
export function papers(month) {
  const [year, number] = month.split("-").map(Number);
  const [before, after] = [number - 1, number].map((it) => registersAt(Date.UTC(year, it)));
  const used = METERS.map((it, meter) =>
    BANDS.map((_, band) => (after.displays[meter][band] - before.displays[meter][band]) * it[2]),
  );
  const [common, solar, imported] = used.slice(TENANTS.length).map(sum);
  const exported = Math.round(after.exported - before.exported);

  const prices = PRICES[month];
  const cost = (bands) => sum(bands.map((it, band) => rounded(it * prices[band])));
  const energyCharge = cost(used.at(-1));
  const utility = {
    reference: `HB${year}${number}`,
    purchases: (energyCharge + KVA * KVA_PRICE - 1000).toFixed(2),
    capacity: KVA,
    basic_price: KVA_PRICE,
    power_factor: -1000,
    exported,
    exports: (exported * FEED_IN).toFixed(2),
  };
  for (const [band, name] of BANDS.entries()) {
    utility[`${name}_kwh`] = used.at(-1)[band].toFixed(0);
    utility[`${name}_price`] = prices[band];
  }

  // Common areas and losses are divided by kWh, at the utility's average price for energy.
  const ofTenants = sum(used.slice(0, TENANTS.length).map(sum));
  const shared = imported + solar - exported - ofTenants;
  const bills = TENANTS.map(([, name, , kva, hasBands], meter) => {
    const energy = hasBands ? cost(used[meter]) : sum(used[meter]) * prices[FLAT];
    const share = ((shared * sum(used[meter])) / ofTenants) * (energyCharge / imported);
    return [name, rounded(energy + kva * KVA_PRICE + share)];
  });

  const rows = METERS.map(([room, name, ratio, kva, hasBands], meter) => {
    const shown = (bands) => [rounded(sum(bands)), ...bands.map((it) => (hasBands ? it : ""))];
    const registers = [before, after].flatMap((it) => shown(it.displays[meter]));
    const price = meter < TENANTS.length && !hasBands ? prices[FLAT] : "";
    const figures = [rounded(sum(used[meter])), kva ?? "", price, bills[meter]?.[1] ?? ""];
    return [meter + 1, room, name, 420200318801 + meter, ratio, ...registers, ...figures].join(",");
  });
  const sheet = [
    `铁山科创园${year}年${number}月电表抄表记录`,
    "序号,房号,租户名称,电表编号,倍率,上月读数,,,,,本月读数,,,,,用电量(度),容量(kVA),单价(元/度),应收电费(元)",
    ",,,,,总,尖,峰,平,谷,总,尖,峰,平,谷,,,,",
    ...rows,
    `抄表人：物业部,,,抄表日期：${year}年${number}月31日`,
  ];
  return { utility, bills: Object.fromEntries(bills), sheet, common };
}
