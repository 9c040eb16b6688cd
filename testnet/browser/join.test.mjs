// Joining by QR code, from the invitation to the revocation of a lost phone.

import assert from "node:assert/strict";
import { createHash, createPrivateKey, sign as signWith } from "node:crypto";
import { test } from "node:test";
import { check, open } from "./browser.mjs";
import {
  accept,
  api,
  checkAfterError,
  cli,
  devices,
  enroll,
  json,
  PHONE,
  rejection,
  submit,
  url,
} from "./reference.mjs";

const [BATTERY, COLD_STORE, CAFE, BAKERY] = [4, 5, 7, 8];
const step = (page, name) => page.waitForSelector(`[data-step=${name}]`);
/** Removes what Chromium 90 or iOS 15.0 lacks. */
const OLD_ENGINE = `
  for (const name of ["generateKey", "sign"]) {
    SubtleCrypto.prototype[name] = () => Promise.reject(new DOMException("", "NotSupportedError"));
  }
  delete Navigator.prototype.locks;
  delete AbortSignal.timeout;
  delete HTMLFormElement.prototype.requestSubmit;
  delete HTMLElement.prototype.inert;
  delete Array.prototype.at;
  delete window.BroadcastChannel`;
const invite = (participant) => json("", "invite", participant);

test("a tenant joins, trades and opens a bill on a phone, and the office revokes it", async () => {
  cli(`tenant-${COLD_STORE}`, "pool", "set", "--leave");
  const office = await enroll("office");
  const point = async () =>
    (await api(office, "/v1/registry")).points.find(({ id }) => id === COLD_STORE);
  const orders = async () => (await api(office, `/v1/orders?participant=${COLD_STORE}`)).orders;
  await office.goto(`${url}/office/invitations`);
  await office.selectOption("[name=participants]", `${COLD_STORE}`);
  await submit(office, "form[data-invite] button");
  assert.ok(
    await office.isVisible("#unreachable"),
    "a real phone cannot reach the loopback address",
  );
  await check(office, "invitation-en");
  const link = await office.textContent("code.link");

  // A preview that runs scripts leaves the invitation unused.
  const stranger = await open(PHONE);
  await stranger.goto(link);

  const phone = await open(PHONE);
  let taps = 0;
  await phone.exposeFunction("countTap", () => taps++);
  await phone.addInitScript(() => addEventListener("pointerdown", () => window.countTap()));
  await phone.goto(link);
  await check(phone, "join-en");
  await phone.tap("form[data-join] button");
  const code = (await phone.textContent(".code:not(:empty)")).replace(" ", "");
  await check(phone, "join-code-en");
  await stranger.tap("form[data-join] button");
  await step(stranger, "used");

  const id = new URL(link).pathname.split("/").pop();
  await office.goto(`${url}/office/invitations?id=${id}&code=${code}`);
  assert.equal(await office.isVisible("form[data-sign]"), false, "a link cannot confirm");
  await office.goto(`${url}/office/invitations`);
  assert.ok(!(await office.innerText("main")).replaceAll(" ", "").includes(code));
  await check(office, "invitations-en");
  const form = `[data-invitation="${id}"] form[data-direct]`;
  await office.fill(`${form} [name=code]`, code.slice(0, 5) + ((Number(code[5]) + 1) % 10));
  assert.equal(await rejection(office, `${form} button`), "invalid_input");
  assert.deepEqual(devices(COLD_STORE), []);
  await office.fill(`${form} [name=code]`, code);
  await submit(office, `${form} button`);
  const [{ key }] = devices(COLD_STORE);
  const hash = createHash("sha256").update("wattle/join-code/v0\n").update(key, "hex").update(id);
  assert.equal(BigInt(code), hash.digest().readBigUInt64BE() % 1_000_000n);

  await phone.waitForURL(`${url}/participants/${COLD_STORE}`);
  await phone.tap("nav a[href$='/trade']");
  await phone.waitForURL(/trade$/);
  assert.equal((await point()).enrolled, false);
  await phone.tap("[role=switch]");
  await phone.waitForSelector("[role=switch][aria-checked=true]");
  const { enrolled, ask_limit, bid_limit } = await point();
  assert.deepEqual([enrolled, ask_limit, bid_limit], [true, 0, null]);
  assert.equal(taps, 3, "at most six are acceptable");
  await phone.waitForLoadState();
  assert.equal(
    await phone.evaluate(async () => (await browserKey()).pair.privateKey.extractable),
    false,
  );

  await phone.fill("#order [name=day]", "2027-02-19");
  await phone.selectOption("#order [name=from]", { label: "10:00" });
  await phone.selectOption("#order [name=until]", { label: "12:00" });
  await phone.fill("#order [name=quantity]", "20");
  await phone.fill("#order [name=limit]", "0.55");
  await submit(phone, "#order button");
  // Wheeling is 0.05. The peak and flat prices are those of testnet/reference/truth.py.
  const cells = await phone.locator("#comparison td.number").allTextContents();
  assert.deepEqual(cells.map(parseFloat), [0.6, 1.173025, 0.6, 0.684385, 12, 18.57]);
  await check(phone, "order-en");
  await submit(phone, "form[data-sign] button");
  const first = Date.parse("2027-02-19T10:00+08:00") / 900_000;
  const placed = async () =>
    (await orders()).map((it) => [it.interval, it.side, it.quantity, it.limit]);
  const eight = (...values) => Array.from({ length: 8 }, (_, at) => [first + at, "buy", ...values]);
  assert.deepEqual(await placed(), eight(2_500, 550_000));
  await check(phone, "trade-en");

  await phone.tap("#orders summary");
  await phone.fill("#orders [name=quantity]", "２４度");
  await phone.fill("#orders [name=limit]", "58分");
  await submit(phone, "#orders details button");
  await submit(phone, "form[data-sign] button");
  assert.deepEqual(await placed(), eight(3_000, 580_000));
  await submit(phone, "#orders form[data-sign] button");
  assert.deepEqual(await placed(), []);

  await phone.tap("nav a[href$='/bills']");
  await phone.tap("main a[href$='/bills/2026-12']");
  await phone.waitForURL(/2026-12$/);
  const [invoice] = (await api(office, `/v1/invoices?participant=${COLD_STORE}`)).invoices;
  const total = (Math.abs(invoice.billing.total) / 1e9).toFixed(2);
  assert.ok((await phone.innerText("main")).replaceAll(",", "").includes(total), total);

  office.once("dialog", (dialog) => dialog.accept());
  await submit(office, `[data-device="${key}"] button`);
  assert.ok((await api(office, `/v1/keys/${key}`)).revoked);
  assert.equal((await phone.reload()).status(), 403);
  await phone.waitForSelector("[data-rejection=key_ended]");
  await checkAfterError(phone, "revoked-en");
});

test("a phone that left before the confirmation signs in by itself, until it signs out", async () => {
  const phone = await open({ ...PHONE, locale: "zh-CN" });
  const link = invite(CAFE).url;
  const code = await accept(phone, link);
  await phone.goto(link);
  assert.equal(await phone.textContent(".code:not(:empty)"), code);
  const page = `${url}/participants/${CAFE}/devices`;
  await phone.goto(page);
  await phone.waitForSelector("[data-rejection=key_unconfirmed]");
  assert.throws(() => cli("", "invite", BAKERY, "--code", code), { status: 2 });
  cli(`tenant-${CAFE}`, "invite", "--code", code, "--days", 30);
  await phone.goto(page, { waitUntil: "commit" });
  await phone.waitForSelector("#expiring");
  await phone.waitForURL(page);
  await checkAfterError(phone, "devices-zh");

  await phone.tap("details.menu summary");
  await submit(phone, "form[action='/close'] button");
  await phone.goto(page);
  await phone.waitForSelector("form[data-sign-in]:not([aria-busy], [inert])");
  await submit(phone, "form[data-sign-in] button");

  // A new invitation renews access, and the old key revokes itself.
  const [old] = devices(CAFE);
  phone.on("dialog", (dialog) => dialog.accept());
  cli("", "invite", CAFE, "--code", await accept(phone, invite(CAFE).url));
  await phone.waitForURL(/participants/);
  assert.deepEqual(
    devices(CAFE).map(({ key }) => key === old.key),
    [false],
  );
  await phone.goto(page);
  assert.equal(await phone.isVisible("#expiring"), false);
  await submit(phone, "[data-device] button");
  assert.deepEqual(devices(CAFE), []);
});

test("an old engine in WeChat joins, orders and disputes, and keeps reading without storage", async () => {
  const phone = await open({ ...PHONE, locale: "zh-CN", userAgent: "Android MicroMessenger/8.0" });
  await phone.addInitScript(OLD_ENGINE);
  await phone.goto(invite(BAKERY).url);
  assert.equal(await phone.isVisible("[data-in-app]"), false);
  await phone.tap("form[data-join] button");
  cli("", "invite", BAKERY, "--code", await phone.textContent(".code:not(:empty)"), "--days", 90);
  const home = `${url}/participants/${BAKERY}`;
  await phone.waitForURL(home);
  cli("treasurer", "treasurer", "credit", "--participant", BAKERY, "--limit", 200_000);
  await phone.goto(`${home}/trade`);

  // Ed25519 is deterministic, so OpenSSL must make the same signature from the same seed.
  const [seed, signature] = await phone.evaluate(async () => {
    const key = await browserKey();
    return [hex(key.seed.buffer), await sign(key, "c0ffee")];
  });
  const der = Buffer.from(`302e020100300506032b657004220420${seed}`, "hex");
  const own = createPrivateKey({ key: der, format: "der", type: "pkcs8" });
  assert.equal(signature, signWith(null, Buffer.from("c0ffee", "hex"), own).toString("hex"));

  await phone.fill("#order [name=day]", "2027-02-19");
  await phone.selectOption("#order [name=from]", { label: "10:00" });
  await phone.selectOption("#order [name=until]", { label: "10:15" });
  await phone.fill("#order [name=quantity]", "2");
  await phone.fill("#order [name=limit]", "0.55");
  await submit(phone, "#order button");
  await submit(phone, "form[data-sign] button");
  const { orders } = await api(phone, `/v1/orders?participant=${BAKERY}`);
  assert.deepEqual(
    orders.map((it) => it.quantity),
    [2_000],
  );
  await submit(phone, "#orders form[data-sign] button");
  await phone.goto(url);

  const [office, bill] = [await enroll("office"), `${home}/bills/2026-12`];
  await phone.goto(bill);
  await phone.tap("#disputes summary");
  await phone.fill("[name=dispute]", "电".repeat(86));
  assert.equal(await rejection(phone, "#disputes button"), "invalid_input");
  await phone.fill("[name=dispute]", "<b>12月的读数比往常高一倍</b>");
  await submit(phone, "#disputes button");
  const listed = () => office.locator("#reconciliation [data-dispute]").allTextContents();
  await office.goto(`${url}/office?month=2026-12`);
  assert.match((await listed()).join(), /<b>12月的读数/);
  await office.click("#reconciliation [data-dispute] a");
  await office.fill("[name=answer]", "已现场复核，读数无误。");
  await check(office, "disputes-en");
  await submit(office, "[data-dispute] button");
  await office.goto(`${url}/office?month=2026-12`);
  assert.deepEqual(await listed(), []);
  const [{ dispute }] = json(`tenant-${BAKERY}`, "billing", "corrections").answers;
  cli("", "billing", "dispute", "--answer", dispute.event, "--reason", "照片可到办公室查看。");
  await phone.goto(bill);
  assert.match(await phone.innerText("#disputes"), /<b>12月.*读数无误.*照片可到/s);
  assert.deepEqual(json(`tenant-${CAFE}`, "billing", "corrections").answers, undefined);
  await check(phone, "dispute-zh");

  // Clearing script storage leaves only the cookie, which ends with the key.
  const days = async (page) => {
    const cookie = (await page.context().cookies()).find((it) => it.httpOnly);
    return Math.round((cookie.expires - Date.now() / 1000) / 86_400);
  };
  assert.deepEqual([await days(phone), await days(office)], [90, 0]);
  const { name } = await phone.evaluate(() => browserKey());
  await phone.evaluate(() => stored((store) => store.clear()));
  assert.equal((await phone.goto(`${home}/bills/2026-12`)).status(), 200);
  assert.equal((await phone.goto(`${url}/participants/${CAFE}/bills`)).status(), 403);
  cli("", "browser-key", "revoke", name);
  assert.equal((await phone.goto(`${home}/bills`)).status(), 403);
});

test("a browser that cannot join says why, and leaves the invitation unused", async () => {
  const link = invite(BATTERY).url;
  for (const [name, script] of [
    ["unsupported", `${OLD_ENGINE}; crypto.getRandomValues = undefined`],
    ["unsupported", "IDBObjectStore.prototype.put = () => { throw new Error(); }"],
    ["insecure", "Object.defineProperty(window, 'isSecureContext', { value: false })"],
  ]) {
    const page = await open({ ...PHONE, locale: "zh-CN", userAgent: "Android MicroMessenger/8.0" });
    await page.addInitScript(script);
    await page.goto(link);
    await step(page, name);
    assert.equal(await page.isVisible("p[data-in-app]"), name === "unsupported");
    assert.deepEqual(page.complaints, []);
    await page.context().close();
  }
  const phone = await open(PHONE);
  await phone.goto(link.replace("/join/1-", "/join/2-"));
  await step(phone, "other-node");
  await accept(phone, link);
  assert.equal(json("", "invite", BATTERY, "--cancel").cancelled, 1);
  await step(phone, "unknown");
});
