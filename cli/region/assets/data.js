// The data that publish/page.rs embeds, and its number formats. Totals arrive already computed.

/**
 * @typedef {number | null | undefined} Value
 * @typedef {[generatedWh: number, greenBp: Value, co2Grams: Value, corrections: number,
 *   estimatedBp: number, exportedWh: Value, consumedWh: number, importedWh: Value,
 *   notes: number, reversedWh: number, withheldWh: number,
 *   isImportMeasured: number] | null} Amounts
 * @typedef {[carbonPerEnergy: Value, cleanShare: Value] | null} Ratios
 * @typedef {[all: Ratios, electricity: Ratios, outcomes: string[], sources: number[],
 *   gapWh: number[] | null]} Indicators
 * @typedef {{ code: string, label: string, tone: string, meaning: string }} Status
 * @typedef {[label: string, isLead: boolean, parks: number[], days: string[]]} Finding
 * @typedef {(typeof parks)[number]} Park
 */

const parsed = new Map();

/** @param {string} name */
function embedded(name) {
  if (!parsed.has(name)) {
    parsed.set(name, JSON.parse(document.getElementById(`data-${name}`)?.textContent ?? "[]"));
  }
  return parsed.get(name);
}

/**
 * @type {Record<"text" | "reasons" | "outcomes", Record<string, string>> & { statuses: Status[] }
 *   & Record<"inputs" | "periods" | "detailed" | "districts", string[]>}
 */
export const region = embedded("region");
export const { text } = region;

/** @type {Finding[]} */
export const findings = embedded("findings");

/**
 * @type {[string, string, string, string, string | null, Value, string | null, string | null,
 *   boolean, number][]}
 */
const parkRows = embedded("parks");
export const parks = parkRows.map((row, index) => {
  const [id, name, district, code, excluded, size, root, until, isSigned, claims] = row;
  const rank = region.statuses.findIndex((status) => status.code === code);
  const status = region.statuses[rank];
  return { index, id, name, district, status, rank, excluded, size, root, until, isSigned, claims };
});

/** @param {Park} park @param {string} period */
export function figuresOf(park, period) {
  /** @type {[Amounts, number, number, string | null, Indicators | null]} */
  const row = embedded(`parks-${period}`)[park.index] ?? [
    null,
    0,
    0,
    park.excluded ?? "no_data",
    null,
  ];
  const [amounts, counted, final, excluded, indicators] = row;
  return { amounts, counted, final, excluded, indicators };
}

/** An empty `district` is the whole region. @param {string} district @param {string} period */
export function totalOf(district, period) {
  /**
   * @type {[Amounts, number, number, number, number, Record<string, number>, Ratios,
   *   [ratios: Ratios, parks: number, estimatedBp: number] | null]}
   */
  const row = embedded(`totals-${period}`)[region.districts.indexOf(district) + 1];
  const [amounts, counted, of, provisional, partial, excluded, electricity, complete] = row;
  return { amounts, counted, of, provisional, partial, excluded, electricity, complete };
}

/** @param {Value} value */
function decimal(value, digits = 0, unit = 1, suffix = "") {
  const options = { minimumFractionDigits: digits, maximumFractionDigits: digits };
  return typeof value === "number" ? (value / unit).toLocaleString("en", options) + suffix : "–";
}

/** Formats in the unit that suits `scale`, which a column can share. @param {string[]} units */
function scaled(units) {
  return (/** @type {Value} */ value, scale = value) => {
    const step = Math.min(units.length, Math.max(1, Math.floor(Math.log10((scale || 1) / 10) / 3)));
    return decimal(value, 1, 1000 ** step, `\u00a0${units[step - 1]}`);
  };
}

/** @type {Record<string, (value: Value, scale?: Value) => string>} */
export const format = {
  count: (value) => decimal(value),
  percent: (basisPoints) => decimal(basisPoints, 2, 100, "%"),
  intensity: (value) => decimal(value, 3, 10_000, "\u00a0t/tce"),
  energy: scaled(["kWh", "MWh", "GWh", "TWh"]),
  mass: scaled(["kg", "t", "kt", "Mt"]),
};

/** Fills in a label's placeholders. @param {string} label @param {(string | number)[]} values */
export function fill(label, ...values) {
  return label.replace(/\{(\d)\}/g, (_, at) => values[at].toLocaleString("en"));
}
