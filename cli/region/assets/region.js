// The dashboard. Its selection lives in the address, so that every view can be linked to.
// page.rs joins the modules by dropping the imports, which must each fit on one line.

import { figuresOf, fill, findings, format, parks, region, text, totalOf } from "./data.js";
import { action, byId, download, metric, paged, put, segment, table, tag } from "./elements.js";

/** @import { Amounts, Finding, Park, Value } from "./data.js" */

const CONTROLS = ["period", "district", "search", "show", "sort"];
const SOURCES = [text.metered, text.declared, text.missing];
/** The first five `Amounts`. */
const HEADS = [text.generation, text.share, text.emissions, text.corrections, text.estimated];
const FORMATS = [format.energy, format.percent, format.mass, format.count, format.percent];
const INDICATORS = [
  { label: text.intensity, target: text.intensityTarget, shown: format.intensity },
  { label: text.clean, target: text.cleanTarget, shown: format.percent },
];
const dialog = /** @type {HTMLDialogElement} */ (byId("detail"));
const collator = new Intl.Collator(document.documentElement.lang, { numeric: true });
const phone = matchMedia("(max-width: 40rem)");

/** @type {Record<string, string>} */
const view = {};
const year = () => view.period.slice(0, 4);
const isInDistrict = (/** @type {Park} */ park) =>
  !view.district || park.district === view.district;
const control = (/** @type {string} */ id) => /** @type {HTMLInputElement} */ (byId(id));
const parkLink = (/** @type {Park} */ park) => action(park.name, () => select({ park: park.id }));

/** @param {Record<string, string>} changes */
function select(changes) {
  const given = Object.entries({ ...view, ...changes }).filter(([, value]) => value);
  const isTyping = Object.keys(changes).join() === "search";
  history[isTyping ? "replaceState" : "pushState"](null, "", `#${new URLSearchParams(given)}`);
  render();
}

/** Goes to the list of parks and their roots. @param {Record<string, string>} changes */
function listParks(changes) {
  select({ search: "", show: "counted", ...changes });
  byId("by-park").focus({ preventScroll: true });
  byId("by-park").scrollIntoView();
}

/** @param {number} counted @param {number} of @param {Value} estimated */
function coverage(counted, of, estimated, changes = {}) {
  const link = action(fill(text.covered, counted, of), () => listParks(changes));
  return tag(
    "p.coverage",
    link,
    counted > 0 && tag("span", fill(text.isEstimated, format.percent(estimated))),
  );
}

/** @param {Amounts} amounts @param {() => Node | null} footer */
function headline(amounts, footer) {
  const [exported, consumed, imported, notes, reversed, withheld, isMeasured] =
    amounts?.slice(HEADS.length) ?? [];
  const details = [
    fill(text.exported, format.energy(exported)),
    fill(text.consumed, format.energy(consumed)),
    imported === null
      ? text.unknown
      : fill(isMeasured ? text.imported : text.importEstimated, format.energy(imported)),
    fill(text.notes, format.count(notes)),
  ];
  const cards = details.map((detail, at) =>
    metric(HEADS[at], FORMATS[at](amounts?.[at]), amounts && tag("p.note", detail), footer()),
  );
  return [
    tag("div.headline", cards),
    amounts && tag("p.note", text.restated),
    Number(withheld) > 0 && tag("p.note", fill(text.withheld, format.energy(withheld))),
    Number(reversed) > 0 && tag("p.note", fill(text.reversed, format.energy(reversed))),
  ];
}

/** Formats rows, each column in the unit of its smallest nonzero value. @param {Amounts[]} rows */
function cellsOf(rows) {
  const scales = HEADS.map((_, at) => {
    const values = rows.map((row) => row?.[at] ?? 0).filter(Boolean);
    return values.length ? 10 * Math.min(...values) : 0;
  });
  return rows.map((row) => FORMATS.map((shown, at) => shown(row?.[at], scales[at])));
}

function renderTotals() {
  const { amounts, counted, of, excluded, provisional, partial } = totalOf(
    view.district,
    view.period,
  );
  const reasons = Object.entries(excluded).map(
    ([code, count]) => `${region.reasons[code]} (${format.count(count)})`,
  );
  put(
    "totals",
    headline(amounts, () => coverage(counted, of, amounts?.[4])),
    tag(
      "p.caveats",
      counted > 0 &&
        tag("span", provisional ? fill(text.provisionalParks, provisional) : text.final),
      partial > 0 && tag("span", fill(text.partialParks, partial)),
      counted < of &&
        action(fill(text.leftOut, reasons.join(", ")), () => listParks({ show: "excluded" })),
    ),
  );
  const partition = view.period === year() ? "indicators/year" : "months/month";
  put(
    "download",
    download(`${view.period} (Parquet)`, `${partition}=${view.period}/part-0.parquet`),
  );
}

/** @param {Park[]} members */
function renderStatuses(members) {
  const present = region.statuses
    .map((status) => ({
      ...status,
      count: members.filter((park) => park.status === status).length,
    }))
    .filter(({ count }) => count > 0)
    .reverse();
  const rows = present.map(({ code, label, tone, count }) =>
    action(
      [tag(`i.${tone}`), tag("span", label), tag("b", format.count(count))],
      () => listParks({ show: code }),
      "button",
    ),
  );
  put(
    "statuses",
    tag(
      "div.bar",
      present.map(({ tone, count }) => segment(tone, count)),
    ),
    tag("div.legend", rows),
  );
}

function renderTrend() {
  const months = region.periods.filter((period) => period.startsWith(`${year()}-`)).reverse();
  const consumed = (/** @type {string} */ month) => totalOf(view.district, month).amounts?.[6];
  const peak = Math.max(1, ...months.map((month) => consumed(month) ?? 0));
  const row = (/** @type {string} */ period) => {
    const { amounts, counted, of } = totalOf(view.district, period);
    const bar = tag(
      "div.bar",
      amounts && [segment("good", amounts[1] ?? 0), segment("other", 10_000 - (amounts[1] ?? 0))],
    );
    bar.style.width = `${(100 * (consumed(period) ?? 0)) / peak}%`;
    const basis = coverage(counted, of, amounts?.[4], { period });
    if (!region.detailed.includes(period)) {
      basis.firstChild?.replaceWith(
        download(fill(text.covered, counted, of), `months/month=${period}/part-0.parquet`),
      );
    }
    return tag(
      "li",
      tag("span", period),
      bar,
      tag("b", format.percent(amounts?.[1])),
      basis,
      tag("span.note", format.energy(consumed(period), peak)),
    );
  };
  put(
    "trend",
    paged(months, 6, (page) => tag("ul.trend", page.map(row))),
  );
}

/** @param {string} outcome */
function outcomeBadge(outcome, suffix = "") {
  const tone = { met: "good", not_met: "warn", double_claim: "bad" }[outcome] ?? "unknown";
  return tag(`span.badge.${tone}`, region.outcomes[outcome] + suffix);
}

/** @param {Park[]} members */
function renderIndicators(members) {
  const { amounts, counted, of, electricity, complete } = totalOf(view.district, year());
  const known = members
    .map((park) => figuresOf(park, year()).indicators)
    .filter((it) => it !== null);
  const cards = INDICATORS.map(({ label, target, shown }, at) => {
    const results = Object.keys(region.outcomes).map((outcome) => {
      const count = known.filter(([, , outcomes]) => outcomes[at] === outcome).length;
      return count > 0 && outcomeBadge(outcome, ` · ${format.count(count)}`);
    });
    return metric(
      label,
      shown(complete?.[0]?.[at]),
      tag("p.note", target),
      tag("p.badges", results),
    );
  });
  const rows = region.inputs.map((input, at) => [
    input,
    ...SOURCES.map((_, source) =>
      format.count(known.filter(([, , , sources]) => sources[at] === source).length),
    ),
  ]);
  const alone = INDICATORS.map(({ shown }, at) => shown(electricity?.[at])).join(" · ");
  const basis = coverage(counted, of, amounts?.[4], { period: year() });
  basis.prepend(tag("span", fill(text.electricityOnly, alone)));
  put("year", year());
  put(
    "indicators",
    tag("div.pair", cards),
    coverage(complete?.[1] ?? 0, of, complete?.[2], { show: "indicators", period: year() }),
    electricity && basis,
    known.length > 0 && table("table", [text.input, ...SOURCES], rows),
  );
}

/** @param {Finding[]} listed */
function findingList(listed) {
  const item = (/** @type {Finding} */ [label, isLead, members, days]) =>
    tag(
      "li",
      tag(`span.badge.${isLead ? "unknown" : "bad"}`, label),
      tag("span.note", [...new Set(days)].join(" – ")),
      tag(
        "div",
        paged(members, 6, (page) =>
          tag(
            "p.names",
            page.map((index) => parkLink(parks[index])),
          ),
        ),
      ),
    );
  return paged(listed, 4, (page) => tag("ul.findings", page.map(item)));
}

function renderFindings() {
  const listed = findings.filter(([, , members]) => members.some((at) => isInDistrict(parks[at])));
  put("findings", listed.length ? findingList(listed) : tag("p.empty", text.noClaims));
}

function renderDistricts() {
  byId("by-district").hidden = Boolean(view.district) || region.districts.length < 2;
  const list = (/** @type {string[]} */ names) => {
    const totals = names.map((name) => totalOf(name, view.period));
    const rows = cellsOf(totals.map((total) => total.amounts)).map((cells, at) => {
      const [district, { counted, of }] = [names[at], totals[at]];
      const open = () => {
        select({ district });
        control("district").focus();
      };
      return [
        action(district, open),
        action(fill(text.covered, counted, of), () => listParks({ district })),
        ...cells,
      ];
    });
    return table("table.cards", [text.district, text.coverage, ...HEADS], rows);
  };
  put(
    "districts",
    paged([...region.districts].sort(collator.compare), phone.matches ? 4 : 10, list),
  );
}

/** @param {Park} park */
function badges({ status, claims }) {
  return tag(
    "span.badges",
    tag(`span.badge.${status.tone}`, status.label),
    claims > 0 && outcomeBadge("double_claim"),
  );
}

/** Why a park is not fully counted. @param {Park} park @param {string} period */
function exclusionOf(park, period) {
  const { counted, excluded } = figuresOf(park, period);
  return excluded && fill(counted ? text.partlyLeftOut : text.leftOut, region.reasons[excluded]);
}

/** @param {Park} park */
function matchesFilter(park) {
  const { counted, excluded, indicators } = figuresOf(
    park,
    view.show === "indicators" ? year() : view.period,
  );
  const groups = {
    "": true,
    counted,
    excluded,
    claims: park.claims,
    indicators: indicators?.[0] && !excluded,
  };
  return { ...groups, [park.status.code]: true }[view.show];
}

function renderParks() {
  const search = view.search.trim().toLowerCase();
  const listed = parks.filter(
    (park) =>
      isInDistrict(park) &&
      matchesFilter(park) &&
      `${park.name} ${park.id}`.toLowerCase().includes(search),
  );
  const amountsOf = (/** @type {Park} */ park) => figuresOf(park, view.period).amounts;
  const severity = (/** @type {Park} */ park) =>
    park.claims && park.status.tone !== "bad" ? 1.5 : park.rank;
  const keys = parks.map((park) =>
    view.sort ? -(amountsOf(park)?.[Number(view.sort)] ?? -1) : severity(park),
  );
  listed.sort((a, b) =>
    view.sort === "name" ? collator.compare(a.name, b.name) : keys[a.index] - keys[b.index],
  );
  const list = (/** @type {Park[]} */ page) => {
    const rows = cellsOf(page.map(amountsOf)).map((cells, at) => {
      const park = page[at];
      const note = [park.district, exclusionOf(park, view.period)].filter(Boolean).join(" · ");
      const root =
        park.root && action(tag("code", park.root.slice(0, 8)), () => select({ park: park.id }));
      return [[parkLink(park), tag("p.note", note)], badges(park), ...cells, root ?? "–"];
    });
    return table("table.cards", [text.park, text.status, ...HEADS, text.root], rows);
  };
  put(
    "parks",
    listed.length ? paged(listed, phone.matches ? 8 : 15, list) : tag("p.empty", text.noMatch),
  );
}

/** @param {Park} park */
function parkIndicators(park) {
  const { indicators } = figuresOf(park, year());
  if (!indicators) return null;
  const [all, electricity, outcomes, sources, gap] = indicators;
  const cards = INDICATORS.map(({ label, target, shown }, at) =>
    metric(
      label,
      shown(all?.[at]),
      tag("p.note", fill(text.electricityOnly, shown(electricity?.[at]))),
      tag("p.note", target),
      tag("p.badges", outcomeBadge(outcomes[at])),
    ),
  );
  const inputs = sources.flatMap((source, at) => [
    tag("dt", region.inputs[at]),
    tag("dd", tag(`span.badge.${["good", "info", "warn"][source]}`, SOURCES[source])),
  ]);
  const names = [text.ownSolar, text.boughtGreen, text.otherPower];
  const parts = (gap ?? []).flatMap((wh, at) => [
    tag("dt", names[at]),
    tag("dd", format.energy(wh)),
  ]);
  const heading = tag("h3", `${text.zeroCarbon} · ${year()}`);
  return [heading, tag("div.pair", cards), tag("dl", [...parts, ...inputs])];
}

function renderDetail() {
  const park = parks.find(({ id }) => id === view.park);
  if (!park) return dialog.close();
  const stage = (/** @type {string} */ period) =>
    figuresOf(park, period).final ? text.final : text.provisional;
  const { amounts } = figuresOf(park, view.period);
  const months = region.detailed.filter(
    (period) => period.startsWith(`${year()}-`) && figuresOf(park, period).excluded !== "no_data",
  );
  const rows = cellsOf(months.map((month) => figuresOf(park, month).amounts)).map((cells, at) => [
    months[at],
    tag("span.note", exclusionOf(park, months[at]) ?? stage(months[at])),
    ...cells,
  ]);
  const facts = [
    [text.until, park.until ?? "–"],
    [text.size, format.count(park.size)],
    [text.root, tag("code", park.root ?? "–")],
  ];
  const caveats = [
    amounts && stage(view.period),
    amounts && fill(text.isEstimated, format.percent(amounts[4])),
    exclusionOf(park, view.period),
  ];
  put("detail-name", park.name, tag("span.note", `${park.district} · ${park.id}`));
  put(
    "detail-body",
    tag("p", badges(park), " ", park.status.meaning),
    findingList(findings.filter(([, , members]) => members.includes(park.index))),
    tag("h3", view.period),
    tag("p.note", caveats.filter(Boolean).join(" · ")),
    amounts && headline(amounts, () => null),
    tag(
      "dl",
      facts.flatMap(([name, value]) => [tag("dt", name), tag("dd", value)]),
    ),
    park.isSigned && download(text.checkpoint, `heads/${park.id}.checkpoint`),
    parkIndicators(park),
    !park.excluded &&
      rows.length > 0 &&
      table("table.cards", [text.period, text.status, ...HEADS], rows),
  );
  if (!dialog.open) dialog.showModal();
}

/** Redraws only what the address changes, which preserves focus and page positions. */
function render() {
  const [before, address] = [{ ...view }, new URLSearchParams(location.hash.slice(1))];
  for (const id of CONTROLS) {
    const [element, value] = [control(id), address.get(id) ?? ""];
    if (element.value !== value) element.value = value;
    if (element instanceof HTMLSelectElement && element.selectedIndex < 0)
      element.selectedIndex = 0;
    view[id] = element.value;
  }
  view.park = address.get("park") ?? "";
  if (view.period !== before.period || view.district !== before.district) {
    const members = parks.filter(isInDistrict);
    renderTotals();
    renderStatuses(members);
    renderTrend();
    renderIndicators(members);
    renderFindings();
    renderDistricts();
  }
  if (CONTROLS.some((id) => view[id] !== before[id])) renderParks();
  renderDetail();
  Object.assign(byId("language"), { hash: location.hash });
}

byId("sort").append(...HEADS.map((label, at) => new Option(label, String(at))));
for (const id of CONTROLS) byId(id).oninput = () => select({ [id]: control(id).value });
byId("find").onclick = () => {
  listParks({ show: "" });
  control("search").focus();
};
dialog.onclose = () => !dialog.open && view.park && select({ park: "" });
dialog.onclick = (event) => {
  if (event.target === dialog) dialog.close();
};
addEventListener("popstate", render);
render();
byId("dashboard").hidden = false;
