// The park page of a signed-in user, which polls instead of following the public stream.

import assert from "node:assert/strict";
import { test } from "node:test";
import { check, open, url, wattle } from "./browser.mjs";

test("the park page refreshes, and turns public when the session ends", async () => {
  const page = await open();
  await page.clock.install();
  await page.goto(wattle("registrar", "open", "--print"));
  await page.goto(`${url}/`);
  await check(page, "park-signed-in");

  await page.evaluate(() => document.getElementById("overview").replaceChildren());
  await page.clock.fastForward(15_000);
  await page.waitForSelector(".targets");
  assert.equal(await page.locator(".stat").count(), 5);
  assert.equal(await page.locator("#zero-carbon [data-part]").count(), 3);
  assert.match(await page.textContent("#zero-carbon"), /% clean.*Goal: 90%/s);

  // A chart that has the focus keeps it, and does not hold back the rest.
  const chart = page.locator("#overview [tabindex], #overview a").first();
  await chart.focus();
  await page.evaluate(() => document.querySelector(".targets").remove());
  await page.clock.fastForward(15_000);
  await page.waitForSelector(".targets");
  assert.ok(await chart.evaluate((element) => element === document.activeElement));

  await page.context().clearCookies();
  await page.clock.fastForward(15_000);
  await page.waitForSelector("[data-live]");
  assert.equal(await page.locator(".targets, #zero-carbon").count(), 0);
});
