// The main way of each page, as its reader goes it. `run` starts the park.

import assert from "node:assert/strict";
import { test } from "node:test";
import { check, open, url, wattle } from "./browser.mjs";

const signIn = (page, key) => page.goto(wattle(key, "open", "--print"));
const CHINESE = /\p{Script=Han}/u;
const SIGN_OUT = "form[action='/close'] button";
const QUOTE = "form:has([name=quantity]) button";
const SIGN = "form[data-event] button";

/** Signs the quoted order, and returns whether the page reports it as accepted. */
async function submit(page) {
  await page.click(SIGN);
  await page.waitForURL(/\/events\//);
  return page.locator(".verdict").evaluate((verdict) => verdict.classList.contains("good"));
}

test("everybody sees the park, live and in both languages", async () => {
  const page = await open();
  let bytes = 0;
  page.on("response", async (response) => {
    const isPage = !response.url().includes("/live");
    if (isPage) bytes += Number(response.headers()["content-length"] ?? 0);
  });
  await page.goto(`${url}/`);
  assert.ok(bytes > 0 && bytes < 100_000, `the first view has ${bytes} bytes`);
  assert.ok(await page.isVisible("[data-live] section [role=region] tbody tr"));
  await check(page, "park-en");

  // The node sends the page anew when there is an order more.
  const wanted = () => page.locator("tbody tr").nth(3).textContent();
  const before = await wanted();
  const next = JSON.parse(wattle("canteen", "--json")).next_interval;
  const words = ["--side", "buy", "--quantity", "7.5kWh", "--limit", "0.40"];
  const where = ["--point", "5", "--interval", `#${next}`, "--intervals", "8"];
  wattle("canteen", "order", "place", ...where, ...words);
  await page.waitForFunction(
    (before) => document.querySelectorAll("tbody tr")[3]?.textContent !== before,
    before,
    { timeout: 10_000 },
  );

  await page.click("a[hreflang^=zh]");
  assert.equal(await page.getAttribute("html", "lang"), "zh-CN");
  assert.match(await page.textContent("h1"), CHINESE);
  await check(page, "park-zh");
  await page.goto(`${url}/verify`);
  assert.match(await page.textContent("h1"), CHINESE, "the language is remembered");
  await check(page, "verify-zh");
});

test("pages can be read without a script, and say who may not", async () => {
  const page = await open({ javaScriptEnabled: false });
  await page.goto(`${url}/`);
  assert.ok(await page.isVisible(".stats .stat"));
  const answer = await page.goto(`${url}/mine`);
  assert.equal(answer.status(), 401);
  assert.match(await page.textContent("main"), /wattle --url http:\/\/127\.0\.0\.1:\d+ open/);
  const missing = await page.goto(`${url}/nothing`);
  assert.equal(missing.status(), 404);
  assert.ok(await page.isVisible("main h1"));
});

test("a tenant goes from his month down to his meter, and sees nobody else's", async () => {
  const page = await open();
  await signIn(page, "offices");
  await page.goto(`${url}/mine?lang=en`);
  await page.goto(`${page.url()}?month=2016-07`);
  const days = wattle("offices", "days", "--month", "2016-07", "--format", "html");
  const labels = [...days.matchAll(/CNY<\/b><span>([^<]+)/g)].map(([, label]) => label);
  const shown = await page.textContent(".figures");
  assert.ok(
    labels.length >= 2 && labels.every((label) => shown.includes(label)),
    `${labels}: ${shown}`,
  );
  await check(page, "month-en");
  await page.click(".columns a");
  assert.match(await page.textContent("h1"), /2016-07-08/);
  await check(page, "day-en");
  const row = page.locator("tbody tr").nth(48);
  const credit = await row.locator("td").last().textContent();
  await row.locator("a").click();
  const sum = await page.textContent("tr.sum td.number");
  assert.equal(Number(sum).toFixed(2), Number(credit).toFixed(2), "the parts are the amount");
  assert.ok(
    await page.isVisible("th.number:has-text('kWh') + th.number:has-text('kWh')"),
    "register readings",
  );
  await check(page, "explained-en");

  const own = new URL(page.url()).pathname.split("/")[2];
  const other = await page.goto(`${url}/participants/${Number(own) === 1 ? 2 : 1}`);
  assert.equal(other.status(), 403);
  await page.click(SIGN_OUT);
  assert.equal((await page.goto(`${url}/participants/${own}`)).status(), 401);
});

test("a browser trades with a key of its own, within limits", async () => {
  const page = await open();
  await signIn(page, "canteen");
  await page.click("nav a[href='/mine']");
  const mine = page.url();
  await page.goto(`${mine}/browser`);
  await page.click("form[data-make-key] button");
  await page.waitForFunction(() => /proof [0-9a-f]{128}/.test(document.body.textContent ?? ""));
  await check(page, "browser-en");
  const command = (await page.textContent("code[data-proof]")).split(" ");
  wattle("canteen", ...command.slice(1));
  await page.click("main a[href*='?key=']");
  await page.waitForSelector(".verdict.good");

  await page.goto(mine);
  await page.fill("[name=quantity]", "2.5");
  await page.fill("[name=limit]", "0.40");
  await page.selectOption("[name=interval]", { index: 20 });
  await page.click(QUOTE);
  assert.match(await page.textContent(".verdict"), /\b1\.\d\d CNY/);
  await check(page, "ticket-en");
  assert.equal(await submit(page), true);
  const orders = JSON.parse(wattle("canteen", "--json", "order", "list")).orders;
  assert.ok(orders.some((order) => order.quantity === 2500 && order.limit === 400_000));

  // Beyond what the tenant has signed, the ledger refuses.
  await page.goto(mine);
  await page.fill("[name=quantity]", "26");
  await page.fill("[name=limit]", "0.40");
  await page.click(QUOTE);
  assert.equal(await submit(page), false);

  // The key saves an efficiency measure.
  await page.goto(mine);
  await page.click("a[href$='/efficiency']");
  await page.fill("[name=name]", "LED 照明");
  await page.fill("[name=date]", "2016-07-08");
  await page.click("form.ticket button");
  await page.click("form[data-post] button");
  await page.waitForURL(/efficiency\?point=\d+$/);
  assert.match(await page.textContent("main"), /LED 照明/);
  page.complaints.length = 0;
  await check(page, "efficiency-en");

  // The key also opens the pages again.
  await page.click(SIGN_OUT);
  await page.goto(mine);
  page.complaints.length = 0;
  await page.click("form[data-sign-in] button");
  await page.waitForSelector(QUOTE);
  assert.equal(page.url(), mine);
  assert.deepEqual(page.complaints, []);
});
