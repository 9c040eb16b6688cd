// A clerk's day in a park of 100 tenants. `large_office.py` states its facts. The tests run in order.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startPark } from "./own-park.mjs";

await startPark("large-office");
const { check, open } = await import("./browser.mjs");
const { accept, cli, enroll, ignoreStatus, json, PHONE, rejection, submit, url } = await import(
  "./reference.mjs"
);

const [REVIEW, SAVE] = [".round-bar button", "[data-save-round] button"];
const numbers = (count) => Array.from({ length: count }, (_, index) => index + 1);
const register = (meter) => `[name="${meter}.register"]`;
let page;
let phone;

const visit = (path) => page.goto(`${url}/office${path}`);
const ids = (selector, name) =>
  page.$$eval(selector, (all, name) => all.map((it) => Number(it.dataset[name])), name);
const listed = () => ids("#tenants tbody tr", "participant");

async function review() {
  await page.click(REVIEW);
  await page.waitForSelector("[data-review]");
}

test("the month's page starts with the next step, and has nothing to reconcile yet", async () => {
  page = await enroll("office");
  await page.waitForSelector("#warnings");
  assert.equal(await page.getAttribute("main section", "data-next"), "readings");
  assert.equal(await page.locator("#reconciliation").count(), 0);
  assert.equal(await page.locator(".subtabs a").count(), 7);
  await check(page, "clerk-month");
});

test("70 readings take three page loads, despite a reload and a lost connection", async () => {
  let loads = 0;
  page.on("load", () => loads++);
  await submit(page, '[data-next] a[href^="/office/meters"]');
  assert.equal(await page.inputValue("[name=at]"), "2026-12-01T00:00");
  assert.equal(await page.locator("[name$=demand]").count(), 2);
  for (const meter of numbers(70)) await page.fill(register(meter), `${1000 + 10 * meter}`);
  await page.fill(register(5), "105");
  await page.fill('[name="6.demand"]', "900");
  await page.context().setOffline(true);
  assert.equal(await rejection(page, REVIEW), "error");
  await page.context().setOffline(false);
  await page.reload();
  await review();
  assert.deepEqual(await ids("li:has([data-refused])", "meter"), [5]);
  assert.deepEqual(await ids("li:has([data-doubt])", "meter"), [6]);
  await check(page, "clerk-round");

  await page.fill(register(5), "1050");
  await review();
  await page.check('[name="6.checked"]');
  let sent = 0;
  await page.route("**/v1/events?*", (route) => (++sent > 20 ? route.abort() : route.continue()));
  assert.equal(await rejection(page, SAVE), "unconfirmed");
  await page.unrouteAll();
  await page.fill('[name="6.demand"]', "");
  await review();
  await submit(page, SAVE);
  assert.equal(loads, 3);
  // The browser has asked for the event that never arrived.
  ignoreStatus(page);
  assert.equal(await page.textContent("[data-unsaved]"), "Not saved yet: 0");
  const bills = json("treasurer", "billing", "draft").bills;
  const demand = (bill) =>
    [3, 6].includes(bill.participant) ? bill.lines.find((it) => it.kind === "demand").amount : 0;
  const totals = new Map(bills.map((it) => [it.participant, (it.total - demand(it)) / 1e9]));
  for (const id of numbers(70)) assert.equal(totals.get(id), 8 * id, `tenant ${id}`);
});

test("odd rows stay on the page while the others are saved", async () => {
  await page.fill("[name=at]", "2026-12-01T09:00");
  await page.fill(register(1), "1015");
  await page.fill(register(2), "10x5");
  await page.fill(register(3), "1035");
  await page.fill('[name="3.demand"]', "900");
  await review();
  await submit(page, SAVE);
  const kept = await Promise.all(numbers(3).map((it) => page.inputValue(register(it))));
  assert.deepEqual(kept, ["", "10x5", "1035"]);
  assert.match(await page.textContent("#meter-1"), /1,015.000 kWh on 2026-12-01 09:00/);
  assert.match(await page.textContent("#meter-3"), /1,030.000 kWh on 2026-12-01 00:00/);
});

test("one list finds any tenant, and the reminders have the overdue amounts", async () => {
  const debtors = numbers(25).map((it) => 4 * it);
  await visit("/tenants?show=overdue");
  assert.deepEqual(await listed(), debtors.toReversed());
  await check(page, "clerk-tenants");
  await visit("/tenants?sort=building");
  assert.equal((await listed())[0] % 7, 0);
  for (const [text, expected] of [
    ["Building 1", numbers(14).map((it) => 7 * it)],
    ["上海85号", [85]],
    ["UNIT-85", [85]],
    ["#9", [9]],
    ["db-8", [8]],
  ]) {
    await page.fill("[type=search]", text);
    await submit(page, "[role=search] button");
    assert.deepEqual(new Set(await listed()), new Set(expected), text);
  }
  await submit(page, "#tenants tbody a");
  assert.match(await page.textContent("#account"), /800\.73\s*CNY\s*(is o|O)verdue/);
  assert.match(await page.textContent("#contact"), /021-55500008/);
  await check(page, "clerk-tenant");
  await submit(page, "a[href*=reminders]");
  assert.deepEqual(await ids(".reminder", "participant"), [8]);
  await check(page, "clerk-reminder");

  await visit("/tenants/reminders");
  const amounts = await page.locator(".reminder .sum .number").allTextContents();
  assert.deepEqual(
    amounts.map((it) => it.replace(",", "")),
    debtors.map((it) => `${100 * it}.73`),
  );
  const sheets = (await page.pdf({ format: "A4" })).toString("latin1").match(/\/Type \/Page\b/g);
  assert.equal(sheets.length, debtors.length);
});

test("a hand-read tenant sees the reading and the office's answer, and no curve", async () => {
  await visit("/tenants?participant=8");
  await submit(page, "[data-invite] button");
  phone = await open(PHONE);
  cli("", "invite", 8, "--code", await accept(phone, await page.textContent("code.link")));
  await phone.waitForURL(/participants/);
  await phone.goto(`${url}/participants/8/bills/2026-11?dispute=Too+high`);
  await submit(phone, "#disputes button");
  await visit("/tenants?participant=8");
  await page.fill("[name=answer]", "The photo shows 1080.");
  await submit(page, "[data-dispute] button");
  for (const path of ["/energy", "/energy?period=2026-11-30", ""]) {
    await phone.goto(`${url}/participants/8${path}`);
    const reading = path && (await phone.textContent("#last-reading"));
    if (path) assert.match(reading, /1,080.000 kWh2026-12-01 00:00/);
    assert.equal(await phone.locator(".canvas, #flow, .stat").count(), 0, path);
  }
  assert.match(await phone.textContent("[data-answer]"), /The photo shows 1080/);
  await check(phone, "hand-read-home");
});

test("another site's link opens the bill, but its requests change nothing", async () => {
  const bill = `${url}/participants/8/bills/2026-11`;
  // Without scripts, only the cookie can sign the tenant in.
  const tab = await open({
    javaScriptEnabled: false,
    storageState: await phone.context().storageState(),
  });
  const follow = async (html) => {
    await tab.goto(`data:text/html,${encodeURIComponent(html)}`);
    await Promise.all([tab.waitForURL(/^http/), tab.click("a, button")]);
  };
  await follow(`<a href="${cli("treasurer", "open", "--print")}">Open</a>`);
  assert.equal(tab.url(), `${url}/participants/8`);
  await follow(`<form method=post action="${url}/v1/invitations?participant=8"><button>Go`);
  assert.match(await tab.content(), /unauthorized/);
  await follow(`<form method=post action="${url}/close"><button>Go`);
  await follow(`<a href="${bill}">Your bill</a>`);
  assert.match(await tab.textContent("#total"), /64.00/);
});
