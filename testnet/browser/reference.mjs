// The reference park, which `run` starts once for all test files, and browsers enrolled in it.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { check, open, WATTLE } from "./browser.mjs";

export const { REFERENCE: HOME, REFERENCE_URL: url } = process.env;
export const PHONE = { viewport: { width: 390, height: 844 }, hasTouch: true };

/** Runs the CLI with a key of the park, such as "treasurer" or "tenant-3", or its default key. */
export function cli(key, ...words) {
  const desk = join(HOME, "desk");
  const settings = ["--url", url, "--data-dir", desk, "--no-input", "--lang", "en"];
  const named = key ? ["--key", join(desk, `${key}.pem`)] : [];
  const options = { encoding: "utf8", stdio: "pipe", maxBuffer: 1 << 26 };
  return execFileSync(WATTLE, [...settings, ...named, ...words.map(String)], options).trim();
}

export const json = (key, ...words) => JSON.parse(cli(key, "--json", ...words));

/** A browser with a read-only session and no key. */
export async function signIn(key, settings) {
  const page = await open(settings);
  await page.goto(cli(key, "open", "--print"));
  return page;
}

/** Accepts an invitation, and returns the confirmation code that the page shows. */
export async function accept(page, link) {
  await page.goto(link);
  await page.click("form[data-join] button");
  return page.textContent(".code:not(:empty)");
}

/** A browser that has joined as a participant, given by ID or name, or as "office". */
export async function enroll(holder, settings, ...limits) {
  const page = await open(settings);
  const who = holder === "office" ? "--office" : holder;
  const code = await accept(page, json("", "invite", who).url);
  cli("", "invite", who, "--code", code, ...limits);
  await page.waitForURL(/\/(participants|office)/);
  return page;
}

/** Clicks a button, and returns the failure that its form reports, or null on the next page. */
async function outcome(page, selector) {
  await page.evaluate(() => {
    window.isPrevious = true;
    for (const output of document.querySelectorAll("output")) delete output.dataset.rejection;
  });
  await page.click(selector);
  const result = await page.waitForFunction(() => {
    if (!window.isPrevious) return document.readyState === "complete" && [null];
    const output = document.querySelector("output[data-rejection]");
    return output && [{ name: output.dataset.rejection, text: output.textContent }];
  });
  return (await result.jsonValue())[0];
}

/** Submits a form and waits for the next page. */
export async function submit(page, selector) {
  assert.equal(await outcome(page, selector), null);
}

/** Submits a form and returns the stable name of its rejection. */
export async function rejection(page, selector) {
  const failure = await outcome(page, selector);
  ignoreStatus(page);
  return failure?.name;
}

/** Forgets the console messages that Chromium prints for expected error responses. */
export function ignoreStatus(page) {
  page.complaints = page.complaints.filter((text) => !text.startsWith("Failed to load resource"));
}

/** Reads the API with a browser's session. */
export async function api(page, path) {
  const response = await page.request.get(url + path);
  assert.equal(response.status(), 200, path);
  return response.json();
}

/** The active browser keys of a participant. */
export function devices(participant) {
  return json("registrar", "browser-key", "list").keys.filter(
    (key) => key.participant === participant,
  );
}

/** Checks a page after a response with an expected error status. */
export function checkAfterError(page, name) {
  ignoreStatus(page);
  return check(page, name);
}
