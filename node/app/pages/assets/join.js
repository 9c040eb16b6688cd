// Issuing and accepting invitations. It builds on page.js.

{
  const POLL_MS = 1500;

  /** @typedef {BrowserKey & { invitation: string, request: string }} InvitedKey */

  /** @param {string} name */
  const show = (name) => {
    for (const step of document.querySelectorAll("[data-step]")) {
      step.toggleAttribute("hidden", step.getAttribute("data-step") !== name);
      step.querySelector("h1")?.focus();
    }
  };

  /** @returns {Promise<BrowserKey>} */
  const protectedKey = async () => {
    const pair = await crypto.subtle.generateKey("Ed25519", false, ["sign", "verify"]);
    return { pair, name: hex(await crypto.subtle.exportKey("raw", pair.publicKey)) };
  };

  /** @returns {Promise<BrowserKey>} */
  const seedKey = async () => {
    const seed = crypto.getRandomValues(new Uint8Array(32));
    return { seed, name: (await signInFrame(seed, "")).name };
  };

  /** Some browsers create Ed25519 keys but cannot store them. @param {BrowserKey} key */
  const probed = async (key) => {
    await stored((store) => store.put(key, "probe"));
    const copy = await stored((store) => store.get("probe"));
    await stored((store) => store.delete("probe"));
    await sign(copy, "00");
    return key;
  };

  const newKey = () =>
    protectedKey()
      .then(probed)
      .catch(() => seedKey().then(probed));

  /** The key made for this invitation. @param {HTMLFormElement} form */
  const existingKey = async (form) => {
    /** @type {InvitedKey[]} */
    const keys = await stored((store) => store.getAll());
    return keys.find((key) => key?.invitation === form.dataset.join);
  };

  /** @param {HTMLFormElement} form @returns {Promise<InvitedKey>} */
  const invitedKey = async (form) => {
    const { join: invitation = "", message = "" } = form.dataset;
    const key = (await existingKey(form)) ?? (await newKey());
    const proof = await sign(key, message.replace("{key}", key.name));
    const label = String(new FormData(form).get("label")).trim();
    const request = JSON.stringify({ key: key.name, proof, label });
    await stored((store) => store.put({ ...key, invitation, request }, "invited"));
    return { ...key, invitation, request };
  };

  /** Sends the request, and repeats it until the office has confirmed the code. */
  const awaitConfirmation = async (/** @type {InvitedKey} */ key) => {
    const request = { method: "POST", body: key.request };
    const place = /** @type {HTMLElement} */ (document.querySelector(".code"));
    for (;;) {
      try {
        const { code, confirmed } = await fetchJson(`/join/${key.invitation}/request`, request);
        if (confirmed) return;
        if (!place.textContent) {
          place.textContent = `${code.slice(0, 3)} ${code.slice(3)}`;
          show("code");
        }
      } catch (error) {
        // Once the code is shown, the page outlasts a lost connection or a restart of the node.
        if (!place.textContent || isUnavailable(error)) throw error;
      }
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
  };

  /** @param {unknown} error */
  const isUnavailable = (error) =>
    error instanceof Problem && error.name === "invitation_unavailable";

  /** @param {HTMLFormElement} form @param {InvitedKey} key */
  const finish = async (form, key) => {
    try {
      await awaitConfirmation(key);
      // The park's ID after the link is only for `wattle login`.
      history.replaceState(null, "", location.pathname + location.search);
      await signIn(form, form.dataset.then);
    } catch (error) {
      if (!isUnavailable(error)) {
        show("start");
        throw error;
      }
      // The key is kept in case the office has just confirmed it. The node's page gives the reason.
      await stored((store) => store.put({ ...key, invitation: "" }, "invited"));
      location.reload();
    }
  };

  /** @param {HTMLFormElement} form */
  const start = async (form) => {
    const agent = navigator.userAgent;
    for (const hint of document.querySelectorAll("[data-in-app]")) {
      hint.toggleAttribute("hidden", !/MicroMessenger|DingTalk|AlipayClient| QQ\//.test(agent));
    }
    const systems = ["iPhone", "iPad", "Harmony", "Android", "Windows", "Mac", "Linux"];
    form.label.value ||= systems.find((system) => agent.includes(system)) ?? "";
    if (!isSecureContext) return show("insecure");
    try {
      const key = await existingKey(form);
      if (key) {
        form.label.value = JSON.parse(key.request).label;
        show("start");
        submitForm(form);
      } else if (!form.closest("[hidden]")) {
        await inTurn("joining", newKey);
      }
    } catch {
      show("unsupported");
    }
  };

  onSubmit("form[data-join]", async (form) => {
    const current = (await existingKey(form)) ? null : await browserKey().catch(() => null);
    if (current && (await signingContext(current)).header && !confirm(form.dataset.question))
      return;
    navigator.storage?.persist?.();
    await finish(form, await inTurn("joining", () => invitedKey(form)));
  });

  onSubmit("form[data-invite]", async (form) => {
    const participants = form.participants.value.split(" ");
    let id = "all";
    for (const participant of participants) {
      const response = await checked(
        await signedFetch(`/v1/invitations?participant=${participant}`),
      );
      if (participants.length === 1) id = (await response.json()).id;
    }
    location.assign(`/office/invitations?id=${id}`);
  });

  const form = document.querySelector("form[data-join]");
  if (form instanceof HTMLFormElement) start(form);
}
