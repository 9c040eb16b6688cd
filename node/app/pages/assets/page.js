// Signing, sign-in and live updates. Every page can be read without this file.
//
// The node encodes the bytes to be signed, with the same code as the CLI. The private key is
// created in the browser and never leaves it. All scripts keep to what Chromium 90 and iOS 15 have.

/** @param {string} text @returns {Uint8Array<ArrayBuffer>} */
function bytes(text) {
  const pairs = text.match(/../g) ?? [];
  return Uint8Array.from(pairs, (pair) => parseInt(pair, 16));
}

/** @param {ArrayBuffer} buffer */
function hex(buffer) {
  return Array.from(new Uint8Array(buffer), (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** @param {string} data in hexadecimal */
async function sha256(data) {
  return hex(await crypto.subtle.digest("SHA-256", bytes(data)));
}

// --- Requests -----------------------------------------------------------------------------------

/** A failure with a stable name, which the node translates. */
class Problem extends Error {
  /** @param {{ name: string, code?: number, detail?: string }} problem */
  constructor({ name, code = 0, detail = "" }) {
    super(detail);
    this.name = name;
    this.code = code;
    this.context = "";
  }
}

/** @param {Response} response */
async function checked(response) {
  if (response.ok) return response;
  // The node's own errors are JSON, so any other comes from a proxy.
  const name = response.status === 413 ? "proxy_limit" : "unconfirmed";
  throw new Problem(await response.json().catch(() => ({ name })));
}

/** @param {number} ms */
function abortAfter(ms) {
  const controller = new AbortController();
  setTimeout(() => controller.abort(), ms);
  return controller.signal;
}

/** @param {string} target @param {RequestInit} [options] */
async function fetchJson(target, options) {
  return (await checked(await fetch(target, options))).json();
}

// --- The browser's key --------------------------------------------------------------------------

/**
 * WebCrypto holds the `pair` and cannot export it. A browser without its Ed25519 has a `seed`.
 * @typedef {{ name: string, pair?: CryptoKeyPair, seed?: Uint8Array }} BrowserKey
 */

/**
 * Runs one request on the store, and resolves when its transaction is on disk.
 * @template T @param {(store: IDBObjectStore) => IDBRequest<T>} work @returns {Promise<T>}
 */
function stored(work) {
  return new Promise((resolve, reject) => {
    const opening = indexedDB.open("wattle", 1);
    opening.onupgradeneeded = () => opening.result.createObjectStore("keys");
    opening.onerror = () => reject(opening.error);
    opening.onsuccess = () => {
      try {
        const change = opening.result.transaction("keys", "readwrite", { durability: "strict" });
        const request = work(change.objectStore("keys"));
        change.oncomplete = () => resolve(request.result);
        change.onabort = () => reject(change.error);
      } catch (error) {
        reject(error);
      }
      opening.result.close();
    };
  });
}

/** A lock of `inTurn` that is not renewed for this long belongs to a tab that was closed. */
const LEASE_MS = 15_000;

/**
 * Runs `work` while no other tab does. Before iOS 15.4, the lock is a lease in the store.
 * @template T @param {string} name @param {() => Promise<T>} work @returns {Promise<T>}
 */
async function inTurn(name, work) {
  if (navigator.locks) return navigator.locks.request(name, work);
  const [slot, owner] = [`lease ${name}`, Math.random()];
  const lease = async (/** @type {number} */ ms) => {
    let isOwn = false;
    await stored((store) => {
      const held = store.get(slot);
      held.onsuccess = () => {
        isOwn = held.result?.owner === owner || !(held.result?.until > Date.now());
        if (isOwn) store.put({ owner, until: Date.now() + ms }, slot);
      };
      return held;
    });
    return isOwn;
  };
  while (!(await lease(LEASE_MS))) await new Promise((resolve) => setTimeout(resolve, 100));
  const renewal = setInterval(() => lease(LEASE_MS), LEASE_MS / 5);
  try {
    return await work();
  } finally {
    clearInterval(renewal);
    await lease(0);
  }
}

/**
 * The header of a key's next event is null unless the key is active.
 * @param {BrowserKey} key
 * @returns {Promise<{
 *   time_ms: number, request: string, event: string, header: string | null, revoke: string
 * }>}
 */
function signingContext(key) {
  return fetchJson(`/signing?key=${key.name}`);
}

/**
 * A key created for an invitation replaces the current key only once the ledger has it.
 * @returns {Promise<BrowserKey>}
 */
async function browserKey() {
  const invited = await stored((store) => store.get("invited"));
  if (invited && (await signingContext(invited)).header) {
    const old = await stored((store) => store.get("own"));
    if (old && old.name !== invited.name) {
      // Nobody can use the old key again, so a failure only leaves it listed until it expires.
      await submitActions(old, [(await signingContext(old)).revoke], () => {}).catch(() => {});
    }
    await stored((store) => {
      store.delete("invited");
      return store.put(invited, "own");
    });
  }
  const key = await stored((store) => store.get("own"));
  if (!key) throw new Problem({ name: invited ? "key_unconfirmed" : "no_key" });
  return key;
}

/** @type {Promise<any> | undefined} The window of signer.js. */
let signerFrame;

/** The public key and the signature. @param {Uint8Array} seed @param {string} message */
async function signInFrame(seed, message) {
  signerFrame ??= new Promise((resolve) => {
    const frame = document.createElement("iframe");
    frame.onload = () => resolve(frame.contentWindow);
    document.body.append(Object.assign(frame, { hidden: true, src: "/pages/signer.html" }));
  });
  try {
    const result = hex(await (await signerFrame).signWithSeed(seed, bytes(message)));
    return { name: result.slice(0, 64), signature: result.slice(64) };
  } catch {
    signerFrame = undefined;
    throw new TypeError("cannot load the signer");
  }
}

/** @param {BrowserKey} key @param {string} message in hexadecimal */
async function sign({ pair, seed = new Uint8Array() }, message) {
  if (!pair) return (await signInFrame(seed, message)).signature;
  return hex(await crypto.subtle.sign("Ed25519", pair.privateKey, bytes(message)));
}

/** Sends a signed POST request. @param {string} target @param {BodyInit} [body] */
async function signedFetch(target, body) {
  const key = await browserKey();
  const { time_ms, request, header } = await signingContext(key);
  if (!header) throw new Problem({ name: "key_ended" });
  const { pathname, search } = new URL(target, location.href);
  const line = new TextEncoder().encode(`POST ${pathname}${search}\n${time_ms}`);
  const headers = {
    "wattle-key": key.name,
    "wattle-time": String(time_ms),
    "wattle-signature": await sign(key, request + hex(line.buffer)),
  };
  return fetch(pathname + search, { method: "POST", headers, body });
}

// --- Submitting actions -------------------------------------------------------------------------

/**
 * The latest submission. It is stored before anything is sent, so that a retry resends the same
 * bytes: two events with one sequence number would be evidence of double-signing.
 * @typedef {object} Job
 * @property {string} id the hash of the key and the actions
 * @property {number} done how many actions were accepted
 * @property {number} time when it last changed
 * @property {string} [event] the signed event whose result is unknown
 * @property {Record<number, number>} [entries] the ledger entry of each accepted action
 * @property {Item[]} [partial] the results of a partly accepted action, which is never repeated
 */
/** @typedef {{ name: string, code: number, leaf?: number }} Item */

/** How long a reloaded page continues an unfinished submission of the same actions. */
const RESUME_MS = 3_600_000;
/** A request that has not reached the node after this time never will. */
const IN_FLIGHT_MS = 120_000;
/** After these failures the node may still record the event. */
const UNDECIDED = ["unconfirmed", "busy", "stopping", "too_slow", "internal"];

/** The key and the sequence number that an event or its header starts with. @param {string} event */
function position(event) {
  const sequence = new DataView(bytes(event.slice(66, 82)).buffer).getBigUint64(0, true);
  return { slot: `recorded ${event.slice(2, 66)}`, sequence };
}

/** Whether this browser saw a header's sequence number recorded. @param {string} header */
async function isRecorded(header) {
  const { slot, sequence } = position(header);
  return sequence <= ((await stored((store) => store.get(slot))) ?? 0);
}

/** Sends an event until its result is known. @param {string} event @returns {Promise<Item[]>} */
async function deliver(event) {
  for (let attempt = 0; attempt < 3; attempt++) {
    await new Promise((resolve) => setTimeout(resolve, attempt * 500));
    try {
      const request = { method: "POST", body: bytes(event), signal: abortAfter(20_000) };
      const { items, leaf } = await fetchJson("/v1/events?wait_ms=8000", request);
      if (!items) continue;
      const { slot, sequence } = position(event);
      if (!(await isRecorded(event))) await stored((store) => store.put(sequence, slot));
      return items.map((/** @type {Item} */ item) => ({ ...item, leaf }));
    } catch (error) {
      if (error instanceof Problem && !UNDECIDED.includes(error.name)) {
        return [{ name: error.name, code: error.code }];
      }
    }
  }
  throw new Problem({ name: "unconfirmed" });
}

/** @param {BrowserKey} key @param {string[]} actions @returns {Promise<Job>} */
async function jobFor(key, actions) {
  const id = await sha256(key.name + actions.join(""));
  /** @type {Job | undefined} */
  const last = await stored((store) => store.get("job"));
  const age = Date.now() - (last?.time ?? 0);
  if (last?.id === id) {
    const isUnfinished = last.done < actions.length && age < RESUME_MS;
    if (isUnfinished || last.time >= loadedAt) return last;
  }
  if (last?.event) {
    const { status } = await fetch(`/v1/events/${await sha256(last.event)}`);
    if (status !== 404 || age < IN_FLIGHT_MS) await deliver(last.event);
  }
  return { id, done: 0, time: 0 };
}

/**
 * Submits actions in order, and returns the results of the first that is not fully accepted.
 * All tabs take turns.
 * @param {BrowserKey} key @param {string[]} actions @param {(done: number) => void} report
 * @returns {Promise<Item[]>}
 */
function submitActions(key, actions, report) {
  return inTurn("signing", () => runJob(key, actions, report));
}

/**
 * Puts the entry of the job's third action in the place of `{2}`, and so on.
 * @param {string} action @param {Job} job
 */
function withEntries(action, { entries = {} }) {
  return action.replace(/\{(\d+)\}/g, (_, index) => {
    const entry = new DataView(new ArrayBuffer(8));
    entry.setBigUint64(0, BigInt(entries[index]), true);
    return hex(entry.buffer);
  });
}

/** @type {typeof submitActions} */
async function runJob(key, actions, report) {
  const began = Date.now();
  const job = await jobFor(key, actions);
  const save = () => stored((store) => store.put({ ...job, time: Date.now() }, "job"));
  while (job.done < actions.length) {
    report(job.done);
    if (job.partial) return job.partial;
    if (!job.event) {
      const { event, header } = await signingContext(key);
      if (!header) throw new Problem({ name: "key_ended" });
      // A node that is behind offers a sequence number that is already used.
      if (await isRecorded(header)) throw new Problem({ name: "no_leader" });
      const body = header + withEntries(actions[job.done], job);
      const signed = body + (await sign(key, event + body));
      // A tab that slept through its lease must not replace what another tab has signed since.
      const last = await stored((store) => store.get("job"));
      if (!navigator.locks && ((last?.event && last.time > began) || (await isRecorded(header)))) {
        throw new Problem({ name: "busy" });
      }
      job.event = signed;
      await save();
    }
    const items = await deliver(job.event);
    if (items.some(isAccepted)) await journal(job.event, job.done);
    job.event = undefined;
    job.entries = { ...job.entries, [job.done]: items[0]?.leaf ?? 0 };
    if (items.every(isAccepted)) job.done++;
    else if (items.some(isAccepted)) job.partial = items;
    await save();
    if (!items.every(isAccepted)) return items;
  }
  return [];
}

/** The office's latest events, so that its checklist can list those that a restore discards. */
const JOURNAL_MAX = 500;

/** @param {string} event @param {number} index its position among the form's actions */
async function journal(event, index) {
  if (!location.pathname.startsWith("/office")) return;
  const names = document.querySelector("form[data-sign]")?.getAttribute("data-names");
  const file = document.querySelector("form[data-upload] input");
  const details = document.querySelector("main dl");
  const parts = [
    new Date().toLocaleString(document.documentElement.lang),
    document.querySelector("h1")?.textContent,
    file instanceof HTMLInputElement && file.files?.[0]?.name,
    names?.split("\n")[index] || (details instanceof HTMLElement && details.innerText),
  ];
  const text = parts.filter(Boolean).join(" · ").replace(/\s+/g, " ").slice(0, 300);
  const earlier = (await stored((store) => store.get("journal"))) ?? [];
  const entries = [...earlier, { hash: await sha256(event), text }].slice(-JOURNAL_MAX);
  await stored((store) => store.put(entries, "journal"));
}

/** @param {Item} item */
function isAccepted(item) {
  return item.name === "accepted";
}

/**
 * Signs what `source` holds, and reports in `form`.
 * @param {HTMLFormElement} form
 * @param {(form: HTMLFormElement, then: string) => unknown} proceed
 */
async function signForm(form, source = form, proceed = leave) {
  const { sign = "", countersign = "", then = "/", names = "", question } = source.dataset;
  if (question && !confirm(question)) return;
  const actions = [...sign.split(" "), countersign].filter(Boolean);
  const count = (/** @type {number} */ part, /** @type {number} */ all, text = "") =>
    part ? `${text.replace("{0}", `${part}`).replace("{1}", `${all}`)} ` : "";
  let done = 0;
  const report = (/** @type {number} */ value) => {
    done = value;
    Object.assign(form.querySelector("progress") ?? {}, { value, hidden: false });
  };
  let item = "";
  try {
    const items = await submitActions(await browserKey(), actions, report);
    const rejected = items.find((item) => !isAccepted(item));
    if (!rejected) {
      // The draft's page offers the same if this fails.
      if (then.includes("reviewed=")) await withdrawIfChanged(then).catch(() => {});
      return void proceed(form, then);
    }
    const { closed } = source.dataset;
    if (closed && items.every((item) => isAccepted(item) || item.name === "unknown_order")) {
      return void proceed(form, closed);
    }
    const name = names.split("\n")[done];
    item = name ? `${name}: ` : "";
    item += count(items.filter(isAccepted).length, items.length, source.dataset.partial);
    throw new Problem(rejected);
  } catch (error) {
    const progress = count(done, actions.length, source.dataset.progress);
    if (error instanceof Problem) error.context = progress + item;
    throw error;
  }
}

/**
 * Withdraws an approval if readings that arrived during the review have changed the bills.
 * @param {string} address
 */
async function withdrawIfChanged(address) {
  const page = new DOMParser().parseFromString(await (await fetch(address)).text(), "text/html");
  const action = page.querySelector("[data-withdrawal] [data-sign]")?.getAttribute("data-sign");
  if (action) await submitActions(await browserKey(), [action], () => {});
}

// --- Forms --------------------------------------------------------------------------------------

const loadedAt = Date.now();

/** Submits a form that `onSubmit` handles. @param {HTMLFormElement} form */
function submitForm(form) {
  form.dispatchEvent(new Event("submit", { bubbles: true, cancelable: true }));
}

/** Opens a page in place of this one. @param {HTMLFormElement} form @param {string} target */
function leave(form, target) {
  form.toggleAttribute("inert", true);
  const next = new URL(target, location.href);
  const isHere = next.pathname + next.search === location.pathname + location.search;
  location.replace(next);
  if (isHere && next.hash) location.reload();
}

/** @param {HTMLOutputElement} output @param {unknown} error */
async function showError(output, error) {
  const { offline } = output.dataset;
  let text = error instanceof Error ? error.message : String(error);
  if (error instanceof Problem) {
    const { lang } = document.documentElement;
    const query = new URLSearchParams({ name: error.name, code: `${error.code}`, lang });
    const reason = await fetchJson(`/signing/reason?${query}`).catch(() => offline);
    text = error.context + (reason ?? (text || error.name));
  } else if (error instanceof TypeError) {
    text = offline ?? text;
  }
  output.textContent = text;
  output.scrollIntoView({ block: "nearest" });
  output.dataset.rejection = error instanceof Problem ? error.name : "error";
}

/**
 * Handles matching forms, one submission at a time, and shows a failure in the form's `output`.
 * @param {string} selector @param {(form: HTMLFormElement) => Promise<unknown>} work
 */
function onSubmit(selector, work) {
  document.addEventListener("submit", async (event) => {
    const form = event.target;
    if (!(form instanceof HTMLFormElement) || !form.matches(selector)) return;
    event.preventDefault();
    if (form.matches("[aria-busy], [inert]")) return;
    form.setAttribute("aria-busy", "true");
    const output = form.querySelector("output");
    output?.replaceChildren();
    output?.removeAttribute("data-rejection");
    try {
      await work(form);
    } catch (error) {
      if (output) await showError(output, error);
    }
    form.removeAttribute("aria-busy");
  });
}

/** The address that a GET form opens. @param {HTMLFormElement} form */
function formTarget(form) {
  const target = new URL(form.getAttribute("action") ?? "", location.href);
  const fields = [...new FormData(form)].map(([name, value]) => [name, String(value)]);
  target.search = String(new URLSearchParams(fields));
  return target.href;
}

/** Skips the review page if it has nothing to warn about. @param {HTMLFormElement} form */
async function submitDirectly(form) {
  const response = await fetch(formTarget(form));
  const page = new DOMParser().parseFromString(await response.text(), "text/html");
  const problem = page.querySelector("[data-problem]");
  const ready = page.querySelector("form[data-ready]");
  if (problem) throw new Problem({ name: "invalid_input", detail: problem.textContent ?? "" });
  if (ready instanceof HTMLFormElement) return signForm(form, ready);
  location.assign(formTarget(form));
}

/** @param {HTMLFormElement} form */
async function signIn(form, to = location.pathname + location.search) {
  const { ticket } = await (await checked(await signedFetch("/v1/sessions"))).json();
  localStorage.removeItem("signed-out");
  sessionStorage.setItem("signing-in", "true");
  leave(form, `/open?${new URLSearchParams({ ticket, to })}${location.hash}`);
}

/** Signs a returning browser in, unless the user signed out or the last attempt led back here. */
async function resumeSession() {
  const hasTried = sessionStorage.getItem("signing-in");
  sessionStorage.removeItem("signing-in");
  const form = document.querySelector("form[data-sign-in]");
  if (!(form instanceof HTMLFormElement) || !(await stored((store) => store.count()))) return;
  form.hidden = false;
  if (!hasTried && !localStorage.getItem("signed-out")) submitForm(form);
}

onSubmit("form[data-sign]", signForm);
onSubmit("form[data-direct]", submitDirectly);
onSubmit("form[data-sign-in]", signIn);
onSubmit("form[data-post]", async (form) => {
  const { post = "", body, then = "/" } = form.dataset;
  await checked(await signedFetch(post, body));
  leave(form, then);
});
document.addEventListener("input", ({ target }) => {
  const form = target instanceof Element ? target.closest("form[data-direct]") : null;
  form?.querySelector("output")?.replaceChildren();
});
document.querySelector("form[action='/close']")?.addEventListener("submit", () => {
  localStorage.setItem("signed-out", "true");
});

// --- Live figures -------------------------------------------------------------------------------

/** @typedef {{ html?: string, isOffline: boolean }} Update */

const REOPEN_MS = 5_000;
/** How long selected text delays an update, so that it can be copied. */
const SELECTION_MS = 10_000;

/** @type {string | undefined} The update that waits for a selection. */
let delayedHtml;

/**
 * Shows newer content, and keeps the focus and the open details at their places.
 * @param {Element} place @param {string} html
 */
function showUpdate(place, html) {
  const replace = (/** @type {string} */ content) => {
    const controls = () => [...place.querySelectorAll("a, button, summary, [tabindex]")];
    const focused = controls().indexOf(document.activeElement ?? place);
    const wereOpen = [...place.querySelectorAll("details")].map((details) => details.open);
    place.innerHTML = content;
    place.querySelectorAll("details").forEach((details, index) => {
      details.open = wereOpen[index] ?? details.open;
    });
    /** @type {HTMLElement | undefined} */ (controls()[focused])?.focus({ preventScroll: true });
  };

  if (delayedHtml === undefined) {
    if (document.getSelection()?.isCollapsed !== false) return replace(html);
    setTimeout(() => {
      replace(delayedHtml ?? html);
      delayedHtml = undefined;
    }, SELECTION_MS);
  }
  delayedHtml = html;
}

/**
 * Holds the stream until `signal` aborts, and relays it to the other tabs.
 * @param {BroadcastChannel} tabs named after the stream's address
 * @param {(update: Update) => void} show
 * @param {AbortSignal} signal
 */
async function relay(tabs, show, signal) {
  if (signal.aborted) return;
  /** @type {EventSource | undefined} */
  let source;
  /** @type {Update} */
  const latest = { isOffline: false };
  const publish = (/** @type {Partial<Update>} */ change) => {
    show(Object.assign(latest, change));
    tabs.postMessage(latest);
  };
  const open = () => {
    if (signal.aborted) return;
    source = new EventSource(tabs.name);
    source.onmessage = (event) => publish({ html: event.data });
    source.onopen = () => publish({ isOffline: false });
    source.onerror = () => {
      publish({ isOffline: true });
      // A browser gives up after an error response, such as a proxy's while the node restarts.
      if (source?.readyState === EventSource.CLOSED) setTimeout(open, REOPEN_MS);
    };
  };
  open();
  tabs.addEventListener("message", ({ data }) => data === "join" && publish({}), { signal });
  await new Promise((resolve) => signal.addEventListener("abort", resolve));
  source?.close();
}

// Browsers allow six HTTP/1.1 connections per host. Hidden tabs therefore hold no stream, and
// visible tabs share one where Web Locks are available (HTTPS and localhost).
function live() {
  const place = document.querySelector("[data-live]");
  if (!(place instanceof HTMLElement)) return;
  const show = (/** @type {Update} */ { html, isOffline }) => {
    if (html && !document.hidden) showUpdate(place, html);
    document.getElementById("silent")?.toggleAttribute("hidden", !isOffline);
  };
  const name = place.dataset.live ?? "";
  const alone = () => Object.assign(new EventTarget(), { name, postMessage() {} });
  const tabs = /** @type {BroadcastChannel} */ (
    window.BroadcastChannel ? new BroadcastChannel(name) : alone()
  );
  tabs.onmessage = ({ data }) => data !== "join" && show(data);
  let visit = new AbortController();
  const follow = () => {
    visit.abort();
    if (document.hidden) return;
    visit = new AbortController();
    const { signal } = visit;
    const hold = () => relay(tabs, show, signal);
    tabs.postMessage("join");
    if (navigator.locks) navigator.locks.request(tabs.name, { signal }, hold).catch(hold);
    else hold();
  };
  document.addEventListener("visibilitychange", follow);
  follow();
}

live();
resumeSession().catch(() => {
  // Without storage there is no key, and the page explains the other ways to sign in.
});
