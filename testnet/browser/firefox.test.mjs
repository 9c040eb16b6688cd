// A tenant's main flow in Firefox, which Playwright drives over WebDriver BiDi.

import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { firefox } from "playwright-core";
import { accept, cli, HOME, json, submit, url } from "./reference.mjs";

const { FIREFOX } = process.env;
const TENANT = 5;

test("a tenant joins, orders, reads a bill and disputes it in Firefox", {
  skip: !FIREFOX,
}, async (context) => {
  const browser = await firefox.launch({ channel: "moz-firefox", executablePath: FIREFOX });
  context.after(() => browser.close());
  const phone = await browser.newPage({ viewport: { width: 390, height: 844 } });
  phone.setDefaultTimeout(300_000);
  const home = `${url}/participants/${TENANT}`;
  cli("", "invite", TENANT, "--code", await accept(phone, json("", "invite", TENANT).url));
  await phone.waitForURL(home);

  await phone.goto(`${home}/trade`);
  await phone.fill("#order [name=day]", "2027-02-19");
  await phone.selectOption("#order [name=from]", { label: "10:00" });
  await phone.selectOption("#order [name=until]", { label: "10:15" });
  await phone.fill("#order [name=quantity]", "2");
  await phone.fill("#order [name=limit]", "0.55");
  await submit(phone, "#order button");
  await submit(phone, "form[data-sign] button");
  const orders = () => json(`tenant-${TENANT}`, "orders").orders.map((it) => it.quantity);
  assert.deepEqual(orders(), [2_000]);
  await submit(phone, "#orders form[data-sign] button");
  assert.deepEqual(orders(), []);

  await phone.goto(`${home}/bills/2026-12`);
  assert.ok(await phone.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
  await phone.click("#disputes summary");
  await phone.fill("[name=dispute]", "请复核需量");
  await submit(phone, "#disputes button");
  const [dispute] = json(`tenant-${TENANT}`, "billing", "corrections").disputes;
  assert.equal(dispute.reason, "请复核需量");

  // The other tests share this park.
  cli("", "billing", "dispute", "--answer", dispute.event, "--reason", "已复核");
  cli("", "browser-key", "revoke", "--participant", TENANT);
});

test("a file lands on the verifier's field that it is dropped on in Firefox", {
  skip: !FIREFOX,
}, async (context) => {
  const browser = await firefox.launch({ channel: "moz-firefox", executablePath: FIREFOX });
  context.after(() => browser.close());
  const file = join(HOME, "verifier.html");
  cli("", "log", "verifier", "--out", file);
  const page = await browser.newPage();
  await page.goto(`file://${file}`);

  for (const field of ["zip", "earlier", "policy"]) {
    await page.$eval(`label[for=${field}]`, (label) => {
      const dataTransfer = new DataTransfer();
      dataTransfer.items.add(new File(["PK"], `${label.htmlFor}.zip`));
      label.dispatchEvent(new DragEvent("drop", { bubbles: true, dataTransfer }));
    });
  }
  const chosen = await page.textContent("#chosen");
  assert.match(chosen, /^Export: zip.zip .* Policy: policy.zip. Earlier export: earlier.zip.$/);
});
