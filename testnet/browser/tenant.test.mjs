// Home, Energy and Bills on the reference park, against its independently calculated bills.
// December is closed. January's readings arrived after initial settlement, so it is a draft.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { before, test } from "node:test";
import { check } from "./browser.mjs";
import { cli, HOME, json, PHONE, signIn, url } from "./reference.mjs";

const CORRECT = JSON.parse(readFileSync(join(HOME, "correct-bills.json"), "utf8"));
const [DECEMBER, JANUARY] = ["2026-12", "2027-01"];
const correct = (name, month) => CORRECT.find((it) => it.name === name && it.month === month);
const sum = (values) => values.reduce((left, right) => left + right, 0);
const total = ({ lines }) => sum(lines.map((line) => line[3])) / 1e9;
const numbers = (text) =>
  text
    .replaceAll(",", "")
    .match(/-?\d+(\.\d+)?/g)
    .map(Number);
const texts = (page, selector) => page.locator(selector).allInnerTexts();
const number = async (page, selector) => numbers(await page.innerText(selector))[0];
const address = (name, path = "") => `${url}/participants/${correct(name, DECEMBER).id}${path}`;
const tenant = (name, settings) =>
  signIn(`tenant-${correct(name, DECEMBER).id}`, {
    ...PHONE,
    reducedMotion: "reduce",
    ...settings,
  });

function near(found, expected, tolerance, label = "") {
  assert.ok(Math.abs(found - expected) <= tolerance, `${label}: ${found}, not ${expected}`);
}

async function download(page, target) {
  for (;;) {
    const response = await page.request.get(target);
    if (response.status() === 202) continue;
    assert.equal(response.status(), 200, target);
    return response.text();
  }
}

/** The link and cells of some rows of a page, which is parsed but not rendered. */
async function rows(page, target, selector, cells) {
  const read = ([html, selector, cells]) => {
    const found = new DOMParser().parseFromString(html, "text/html").querySelectorAll(selector);
    return [...found].map((row) => [
      row.querySelector("a")?.getAttribute("href"),
      ...[...row.querySelectorAll(cells)].map((cell) => cell.textContent),
    ]);
  };
  return page.evaluate(read, [await download(page, target), selector, cells]);
}

async function csv(page, name, period) {
  const text = await download(page, address(name, `/energy?period=${period}&format=csv`));
  const [header, ...lines] = text
    .trim()
    .split("\r\n")
    .map((line) => line.split(","));
  return Object.fromEntries(header.map((key, at) => [key, lines.map((it) => Number(it[at]))]));
}

// This waits for the first draft.
before(() => cli("treasurer", "billing", "draft"));

test("every bill line, its formula and its days equal the independent calculation", async () => {
  const page = await signIn("treasurer");
  assert.equal(CORRECT.length, 19);
  for (const { name, id, month, lines } of CORRECT) {
    const bill = address(name, `/bills/${month}`);
    const shown = await rows(page, bill, "#lines li", ".soft, .number");
    assert.equal(shown.length, lines.length, `${name} ${month}`);
    for (const [kind, price, wh, nano] of lines) {
      const detail = ["demand", "fee"].includes(kind) ? id : price;
      const link = `?line=${kind}${detail ? `.${detail}` : ""}`;
      const [, formula, amount] = shown.find(([href]) => href === link);
      const label = `${name} ${month} ${kind} ${formula}`;
      near(numbers(amount)[0], nano / 1e9, 0.0101, label);
      const [quantity, rate, days = 1, whole = formula.includes("%") ? 100 : 1] = numbers(formula);
      const rounding = formula.includes("≈") ? quantity * 0.00005 : 0;
      near(
        Math.abs((quantity * rate * days) / whole),
        Math.abs(nano) / 1e9,
        0.02 + rounding,
        label,
      );
      if (!wh) continue;
      const parts = await rows(page, bill + link, "#basis tbody tr", ".number");
      near(numbers(parts.pop()[3])[0], nano / 1e9, 0.0101, label);
      near(sum(parts.map((day) => numbers(day[1])[0])), wh / 1000, 1e-6, label);
    }
  }
});

test("months and years show the true energy and peak of every kind of tenant", async () => {
  const page = await signIn("treasurer");
  for (const { name, month, net } of CORRECT) {
    const [days, year] = [await csv(page, name, month), await csv(page, name, month.slice(0, 4))];
    for (const [columns, sign] of [
      [["from_park_kwh", "from_grid_kwh", "to_battery_kwh"], 1],
      [["sold_park_kwh", "sold_grid_kwh"], -1],
    ]) {
      const expected = sum(net.map((wh) => Math.max(0, sign * wh))) / 1000;
      near(sum(columns.flatMap((it) => days[it])), expected, 1e-6, `${name} ${month}`);
      near(sum(columns.map((it) => year[it][0])), expected, 1e-6, `${name}, year of ${month}`);
    }
    near(year.generated_kwh[0], name === "investor" ? -sum(net) / 1000 : 0, 1e-6, name);
    near(year.peak_demand_kw[0], Math.max(0, ...net) / 250, 1e-6, name);
    assert.equal(year.estimated_intervals[0], name === "bakery" ? net.length : 0, name);
  }
});

test("the account on a bill in credit adds up as it reads", async () => {
  const page = await tenant("investor");
  await page.goto(address("investor", `/bills/${DECEMBER}?format=print`));
  const account = page.locator("table", { hasText: "Brought forward" }).locator("tbody tr");
  const lines = await account.allInnerTexts();
  const amounts = lines.map((line) => numbers(line).at(-1));
  assert.match(lines.at(-2), /Plus this bill's credit/);
  near(amounts.at(-2), -total(correct("investor", DECEMBER)), 0.011);
  near(sum(amounts.slice(0, -1)), amounts.at(-1), 0.011);
});

test("a tenant taps from a bill down to the register readings, and prints the bill", async () => {
  const page = await tenant("cold-store");
  await page.tap(".tabs a[href$='/bills']");
  await page.waitForSelector(`a[href$='${DECEMBER}'] .badge.good`);
  const bill = correct("cold-store", DECEMBER);
  near(await number(page, "#payments li:last-child b"), total(bill), 0.06);
  await check(page, "bills");
  await page.tap(`a[href$='${DECEMBER}']`);
  await page.waitForURL(/bills\/2026/);
  await check(page, "bill");
  // Noon is in the flat band, which has the lower contract price.
  const contract = bill.lines.filter(([kind]) => kind === "supply_bought");
  await page.tap(`a[href='?line=supply_bought.${Math.min(...contract.map((it) => it[1]))}']`);
  await page.tap("a[href$='day=2026-12-25']");
  await page.waitForURL(/day=/);
  await check(page, "bill-line");
  await page.tap("#basis a:text('12:00')");
  const [opening, closing, ratio] = numbers(await page.innerText(".meters li .soft"));
  near((closing - opening) * ratio, bill.net[48] / 1000, 1e-6);
  await check(page, "interval");

  await page.goto(address("cold-store", `/bills/${DECEMBER}?line=demand.${bill.id}`));
  await page.tap("#basis a");
  assert.equal(await number(page, ".meters li b"), Math.max(...bill.net) / 1000);

  await page.goto(address("cold-store", `?month=${DECEMBER}&bill=1`));
  await check(page, "bill-sheet");
  const pdf = (await page.pdf({ preferCSSPageSize: true })).toString("latin1");
  assert.equal(pdf.match(/\/MediaBox \[0 0 59\d\S* 84\d/g).length, 1, "one portrait A4 page");
  const file = await download(page, address("cold-store", `/bills/${DECEMBER}?format=csv`));
  assert.equal(
    file.trim(),
    cli(`tenant-${bill.id}`, "bill", "--month", DECEMBER, "--format", "csv"),
  );
});

test("Home shows arrears, how to pay, and the month's cost with its demand charge", async () => {
  const page = await tenant("parent", { locale: "zh-CN", colorScheme: "dark" });
  const { id } = correct("parent", DECEMBER);
  assert.match(await page.innerText("#account .notice.bad b"), /逾期/);
  await page.tap(".pay summary");
  assert.deepEqual((await texts(page, ".pay dd bdi")).slice(2), [
    "6222000000000000",
    (await number(page, "#account .amount")).toFixed(2),
    `202612-000${id}`,
  ]);
  const { bills } = json("treasurer", "billing", "draft", "--month", "2027-02");
  const draft = bills.find((it) => it.participant === id);
  await page.reload();
  assert.equal(await number(page, "#cost .amount"), draft.total / 1e9);
  await page.click("#cost summary");
  assert.equal(
    await number(page, "#cost dd >> nth=1"),
    draft.lines.find((it) => it.kind === "demand").amount / 1e9,
  );
  const billed = total(correct("parent", DECEMBER)) + total(correct("parent", JANUARY));
  near(await number(page, "#account .amount"), total(correct("parent", DECEMBER)), 0.06);
  near(await number(page, "#account .facts dd >> nth=1"), -billed - draft.total / 1e9, 0.12);
  await check(page, "home-zh-dark");
});

test("charts show values on touch, hover and keyboard, and hatch estimates", async () => {
  // Only the office sees the estimated curve of a hand-read meter.
  const page = await signIn("treasurer", PHONE);
  await page.goto(address("bakery", `?month=${JANUARY}`));
  assert.equal(await page.getAttribute("rect.estimate", "width"), "100.00%");
  const { net, lines } = correct("bakery", JANUARY);
  const [, , sharpWh] = lines.toSorted((left, right) => right[1] - left[1])[0];
  near(await number(page, "#bands .sharp b"), sharpWh / 1000, 0.051);
  const stacked = async () => sum((await texts(page, ".tip .bars b")).flatMap(numbers));
  await page.tap(".canvas");
  near(await stacked(), sum(net.slice(15 * 96, 16 * 96)) / 1000, 0.011);
  await check(page, "energy-month");
  await page.tap(".tip a");
  await page.waitForURL(/period=2027-01-16/);

  await page.hover(".canvas", { position: { x: 1, y: 50 } });
  assert.equal(await stacked(), 72);
  // The tallest bar ends at 72 on the labeled axis.
  const top = Math.max(...(await page.locator("text.y").allTextContents()).flatMap(numbers));
  const [canvas, bars] = await Promise.all(
    [".canvas", "path.bars.grid"].map((it) => page.locator(it).boundingBox()),
  );
  near((bars.height / canvas.height) * top, 72, 0.2);
  await page.focus(".canvas");
  for (const key of ["End", ...Array(8).fill("ArrowLeft")]) await page.keyboard.press(key);
  assert.equal(await stacked(), 24);
  await page.keyboard.press("Enter");
  await page.waitForURL(/intervals/);
  assert.equal(await page.innerText("h1"), "21:45–22:00");
});

test("periods outside a tenancy are empty, and invalid ones are rejected", async () => {
  const page = await tenant("successor");
  assert.deepEqual((await csv(page, "successor", "2026-12-27")).used_kwh, []);
  for (const [path, status] of [
    ["/days/2026-12-28", 200],
    ["/energy?period=9997", 200],
    ["/bills/1972-01", 200],
    ["/energy?period=2027-02-30", 400],
    ["/intervals/18446744073709551615", 404],
    [`/bills/${DECEMBER}?line=feed_in`, 404],
    ["/bills?note=1", 404],
  ]) {
    assert.equal((await page.request.get(address("successor", path))).status(), status, path);
  }
});
