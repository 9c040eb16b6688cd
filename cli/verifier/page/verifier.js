// Takes a copy of a log and a policy, and shows what the verifier says of them. Nothing leaves the page.

/** @param {string} id @returns {HTMLElement} */
function part(id) {
  const found = document.getElementById(id);
  if (!found) throw new Error(`the page has no ${id}`);
  return found;
}

const shown = part("shown");
const chosen = part("chosen");
const bar = /** @type {HTMLProgressElement} */ (part("bar"));
const start = /** @type {HTMLButtonElement} */ (part("start"));
const exportInput = /** @type {HTMLInputElement} */ (part("export"));
const zipInput = /** @type {HTMLInputElement} */ (part("zip"));
const policyInput = /** @type {HTMLInputElement} */ (part("policy"));
const earlierInput = /** @type {HTMLInputElement} */ (part("earlier"));
const markupInput = /** @type {HTMLInputElement} */ (part("markup"));
const weightedInput = /** @type {HTMLInputElement} */ (part("weighted"));

/** @typedef {{name: string, files: Map<string, File>, zip?: File}} Export */
/**
 * What a verdict belongs to. The policy is chosen separately and never taken from the export.
 * @type {{copy?: Export, policy?: File, earlier?: File}}
 */
let selection = {};
/** @type {Worker | undefined} */
let worker;
/** The address of the page on display. */
let address = "";

// --- The selection ------------------------------------------------------------------------------

/** @param {string} id @param {(string | number)[]} values */
function message(id, ...values) {
  return (chosen.dataset[id] ?? "").replace(/\{(\d)\}/g, (_, index) => String(values[index]));
}

/**
 * Replaces part of the selection, and discards the verdict and any verification in progress.
 * @param {typeof selection} change
 */
function select(change) {
  selection = { ...selection, ...change };
  reset();
  const { copy, policy, earlier } = selection;
  const names = [
    copy?.zip
      ? message("zip", copy.name, (copy.zip.size / 1e6).toFixed(1))
      : copy && message("export", copy.name, copy.files.size),
    policy && message("policy", policy.name),
    earlier && message("earlier", earlier.name),
  ];
  chosen.textContent = names.filter(Boolean).join(" ");
}

/** @param {File} [zip] */
function selectZip(zip) {
  exportInput.value = "";
  select({ copy: zip && { name: zip.name, files: new Map(), zip } });
}

/**
 * Whether the policy is one of the export's files. Browsers hide paths, so this compares the rest.
 * @param {File} policy @param {Export} copy
 */
async function isInside(policy, copy) {
  for (const file of copy.files.values()) {
    const isAlike = file.name === policy.name && file.lastModified === policy.lastModified;
    if (isAlike && (await file.text()) === (await policy.text())) return true;
  }
  return false;
}

/** @param {FileSystemEntry} entry @returns {Promise<[string, File][]>} */
async function filesOf(entry) {
  if (entry.isFile) {
    const source = /** @type {FileSystemFileEntry} */ (entry);
    const file = await new Promise((resolve, reject) => source.file(resolve, reject));
    return [[entry.fullPath.split("/").slice(2).join("/"), file]];
  }
  const reader = /** @type {FileSystemDirectoryEntry} */ (entry).createReader();
  const found = [];
  for (;;) {
    /** @type {FileSystemEntry[]} */
    const some = await new Promise((resolve, reject) => reader.readEntries(resolve, reject));
    if (some.length === 0) return found.flat();
    found.push(...(await Promise.all(some.map(filesOf))));
  }
}

/**
 * The field that an item was dropped on. Beside the fields, it can only fill an empty one.
 * @param {EventTarget | null} target @param {boolean} isExport
 */
function fieldOf(target, isExport) {
  const field = target instanceof Element ? target.closest("[data-field]") : null;
  if (field) return field.getAttribute("data-field");
  if (isExport) return selection.copy ? null : "zip";
  return selection.policy ? null : "policy";
}

document.addEventListener("dragover", (event) => event.preventDefault());
document.addEventListener("drop", async (event) => {
  event.preventDefault();
  const items = [...(event.dataTransfer?.items ?? [])];
  const entry = items[0]?.webkitGetAsEntry();
  const isDirectory = entry?.isDirectory ?? false;
  const name = event.dataTransfer?.files[0]?.name;
  const field = fieldOf(event.target, isDirectory || /\.zip$/i.test(name ?? ""));
  try {
    if (items.length !== 1 || !field || (isDirectory ? field !== "zip" : !name)) {
      throw new Error("unclear drop");
    }
    if (!entry || !isDirectory) {
      const input = /** @type {HTMLInputElement} */ (part(field));
      input.files = event.dataTransfer?.files ?? null;
      input.dispatchEvent(new Event("change"));
      return;
    }
    zipInput.value = exportInput.value = "";
    /** @type {Export} */
    const pending = { name: entry.name, files: new Map() };
    select({ copy: pending });
    const files = new Map(await filesOf(entry));
    if (selection.copy === pending) select({ copy: { ...pending, files } });
  } catch {
    reset();
    shown.textContent = message("drop");
  }
});

zipInput.addEventListener("change", () => selectZip(zipInput.files?.[0]));
exportInput.addEventListener("change", () => {
  zipInput.value = "";
  const all = [...(exportInput.files ?? [])];
  const name = all[0]?.webkitRelativePath.split("/")[0];
  const files = new Map(all.map((file) => [file.webkitRelativePath.slice(name.length + 1), file]));
  select({ copy: all.length > 0 ? { name, files } : undefined });
});
policyInput.addEventListener("change", () => select({ policy: policyInput.files?.[0] }));
earlierInput.addEventListener("change", () => select({ earlier: earlierInput.files?.[0] }));
for (const input of [markupInput, weightedInput]) input.addEventListener("input", reset);
// Choosing the same path again fires no event, although its content may have changed.
for (const input of [zipInput, exportInput, policyInput, earlierInput]) {
  input.addEventListener("click", () => {
    input.value = "";
    input.dispatchEvent(new Event("change"));
  });
}

// --- Earlier verifications ----------------------------------------------------------------------

const RECORD_PREFIX = "wattle-verified/";

/** @returns {Record<string, string>} */
function records() {
  try {
    const own = Object.entries(localStorage).filter(([key]) => key.startsWith(RECORD_PREFIX));
    return Object.fromEntries(own.map(([key, value]) => [key.slice(RECORD_PREFIX.length), value]));
  } catch {
    return {};
  }
}

/** Fails if the browser's storage is full or absent. @param {string} key @param {string} value */
function store(key, value) {
  try {
    localStorage.setItem(RECORD_PREFIX + key, value);
    return true;
  } catch {
    return false;
  }
}

/** Whether the storage takes the records of one more verification. */
function canSave() {
  const hasRoom = store("probe", "0".repeat(16_384));
  if (hasRoom) localStorage.removeItem(`${RECORD_PREFIX}probe`);
  return hasRoom;
}

// --- The verifier -------------------------------------------------------------------------------

/** @param {string} id */
function data(id) {
  return part(id).textContent?.trim() ?? "";
}

async function program() {
  const packed = Uint8Array.from(atob(data("program")), (sign) => sign.charCodeAt(0));
  const stream = new Blob([packed]).stream().pipeThrough(new DecompressionStream("gzip"));
  return new Response(stream).arrayBuffer();
}

/** @param {number} since @param {number} thousandths */
function left(since, thousandths) {
  const seconds = ((performance.now() - since) / 1000) * (1000 / Math.max(thousandths, 1) - 1);
  return (bar.dataset.left ?? "").replace("{}", String(Math.ceil(seconds)));
}

function reset() {
  worker?.terminate();
  worker = undefined;
  working(false);
  shown.replaceChildren();
  history.replaceState(null, "", location.pathname);
}

/** @param {boolean} isWorking */
function working(isWorking) {
  part("work").hidden = !isWorking;
  shown.ariaBusy = isWorking ? "true" : null;
  const { copy, policy } = selection;
  start.disabled = isWorking || !(copy?.zip || copy?.files.size) || !policy;
}

/** Asks for the next policy when the form that offers it is submitted. */
function offerPolicy() {
  const typed = shown.querySelector("input");
  typed?.addEventListener("input", () => typed.setCustomValidity(""));
  document.getElementById("succession")?.addEventListener("submit", (event) => {
    event.preventDefault();
    worker?.postMessage({ consent: typed?.value ?? "" });
  });
}

/**
 * Downloads the next policy, and verifies the export under it.
 * @param {string} text The policy, which is empty after a wrong ID.
 */
function adoptPolicy(text) {
  const typed = shown.querySelector("input");
  if (!text) {
    typed?.setCustomValidity(typed.dataset.wrong ?? "");
    typed?.reportValidity();
    return;
  }

  // Without this type, browsers add ".txt" to the name.
  const name = part("succession").dataset.name ?? "";
  const policy = new File([text], name, { type: "application/octet-stream" });
  const href = URL.createObjectURL(policy);
  Object.assign(document.createElement("a"), { href, download: name }).click();

  policyInput.value = "";
  select({ policy });
  verify();
}

/**
 * @param {{progress?: number, record?: string, report?: string, policy?: string, page?: string, address?: string, failed?: string}} reply
 * @param {number} since
 */
function receive(reply, since) {
  if (reply.progress !== undefined) {
    bar.value = reply.progress;
    part("left").textContent = left(since, reply.progress);
  } else if (reply.record !== undefined) {
    const [key, value] = reply.record.split(" ");
    store(key, value);
  } else if (reply.report !== undefined) {
    open(URL.createObjectURL(new Blob([reply.report], { type: "text/html" })));
  } else if (reply.policy !== undefined) {
    adoptPolicy(reply.policy);
  } else if (reply.page !== undefined) {
    address = reply.address ?? "";
    working(address !== location.hash.slice(1));
    const wasChoosing = document.activeElement?.id === "month";
    shown.innerHTML = reply.page;
    const month = shown.querySelector("select");
    (wasChoosing && month ? month : shown).focus({
      preventScroll: month !== null && address !== "",
    });
    month?.addEventListener("change", () => {
      location.hash = `${address.split("/")[0] || "verification"}/${month.value}`;
    });
    const report = document.getElementById("report");
    report?.addEventListener("click", () => worker?.postMessage({ report: true, address }));
    offerPolicy();
  } else {
    reset();
    const banner = Object.assign(document.createElement("p"), { className: "verdict" });
    banner.textContent = message("failed", reply.failed ?? "");
    shown.append(banner);
  }
}

async function verify() {
  const { copy, policy, earlier } = selection;
  if (!copy || !policy) return;
  if (!markupInput.validity.valid) {
    markupInput.closest("details")?.setAttribute("open", "");
    markupInput.reportValidity();
    return;
  }
  reset();
  working(true);
  const since = performance.now();
  const script = new Blob([data("worker")], { type: "text/javascript" });
  const own = new Worker(URL.createObjectURL(script));
  worker = own;
  /** @param {Parameters<typeof receive>[0]} reply */
  const deliver = (reply) => worker === own && receive(reply, since);
  own.onmessage = (event) => deliver(event.data);
  try {
    if (await isInside(policy, copy)) return deliver({ failed: message("inside") });
    const settings = JSON.stringify({
      language: document.documentElement.lang,
      messages: JSON.parse(data("messages")),
      now: `${new Date().toISOString().slice(0, 16).replace("T", " ")} UTC`,
      names: [copy.name, policy.name],
      zip: copy.zip?.size,
      earlier: earlier && { name: earlier.name, size: earlier.size },
      records: records(),
      can_save: canSave(),
      limit: {
        markup_bp: Math.round(100 * markupInput.valueAsNumber),
        is_weighted: weightedInput.checked,
      },
    });
    const given = await new Blob([settings, "\n", policy]).arrayBuffer();
    own.postMessage({ program: await program(), files: copy.files, zip: copy.zip, earlier, given });
  } catch (error) {
    deliver({ failed: String(error) });
  }
}

start.addEventListener("click", verify);
part("stop").addEventListener("click", reset);
addEventListener("hashchange", () => {
  if (!worker) return;
  working(true);
  bar.removeAttribute("value");
  part("left").textContent = message("busy");
  worker.postMessage({ address: location.hash.slice(1) });
});
