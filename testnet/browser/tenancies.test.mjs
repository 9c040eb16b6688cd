// The office handles a quarter with a move-out, a move-in, a replaced meter and a wrong ratio. It
// has no note limit, and uses the terminal only for `wattle sign`. The tests run in order.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { startPark } from "./own-park.mjs";

const { park, printed } = await startPark("quarter");
const { check } = await import("./browser.mjs");
const { api, cli, enroll, HOME, json, submit, url } = await import("./reference.mjs");

const [REVIEW, SAVE, IMPORT] = [".entry button", "[data-direct] button", "[data-import] button"];
const [COLD_STORE, KIOSK, LEAVER, SUCCESSOR] = [1, 2, 3, 4];
let page;
let paper;

const visit = (path) => page.goto(`${url}/office${path}`);
const count = (selector) => page.locator(selector).count();
const ended = async () => JSON.parse((await printed(/^ENDED (.*)/))[1]);
// The clerk approves these months over failed checks, which gives each an item of its own.
const waiting = () => json("", "sign").filter((it) => it.kind !== "changes");
const names = (registry) => registry.participants.map((it) => it.name);

/** What a visitor without a key receives. The live stream is read up to its first event. */
async function anonymous(path) {
  const { body } = await fetch(url + path);
  let text = "";
  for await (const chunk of body.pipeThrough(new TextDecoderStream())) {
    text += chunk;
    if (path === "/live" && /^data:.*\n\n/m.test(text)) break;
  }
  return text;
}

async function review(fields) {
  for (const [name, value] of Object.entries(fields)) {
    const input = page.locator(`[name="${name}"]`);
    if (await input.evaluate((it) => it.tagName === "SELECT")) await input.selectOption(`${value}`);
    else await input.fill(`${value}`);
  }
  await submit(page, REVIEW);
  assert.deepEqual(await page.locator("[data-problem]").allTextContents(), []);
}

/** Fills in and saves the open form. Returns whether it had to wait for a signature. */
async function save(fields) {
  await review(fields);
  const waits = (await count("[data-waits]")) > 0;
  if (await count("[name=checked]")) await page.check("[name=checked]");
  await submit(page, SAVE);
  return waits;
}

async function task(tenant, form, fields) {
  await visit(`/tenants?participant=${tenant}`);
  await submit(page, `a[href*="form=${form}&"]`);
  return save(fields);
}

async function upload(path, content) {
  await visit(path);
  const buffer = Buffer.from(content);
  await page.setInputFiles("[type=file]", { name: "list.csv", mimeType: "text/csv", buffer });
  await page.waitForSelector("[data-upload]:not([aria-busy])");
}

async function signAll() {
  const items = waiting().map((it) => it.item);
  const statuses = json("", "sign", ...items, "--yes").map((it) => it.status);
  assert.deepEqual([statuses, waiting()], [items.map(() => "signed"), []]);
  // A page that waits for these signatures reloads itself, which would interrupt the next visit.
  await page.waitForFunction(() => !document.querySelector("[data-requests]"));
}

async function closeMonth() {
  for (const name of paper.files) {
    await upload("/readings", readFileSync(join(HOME, name)));
    await submit(page, IMPORT);
  }
  await visit(`/meters/read?meter=${KIOSK}`);
  await save(paper.read);
  await visit("/utility-bill");
  await save(paper.utility_bill);
  await visit("/draft");
  await page.waitForSelector("#approval");
  for (const it of await page.locator("[data-reason] input").all()) await it.fill("checked");
  for (const it of await page.locator("#approval [type=checkbox]").all()) await it.check();
  await submit(page, "#approval button");
  park.stdin.write("\n");
}

test("the node hides names and asset numbers only from anonymous visitors", async () => {
  paper = await ended();
  // Without a note limit, a browser signs only what it could before edition 8.
  page = await enroll("office", {}, "--note-limit", 0);
  page.on("dialog", (dialog) => dialog.accept());
  const { paths } = await (await fetch(`${url}/openapi.json`)).json();
  const routes = Object.keys(paths).filter((it) => paths[it].get && !it.includes("{"));
  assert.ok(routes.includes("/v1/registry"));
  for (const path of [...routes, "/", "/live", "/verify", "/participants"]) {
    assert.doesNotMatch(await anonymous(path), /cold-store|kiosk|SH-0/, path);
  }
  assert.match(JSON.stringify(await api(page, "/v1/registry")), /cold-store.*SH-01/);
  assert.match(cli("", "park", "list", "participants"), /cold-store/);
  await closeMonth();
});

test("a move-out, a move-in and a replaced meter need no terminal", async () => {
  paper = await ended();
  assert.equal(await task(LEAVER, "move-out", { from: "2027-01-16" }), false);
  await visit(`/tenants?participant=${LEAVER}`);
  const statement = await page.getAttribute("#closing a", "href");
  const printed = await page.request.get(new URL(statement, page.url()).href);
  assert.match(await printed.text(), /closing statement/i);
  await visit("/tenants");
  await check(page, "office-tenants");
  await submit(page, "a[href$='form=tenant']");
  await check(page, "office-add-tenant");
  const successor = { name: "successor", from: "2027-01-16", building: 1, connection: 600 };
  assert.equal(await save({ ...successor, meter: 3 }), false);
  assert.equal(await task(KIOSK, "replacement", { ...paper.replacement, ratio: "200/5" }), false);
  assert.deepEqual(waiting(), []);
  await visit(`/tenants?participant=${KIOSK}`);
  await check(page, "office-tenant");
});

test("bank details, keys and corrections of closed months wait for one command", async () => {
  const details = { "bank account": "6222000000000004", key: paper.key };
  assert.equal(await task(SUCCESSOR, "details", details), true);
  assert.equal(await task(SUCCESSOR, "credit", { limit: "5,000" }), true);
  await visit("/corrections");
  await check(page, "office-corrections");
  await submit(page, "a[href$='form=ratio']");
  await review({ meter: COLD_STORE });
  assert.equal(await save({ ratio: "600/5", from: "2026-12-25", reason: "--dry-run" }), true);
  const late = { kind: "late-fee", amount: "99", reason: "<b>a mistake" };
  assert.equal(await task(KIOSK, "note", late), true);
  await check(page, "office-waiting");
  await submit(page, "[data-request]:last-of-type button");

  const items = waiting();
  assert.deepEqual(
    items.map((it) => it.kind),
    ["details", "credit", "ratio"],
  );
  assert.match(JSON.stringify(items), new RegExp(`${paper.key}.*6222000000000004.*5,000.00`));
  const limit = () => json("treasurer", "balance", "--participant", SUCCESSOR).credit_limit;
  assert.equal(limit(), 0);
  await signAll();
  assert.equal(limit(), 5_000e9);
  assert.throws(() => cli("", "sign", items[0].item), { status: 2 });
  await closeMonth();
});

test("the reconciliation lists what the browser changed, and its picture balances", async () => {
  paper = await ended();
  const { reconciliation } = await api(page, "/v1/reconciliation?month=2027-01");
  assert.deepEqual(
    reconciliation.browser_changes.map((it) => it.kind),
    ["move_out", "tenant", "move_in", "handover", "replacement"],
  );
  for (const language of ["zh-CN", "en"]) {
    await visit(`?month=2027-01&lang=${language}`);
    await page.click("[data-changes] summary");
    assert.equal(await count("[data-changes] tbody tr"), 5);
    await check(page, `office-reconciliation-${language}`);
  }
  const sides = await page.$$eval("[data-picture] dl", (all) =>
    all.map((side) => [...side.querySelectorAll("dd")].map((it) => it.textContent)),
  );
  const sums = sides.map((side) => side.reduce((sum, it) => sum + +it.replaceAll(",", ""), 0));
  const expected = [reconciliation.energy.imported / 1e3, reconciliation.money.bills / 1e9];
  assert.equal(sums.length, 4);
  for (const [index, sum] of sums.entries()) {
    assert.ok(Math.abs(sum - expected[index >> 1]) < 1, `${sides[index]}`);
  }
  await closeMonth();
});

test("the quarter's bills and notes equal the independent calculation", async () => {
  await printed(/^CORRECT/);
  await visit("");
  assert.match(await page.textContent("[data-renewal]"), /2027-04-02/);
});

test("a list is signed as far as the browser may, and the rest waits", async () => {
  const list = [
    "租户,楼号,接入功率,发电功率,电表,资产编号,期初欠费",
    "裁缝铺,2,20kW,,用电,SH-11,120.50",
    "屋顶电站,2,50kW,50kW,发电,SH-12,",
  ].join("\n");
  await upload("/tenants/import?lang=zh-CN", list);
  // A month has closed, so the opening debt needs a reason.
  assert.equal(await count(IMPORT), 0);
  await page.fill("[name=reason]", "迁入前欠费");
  await page.keyboard.press("Enter");
  await page.check("[name=read][value=interval]");
  await page.waitForSelector(IMPORT);
  await check(page, "office-tenant-list-zh");
  await submit(page, IMPORT);
  const registered = async () => JSON.stringify(await api(page, "/v1/registry")).match(/SH-1\d/g);
  assert.deepEqual(
    names(await api(page, "/v1/registry")).filter((it) => /\P{ASCII}/u.test(it)),
    ["裁缝铺", "屋顶电站"],
  );
  assert.deepEqual(await registered(), ["SH-11"]);
  await visit("/waiting?lang=zh-CN");
  await check(page, "office-waiting-zh");
  await signAll();
  assert.deepEqual(await registered(), ["SH-11", "SH-12"]);
  assert.match(cli("treasurer", "billing", "receivables"), /裁缝铺.*120\.50/);
  await upload("/tenants/import?lang=en", list);
  assert.equal(await count(IMPORT), 0);
});

test("future leases are signed at once, and past prices and payouts wait", async () => {
  assert.equal(await task(KIOSK, "lease", { fee: "80" }), false);
  assert.equal(await task(KIOSK, "lease", { month: "2027-03", fee: "70" }), true);
  await visit("/tariffs?month=2027-03");
  await page.fill("[name^=price]", "1.5");
  assert.equal(await save({ reason: "published late" }), true);
  await visit("/payments/new");
  await save({ participant: LEAVER, amount: "900000", reference: "R1" });
  assert.equal(await task(LEAVER, "payout", { amount: "10", reference: "P1" }), true);
  assert.deepEqual(
    waiting().map((it) => it.kind),
    ["deposits", "lease", "prices", "payout"],
  );
  await signAll();
  const leases = json("", "registrar", "lease", "list").versions.map((it) => it[2].fee / 1e9);
  assert.deepEqual(leases, [70, 80]);
  const { tariffs } = await api(page, "/v1/registry");
  assert.ok(tariffs.some((it) => JSON.stringify(it).includes("1500000")));
  const { reconciliation } = await api(page, "/v1/reconciliation?month=2027-02");
  assert.deepEqual(
    reconciliation.payouts.map((it) => it.amount),
    [10e9],
  );
  park.stdin.write("\n");
});
