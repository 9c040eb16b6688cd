// The public page of a district with one verified park and forty that were never synced.
// The park has closed December, and nothing of the new year.

import assert from "node:assert/strict";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { check, data, open, wattle } from "./browser.mjs";
import { cli, HOME } from "./reference.mjs";

const NAME = "</script><img src=x> 临港";
const [source, policy] = [join(data, "reference-export"), join(HOME, "desk/policy")];
cli("registrar", "export", "--out", source);
const [roster, site] = [join(data, "roster.toml"), join(data, "site")];
const entry = (id, name, district) =>
  `[[park]]\nid="${id}"\nname="${name}"\ndistrict="${district}"\npolicy="${policy}"\n`;
const others = Array.from({ length: 40 }, (_, at) => entry(`p${at}`, `Park ${at}`, "west"));
writeFileSync(roster, `${others.join("")}${entry("real", NAME, "east")}exports=["${source}"]\n`);
const region = ["--roster", roster, "--store", join(data, "store"), "--now", "2027-02-14T02:00Z"];
wattle("", "region", "sync", "--park", "real", "--offline", ...region);
wattle("", "region", "publish", "--out", site, ...region);
const december = ["--export", source, "--policy", policy, "--month", "2026-12", "--json"];
const green = JSON.parse(wattle("", "carbon", "green", ...december));

test("a total equals the park's report and leads to its root, in both languages", async () => {
  const page = await open();
  await page.goto(`file://${site}/index.html`);
  const share = green.figures.find(({ name }) => name === "self_use_of_use").value;
  assert.equal(
    await page.locator("#totals .value").nth(1).innerText(),
    `${(share / 100).toFixed(2)}%`,
  );
  await check(page, "region");
  const coverage = page.locator("#totals .coverage button").first();
  assert.deepEqual((await coverage.innerText()).match(/\d+/g), ["1", "41"]);
  await coverage.click();
  await page.click("#language");
  await page.waitForSelector("html[lang=zh-CN] #parks tbody");
  assert.deepEqual(await page.locator("#parks th button").allInnerTexts(), [NAME]);
  await page.click("#parks th button");
  assert.equal(await page.innerText("dialog code"), green.about.root);
  assert.ok(existsSync(join(site, await page.getAttribute("dialog a", "href"))));
  await check(page, "region-park");
  await page.goBack();
  await page.waitForSelector("dialog", { state: "hidden" });
});

test("parks without data can be found, and their total is not zero", async () => {
  const page = await open();
  await page.goto(`file://${site}/index.html#district=west`);
  for (const at of [0, 1, 2, 3]) {
    assert.doesNotMatch(await page.locator("#totals .value").nth(at).innerText(), /\d/);
  }
  await page.selectOption("#sort", "name");
  await page.click("#parks .pager button:last-child");
  assert.equal(await page.locator("#parks th button").first().innerText(), "Park 15");
  await page.fill("#search", "PARK 37");
  await page.click("#parks th button");
  assert.match(await page.innerText("#detail-name"), /p37/);
  assert.deepEqual(page.complaints, []);
});
