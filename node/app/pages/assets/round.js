// The reading round. Typed values stay in this browser until the ledger has them.
{
  const form = /** @type {HTMLFormElement} */ (document.querySelector("form[data-round]"));
  const preview = /** @type {HTMLElement} */ (document.getElementById("preview"));
  const unsaved = /** @type {HTMLElement} */ (form.querySelector("[data-unsaved]"));
  const discard = /** @type {HTMLElement} */ (form.querySelector("[data-clear]"));
  const inputs = [...form.querySelectorAll("input")];
  const [time, ...registers] = inputs;
  const slot = `round:${form.dataset.round}`;

  /** @param {HTMLInputElement} input */
  const meterOf = (input) => input.name.split(".")[0];

  /** @param {HTMLInputElement[]} all */
  const encoded = (all) =>
    String(new URLSearchParams(all.filter((it) => it.value).map((it) => [it.name, it.value])));

  const showCount = () => {
    const { size } = new Set(registers.filter((it) => it.value).map(meterOf));
    unsaved.textContent = unsaved.dataset.unsaved?.replace("{}", `${size}`) ?? "";
    unsaved.classList.toggle("text-warn", size > 0);
    discard.hidden = !size;
  };

  const store = () => {
    preview.replaceChildren();
    showCount();
    localStorage.setItem(slot, encoded(registers) && encoded(inputs));
  };

  const restore = () => {
    const saved = new URLSearchParams(localStorage.getItem(slot) ?? "");
    time.value = saved.get(time.name) ?? time.value;
    for (const input of registers) input.value = saved.get(input.name) ?? "";
    preview.replaceChildren();
    showCount();
  };

  /** @param {HTMLInputElement[]} some */
  const clear = (some) => {
    for (const input of some) input.value = "";
    store();
  };

  /** @param {"review" | "sign"} step @param {HTMLInputElement[]} confirmed */
  const fetchReview = async (step, confirmed = []) => {
    const target = `/office/meters/preview?lang=${document.documentElement.lang}`;
    const review = await fetchFragment(
      target,
      `step=${step}&${encoded([...inputs, ...confirmed])}`,
    );
    const detail = review.querySelector("[data-problem]")?.textContent;
    if (detail) throw new Problem({ name: "invalid_input", detail });
    return review;
  };

  /** Prevents edits that the review or the signature would miss. @param {() => Promise<void>} work */
  const frozen = async (work) => {
    for (const input of inputs) input.readOnly = true;
    try {
      await work();
    } finally {
      for (const input of inputs) input.readOnly = false;
    }
  };

  onSubmit("form[data-round]", () =>
    frozen(async () => {
      preview.replaceChildren(await fetchReview("review"));
      preview.focus();
      preview.scrollIntoView();
    }),
  );

  // The rows are checked again, so a repeated attempt skips what the last one saved.
  onSubmit("form[data-save-round]", (answers) =>
    frozen(async () => {
      const confirmed = [...answers.querySelectorAll("input")].filter((it) => it.checked);
      const review = await fetchReview("sign", confirmed);
      const done = review.querySelector("[data-done]")?.getAttribute("data-done");
      if (!done) throw new Problem({ name: "nothing_ready" });
      const source = /** @type {HTMLFormElement} */ (review.querySelector("form[data-sign]"));
      preview.querySelector("form[data-sign]")?.replaceWith(source);
      await signForm(answers, source);
      const meters = new Set(done.split(" "));
      clear(registers.filter((it) => meters.has(meterOf(it))));
    }),
  );

  form.addEventListener("input", store);
  form.addEventListener("keydown", (event) => {
    const index = inputs.indexOf(/** @type {HTMLInputElement} */ (event.target));
    if (event.key !== "Enter" || index < 0 || !inputs[index + 1]) return;
    event.preventDefault();
    inputs[index + 1].focus();
  });
  discard.addEventListener("click", () => confirm(discard.dataset.clear) && clear(registers));
  // Without this, a second tab would overwrite the first one's values.
  window.addEventListener("storage", ({ key }) => key === slot && restore());
  restore();
}
