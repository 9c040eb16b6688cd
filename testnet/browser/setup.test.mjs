// A landlord in Shandong starts from an empty home directory, on the real clock. The only command is
// `wattle setup`, in a terminal. The tests run in order.

import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { home, Setup, url } from "./terminal.mjs";

const { check, open } = await import("./browser.mjs");
const { accept, submit } = await import("./reference.mjs");

const setup = new Setup();

const parkTime = new Date(Date.now() + 8 * 3_600_000);
const monthStart = (back) =>
  new Date(Date.UTC(parkTime.getUTCFullYear(), parkTime.getUTCMonth() - back));
const day = (date) => date.toISOString().slice(0, 10);
const month = day(monthStart(1)).slice(0, 7);
const days = (monthStart(0) - monthStart(1)) / 86_400_000;
let page;

async function fill(fields) {
  for (const [name, value] of Object.entries(fields)) await page.fill(`[name="${name}"]`, value);
  await submit(page, ".entry button");
  for (const it of await page.locator("[name=checked]").all()) await it.check();
  await submit(page, "[data-direct] button");
}

/** The page reloads itself after a signature, which would abort any other navigation. */
async function sign(expected) {
  await setup.sign(expected);
  await page.waitForFunction(
    () => document.readyState === "complete" && !document.querySelector("[data-requests]"),
  );
}

async function upload(lines) {
  const buffer = Buffer.from(lines.join("\n"));
  await page.setInputFiles("[type=file]", { name: "sheet.csv", mimeType: "text/csv", buffer });
  await page.waitForSelector("[data-answers]");
}

async function importFile() {
  await page.waitForSelector("[data-import] button");
  for (const it of await page.locator("[data-import] [type=checkbox]").all()) await it.check();
  await submit(page, "[data-import] button");
}

test("ten answers lead to the office's page", async () => {
  const link = await setup.found("青岛园区", "山东", join(home, "backup"));
  page = await open();
  await setup.answer(/code/, await accept(page, link));
  await page.waitForURL(/office/);
  await setup.shown(/signature\.\s/);

  const { screen } = setup;
  assert.ok(screen.trim().split("\n").length <= 20, screen);
  assert.doesNotMatch(screen, /genesis|quorum|edition|long sentence/i);
  assert.match(screen, /bills are real.*approves each month.*restore the backup.*stops the park/s);
});

test("a park without a sheet enters its payee, prices, tenant list and readings", async () => {
  const settings = await page.request.get(new URL("/office/settings", page.url()).href);
  assert.match(await settings.text(), /id="tariffs".*id="price-basis"/s);
  await page.waitForSelector("#warnings");
  assert.deepEqual(await page.locator("#faults").allTextContents(), []);
  await check(page, "setup-checklist");
  await submit(page, "#payee a");
  await fill({ "legal name": "青岛园区管理有限公司", bank: "ICBC", "bank account": "6222001" });
  await sign(/6222001/);

  await page.goto(`${url}/office/settings`);
  await check(page, "setup-settings");
  await submit(page, "[href$=hours]");
  await check(page, "setup-hours");
  const season1 = "valley 0:00-6:00, peak 18:00-21:00";
  await fill({ season1, peak: "1.1", flat: "0.7", valley: "0.3" });

  await page.goto(`${url}/office/tenants/import`);
  await upload([
    "租户,楼号,接入功率(kW),发电功率(kW),电表,资产编号,倍率,表底(kWh),起租日期",
    "园区,,800,,总表,M1,100,500,",
    "园区,,800,,总表反向,M2,100,20,",
    "园区,1,100,100,发电,M3,1,7000,",
    "冷库,1,400,,用电,M4,40,1000,2019-03-01",
    "机房,2,50,,用电,M5,1,300,",
  ]);
  await check(page, "setup-read-mode");
  await page.check("[name=read][value=flat]");
  await page.waitForSelector("[data-import] button");
  assert.match(await page.textContent("#preview"), new RegExp(`too early.*${month}-01`));
  await importFile();
  await sign(/冷库/);

  await page.goto(`${url}/office`);
  await page.waitForSelector("#warnings");
  await submit(page, "[data-next] a[href$=readings]");
  const registers = { M1: 500 + 10 * days, M2: 20 + 0.2 * days, M3: 7000 + 200 * days };
  Object.assign(registers, { M4: 1000 + 24 * days, M5: 300 + 192 * days });
  const rows = Object.entries(registers).map(
    ([id, it]) => `${id},${day(monthStart(0))},${it.toFixed(1)}`,
  );
  await upload(["表号,抄表日期,本期示数(kWh)", ...rows]);
  await importFile();
});

test("the drafts equal the landlord's own calculation", async () => {
  // Last month's final interval is settled an hour after midnight.
  const isSettled = async () => {
    const status = await (await page.request.get(`${url}/v1/status`)).json();
    return status.next_settlement * 900_000 + 8 * 3_600_000 >= monthStart(0);
  };
  if (!(await isSettled())) return console.log("skipped: drafts: last month is not settled yet");

  await page.goto(`${url}/office/draft?month=${month}`);
  await page.waitForSelector("#bills");
  await check(page, "setup-draft");
  assert.equal(await page.locator("[data-payee]").count(), 0);
  // The tenants use their energy around the clock: 6 hours at 0.30, 3 at 1.10 and 15 at 0.70.
  const price = (6 * 0.3 + 3 * 1.1 + 15 * 0.7) / 24;
  for (const [name, daily] of [
    ["冷库", 24 * 40],
    ["机房", 192],
  ]) {
    const total = await page.textContent(`#bills tr:has-text("${name}") b`);
    assert.equal(Number(total.replaceAll(",", "")), Math.round(100 * daily * days * price) / 100);
  }

  await page.goto(`${url}/office/bills/notices`);
  await check(page, "setup-notices");
  await page.goto(url + (await page.getAttribute("[data-print]", "href")));
  assert.match(await page.textContent("body"), /冷库.*6222001/s);
});

test("each purchase of green power adds to the year's total", async () => {
  const year = month.slice(0, 4);
  for (const [energy, total] of [
    ["4", /0\.000 MWh → 4\.000 MWh/],
    ["3", /4\.000 MWh → 7\.000 MWh/],
  ]) {
    await page.goto(`${url}/office/year/purchase?year=${year}`);
    await check(page, "setup-purchase");
    await page.selectOption("[name=kind]", "certificates");
    await fill({ energy, reference: `G${energy}` });
    await sign(total);
  }

  await page.goto(`${url}/office/year/purchase?year=${year}`);
  assert.match(await page.textContent("main"), /7\.000 MWh/);
});

test("Ctrl-C stops the node", async () => {
  assert.ok((await fetch(`${url}/livez`)).ok);
  await setup.stopped();
});
