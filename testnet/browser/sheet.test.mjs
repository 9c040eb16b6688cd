// A landlord in Hubei bills two months from the office's own sheet and the utility's bill, in Chinese.
// The only command is `wattle setup`, on a computer whose clock is in January 2027. The tests run in
// order.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { renameSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { papers, ROOF_KW } from "./hubei.mjs";
import { home, Setup, url } from "./terminal.mjs";
import { workbook } from "./workbook.mjs";

const { check, open } = await import("./browser.mjs");
const { accept, api, submit } = await import("./reference.mjs");

const FIRST_DAY = Date.parse("2027-01-04T10:00+08:00");
const DAY_MS = 86_400_000;
const clock = {
  LD_PRELOAD: join(home, "clock.so"),
  CLOCK_SHIFT: join(home, "shift"),
  CLOCK_SLEPT: join(home, "slept"),
};
execFileSync("cc", ["-shared", "-fPIC", "../recovery/clock.c", "-o", clock.LD_PRELOAD]);

function shift(file, milliseconds) {
  writeFileSync(`${file}.new`, "");
  utimesSync(`${file}.new`, new Date(milliseconds), new Date(milliseconds));
  renameSync(`${file}.new`, file);
}

/** Suspends the computer for two days at a time, which its park takes as ordinary outages. */
async function sleep(days) {
  // A request that an open page has just signed would be two days old when it arrives.
  await page.goto("about:blank");
  for (let slept = 2; slept <= days; slept += 2) {
    shift(clock.CLOCK_SLEPT, slept * DAY_MS);
    const due = (FIRST_DAY + slept * DAY_MS) / 900_000 - 4;
    await until("/v1/status", (it) => it.next_settlement >= due);
  }
  await until("/v1/months", (it) => it.months.length > 0);
}

async function until(path, isReached) {
  for (let waited = 0; !isReached(await api(page, path)); waited += 100) {
    assert.ok(waited < 300_000, path);
    await pause(100);
  }
}

let setup;
let page;
/** The effort so far. A page that only reloads itself, or shows the next step in place, counts too. */
let effort;

async function type(name, value) {
  await page.fill(`[name="${name}"]`, `${value}`);
  effort.typed += 1;
}

async function follow(selector) {
  await submit(page, selector);
  effort.pages += 1;
}

/** Waits for the preview that follows a change. */
async function previewAfter(change) {
  await page.evaluate(() => document.querySelector("[data-answers]")?.setAttribute("data-old", ""));
  await change();
  await page.waitForSelector("#preview:not([inert]) [data-answers]:not([data-old])");
}

function upload(lines) {
  const file = { name: "抄表.csv", mimeType: "text/csv", buffer: Buffer.from(lines.join("\n")) };
  return previewAfter(() => page.setInputFiles("[type=file]", file));
}

async function enterUtilityBill(values, ticks = []) {
  for (const [name, value] of Object.entries(values)) {
    if ((await page.inputValue(`[name=${name}]`)) !== `${value}`) await type(name, value);
  }
  for (const it of ticks) await page.check(it);
  await follow(".entry button");
  assert.deepEqual(await page.locator("[data-problem], [data-doubt]").allTextContents(), []);
  await follow("[data-direct] button");
}

async function comparison() {
  await page.waitForSelector("[data-differing]");
  const rows = await page.locator("#bills tbody tr").all();
  const cells = (row) => row.locator("td:first-child, [data-sheet]:visible").allTextContents();
  const stated = (await Promise.all(rows.map(cells))).filter(([, amount]) => amount !== "–");
  return Object.fromEntries(stated);
}

const number = (text) => Number(text.replaceAll(",", ""));

async function assertBills(expected) {
  for (const [name, amount] of Object.entries(expected)) {
    const total = number(await page.textContent(`#bills tr:has-text("${name}") b`));
    assert.ok(Math.abs(total - amount) <= amount / 200, `${name}: ${total}, not ${amount}`);
  }
}

const december = papers("2026-12");

test("the sheet registers the park, and records its readings", async () => {
  shift(clock.CLOCK_SHIFT, FIRST_DAY - Date.now());
  setup = new Setup(clock);
  page = await open({ locale: "zh-CN" });
  // Files keep the real time, by which a backup would seem to have stopped.
  const link = await setup.found("铁山科创园", "湖北", "n");
  await setup.answer(/code/, await accept(page, link));
  await page.waitForURL(/office/);
  effort = { pages: 2, typed: 0 };
  await page.waitForSelector("#warnings");
  assert.deepEqual(await page.locator("#faults").allTextContents(), []);
  await check(page, "sheet-checklist");

  await follow("[data-next] a");
  await upload(december.sheet);
  const kinds = await page.locator("tr[data-line] option:checked").allTextContents();
  assert.match(kinds[7], /^由 .+ 付费$/);
  assert.deepEqual(kinds.slice(8), ["公共区域", "业主的光伏电站", "总表"]);
  await check(page, "sheet-grid");
  await previewAfter(async () => {
    await type("fill:row:420200318810=POWER", ROOF_KW);
    await page.keyboard.press("Tab");
  });

  assert.equal(await page.locator("[data-import] [type=checkbox]").count(), 0);
  await previewAfter(() => page.click("[data-import] button"));
  await check(page, "sheet-readings");
  assert.equal(await page.locator("[data-import] [type=checkbox]").count(), 0);
  await follow("[data-import] button");
  await setup.sign(/1500/);
});

test("with the utility's bill, all eight bills match the sheet", async (context) => {
  assert.match(page.url(), /utility-bill/);
  await check(page, "sheet-utility-bill");
  await enterUtilityBill(december.utility, [
    "[name=pass_capacity]",
    "[name^=common]",
    "[name=losses]",
  ]);
  await setup.sign(/26\.3/);
  await page.waitForFunction(() => !document.querySelector("[data-requests]"));

  const compared = await comparison();
  assert.equal(await page.getAttribute("[data-differing]", "data-differing"), "0");
  assert.deepEqual(Object.keys(compared).sort(), Object.keys(december.bills).sort());
  await check(page, "sheet-draft");
  await assertBills(december.bills);

  await follow("[data-payee]");
  await type("legal name", "黄石铁山科创园管理有限公司");
  await type("bank", "工商银行");
  await type("bank account", "1803010109200012345");
  await follow(".entry button");
  await follow("[data-direct] button");
  await setup.sign(/1803010109200012345/);
  await page.waitForFunction(() => !document.querySelector("[data-requests], [data-payee]"));
  context.diagnostic(JSON.stringify(effort));
  assert.ok(effort.pages <= 10 && effort.typed <= 25, JSON.stringify(effort));

  await comparison();
  await check(page, "sheet-approval");
  assert.deepEqual(await page.locator("#approval input:visible").count(), 0, "nothing is in doubt");
  const button = await page.locator("#approval button").boundingBox();
  assert.ok(button.y + button.height < 720, "the approval is on the first screen");
  await submit(page, "#approval button");
});

test("a later month with a new tenant and a missing row takes five pages", async (context) => {
  const january = papers("2027-01");
  const lines = january.sheet.filter((it) => !it.includes("顺达汽修"));
  lines.splice(-1, 0, "12,门面103,便利店,420200318820,1,0,,,,,310,,,,,310,10,0.95,294.50");
  await sleep(30);
  await page.goto(`${url}/office`);
  await page.waitForSelector("#warnings");
  effort = { pages: 1, typed: 0 };

  await follow("[data-next] a");
  await upload(lines);
  assert.equal(await page.locator("select.open").count(), 0, "the layout is known");
  assert.match(await page.textContent("tr[data-status=new]"), /便利店/);
  assert.match(await page.textContent("[data-missing]"), /顺达汽修/);
  await check(page, "sheet-later");
  await previewAfter(() => page.click("[data-import] button"));
  await follow("[data-import] button");
  await enterUtilityBill(january.utility);

  const compared = await comparison();
  await page.waitForSelector("#approval [data-direct]");
  await check(page, "sheet-later-draft");
  assert.ok("便利店" in compared);
  assert.equal(await page.locator("#approval [data-doubt=sheet_differs]").count(), 1);
  context.diagnostic(JSON.stringify(effort));
  assert.ok(effort.pages <= 5, JSON.stringify(effort));
});

const WITH_CHARGES = [
  "2027年1月电费表",
  "租户,表号,上月读数,本月读数,一口价,基本电费,应收合计",
  "甲印刷厂,Z1,0,1000,0.9,150,1050",
  ",Z2,0,500,0.9,30,480",
  "乙洗衣房,Z3,0,700,0.9,65,695",
  ...["丙", "丁", "戊"].map((name) => `${name}商行,${name},0,300,0.9,80,350`),
];

test("a row without a name is asked about, and one click bills the sheet's own charge", async () => {
  await page.goto(`${url}/office/sheet`);
  await upload(WITH_CHARGES);
  assert.match(await page.textContent("tr[data-status=open] + .remarks"), /由谁付费/);
  await check(page, "sheet-payer");
  await previewAfter(() => page.selectOption("select.open", "row:Z2=separate"));
  await previewAfter(() => page.click("[data-import] button"));
  // The draft is compared with this sheet as soon as its first step is confirmed.
  assert.match(await page.evaluate(() => Object.values(localStorage).join()), /甲印刷厂/);
  for (const box of await page.locator("[data-import] [type=checkbox]").all()) await box.check();
  await follow("[data-import] button");

  await page.waitForSelector("[data-fee]");
  assert.doesNotMatch(await page.textContent("#comparison"), /任何能访问节点的人/);
  await check(page, "sheet-fee");
  await follow("[data-fee]");
  await page.waitForSelector("#preview:not([inert]) [data-continues]");
  await page.check("[data-import] [type=checkbox]");
  await previewAfter(() => page.click("[data-import] button"));
  await follow("[data-import] button");
  await comparison();
  await assertBills({ 甲印刷厂: 1050, Z2: 480, 乙洗衣房: 695 });
});

test("the fee's column is remembered when the sheet becomes a workbook's second tab", async () => {
  const buffer = workbook({ "12月": december.sheet, "1月": WITH_CHARGES });
  const file = { name: "抄表.xlsx", mimeType: "application/octet-stream", buffer };
  await page.goto(`${url}/office/sheet`);
  await previewAfter(() => page.setInputFiles("[type=file]", file));
  await previewAfter(() => page.check('[value="sheet=1月"]'));
  assert.equal(await page.inputValue('[name="as:column005"]'), "column:#6=fee");
});
