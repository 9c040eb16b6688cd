// The office closes a month of the reference park without a terminal. The tests run in order, on
// a park of their own, because any other order would change the independently calculated bills.

import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { startPark } from "./own-park.mjs";

const { park, printed } = await startPark("month-end");
const { check, open } = await import("./browser.mjs");
const { cli, enroll, HOME, ignoreStatus, json, rejection, signIn, submit, url } = await import(
  "./reference.mjs"
);

const file = (name) => readFileSync(join(HOME, name));
const paper = JSON.parse(file("paper.json"));
const [CAFE, BAKERY] = [7, 8];
const [REVIEW, SAVE, IMPORT] = [".entry button", "[data-direct] button", "[data-import] button"];
let page;

const visit = (path, tab = page) => tab.goto(`${url}/office${path}`);
const count = (selector) => page.locator(selector).count();
const attributes = (selector, name) =>
  page.$$eval(selector, (all, name) => all.map((it) => it.getAttribute(name)), name);
const statuses = () => attributes(".match", "data-status");
const draft = () => json("treasurer", "billing", "draft");
const payments = () =>
  json("treasurer", "billing", "payment", "list")
    .filter((it) => it.amount > 0 && !it.reversed)
    .map((it) => [it.participant, it.amount / 1e9])
    .sort();
const previewed = (tab = page) => tab.waitForSelector("[data-upload]:not([aria-busy])");

async function upload(path, content, tab = page) {
  await visit(path, tab);
  await tab.setInputFiles("[type=file]", {
    name: "export.csv",
    mimeType: "text/csv",
    buffer: Buffer.from(content),
  });
  await previewed(tab);
}

async function assign(selector, value) {
  await page.focus(selector);
  await page.selectOption(selector, `${value}`);
  await previewed();
}

async function enter(fields) {
  for (const [name, value] of Object.entries(fields)) await page.fill(`[name=${name}]`, `${value}`);
  await submit(page, REVIEW);
}

test("the checklist starts with the missing readings", async () => {
  page = await enroll("office");
  page.on("dialog", (dialog) => dialog.accept());
  await visit("");
  await page.waitForSelector("#warnings");
  assert.deepEqual(await attributes(".checklist :is(.done, .current)", "id"), ["readings"]);
  assert.equal(await count("#warnings li.flag"), draft().flags.length);
  await check(page, "office");
  await visit("/meters/offline");
  assert.equal(await count("[data-meter='1']"), 1);
  await check(page, "office-offline");
});

test("damaged and oversized files are rejected", async () => {
  await upload("/readings", "PK\x03\x04 truncated");
  assert.deepEqual([await count("[data-stop]"), await count(IMPORT)], [1, 0]);
  const status = await page.evaluate(
    async () =>
      (await signedFetch("/office/readings/preview", new Uint8Array((16 << 20) + 1))).status,
  );
  assert.equal(status, 413);
  ignoreStatus(page);
});

test("readings are imported once, and questions are answered in the form", async () => {
  await upload("/readings", file("registers.csv"));
  await check(page, "office-readings");
  await submit(page, IMPORT);
  await upload("/readings", file("registers.csv"));
  assert.deepEqual([await statuses(), await count(IMPORT)], [Array(10).fill("known"), 0]);

  const curve = `${file("curves.csv")}`.replace(" (kWh)", "").replaceAll("SH-02", "<b>电梯");
  await upload("/readings", Buffer.from(`\ufeff${curve}`, "utf16le"));
  await check(page, "office-question");
  await page.click("[type=radio][value=kWh]");
  await previewed();
  assert.deepEqual(await statuses(), ["open"]);
  assert.match(await page.textContent(".match b"), /^<b>电梯/);
  await assign(".match select", 2);
  await submit(page, IMPORT);
});

test("a file replaces recorded readings only with a reason", async () => {
  await upload("/readings", "表号,抄表时间,总示数(kWh)\n13,2027-01-01 00:00,5000\n");
  await submit(page, IMPORT);
  await upload("/readings", file("sheet.csv"));
  assert.deepEqual(await statuses(), ["open", "new"]);
  await page.fill("[name^=reason]", "wrong sheet");
  await page.keyboard.press("Enter");
  await previewed();
  await check(page, "office-replace");
  await submit(page, IMPORT);
  assert.equal(draft().imported / 1000, paper.utility_bill.imported);
});

test("a mistyped read is stopped, and a doubtful one needs an override", async () => {
  const [, , register, band0, band1, band2, band3, demand] = Object.values(paper.read);
  await visit("");
  await submit(page, "#warnings a[href*='read?'][href*='meter=11']");
  await check(page, "office-read");
  await enter({ register: 9999999, band0, band1, band2, band3, demand });
  assert.equal(await count("[data-problem]"), 1);
  await enter({ register: Math.round(register) + 10 });
  await check(page, "office-read-review");
  await page.check("[name=checked][required]");
  await submit(page, SAVE);
  await check(page, "office-meters");
});

test("the utility bill is checked, and can be replaced", async () => {
  await visit("");
  await submit(page, "#warnings a[href*=utility-bill]");
  await check(page, "office-utility-bill");
  const { purchases, exports } = paper.utility_bill;
  await enter({ ...paper.utility_bill, purchases: "9,000,000" });
  await page.check("[name=checked][required]");
  await submit(page, SAVE);
  await replacePurchases(purchases);
  assert.equal(draft().utility_bill.amount / 1e7, Math.round(100 * (purchases - exports)));
});

const REASON = "the cap refunds the excess <b>";

async function replacePurchases(purchases) {
  await visit("");
  await page.goto(url + (await page.getAttribute("#utility-bill a", "href")));
  await enter({ purchases, reason: "typo" });
  await confirmAll(page, "[name=checked][required]");
  await submit(page, SAVE);
}

async function confirmAll(tab, boxes = "#approval [type=checkbox]") {
  for (const box of await tab.locator(boxes).all()) await box.check();
}

async function decide(isApproved, prepare = () => confirmAll(page)) {
  await visit("/draft");
  await page.waitForSelector("#approval");
  await prepare();
  if (isApproved) await check(page, "office-approval");
  await submit(page, "#approval button");
  assert.deepEqual([draft().approved, await count("[data-changed]")], [isApproved, 0]);
}

test("a failed check is approved with a reason, and the approval can be withdrawn", async () => {
  // A discount of a fifth makes the margin unusual.
  await replacePurchases(Math.round(0.8 * paper.utility_bill.purchases));
  await decide(true, async () => {
    await page.fill("[data-reason='money.margin'] input", REASON);
    await confirmAll(page);
  });
  const margin = draft().reconciliation.checks.find((it) => it.code === "money.margin");
  assert.deepEqual([margin.outcome, margin.reason], ["failed", REASON]);
  await decide(false);
  await replacePurchases(paper.utility_bill.purchases);
});

test("only the reviewed draft is approved", async () => {
  const stale = await page.context().newPage();
  await visit("/draft", stale);
  await stale.waitForSelector("#approval");
  await confirmAll(stale);
  await visit("/meters/read?meter=11");
  await submit(page, "[data-history] a");
  await enter({ register: paper.read["总示数(kWh)"], reason: "misread" });
  await submit(page, SAVE);
  await submit(stale, SAVE);
  await stale.waitForSelector("[data-changed]");
  assert.equal(draft().approved, false);
  await stale.close();

  await decide(true);
  const failed = draft().reconciliation.checks.filter((it) => it.outcome === "failed");
  assert.deepEqual(failed, []);
  await check(page, "office-draft");
});

test("an approved bill is owed before its month closes", async () => {
  const owed = () => {
    const { accounts } = json("treasurer", "billing", "receivables");
    const own = accounts.find((it) => it.participant === BAKERY);
    return own.outstanding - own.prepaid;
  };
  const bill = json(
    "treasurer",
    "bill",
    "--draft",
    "--month",
    draft().month,
    "--participant",
    BAKERY,
  );
  assert.ok(bill.total > 0);
  assert.equal(owed(), bill.account.amount_due);

  await visit("/tenants");
  const amount = (owed() / 1e9).toLocaleString("en", { minimumFractionDigits: 2 });
  assert.ok((await page.textContent("main")).includes(amount), amount);
});

test("the bills equal the independent calculation, and the files equal the CLI's", async () => {
  park.stdin.write("\n");
  await printed(/^CLOSED/);
  await visit("");
  await page.click("#bills summary");
  await submit(page, "#bills a");
  await check(page, "office-bills");
  const totals = `${file("2026-12/summary.csv")}`
    .trim()
    .split("\n")
    .slice(1)
    .map((row) => row.split(",")[6]);
  const shown = await page.locator("#bills td:last-child").allTextContents();
  assert.deepEqual(
    shown.map((it) => it.replaceAll(",", "").replace("−", "-")),
    totals,
  );
  const links = await attributes("a[href*=download]", "href");
  assert.equal(links.length, 10);
  for (const link of links.filter((it) => !it.includes(".html"))) {
    assert.deepEqual(
      await (await page.request.get(url + link)).body(),
      file(`2026-12/${link.split("file=")[1]}`),
      link,
    );
  }
  const [bills] = await Promise.all([page.waitForEvent("popup"), page.click("[data-print]")]);
  await bills.waitForSelector(".sheet");
  await bills.waitForLoadState();
  const breaks = await bills.$$eval(".sheet", (all) =>
    all.map((it) => getComputedStyle(it).breakBefore),
  );
  assert.deepEqual(breaks, Array(totals.length - 1).fill("page"));
  await bills.close();
});

test("a tenant downloads their entries, and the verifier prints their bill offline", async () => {
  const [view, verifier] = ["view.zip", "verifier.html"].map((name) => join(HOME, name));
  const tenant = await signIn(`tenant-${CAFE}`);
  await tenant.goto(`${url}/participants/${CAFE}/bills`);
  const link = await tenant.getAttribute("#offline a[download]", "href");
  writeFileSync(view, await (await tenant.request.get(url + link)).body());
  cli("", "log", "verifier", "--out", verifier);
  const offline = await open();
  await offline.goto(`file://${verifier}`);
  await offline.setInputFiles("#zip", view);
  await offline.setInputFiles("#policy", join(HOME, "desk/policy"));
  await offline.click("#start");
  await offline.click(`a[href='#bill/${CAFE}/2026-12']`, { timeout: 300_000 });
  const { total, number } = json(`tenant-${CAFE}`, "bill");
  const yuan = (total / 1e9).toLocaleString("en", { minimumFractionDigits: 2 });
  await offline.waitForSelector(`#shown :text("${number}")`);
  assert.ok((await offline.textContent("#shown")).includes(yuan), yuan);
  await check(offline, "verifier-bill");
});

test("a statement is booked once, despite a lost request and a stale preview", async () => {
  const statement = [
    "交易日期,交易流水号,对方户名,贷方发生额,摘要",
    "2027-01-12,B0000000001,Host Co. Ltd,100.10,电费",
    "2027-01-12,B0000000002,Cafe Co. Ltd,90000.00,电费",
    "2027-01-12,B0000000003,王伟,300.30,",
    "2027-01-12,B0000000004,Host Co. Ltd,8000.00,房租",
  ].join("\n");
  const stale = await page.context().newPage();
  await upload("/payments", statement, stale);
  await upload("/payments", statement);
  // The cafe's payment is far above its debt, so the clerk states that it is all for electricity.
  assert.deepEqual(await statuses(), ["open", "open", "open", "new"]);
  await check(page, "office-bank");
  await page.check("[type=checkbox][name='part:3']");
  await previewed();
  await assign("[name='line:4']", BAKERY);
  await assign("select[name='line:5']", "skip");
  let sent = 0;
  await page.route("**/v1/events?*", (route) => (sent++ ? route.abort() : route.continue()));
  assert.equal(await rejection(page, IMPORT), "unconfirmed");
  await page.unrouteAll();
  const [lookup] = await Promise.all([page.waitForResponse("**/v1/events/*"), page.click(IMPORT)]);
  assert.equal(lookup.status(), 404, "the node never saw the lost request");
  await page.waitForSelector("[data-changed]");
  ignoreStatus(page);
  await submit(page, IMPORT);
  await stale.check("[data-import] input");
  await stale.click(IMPORT);
  await stale.waitForSelector("[data-changed]");
  await stale.close();
  assert.deepEqual(payments(), [
    [2, 100.1],
    [CAFE, 90000],
    [BAKERY, 300.3],
  ]);
  await check(page, "office-payments");
});

test("payments can be reversed and typed in, and they settle arrears", async () => {
  await submit(page, `#deposits [data-participant='${BAKERY}'] button`);
  for (const isRepeated of [false, true]) {
    await visit(`/payments/new?participant=${BAKERY}`);
    await enter({ amount: "１,２００.50", reference: "cash 1" });
    if (!isRepeated) await submit(page, SAVE);
    assert.equal(await count("[data-problem]"), Number(isRepeated));
  }
  assert.deepEqual(payments().slice(2), [[BAKERY, 1200.5]]);
  await visit("/arrears");
  const debtors = (await attributes("#tenants tbody tr", "data-participant")).map(Number);
  assert.deepEqual([debtors.includes(BAKERY), debtors.includes(CAFE)], [true, false]);
  await check(page, "office-arrears");
});

test("after a restore, the checklist lists the entries that the ledger lacks", async () => {
  // The node's answers are changed as a restore from before the last entry would change them.
  const [status, events] = ["**/v1/status", "**/v1/events/*"];
  await page.route(status, async (route) => {
    const json = { ...(await (await route.fetch()).json()), recovery: { restores: [{ id: "1" }] } };
    await route.fulfill({ json });
  });
  await page.route(events, (route) => route.fulfill({ status: 404 }), { times: 1 });
  await visit("");
  await page.waitForSelector("[data-discarded]");
  assert.match(await page.innerText("[data-discarded] ul"), /^[^\n]*1,200\.50[^\n]*$/);
  ignoreStatus(page);
  await check(page, "office-restored");
  await page.click("[data-discarded] button");
  assert.equal(await page.isVisible("[data-discarded]"), false);
  await page.unroute(status);
});

test("a read is compared with the previous one, and can be removed and entered again", async () => {
  const read = { at: "2027-01-11T00:00", register: Math.round(paper.utility_bill.imported * 1.3) };
  const doubts = [];
  for (const register of [1, read.register * 2, read.register]) {
    await visit("/meters/read?meter=13");
    await enter({ ...read, register });
    doubts.push([await count("[data-problem]"), await count("[name=checked]")]);
  }
  assert.deepEqual(doubts, [
    [1, 0],
    [0, 1],
    [0, 0],
  ]);
  await submit(page, SAVE);
  const address = `/meters/read?meter=13&at=${read.at}`;
  await visit(address);
  await page.check("[name=remove]");
  await enter({ reason: "wrong meter" });
  await submit(page, SAVE);
  await visit(address);
  assert.equal(await page.inputValue("[name=register]"), "");
  await enter({ ...read, reason: "right after all" });
  await submit(page, SAVE);
  await visit(address);
  assert.equal(await page.inputValue("[name=register]"), `${read.register}`);
});

test("next month's prices are set from the checklist", async () => {
  await visit("");
  await submit(page, "#tariffs a");
  await page.fill("[name^=price]", "1.6789");
  await submit(page, REVIEW);
  await submit(page, SAVE);
  const { tariffs } = await (await fetch(`${url}/v1/park`)).json();
  const next = tariffs.find((it) => it.from * 900_000 === Date.parse("2027-02-01T00:00+08:00"));
  assert.equal(Math.max(...next.by_calendar.days.flat().map((it) => it.price)), 1_678_900);
  await visit("?lang=zh-CN");
  assert.deepEqual(await attributes(".checklist > :not(.done)", "id"), ["payments"]);
  await check(page, "office-zh");
});
