// Uploads and batch printing. The file stays in the browser and is sent again with each answer.

/** Shows how far the node's review has come, once it takes a second. Returns what ends that. */
function showProgress() {
  const label = /** @type {HTMLElement} */ (document.getElementById("calculating"));
  const bar = /** @type {HTMLProgressElement} */ (label.querySelector("progress"));
  let isOver = false;
  const timer = setInterval(async () => {
    const percent = await fetchJson("/office/progress").catch(() => 0);
    if (percent) bar.value = percent;
    else bar.removeAttribute("value");
    label.hidden = isOver;
  }, 1000);
  return () => {
    clearInterval(timer);
    label.hidden = isOver = true;
  };
}

// A form's review is another page. This one stays until that arrives.
window.addEventListener("submit", (event) => {
  const isReview = event.target instanceof Element && event.target.querySelector("[name=step]");
  if (isReview && !event.defaultPrevented) {
    window.addEventListener("pagehide", showProgress(), { once: true });
  }
});

/** Requests a preview. @param {string} target @param {BodyInit} body */
async function fetchFragment(target, body) {
  // An event whose response was lost must be settled first, or it would be planned again.
  const key = await browserKey();
  await inTurn("signing", () => jobFor(key, []));
  return fragmentOf(target, body);
}

/** @param {string} target @param {BodyInit} body */
async function fragmentOf(target, body) {
  const stop = showProgress();
  const response = await checked(await signedFetch(target, body).finally(stop));
  return document.createRange().createContextualFragment(await response.text());
}

{
  const picker = document.querySelector("form[data-upload]");
  const preview = document.getElementById("preview");
  if (picker instanceof HTMLFormElement && preview) uploads(picker, preview);

  /** @param {HTMLFormElement} picker @param {HTMLElement} preview */
  function uploads(picker, preview) {
    const { upload = "", limit, tooLarge } = picker.dataset;
    const input = /** @type {HTMLInputElement} */ (picker.querySelector("input"));
    const progress = /** @type {HTMLElement} */ (picker.querySelector("progress"));
    /** @type {ArrayBuffer | undefined} A copy, since the user may edit the file meanwhile. */
    let content;
    let hasChangedGrid = false;

    /** @param {ParentNode} root Where its header row's answers are kept, and its sheets' key. */
    function layoutOf(root) {
      const layout = root.querySelector("[data-layout]")?.getAttribute("data-layout");
      const [header, sheets = ""] = `${layout}`.split("/");
      return { key: `layout:${upload}:${header}`, sheets };
    }

    const query = new URLSearchParams(location.search);
    /** The answers with which the draft's page has sent the user here. */
    const offered = [...query].filter(([name]) => name.startsWith("as:"));
    /** @type {string[][] | undefined} The answers with which the month's sheet was recorded. */
    let earlier;

    /** Shows the sheet that was last recorded, if it is that of the month which the page names. */
    async function reopenSheet() {
      const sheet = await stored((store) => store.get("sheet"));
      if (sheet?.month !== query.get("again")) return;
      ({ content, answers: earlier } = sheet);
      submitForm(picker);
    }
    if (query.has("again")) reopenSheet().catch(() => {});

    /** A new file starts with the answers that were confirmed for its header row. */
    async function firstPreview() {
      if (earlier) {
        const answers = earlier.map(([name, value]) => [name.replace(/^as:/, "kept:as"), value]);
        return fetchPreview([...answers, ...offered]);
      }
      const plain = await fetchPreview();
      const saved = savedAnswers(plain);
      if (saved.length + offered.length === 0) return plain;
      return fetchPreview([...kept(saved), ...offered]);
    }

    /** A workbook's headings, and with them their answers, are known once its tab is chosen. */
    async function nextPreview() {
      const next = await fetchPreview();
      const isTab = (/** @type {string} */ option) => option.startsWith("sheet=");
      const saved = savedAnswers(next).filter((option) => !isTab(option));
      if (layoutOf(next).key === layoutOf(preview).key || saved.length === 0) return next;

      const tabs = shownAnswers().map(([name, value]) => {
        return name === "fill:sheet=NAME" ? `sheet=${value}` : value;
      });
      return fetchPreview([...kept([...saved, ...tabs.filter(isTab)]), ...offered]);
    }

    /** @param {ParentNode} root The answers that were confirmed for its header row. */
    function savedAnswers(root) {
      const { key, sheets } = layoutOf(root);
      const hasSameSheets = localStorage.getItem(`${key}:sheets`) === sheets;
      return (localStorage.getItem(key) ?? "")
        .split("\n")
        .filter((option) => option && (hasSameSheets || !option.startsWith("sheet=")));
    }

    /** @param {string[]} options */
    function kept(options) {
      return options.map((option, index) => [`kept:${`${index}`.padStart(4, "0")}`, option]);
    }

    /** A layout is confirmed once. After that, its grid opens only for a question or a change. */
    function foldKnownGrid() {
      const grid = preview.querySelector("details[data-grid]");
      const isKnown = localStorage.getItem(layoutOf(preview).key) !== null;
      if (isKnown && !hasChangedGrid && !preview.querySelector("[data-stop], select.open")) {
        grid?.removeAttribute("open");
      }
    }

    function rememberLayout() {
      const lasting = [...preview.querySelectorAll("[data-lasting]:checked")];
      const options = lasting.map(
        (it) => it.getAttribute("data-lasting") || it.getAttribute("value"),
      );
      const { key, sheets } = layoutOf(preview);
      localStorage.setItem(key, options.join("\n"));
      if (sheets) localStorage.setItem(`${key}:sheets`, sheets);
    }

    /** The answers in the preview's form. */
    function shownAnswers() {
      const form = preview.querySelector("form[data-answers]");
      const fields = form instanceof HTMLFormElement ? [...new FormData(form)] : [];
      return fields.map(([name, value]) => [name, `${value}`]).filter(([, text]) => text);
    }

    async function fetchPreview(answers = shownAnswers()) {
      const file = input.files?.[0];
      if (file && file.size >= Number(limit)) {
        throw new Problem({ name: "upload_too_large", detail: tooLarge });
      }
      content ??= await file?.arrayBuffer();
      const body = new Blob([`${new URLSearchParams(answers)}\n`, content ?? ""]);
      const target = `${upload}?lang=${document.documentElement.lang}`;
      return fetchFragment(target, body);
    }

    onSubmit("form[data-upload]", async () => {
      const focused = document.activeElement?.getAttribute("name");
      preview.inert = input.disabled = true;
      progress.hidden = false;
      try {
        preview.replaceChildren(await (preview.firstChild ? nextPreview() : firstPreview()));
      } catch (error) {
        picker.scrollIntoView();
        throw error;
      } finally {
        preview.inert = input.disabled = false;
        progress.hidden = true;
      }
      foldKnownGrid();
      if (focused) document.getElementsByName(focused)[0]?.focus();
    });
    onSubmit("form[data-answers]", async () => submitForm(picker));

    // Signs only if a fresh preview has the same actions as the one that the user saw.
    onSubmit("form[data-import]", (form) =>
      inTurn("import", async () => {
        const fresh = await fetchPreview();
        const [seen, current] = [preview, fresh].map((it) => it.querySelector("form[data-sign]"));
        const actions = seen?.getAttribute("data-sign");
        if (current instanceof HTMLFormElement && current.dataset.sign === actions) {
          rememberLayout();
          const { continues, month, amounts } = preview.querySelector("section")?.dataset ?? {};
          if (amounts) {
            localStorage.setItem(`sheet:${month}`, amounts);
            await stored((store) =>
              store.put({ month, content, answers: shownAnswers() }, "sheet"),
            );
          }
          // A billing sheet's readings follow its new rows.
          return signForm(form, current, continues === "" ? () => submitForm(picker) : leave);
        }
        fresh.querySelector("[data-changed]")?.removeAttribute("hidden");
        preview.replaceChildren(fresh);
      }),
    );

    // Clearing the input lets the user choose the same file again after correcting it.
    const reset = () => {
      content = earlier = undefined;
      hasChangedGrid = false;
      preview.replaceChildren();
      document.querySelector("[data-saved]")?.remove();
    };
    input.addEventListener("click", () => {
      input.value = "";
      reset();
    });
    input.addEventListener("change", () => {
      reset();
      if (input.files?.length) submitForm(picker);
    });

    preview.addEventListener("change", ({ target }) => {
      const instant = "[data-answers] :is([type=radio], [type=checkbox], [data-choices])";
      if (!(target instanceof Element) || !target.matches(`${instant}, [data-instant]`)) return;
      hasChangedGrid ||= target.closest("[data-grid]") !== null;
      submitForm(picker);
    });
    for (const name of ["pointerdown", "focusin"]) {
      preview.addEventListener(name, ({ target }) => {
        const all = document.getElementById("choices");
        if (!(target instanceof HTMLSelectElement) || target.dataset.choices !== "") return;
        if (all instanceof HTMLTemplateElement) target.append(all.content.cloneNode(true));
        target.dataset.choices = "all";
      });
    }
  }

  const comparison = document.getElementById("comparison");
  if (comparison) compareWithSheet(comparison);

  /** Shows the billing sheet's amounts beside the draft. @param {HTMLElement} section */
  async function compareWithSheet(section) {
    const { month } = section.dataset;
    const amounts = localStorage.getItem(`sheet:${month}`);
    const place = section.querySelector("div");
    if (!amounts || !place) return;

    // Approval waits for the comparison, and stays closed if that fails.
    const button = document.querySelector("#approval form[data-direct] button");
    button?.toggleAttribute("disabled", true);
    const output = document.createElement("output");
    place.replaceChildren(output);
    try {
      const query = `month=${month}&lang=${document.documentElement.lang}`;
      place.replaceChildren(await fragmentOf(`/office/draft/comparison?${query}`, amounts));
      for (const cell of document.querySelectorAll("[data-sheet]")) {
        const stated = place.querySelector(`data[value="${cell.getAttribute("data-sheet")}"]`);
        if (stated) cell.textContent = stated.textContent;
        cell.toggleAttribute("hidden", !place.querySelector("data"));
      }
      button?.before(place.querySelector("template")?.content ?? "");
      button?.toggleAttribute("disabled", false);
    } catch (error) {
      await showError(output, error);
    }
  }

  const waiting = document.querySelector("[data-requests]");
  if (waiting instanceof HTMLElement) {
    setInterval(async () => {
      const now = await fetchJson("/v1/requests").catch(() => undefined);
      if (now && `${now.requests.length}` !== waiting.dataset.requests) location.reload();
    }, 2000);
  }

  const discarded = document.querySelector("[data-discarded]");
  if (discarded instanceof HTMLElement) listDiscarded(discarded).catch(() => {});

  /** Lists this browser's events that the latest restore lacks. @param {HTMLElement} section */
  async function listDiscarded(section) {
    /** @type {{ hash: string, text: string }[]} */
    const entries = (await stored((store) => store.get("journal"))) ?? [];
    if (!entries.length) return;
    const restore = (await fetchJson("/v1/status")).recovery?.restores.pop()?.id;
    if (!restore || restore === localStorage.getItem("restore")) return;
    const list = /** @type {HTMLElement} */ (section.querySelector("ul"));
    // A restore discards the newest events, so the first one that it kept ends the search.
    for (const { hash, text } of entries.reverse()) {
      const { status } = await fetch(`/v1/events/${hash}`);
      const item = Object.assign(document.createElement("li"), { textContent: text });
      if (status === 404) list.prepend(item);
      else if (list.firstChild) break;
    }
    const dismiss = () => {
      localStorage.setItem("restore", restore);
      section.hidden = true;
    };
    section.querySelector("button")?.addEventListener("click", dismiss);
    section.hidden = !list.firstChild;
  }

  const print = document.querySelector("a[data-print]");
  print?.addEventListener("click", (event) => {
    const bills = window.open(print.getAttribute("href") ?? "");
    if (!bills) return;
    event.preventDefault();
    bills.addEventListener("load", () => bills.print());
  });

  // These parameters apply once. A reload must show current data and no old confirmation.
  const here = new URL(location.href);
  for (const name of ["saved", "entries"]) here.searchParams.delete(name);
  history.replaceState(null, "", here);

  const refresh = document.querySelector("a[data-refresh]");
  if (refresh instanceof HTMLAnchorElement) setTimeout(() => location.replace(refresh.href), 3000);
}
