// Runs the verifier beside the page, so that the page can be read and the work be stopped.

/**
 * @typedef {object} Verifier
 * @property {WebAssembly.Memory} memory
 * @property {(length: number) => number} room
 * @property {() => number} answer_at
 * @property {() => number} verify
 * @property {() => number} page
 * @property {() => number} report
 * @property {() => number} next_policy
 */

/** @type {Verifier} */
let verifier;
/** @type {Map<string, File>} */
let files = new Map();
/** @type {Blob} */
let zip = new Blob();
/** @type {Blob} */
let earlier = new Blob();
const reader = new FileReaderSync();

/** @param {Uint8Array} bytes */
function give(bytes) {
  const at = verifier.room(bytes.length);
  new Uint8Array(verifier.memory.buffer, at, bytes.length).set(bytes);
}

/** @param {string} text */
function giveText(text) {
  const bytes = new TextEncoder().encode(text);
  give(bytes);
  return bytes.length;
}

/** @param {number} at @param {number} length */
function text(at, length) {
  return new TextDecoder().decode(new Uint8Array(verifier.memory.buffer, at, length));
}

/** @param {number} length */
function answer(length) {
  return text(verifier.answer_at(), length);
}

/** What the verifier asks for (cli/verifier/src/bridge.rs). */
const page = {
  /** @param {number} at @param {number} length @param {number} most */
  read(at, length, most) {
    const file = files.get(text(at, length));
    if (!file) return -1;
    if (file.size > most) return -2;
    give(new Uint8Array(reader.readAsArrayBuffer(file)));
    return file.size;
  },
  /** @param {number} isEarlier @param {bigint} offset @param {number} length */
  slice(isEarlier, offset, length) {
    const part = (isEarlier ? earlier : zip).slice(Number(offset), Number(offset) + length);
    give(new Uint8Array(reader.readAsArrayBuffer(part)));
  },
  /** @param {number} length */
  reject: (length) => postMessage({ failed: answer(length) }),
  /** @param {number} length */
  remember: (length) => postMessage({ record: answer(length) }),
  list: () => giveText([...files.keys()].join("\n")),
  /** @param {number} thousandths */
  progress: (thousandths) => postMessage({ progress: thousandths }),
};

/**
 * @typedef {object} Work
 * @property {BufferSource} [program] the verifier
 * @property {Map<string, File>} [files] the export by its paths
 * @property {File} [zip] or the export as one file
 * @property {File} [earlier] an earlier export or its checkpoint
 * @property {ArrayBuffer} [given] one line of settings as JSON, then the policy's bytes
 * @property {string} [address] a page that is asked for
 * @property {boolean} [report] its printable version is asked for
 * @property {string} [consent] the next policy is asked for, with the ID of a restore if it needs one
 */

/** @param {Work} data */
async function work(data) {
  try {
    if (data.program && data.files && data.given) {
      files = data.files;
      zip = data.zip ?? zip;
      earlier = data.earlier ?? earlier;
      const { instance } = await WebAssembly.instantiate(data.program, { page });
      verifier = /** @type {any} */ (instance.exports);
      give(new Uint8Array(data.given));
      postMessage({ page: answer(verifier.verify()) });
    } else if (data.consent !== undefined) {
      giveText(data.consent);
      postMessage({ policy: answer(verifier.next_policy()) });
    } else if (data.report) {
      giveText(data.address ?? "");
      postMessage({ report: answer(verifier.report()) });
    } else {
      giveText(data.address ?? "");
      postMessage({ page: answer(verifier.page()), address: data.address });
    }
  } catch (error) {
    postMessage({ failed: String(error) });
  }
}

addEventListener("message", ({ data }) => work(data));
