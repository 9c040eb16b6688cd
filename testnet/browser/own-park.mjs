// A reference park that one test file has to itself, and steers through standard input.

import { spawn } from "node:child_process";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { after } from "node:test";

/** Starts a case. Import `reference.mjs` and `browser.mjs` only afterwards. */
export async function startPark(name) {
  const out = mkdtempSync(join(tmpdir(), "wattle-office-"));
  const park = spawn("../reference/run", [`--${name}`, "--out", out], {
    env: { ...process.env, PROGRAMS: dirname(process.env.WATTLE) },
    stdio: ["pipe", "pipe", "inherit"],
  });
  after(() => park.kill());
  const lines = createInterface(park.stdout)[Symbol.asyncIterator]();

  async function printed(pattern) {
    for (let line = await lines.next(); !line.done; line = await lines.next()) {
      if (pattern.test(line.value)) return line.value.match(pattern);
    }
    throw new Error(`the park stopped before printing ${pattern}`);
  }

  process.env.REFERENCE = join(out, name);
  process.env.REFERENCE_URL = (await printed(/WATTLE_URL=(\S+)/))[1];
  return { park, printed };
}
