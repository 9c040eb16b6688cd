// The last step of `pictures`, which keeps the top of each page for the manual.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { open, PICTURES } from "./browser.mjs";

/** A page that shows a screenshot in its own size, which Chromium would shrink to fit the window. */
function framed(screenshot) {
  const page = `${screenshot}.html`;
  writeFileSync(join(PICTURES, page), `<body style="margin: 0"><img src="${screenshot}.png">`);
  return page;
}

const TOPS = [
  { name: "office", source: framed("clerk-month"), width: 1366, height: 900 },
  { name: "round", source: framed("clerk-round"), width: 1366, height: 760 },
  { name: "verifier", source: framed("verifier-green-en"), width: 1366, height: 900 },
  { name: "study", source: "study.html", width: 1075, height: 790 },
];

for (const { name, source, width, height } of TOPS) {
  test(`takes ${name}.png`, async () => {
    const page = await open({ viewport: { width, height } });
    await page.goto(pathToFileURL(join(PICTURES, source)).href);
    await page.screenshot({ path: `../../docs/pictures/${name}.png` });
  });
}
