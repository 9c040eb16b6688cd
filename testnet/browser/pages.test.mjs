// The main way of each page, as its reader goes it. `run` starts the park.

import assert from "node:assert/strict";
import { createPublicKey } from "node:crypto";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { check, open, PARK, url, wattle } from "./browser.mjs";
import { rejection, submit } from "./reference.mjs";

const signIn = (page, key) => page.goto(wattle(key, "open", "--print"));
const CHINESE = /\p{Script=Han}/u;
const SIGN_OUT = "form[action='/close'] button";
const QUOTE = "#order button";
const SIGN = "form[data-sign] button";

test("everybody sees the park in both languages, and a tenant sees the order book", async () => {
  const page = await open();
  let bytes = 0;
  page.on("response", async (response) => {
    const isPage = !response.url().includes("/live");
    if (isPage) bytes += Number(response.headers()["content-length"] ?? 0);
  });
  await page.goto(`${url}/`);
  assert.ok(bytes > 0 && bytes < 100_000, `the first view has ${bytes} bytes`);
  assert.ok(await page.isVisible("[data-live] #picture .site"));
  await check(page, "park-en");

  // The order book is on a tenant's Trade page. The picture's own tests cover live updates.
  const next = JSON.parse(wattle("canteen", "--json")).next_interval;
  const words = ["7.5kWh", "--per-interval", "--price", "0.40"];
  const where = ["--point", "5", "--at", `#${next}`, "--intervals", "8"];
  const tenant = await open();
  await signIn(tenant, "canteen");
  const trade = `${tenant.url()}/trade`;
  const book = async () => {
    await tenant.goto(trade);
    return tenant.locator("[aria-label='Upcoming auctions'] tbody tr").nth(3).textContent();
  };
  const bids = await book();
  wattle("canteen", "buy", ...where, ...words);
  assert.notEqual(await book(), bids, "the Trade page's order book has the new bid");

  await page.click("a[hreflang^=zh]");
  assert.equal(await page.getAttribute("html", "lang"), "zh-CN");
  assert.match(await page.textContent("h1"), CHINESE);
  await check(page, "park-zh");
  await page.goto(`${url}/verify`);
  assert.match(await page.textContent("h1"), CHINESE, "the language is remembered");
  await check(page, "verify-zh");
});

test("a trader's Chinese pages have no English sentence, and one figure for the grid", async () => {
  const page = await open({ locale: "zh-CN" });
  await signIn(page, "registrar");
  const { participants } = await (await page.request.get(`${url}/v1/registry`)).json();
  const energy = (text) => Number(text.replaceAll(",", "").match(/[\d.]+/));
  for (const { id } of participants) {
    for (const path of ["", "/trade", "/bills", "/efficiency", "/energy"]) {
      await page.goto(`${url}/participants/${id}${path}`);
      await page.waitForSelector("main:not(:has(#preparing))");
      await page.$$eval("code", (commands) => commands.map((command) => command.remove()));
      assert.doesNotMatch(await page.textContent("main"), /([A-Za-z][a-z']+,? ){3}/, page.url());
    }

    const bands = (await page.locator("#bands b").allTextContents()).map(energy);
    const grid = page.locator("section:not(#bands) .shares .grid b");
    if (bands.length > 0 && !(await page.locator(".shares .storage").count())) {
      const difference = bands.reduce((sum, part) => sum - part, energy(await grid.textContent()));
      assert.ok(Math.abs(difference) <= bands.length, `${page.url()}: ${difference}`);
    }
  }
});

test("pages can be read without a script, and say who may not", async () => {
  const page = await open({ javaScriptEnabled: false });
  await page.goto(`${url}/`);
  assert.ok(await page.isVisible(".stats .stat"));
  const answer = await page.goto(`${url}/mine`);
  assert.equal(answer.status(), 401);
  assert.match(await page.textContent("main"), /wattle login http:\/\/127\.0\.0\.1:\d+/);
  const missing = await page.goto(`${url}/nothing`);
  assert.equal(missing.status(), 404);
  assert.ok(await page.isVisible("main h1"));
});

test("a tenant goes from a month down to the meter, and sees nobody else's", async () => {
  const page = await open();
  await signIn(page, "offices");
  await page.goto(`${url}/mine?lang=en`);
  await page.goto(`${page.url()}?month=2016-07`);
  const days = wattle("offices", "usage", "--month", "2016-07", "--format", "html");
  const figures = [...days.matchAll(/([^>]+CNY)<\/b><span>([^<]+)/g)];
  const shown = await page.textContent("#cost .figures");
  // The cost, the grid-only cost and the savings.
  assert.equal(figures.length, 3);
  for (const [, value, label] of figures) assert.ok(shown.includes(value + label), shown);
  await check(page, "month-en");
  await page.click("#table summary");
  await page.click("#table a");
  await page.waitForURL(/2016-07-08/);
  await page.click("#table summary");
  await check(page, "day-en");
  const row = page.locator("tbody tr").nth(48);
  const cost = await row.locator("td").last().textContent();
  await row.locator("a").click();
  await page.waitForURL(/intervals/);
  const parts = await page.locator(".charges li .number").allTextContents();
  const sum = parts.reduce((sum, part) => sum + Number(part), 0);
  assert.ok(Math.abs(sum - Number(cost)) < 0.0053, `${parts} add up to ${cost}`);
  assert.match(await page.textContent(".meters li"), /\d → \d/, "register readings");
  await check(page, "explained-en");

  const own = new URL(page.url()).pathname.split("/")[2];
  const other = await page.goto(`${url}/participants/${Number(own) === 1 ? 2 : 1}`);
  assert.equal(other.status(), 403);
  await page.click("details.menu summary");
  await submit(page, SIGN_OUT);
  assert.equal((await page.goto(`${url}/participants/${own}`)).status(), 401);
});

test("a delegate key that version 0.1 stored in a browser still trades within limits", async () => {
  const page = await open();
  await signIn(page, "canteen");
  const mine = page.url();
  assert.equal((await page.goto(`${mine}/devices`)).status(), 200);
  const { park, next_gate } = await (await page.request.get(`${url}/v1/status`)).json();
  const owner = createPublicKey(readFileSync(`${PARK}/keys/canteen.pem`)).export({ format: "jwk" });
  const prefix =
    Buffer.from("wattle/delegation/v0\n").toString("hex") +
    park +
    Buffer.from(owner.x, "base64url").toString("hex");
  const key = await page.evaluate(async (prefix) => {
    const pair = await crypto.subtle.generateKey("Ed25519", false, ["sign", "verify"]);
    const name = hex(await crypto.subtle.exportKey("raw", pair.publicKey));
    await stored((store) => store.put({ pair, name }, "own"));
    return `--public ${name} --proof ${await sign({ pair }, prefix + name)}`;
  }, prefix);
  const limits = "--point 5 --order-energy 25kWh --day-energy 250kWh --day-money 100";
  wattle("canteen", ...`delegate add ${key} ${limits} --until #${next_gate + 672}`.split(" "));

  const order = `${mine}/order?side=buy&point=5&interval=${next_gate + 20}&limit=0.40`;
  await page.goto(`${order}&quantity=2.5`);
  assert.match(await page.textContent("tr.sum td.number"), /^1\.\d\d CNY/);
  await submit(page, SIGN);
  const orders = JSON.parse(wattle("canteen", "--json", "orders")).orders;
  assert.ok(orders.some((order) => order.quantity === 2500 && order.limit === 400_000));
  await page.goto(`${order}&quantity=26`);
  assert.match(await rejection(page, SIGN), /delegat/);

  // The key saves an efficiency measure.
  await page.goto(`${mine}/energy`);
  await page.click("a[href*='/efficiency']");
  await page.fill("[name=name]", "LED 照明");
  await page.fill("[name=date]", "2016-07-08");
  await page.click("form.ticket button");
  await page.click("form[data-post] button");
  await page.waitForURL(/efficiency\?point=\d+$/);
  assert.match(await page.textContent("main"), /LED 照明/);
  page.complaints.length = 0;
  await check(page, "efficiency-en");

  // Opening hours are saved only after their preview, and keep the measure.
  const point = new URL(page.url()).searchParams.get("point");
  // The demo's one day is too short for a report to name the hours.
  const saved = () => readFileSync(`${PARK}/node-1/efficiency/point-${point}.json`, "utf8");
  await page.fill("[name=hours]", "Mon-Fri 08:00-18:00");
  await submit(page, "form:has([name=hours]) button");
  assert.match(await page.textContent("main"), /opening hours are not saved yet/);
  assert.doesNotMatch(saved(), /Mon-Fri/);
  await submit(page, "form[data-post] button");
  for (const text of [/Mon-Fri 08:00-18:00/, /LED 照明/]) assert.match(saved(), text);

  // The key also opens the pages again.
  await page.context().clearCookies();
  await page.goto(`${mine}/trade`, { waitUntil: "commit" });
  await page.waitForSelector(QUOTE);
  assert.equal(page.url(), `${mine}/trade`);
});

test("the Trade page lists a point's fills, and the office cannot trade there", async () => {
  const page = await open();
  await signIn(page, "registrar");
  const read = async (path) => (await page.request.get(url + path)).json();
  const [{ points }, { next_gate }] = [await read("/v1/registry"), await read("/v1/status")];
  let count = 0;
  for (const { id, participant } of points) {
    const period = `from=${next_gate - 600}&to=${next_gate + 96}`;
    const { trades } = await read(`/v1/trades?participant=${participant}&${period}`);
    const closed = await read(`/v1/trades?participant=${participant}&${period}&lapsed=true`);
    const own = [...trades, ...closed.trades].filter((it) => it.point === id);
    const orders = Map.groupBy(own, (it) => it.order.replace(/-\d+$/, it.side));
    const sum = (fills, field) => fills.reduce((total, it) => total + it[field], 0);
    const expected = [...orders.values()].map((it) => `${sum(it, "ordered")} ${sum(it, "filled")}`);
    const filled = own.filter((it) => it.filled);

    await page.goto(`${url}/participants/${participant}/trade?point=${id}`);
    const listed = await page.locator("#fills li").evaluateAll((rows) =>
      rows.map((row) => {
        const kwh = row
          .querySelector("b")
          .textContent.replaceAll(",", "")
          .match(/[\d.]+/);
        const ordered = Math.round(1000 * kwh);
        const part = row.querySelector("[data-filled]")?.dataset.filled;
        return `${ordered} ${row.querySelector(".number") ? (part ?? ordered) : 0}`;
      }),
    );
    assert.deepEqual(listed.sort(), expected.sort());
    assert.ok(await page.isDisabled("[role=switch]"));
    if (filled.length && !count++) await check(page, "fills-en");
  }
  assert.ok(count > 0);
});
