// A clerk closes two months in Chinese, and uses a terminal only to pay the solar seller.
// `solar_park.py` states the park's facts. The tests run in order.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startPark } from "./own-park.mjs";

const { park, printed } = await startPark("solar-park");
const { check, PICTURES } = await import("./browser.mjs");
const { cli, enroll, json, PHONE, submit, url } = await import("./reference.mjs");

const [REVIEW, SAVE] = [".entry button", "[data-direct] button"];
const [BAKERY, CAFE, ROOF, FLORIST] = [1, 2, 3, 4];
const CHINESE = { locale: "zh-CN" };
let page;

const visit = (path, tab = page) => tab.goto(`${url}/office${path}`);
const count = (selector) => page.locator(selector).count();
const waiting = () => json("", "sign").map((it) => it.kind);
const notes = () => json("", "billing", "note", "list").posted.map((it) => it.note);
const yuan = (lines) => lines.reduce((sum, it) => sum + it.amount, 0) / 1e9;
const photograph = (name) =>
  PICTURES && page.screenshot({ path: `${PICTURES}/${name}.png`, fullPage: true });

async function advance(line) {
  park.stdin.write(`${line}\n`);
  await printed(/^ADVANCED/);
}

async function review(fields) {
  for (const [name, value] of Object.entries(fields)) {
    const input = page.locator(`[name="${name}"]`);
    if (value === true) await input.check();
    else if (await input.evaluate((it) => it.tagName === "SELECT")) await input.selectOption(value);
    else await input.fill(`${value}`);
  }
  await submit(page, REVIEW);
  assert.deepEqual(await page.locator("[data-problem]").allTextContents(), []);
}

/** Saves the reviewed form, and returns what the next page says happened to it. */
async function save() {
  if (await count("[name=checked]")) await page.check("[name=checked]");
  await submit(page, SAVE);
  return (await page.getAttribute("[data-saved]", "data-saved")) === "1" ? "recorded" : "waiting";
}

async function task(query, fields, picture) {
  await visit(`/tenants/task?form=${query}`);
  if (picture) await check(page, `${picture}-form`);
  await review(fields);
  if (picture) await check(page, picture);
  return save();
}

async function round(tab, time, registers) {
  await visit("/meters", tab);
  assert.equal(await tab.locator("[name$=demand]").count(), 0, "no demand is billed");
  await tab.fill("[name=at]", time);
  for (const [meter, register] of Object.entries(registers)) {
    await tab.fill(`[name="${meter}.register"]`, `${register}`);
  }
  await tab.click(".round-bar button");
  await tab.waitForSelector("[data-review]");
  // The meters are new, so their first readings count from zero.
  const firsts = tab.locator("li:has([data-doubt=opening_at_zero]) [type=checkbox]");
  for (const it of await firsts.all()) await it.check();
  await submit(tab, "[data-save-round] button");
}

/** Returns the approved bills' lines by participant. */
async function approve(month, imported, choices = {}) {
  await visit("/utility-bill");
  // The losses of a park with a roof are unknown until something states its export.
  const purchases = (0.8 * imported).toFixed(2);
  await review({ imported, exported: 1, purchases, reference: month, ...choices });
  await check(page, "sharing-utility-bill");
  assert.equal(await save(), "recorded");
  await page.waitForSelector("#approval [data-direct]");
  for (const it of await page.locator("[data-reason] input").all()) await it.fill("已核对");
  for (const it of await page.locator("#approval [type=checkbox]").all()) await it.check();
  await check(page, "sharing-approval");
  await submit(page, "#approval button");
  const draft = json("treasurer", "billing", "draft", "--month", month);
  assert.equal(draft.approved, true);
  assert.equal(draft.reconciliation.shared_energy.losses > 0, true);
  return (id, kind) =>
    yuan(draft.bills.find((it) => it.participant === id).lines.filter((it) => it.kind === kind));
}

test("the common area and the losses are shared in proportion to use", async () => {
  await advance("12 2");
  page = await enroll("office", CHINESE);
  await round(page, "2026-12-01T00:00", { 1: 3000, 2: 1000, 3: 500, 4: 200, 5: 3821 });
  const line = await approve("2026-11", 3821, { common4: true, losses: true });
  // 200 kWh and losses of 120 are 8% of 4,000. Hand-read tenants are not in the pool.
  for (const [tenant, used] of [
    [BAKERY, 3000],
    [CAFE, 1000],
  ]) {
    const share = 0.08 * used;
    assert.ok(Math.abs(line(tenant, "losses") - 0.8 * share) < 0.05, `${line(tenant, "losses")}`);
  }
  assert.equal(line(0, "losses"), 0);
  await advance("12 20 2026-11");
});

test("the bill prints the share, and the notice names no tenant", async () => {
  await visit("/bills/download?file=bills.html&month=2026-11");
  const bills = await page.textContent("body");
  assert.match(bills, /公摊电量2,400\.00 元8\.00\s%.*200\.000 kWh.*240\.000 kWh/s);
  await photograph("sharing-bills");
  await visit("/bills");
  await page.click("a[href*=notice]");
  await page.waitForURL(/notice/);
  await photograph("sharing-notice");
  const notice = await page.textContent("body");
  assert.match(notice, /3,056\.80.*200\.000.*120\.000/s);
  assert.doesNotMatch(notice, /面包房|咖啡店|屋顶电站/);
  const sheets = (await page.pdf({ format: "A4" })).toString("latin1").match(/\/Type \/Page\b/g);
  assert.equal(sheets.length, 1);
});

test("a new tenant and a move-out each take one form", async () => {
  const florist = {
    ...{ name: "花店", from: "2026-12-10", building: 5, connection: 30, meter: "flat" },
    ...{ asset: "DB-6", register: 0, ratio: 1, "fixed price": 0.85, fee: 62 },
    ...{ "legal name": "上海花店有限公司", address: "宝山路5号 021-55500005" },
  };
  assert.equal(await task("tenant", florist, "sharing-tenant"), "recorded");
  await visit(`/tenants?participant=${FLORIST}`);
  assert.match(await page.textContent("#contact"), /021-55500005/);
  assert.match(await page.textContent("[data-point]"), /0\.850* 元/);
  const leaving = { from: "2026-12-16", register2: 4000 };
  assert.equal(await task("move-out&point=2", leaving, "sharing-move-out"), "recorded");
  assert.deepEqual(waiting(), []);
});

test("late fees and corrections are posted up to the limit, and wait above it", async () => {
  const fee = (amount) =>
    task(`note&participant=${CAFE}`, { kind: "late-fee", amount, reason: "逾期" });
  assert.equal(await fee("42"), "recorded");
  assert.equal(await fee("5000.01"), "waiting");
  await check(page, "sharing-waiting");
  await submit(page, "[data-request] a");
  assert.equal(await count("[data-problem]"), 1);
  page.once("dialog", (dialog) => dialog.accept());
  await visit("/waiting");
  await submit(page, "[data-request] button");

  const reading = { at: "2026-12-01T00:00", register: 2900, reason: "抄错" };
  assert.equal(await task("reading&meter=1", reading, "sharing-correction"), "recorded");
  const [late, ...others] = notes();
  assert.deepEqual([late.participant, yuan(late.lines)], [CAFE, 42]);
  const own = others.find((it) => it.participant === BAKERY);
  assert.ok(yuan(own.lines) < 0 && others.every((it) => yuan(it.lines) < 0));
  // The cafe was not overdue yet, so its late fee takes November over the price limit.
  assert.deepEqual(waiting(), ["credits", "changes"]);
});

test("a meter reader's phone signs its round, and opens no payment", async () => {
  await advance("1 2");
  const phone = await enroll("--reader", { ...PHONE, ...CHINESE });
  await phone.waitForURL(/office\/meters/);
  const registers = { 1: 21_500, 2: 4000, 3: 3600, 4: 1440, 5: 26_426, 6: 2200 };
  await round(phone, "2027-01-01T00:00", registers);
  assert.equal((await visit(`/payments/new?participant=${BAKERY}`, phone)).status(), 403);
});

test("the second month closes, and only the seller's payout needs a terminal", async () => {
  const line = await approve("2026-12", 22_605);
  // The lobby's 1,240 kWh and losses of 664 are 8% of 23,800. A fixed price includes its share.
  assert.ok(Math.abs(line(BAKERY, "losses") - 0.08 * line(BAKERY, "grid_energy")) < 0.01);
  assert.deepEqual([line(FLORIST, "losses"), line(FLORIST, "fee")], [0, 44]);
  await advance("1 6 2026-12");
  await visit("/payments/new");
  await review({ participant: `${BAKERY}`, amount: 2000, reference: "R1" });
  await save();
  assert.equal(await task(`payout&participant=${ROOF}`, { reference: "P1" }), "waiting");
  const payout = json("", "sign").find((it) => it.kind === "payout");
  cli("", "sign", payout.item);
  await visit("/payments");
  assert.deepEqual([await count("#deposits li"), await count("[data-unconfirmed]")], [2, 1]);
  await check(page, "sharing-payments");
  park.stdin.end();
});
