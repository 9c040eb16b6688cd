// Runs ed25519-dalek in a hidden frame, for browsers whose WebCrypto has no Ed25519.
//
// Older engines compile WebAssembly only under `unsafe-eval`. This frame is the one document that
// has it, and it shows no user's text.

{
  const address = document.currentScript?.dataset.module ?? "";
  const loaded = fetch(address).then(async (response) => {
    const { instance } = await WebAssembly.instantiate(await response.arrayBuffer());
    return /** @type {{ memory: WebAssembly.Memory, room: Function, sign: Function }} */ (
      instance.exports
    );
  });

  /** The public key and then the signature. @param {Uint8Array} seed @param {Uint8Array} message */
  const signWithSeed = async (seed, message) => {
    const { memory, room, sign } = await loaded;
    const start = room(seed.length + message.length);
    new Uint8Array(memory.buffer).set(seed, start);
    new Uint8Array(memory.buffer).set(message, start + seed.length);
    const result = sign();
    return memory.buffer.slice(result, result + 96);
  };
  Object.assign(window, { signWithSeed });
}
