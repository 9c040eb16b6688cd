// The offline verifier, driven through its file pickers and compared with the CLI.

import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { check, data, open, PARK, url, WATTLE, wattle } from "./browser.mjs";

const [honest, policy] = [join(PARK, "export"), join(PARK, "policy")];
const [other, cut] = [join(data, "other"), join(data, "cut")];
execFileSync(process.env.WATTLE_TESTNET, ["replay", "--out", other], { stdio: "ignore" });
wattle("", "log", "cut", honest, "--policy", policy, "--after", "1500", "--out", cut);
for (const language of ["en", "zh"]) {
  const out = join(data, `${language}.html`);
  execFileSync(WATTLE, ["--lang", language, "log", "verifier", "--out", out], { stdio: "ignore" });
}

function copy(name, from, change) {
  const directory = join(data, name);
  cpSync(from, directory, { recursive: true });
  change((path) => join(directory, path));
  return directory;
}

function edit(path, change) {
  const before = readFileSync(path, "latin1");
  assert.notEqual(change(before), before, path);
  writeFileSync(path, change(before), "latin1");
}

/** Compresses a directory with another implementation, including its top folder. */
function zip(directory) {
  execFileSync("python3", ["-m", "zipfile", "-c", `${directory}.zip`, directory]);
  return `${directory}.zip`;
}

const flip = (text) => text.slice(0, -1) + String.fromCharCode(text.at(-1).charCodeAt(0) ^ 1);
const rename = (at) => edit(at("tile/entries/000"), (text) => text.replace("canteen", "kitchen"));
const plant = (at) => {
  for (const path of ["policy", "tile/policy"]) cpSync(join(other, "policy"), at(path));
};
const altered = copy("altered", honest, rename);
const fabricated = copy("fabricated", join(other, "export"), plant);
const stray = copy("stray-policy", honest, plant);
const packed = zip(stray);
const passing = [honest, cut, stray, packed];
const failing = [
  altered,
  fabricated,
  zip(fabricated),
  copy("decoy", altered, (at) => cpSync(honest, at("0"), { recursive: true })),
  copy("missing", honest, (at) => rmSync(at("tile/entries/001"))),
  copy("no-checkpoint", honest, (at) => rmSync(at("checkpoint"))),
  copy("wrong-hash", honest, (at) => edit(at("tile/0/000"), flip)),
  copy("unsigned", honest, (at) =>
    edit(at("checkpoint"), (text) => text.replace(/.*\/node\/[^\n]*\n/, "")),
  ),
  copy("wrong-state", cut, (at) => edit(at("state/00000"), flip)),
];

async function verifier(language = "en") {
  const page = await open();
  await page.goto(`file://${join(data, `${language}.html`)}`);
  return page;
}

async function verify(page, directory, trusted = policy) {
  await page.evaluate(() => localStorage.clear());
  await page.setInputFiles(directory.endsWith(".zip") ? "#zip" : "#export", directory);
  await page.setInputFiles("#policy", trusted);
  await page.click("#start");
  const reason = await page.textContent("#shown .verdict", { timeout: 300_000 });
  return { passed: (await page.locator(".verdict.good").count()) === 1, reason };
}

/** The flags for a computer that has verified nothing yet. */
function newComputer() {
  return ["--data-dir", mkdtempSync(join(data, "computer-"))];
}

function cli(directory, trusted = policy, language = "en") {
  const words = ["--lang", language, "--json", "verify", directory, "--policy", trusted];
  const { status, stdout } = spawnSync(WATTLE, [...words, ...newComputer()], { encoding: "utf8" });
  assert.ok(status === 0 || status === 5, `exit code ${status}`);
  return { passed: status === 0, reason: stdout && JSON.parse(stdout).at(-1).reason };
}

test("the page and the CLI give the same verdict on every export", async () => {
  // One page for all, so that nothing may carry over from an earlier selection.
  const page = await verifier();
  for (const directory of [...passing, ...failing]) {
    const verdict = await verify(page, directory);
    assert.equal(verdict.passed, passing.includes(directory), directory);
    assert.deepEqual(verdict, cli(directory), directory);
  }
  const chinese = await verifier("zh");
  assert.deepEqual(await verify(chinese, honest), cli(honest, policy, "zh"));
  await check(chinese, "verifier-zh");
});

/** Drops a file on an element, as the system's file manager does. */
async function drop(page, selector, file) {
  const session = await page.context().newCDPSession(page);
  await page.locator(selector).scrollIntoViewIfNeeded();
  const { x, y, width } = await page.locator(selector).boundingBox();
  const data = { items: [], files: [file], dragOperationsMask: 1 };
  for (const type of ["dragEnter", "dragOver", "drop"]) {
    await session.send("Input.dispatchDragEvent", { type, x: x + width / 2, y: y + 4, data });
  }
}

test("a file lands on the field that it is dropped on, and the verdict covers all three", async () => {
  const page = await verifier();
  const answers = async () => {
    await page.click("#start");
    await page.waitForSelector("#shown .verdict", { timeout: 300_000 });
    return (await page.locator("#shown .answer, #shown .verdict").allTextContents()).join("\n");
  };
  await drop(page, "label[for=zip]", zip(altered));
  await drop(page, "label[for=policy]", policy);
  await drop(page, "label[for=earlier]", packed);
  await page.waitForSelector("#chosen:has-text('Earlier export: stray-policy.zip')");
  assert.match(await answers(), /intact: NO.*earlier export: cannot tell/s);
  const history = page.locator("#document tr", { hasText: "arlier entries were verified" });
  assert.match(await history.textContent(), /not checked/);

  await drop(page, "h1", packed);
  await page.waitForSelector("#shown:has-text('on its field')");
  assert.match(await page.textContent("#chosen"), /Export: altered.zip/);

  await page.setInputFiles("#zip", packed);
  assert.match(await answers(), /intact: yes.*earlier export: yes/s);
  await page.setInputFiles("#earlier", policy);
  assert.match(await answers(), /neither an export nor a checkpoint/);
  await page.setInputFiles("#earlier", []);
  await page.setInputFiles("#policy", join(honest, "tile/0/000"));
  assert.match(await answers(), /this is not a policy/);
});

test("no file of an export can be changed without losing the verdict", async () => {
  const exported = join(data, "every-file");
  wattle("regulator", "export", "--out", exported);
  const files = readdirSync(exported, { recursive: true, withFileTypes: true });
  const paths = files
    .filter((file) => file.isFile())
    .map((file) => join(file.parentPath, file.name));
  const page = await verifier();
  assert.ok((await verify(page, exported)).passed);

  for (const [index, path] of paths.entries()) {
    const bytes = readFileSync(path);
    writeFileSync(path, bytes.with(bytes.length >> 1, bytes[bytes.length >> 1] ^ 1));
    assert.equal(cli(exported).passed, false, path);
    // The browser is slower, and reads all full tiles in the same way.
    if (!/\/\d{3}$/.test(path) || index % 8 === 0) {
      await page.reload();
      assert.equal((await verify(page, exported)).passed, false, path);
    }
    writeFileSync(path, bytes);
  }
});

test("a policy inside the export is neither picked up nor accepted", async () => {
  const page = await verifier();
  await page.setInputFiles("#export", fabricated);
  assert.ok(await page.isDisabled("#start"));
  const planted = join(fabricated, "tile", "policy");
  // Setting the same directory again fires no event, unlike choosing it with a click.
  await page.reload();
  assert.equal((await verify(page, fabricated, planted)).passed, false);
  assert.equal(cli(fabricated, planted).passed, false);
});

test("a verdict names its selection and disappears when that changes", async () => {
  const page = await verifier();
  for (const [input, path] of [
    ["#export", altered],
    ["#zip", packed],
    ["#policy", join(other, "policy")],
  ]) {
    assert.ok((await verify(page, stray)).passed);
    assert.match(await page.textContent("#shown h2"), /stray-policy/);
    await page.setInputFiles(input, path);
    await page.waitForFunction(() => document.getElementById("shown").childNodes.length === 0);
  }
});

test("only a verified export shows proofs, and a failure stays visible", async () => {
  const page = await verifier();
  await verify(page, honest);
  await check(page, "verifier-en");
  const [report] = await Promise.all([page.context().waitForEvent("page"), page.click("#report")]);
  await report.waitForSelector(".sign");
  // Chromium ignores directory pickers in background tabs.
  await report.close();
  await page.click("text=offices");
  await page.locator("#shown table a").last().click();
  await page.waitForSelector(".proof");

  await verify(page, altered);
  await check(page, "forged-en");
  await page.click("#shown ol a");
  await page.waitForSelector(".verdict[role=alert]");
  assert.equal(await page.locator(".proof").count(), 0);
});

test("a regulator downloads the ledger and prints the same monthly reports as the CLI", async () => {
  const node = await open();
  await node.goto(wattle("regulator", "open", "--print"));
  await node.goto(`${url}/verify`);
  const [download] = await Promise.all([node.waitForEvent("download"), node.click("a[href$=zip]")]);
  const file = join(data, download.suggestedFilename());
  await download.saveAs(file);

  for (const language of ["en", "zh"]) {
    const page = await verifier(language);
    assert.ok((await verify(page, file)).passed);
    const month = await page.inputValue("#month");
    const flags = ["--lang", language, "--policy", policy, "--month", month];
    const run = (...words) =>
      execFileSync(WATTLE, [...words, ...flags, ...newComputer()], {
        encoding: "utf8",
        stdio: "pipe",
      });
    const report = (...words) => run(...words, "--export", file, "--format", "html");
    const signed = join(data, `signed-${language}.html`);
    run("verify", file, "--report", signed);
    for (const [name, html] of Object.entries({
      verification: readFileSync(signed, "utf8"),
      green: report("carbon", "green"),
      carbon: report("carbon", "report"),
      surveillance: report("surveillance"),
    })) {
      await page.click(`a[href="#${name}/${month}"]`);
      await page.waitForSelector(`a[href^="#${name}"][aria-current]`);
      if (name === "green") await check(page, `verifier-green-${language}`);
      const [print] = await Promise.all([
        page.context().waitForEvent("page"),
        page.click("#report"),
      ]);
      await print.waitForSelector(".sign");
      // The first table of a verification report has the time at which it was made.
      const tables = async () =>
        (await print.locator("table").allTextContents()).slice(name === "verification" ? 1 : 0);
      const shown = await tables();
      await print.setContent(html);
      assert.ok(shown.length > 1);
      assert.deepEqual(shown, await tables(), name);
      await print.close();
    }
  }
});

test("a forged, truncated or incremental ZIP file yields no monthly report", async () => {
  const [short, increment] = [join(data, "short.zip"), join(data, "increment.zip")];
  writeFileSync(short, readFileSync(packed).subarray(0, -30));
  wattle("", "log", "cut", honest, "--policy", policy, "--since", "1500", "--out", increment);
  const page = await verifier();
  await verify(page, packed);
  const month = await page.inputValue("#month");
  for (const file of [short, increment, zip(altered)]) {
    assert.equal((await verify(page, file)).passed, false);
    assert.equal(await page.locator("#month").count(), 0);
  }
  await page.evaluate((hash) => location.assign(hash), `#carbon/${month}`);
  await page.waitForSelector(".verdict[role=alert]");
  assert.equal(await page.locator("#document").count(), 0);
});
