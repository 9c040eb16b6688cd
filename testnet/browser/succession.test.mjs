// The offline verifier repeats each verification of `testnet/recovery/succession`, whose park grows,
// replaces its machines, and is restored and rolled back.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { check, data, open, WATTLE } from "./browser.mjs";

const env = { ...process.env, PROGRAMS: dirname(WATTLE) };
execFileSync("../recovery/succession", [data], { env, stdio: "inherit" });
const at = (name) => join(data, "park", name);
const steps = JSON.parse(readFileSync(at("steps.json"), "utf8"));
const file = join(data, "verifier.html");
execFileSync(WATTLE, ["--lang", "en", "log", "verifier", "--out", file], { stdio: "ignore" });

async function savePolicy(page, step) {
  const changes = await page.locator("#succession li").allTextContents();
  assert.deepEqual(
    changes.map((text) => text.match(/: (.*?)\. Voting/)[1]),
    step.changes,
  );

  if (step.restore) {
    assert.ok((await page.textContent("#succession")).includes(step.loss));
    await page.fill("#restore", "0".repeat(64));
    await page.click("#succession button");
    await page.waitForSelector("#restore:invalid");
    await page.fill("#restore", step.restore);
  }
  await check(page, step.restore ? "verifier-restore" : "verifier-voters");

  const downloading = page.waitForEvent("download");
  await page.click("#succession button");
  const download = await downloading;
  assert.equal(download.suggestedFilename(), step.saved);
  assert.equal(readFileSync(await download.path(), "utf8"), readFileSync(at(step.saved), "utf8"));

  await page.waitForSelector(`.selection:has-text("${step.saved}")`);
  assert.equal(await page.textContent(".answer"), "Ledger intact: yes");
}

test("the page gives the command's verdicts, and saves the same policies", async () => {
  const page = await open();
  await page.goto(`file://${file}`);

  for (const step of steps) {
    await page.evaluate(() => localStorage.clear());
    await page.setInputFiles("#zip", at(step.export));
    await page.setInputFiles("#policy", at(step.policy));
    await page.setInputFiles("#earlier", step.earlier ? at(step.earlier) : []);
    await page.click("#start");

    const name = JSON.stringify(step);
    assert.equal(await page.textContent(".answer"), step.answer, name);
    assert.equal(await page.textContent("#shown .verdict"), step.reason, name);
    for (const reference of step.dropped) {
      assert.equal(await page.locator(`#shown td:text-is("${reference}")`).count(), 1, name);
    }

    if (step.saved) {
      await savePolicy(page, step);
    } else {
      const hasOffer = (await page.locator("#succession").count()) === 1;
      assert.equal(hasOffer, /update (the|your) policy\b(?! from)/i.test(step.reason), name);
    }
  }
  assert.equal(steps.filter((step) => step.saved).length, 5);
});

test("the page remembers what it has verified, as the command does", async () => {
  const page = await open();
  for (const computer of JSON.parse(readFileSync(at("remembered.json"), "utf8"))) {
    await page.goto(`file://${file}`);
    await page.evaluate(() => localStorage.clear());
    for (const step of computer) {
      await page.reload();
      await page.setInputFiles("#zip", at(step.export));
      await page.setInputFiles("#policy", at(step.policy));
      await page.click("#start");

      // The page keeps only checkpoints, so it cannot place an older export that it never saw.
      const isUnknown = step.export === "early.zip";
      const answer = isUnknown ? "Ledger intact: cannot tell" : step.answer;
      const reason = await page.textContent("#shown .verdict");
      const name = JSON.stringify(step);
      assert.equal(await page.textContent(".answer"), answer, name);
      assert.ok(isUnknown ? reason.includes("is older than") : reason === step.reason, reason);
    }
  }
});

test("a browser without storage gives the verdict, and says that it saved nothing", async () => {
  const page = await open();
  await page.addInitScript(() => {
    Storage.prototype.setItem = () => {
      throw new DOMException("full", "QuotaExceededError");
    };
  });
  await page.goto(`file://${file}`);
  await page.evaluate(() => localStorage.clear());
  await page.setInputFiles("#zip", at("early.zip"));
  await page.setInputFiles("#policy", at("policy"));
  await page.click("#start");
  assert.equal(await page.textContent(".answer"), "Ledger intact: yes");
  assert.match(await page.textContent("#shown"), /could not be saved/);
});

test("a file that is no earlier export gives no verdict", async () => {
  const page = await open();
  await page.goto(`file://${file}`);
  await page.setInputFiles("#zip", at("grown.zip"));
  await page.setInputFiles("#policy", at("policy"));

  for (const earlier of ["policy", "other/export.zip"]) {
    await page.setInputFiles("#earlier", at(earlier));
    await page.click("#start");
    assert.match(await page.textContent("#shown .verdict"), /^No verdict: the earlier export/);
  }
});
