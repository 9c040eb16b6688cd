// `wattle setup` in a terminal, from an empty home directory.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { existsSync, mkdtempSync, rmSync, statSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after } from "node:test";
import { setTimeout as pause } from "node:timers/promises";

async function freePort() {
  const server = createServer().listen(0, "127.0.0.1");
  await new Promise((resolve) => server.once("listening", resolve));
  const { port } = server.address();
  await new Promise((resolve) => server.close(resolve));
  return port;
}

// Import this module before `browser.mjs`, which reads the address.
const ports = [await freePort(), await freePort()];
export const url = `http://127.0.0.1:${ports[0]}`;
export const home = mkdtempSync(join(tmpdir(), "wattle-setup-"));
process.env.REFERENCE_URL = url;

// Setup questions a recovery key on the backup's disk.
const isOtherDisk = (path) => existsSync(path) && statSync(path).dev !== statSync(home).dev;
const stick = mkdtempSync(join(["/dev/shm", "/var/tmp"].find(isOtherDisk) ?? home, "stick-"));

const started = [];
after(() => {
  for (const it of started) it.stop();
  rmSync(stick, { recursive: true });
});

export class Setup {
  screen = "";
  #seen = 0;

  constructor(environment = {}) {
    // `script` gives the command a terminal. An empty PATH keeps it from opening the user's browser.
    const variables = Object.entries(environment).map(([name, value]) => `${name}=${value}`);
    const setup = `${process.env.WATTLE} setup --api-port ${ports[0]} --p2p-port ${ports[1]}`;
    const command = `stty cols 80; PATH= ${variables.join(" ")} exec ${setup}`;
    this.process = spawn("script", ["-qec", command, "/dev/null"], {
      env: { HOME: home, LANG: "C.UTF-8", PATH: process.env.PATH, SHELL: "/bin/sh" },
    });
    this.process.stdout.setEncoding("utf8").on("data", (text) => {
      this.screen += text;
    });
    started.push(this);
  }

  async shown(pattern) {
    for (let waited = 0; waited < 300_000 && this.process.exitCode === null; waited += 50) {
      const match = this.screen.slice(this.#seen).match(pattern);
      if (match) {
        this.#seen += match.index + match[0].length;
        return match;
      }
      await pause(50);
    }
    throw new Error(`the terminal never showed ${pattern}:\n${this.screen}`);
  }

  async answer(question, line) {
    await this.shown(question);
    // A passphrase is hidden only a moment after its prompt.
    await pause(200);
    this.process.stdin.write(`${line}\n`);
  }

  /** Answers the questions about a park that bills from last month, and returns its first link. */
  async found(name, province, backup) {
    await this.answer(/name:/, name);
    await this.answer(/province/, province);
    await this.answer(/last month/, "1");
    await this.answer(/meters read/, "");
    await this.answer(/connect/, "n");
    await this.answer(/Keep a backup/, backup);
    await this.answer(/New passphrase/, "a long sentence");
    await this.answer(/Confirm passphrase/, "a long sentence");
    await this.answer(/recovery key/, stick);
    await this.answer(/last bill now/, "n");
    return (await this.shown(/http\S+(?=\s)/))[0];
  }

  /** Signs the next form. A month's review is offered after a pause, so it may come first. */
  async sign(expected) {
    const [item] = await this.shown(/Item \d+: .*?Sign \(y\)/s);
    const isReview = /^Item \d+: Changes in a browser/.test(item);
    if (!isReview) assert.match(item, expected);

    await this.answer(/\?/, isReview ? "" : "y");
    await this.shown(isReview ? /still waiting/ : /is signed/);
    if (isReview) await this.sign(expected);
  }

  /** Presses Ctrl-C. */
  stop() {
    if (this.process.stdin.writable) this.process.stdin.end("\x03");
  }

  async stopped() {
    this.stop();
    const isUp = () => fetch(`${url}/livez`).then(Boolean, () => false);
    for (let waited = 0; await isUp(); waited += 100) {
      if (waited > 300_000) throw new Error("the node did not stop");
      await pause(100);
    }
  }
}
