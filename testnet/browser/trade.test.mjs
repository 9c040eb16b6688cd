// The Trade page and the signing flow. `join.test.mjs` covers an ordinary order.

import assert from "node:assert/strict";
import { test } from "node:test";
import { check } from "./browser.mjs";
import { api, checkAfterError, cli, enroll, PHONE, rejection, submit, url } from "./reference.mjs";

const [BATTERY, BAKERY] = [4, 8];
const SIGN = "form[data-sign] button";
const TRADE = `${url}/participants/${BATTERY}/trade`;
function review(quantity, limit = 0.55, side = "buy", from = 48) {
  const order = { point: BATTERY, side, day: "2027-02-19", from, until: from + 1, quantity, limit };
  return `${url}/participants/${BATTERY}/order?${new URLSearchParams(order)}`;
}
const account = (page) => api(page, `/v1/orders?participant=${BATTERY}`);
let enrolled;

/** The battery owner's phone, which agrees to every question. */
async function phone() {
  if (!enrolled) {
    cli("treasurer", "treasurer", "credit", "--participant", BATTERY, "--limit", 200_000);
    enrolled = await enroll(BATTERY, { ...PHONE, locale: "zh-CN" }, "--max-amount", 50);
    enrolled.on("dialog", (dialog) => dialog.accept());
  }
  await enrolled.goto(TRADE);
  return enrolled;
}

test("limits and overnight periods are saved, and the switch stops scheduled trading", async () => {
  const page = await phone();
  const instruction = async () => {
    const point = (await api(page, "/v1/registry")).points.find(({ id }) => id === BATTERY);
    return [point.enrolled, point.ask_limit, point.bid_limit];
  };
  const periods = async () =>
    (await account(page)).schedules[0].entries.map((it) => [
      it.weekdays,
      it.from_quarter,
      it.until_quarter,
      it.enrolled,
    ]);
  await page.tap("#limits summary");
  await page.fill("#limits [name=ask]", "abc");
  assert.equal(await rejection(page, "#limits button"), "invalid_input");
  await page.fill("#limits [name=ask]", "45");
  await submit(page, "#limits button");
  assert.ok(await page.isVisible("[data-warning]"));
  await page.goto(`${TRADE}/limits?point=${BATTERY}&ask=0.5`);
  await page.goto(TRADE);
  assert.deepEqual(await instruction(), [true, 0, null], "a link signs nothing");
  await page.tap("#limits summary");
  await page.fill("#limits [name=ask]", "0.45");
  await page.fill("#limits [name=bid]", "0.7");
  await submit(page, "#limits button");
  assert.deepEqual(await instruction(), [true, 450_000, 700_000]);
  const home = await page.request.get(`${url}/participants/${BATTERY}`);
  assert.match(await home.text(), /自动交易已开启|Automatic trading is on/);

  await page.tap("#schedule summary");
  await submit(page, "#schedule button");
  await page.tap("#schedule summary");
  await checkAfterError(page, "schedule-zh");
  await page.check("[name=weekday][value='6']");
  await page.selectOption("#schedule [name=from]", { label: "22:00" });
  await page.selectOption("#schedule [name=until]", { label: "06:00" });
  await page.check("[value=pause]");
  await submit(page, "#schedule button");
  // Bit 0 is Monday. The nights from Sunday to Friday end on Monday to Saturday.
  const [mornings, evenings] = [
    [0b0111111, 0, 24, false],
    [0b1011111, 88, 96, false],
  ];
  assert.deepEqual(await periods(), [mornings, [0b0011111, 32, 72, true], evenings]);

  // The switch signs two actions. The second is rejected once, and the retry continues there.
  let sent = 0;
  const unavailable = { status: 503, json: { name: "no_leader" } };
  await page.route("**/v1/events?*", (route) =>
    ++sent === 2 ? route.fulfill(unavailable) : route.continue(),
  );
  assert.equal(await rejection(page, "[role=switch]"), "no_leader");
  await submit(page, "[role=switch]");
  await page.unrouteAll();
  assert.equal(sent, 3);
  assert.deepEqual(await instruction(), [false, 450_000, 700_000]);
  assert.deepEqual(await periods(), [mornings, evenings]);
  await submit(page, "#periods button >> nth=0");
  assert.deepEqual(await periods(), [evenings]);
});

test("double taps, other tabs and lost responses submit each order once", async () => {
  const page = await phone();
  const tabs = [page, await page.context().newPage()];
  const tapTwice = async (tab) => {
    await tab.$eval(SIGN, (button) => [button.click(), button.click()]);
    await tab.waitForURL(/done=placed/);
  };
  for (const quantities of [
    [1, 1],
    [2, 3],
  ]) {
    for (const [index, tab] of tabs.entries()) await tab.goto(review(quantities[index]));
    await Promise.all(tabs.map(tapTwice));
  }
  await tabs[1].close();

  await page.goto(review(4));
  await page.route("**/v1/events?*", (route) => route.fetch().then(() => route.abort()));
  assert.equal(await rejection(page, SIGN), "unconfirmed");
  await page.unrouteAll();
  await page.reload();
  await submit(page, SIGN);
  // The same order, entered again on purpose, is a new one.
  await page.goto(review(4));
  let context;
  await page.route("**/signing?*", async (route) => {
    // The browser discards this body as soon as the page moves on.
    const response = await route.fetch();
    context ??= await response.json();
    await route.fulfill({ response });
  });
  await submit(page, SIGN);
  await page.unrouteAll();
  // A node that is behind offers that order's sequence number again.
  await page.goto(review(5));
  await page.route("**/signing?*", (route) => route.fulfill({ json: context }));
  assert.equal(await rejection(page, SIGN), "no_leader");
  await page.unrouteAll();
  await page.reload();
  await submit(page, SIGN);
  const quantities = (await account(page)).orders.map((order) => order.quantity / 1000);
  assert.deepEqual(quantities.sort(), [1, 2, 3, 4, 4, 5]);
  assert.deepEqual((await api(page, "/v1/evidence")).evidence, []);
  await submit(page, "#orders .card-head button");
  assert.deepEqual((await account(page)).orders, []);
});

test("cancelling from a stale page says what became of the order", async () => {
  const page = await phone();
  for (const quantity of [6, 7]) {
    await page.goto(review(quantity));
    await submit(page, SIGN);
  }
  const other = await page.context().newPage();
  other.on("dialog", (dialog) => dialog.accept());
  await other.goto(TRADE);
  await submit(other, "#orders .card-head button");
  await other.close();
  await submit(page, "#orders li button.secondary >> nth=0");
  assert.match(await page.textContent("#orders [role=status]"), /已部分或全部结束/);
  assert.deepEqual((await account(page)).orders, []);
});

test("bad prices are flagged before signing, and the ledger enforces the key's limit", async () => {
  const page = await phone();
  // Retail is 0.684385 at noon and 0.317905 at midnight, wheeling 0.05 and feed-in 0.4155.
  for (const [expected, ...order] of [
    ["sign", 1, 0.634385],
    ["warning sign", 1, 0.634386],
    ["warning question sign", 1, 1, "buy", 0],
    ["problem", 1, 55],
    ["warning sign", 1, 0.4, "sell"],
    ["warning question sign", 1, 0.1, "sell"],
    ["problem", 1, 0.055, "sell"],
    ["problem", 0],
    ["problem", 151],
  ]) {
    const html = await (await page.request.get(review(...order))).text();
    const found = ["problem", "warning", "question", "sign"].filter((it) =>
      html.includes(` data-${it}`),
    );
    assert.equal(found.join(" "), expected, `${order}`);
  }
  await page.goto(review(100, 0.65));
  assert.equal(await rejection(page, SIGN), "browser_event_limit");
  assert.deepEqual((await account(page)).orders, []);
  await check(page, "order-zh");
  assert.match(await page.textContent("output"), /\p{Script=Han}/u);
});

test("a solar contract is proposed, accepted and ended", async () => {
  const seller = await phone();
  const contract = async () => (await api(seller, "/v1/billing")).contracts[0];
  await seller.tap("#propose summary");
  assert.equal(await rejection(seller, "#propose button"), "invalid_input");
  await seller.check(`[name=buyer][value="${BAKERY}"]`);
  await seller.fill("[name=percent]", "87.5");
  await seller.fill("[name=first]", "2027-03-01");
  await seller.fill("[name=last]", "2027-12-31");
  await check(seller, "propose-zh");
  await submit(seller, "#propose button");
  await submit(seller, SIGN);
  const [from, until] = ["2027-03-01", "2028-01-01"].map(
    (day) => Date.parse(`${day}T00:00+08:00`) / 900_000,
  );
  assert.deepEqual((await contract()).offer, {
    plant: BATTERY,
    buyers: [[BAKERY, 1]],
    from,
    until,
    notice_days: 30,
    sharing: "by_use",
    price: { tariff_share: 8_750 },
    wheeling: null,
  });

  const home = async () => {
    await seller.goto(`${url}/participants/${BATTERY}`);
    return seller.textContent("#trading details[open]");
  };
  assert.match(await home(), /等待买方接受/);
  assert.doesNotMatch(await home(), /[a-z]+ [a-z]+ [a-z]+/);

  const buyer = await enroll(BAKERY, PHONE);
  buyer.on("dialog", (dialog) => dialog.accept());
  await buyer.goto(`${url}/participants/${BAKERY}/trade`);
  await check(buyer, "contract-en");
  await buyer.tap("a[href$='#contracts']");
  await buyer.waitForURL(/#contracts/);
  await submit(buyer, "[data-contract] button:not(.secondary)");
  assert.deepEqual((await contract()).shares, [{ from, until }]);
  assert.match(await home(), /2027-03-01 00:00 开始|等待登记员/);
  await buyer.tap("[data-contract] summary");
  const gate = async () => (await api(buyer, "/v1/status")).next_gate;
  const before = await gate();
  await submit(buyer, "[data-contract] button");
  const noticeGiven = (await contract()).shares[0].until - 30 * 96;
  assert.ok(before <= noticeGiven && noticeGiven <= (await gate()));
});
