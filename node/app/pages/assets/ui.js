// Chart tooltips, menus, copying and printing. The node formats all values, and pages are readable
// without this file. Listeners are on the document, because live updates replace charts.

// The block keeps these names out of the scope that the page's scripts share.
{
  /** @type {{ canvas: HTMLElement, slot: number, link?: string } | undefined} */
  let selected;
  let isMouse = false;

  /** @param {Event} event @param {string} selector @returns {HTMLElement | null} */
  const closest = ({ target }, selector) =>
    target instanceof Element ? target.closest(selector) : null;

  /** @param {HTMLElement} holder @param {string} name */
  const list = (holder, name) => (holder.dataset[name] ?? "").split("\t");

  /** @param {string} tag @param {object} properties */
  const element = (tag, properties) => Object.assign(document.createElement(tag), properties);

  const clear = () => {
    selected?.canvas.querySelector(".tip")?.replaceChildren();
    selected?.canvas.querySelector(".cursor")?.setAttribute("width", "0");
    selected = undefined;
  };

  /** @param {HTMLElement} canvas @param {number} wanted */
  const select = (canvas, wanted) => {
    const titles = list(canvas, "titles");
    const slot = Math.max(0, Math.min(titles.length - 1, wanted));
    const tip = canvas.querySelector("div");
    if (!tip || (selected?.canvas === canvas && selected.slot === slot)) return;
    clear();
    const [link, note] = [list(canvas, "links")[slot], list(canvas, "notes")[slot]];
    selected = { canvas, slot, link };
    tip.append(element("strong", { textContent: titles[slot] }));
    for (const series of canvas.nextElementSibling?.querySelectorAll("span") ?? []) {
      const value = list(series, "values")[slot];
      if (!value) continue;
      const row = element("span", { className: series.className, textContent: series.textContent });
      row.append(element("b", { textContent: `${value} ${canvas.dataset.unit}` }));
      tip.append(row);
    }
    if (note) tip.append(element("small", { textContent: note }));
    if (link && !isMouse)
      tip.append(element("a", { href: link, textContent: canvas.dataset.open }));
    canvas.classList.toggle("linked", Boolean(link));

    const width = canvas.clientWidth / titles.length;
    canvas.querySelector(".cursor")?.setAttribute("x", `${slot * width}`);
    canvas.querySelector(".cursor")?.setAttribute("width", `${width}`);
    const beside =
      slot < titles.length / 2 ? (slot + 1) * width + 8 : slot * width - 8 - tip.offsetWidth;
    tip.style.left = `clamp(-40px, ${beside}px, 100% - ${tip.offsetWidth - 12}px)`;
  };

  /** @param {PointerEvent} event */
  const point = (event) => {
    isMouse = event.pointerType === "mouse";
    const canvas = closest(event, ".canvas");
    if (!canvas) return clear();
    const isOnLink = Boolean(closest(event, ".tip a"));
    if (event.type === "pointerdown") canvas.toggleAttribute("data-selecting", !isOnLink);
    if (isOnLink) return;
    const { left, width } = canvas.getBoundingClientRect();
    select(canvas, Math.floor(((event.clientX - left) / width) * list(canvas, "titles").length));
  };
  document.addEventListener("pointerdown", point);
  document.addEventListener("pointermove", point);

  document.addEventListener("keydown", (event) => {
    if (event.key === "Escape") {
      document.querySelector("details.menu")?.removeAttribute("open");
      return clear();
    }
    const canvas = closest(event, ".canvas");
    if (!canvas || event.altKey || event.metaKey) return;
    isMouse = false;
    const { slot = -1, link = "" } = selected?.canvas === canvas ? selected : {};
    if (event.key === "Enter" && link) location.href = link;
    const next = { ArrowLeft: slot - 1, ArrowRight: slot + 1, Home: 0, End: Infinity }[event.key];
    if (next === undefined) return;
    event.preventDefault();
    canvas.focus();
    select(canvas, next);
  });

  document.addEventListener("focusin", (event) => {
    if (closest(event, ".canvas") !== selected?.canvas) clear();
  });

  /** Copies the text before a button. Plain HTTP and some chat apps have no clipboard API. */
  const copy = async (/** @type {HTMLElement} */ button) => {
    const source = /** @type {Element} */ (button.previousElementSibling);
    getSelection()?.selectAllChildren(source);
    try {
      await navigator.clipboard.writeText(source.textContent ?? "");
    } catch {
      if (!document.execCommand("copy")) return;
    }

    const label = button.getAttribute("aria-label");
    const text = button.textContent;
    if (!label) return;
    button.removeAttribute("aria-label");
    button.textContent = button.dataset.copy ?? "";
    setTimeout(() => {
      button.setAttribute("aria-label", label);
      button.textContent = text;
    }, 2000);
  };

  document.addEventListener("click", (event) => {
    const copyButton = closest(event, "[data-copy]");
    if (copyButton) copy(copyButton);
    // The tap that opens a tooltip must not follow the link that appears under the finger.
    if (event.detail && closest(event, "[data-selecting]")) event.preventDefault();
    if (isMouse && selected?.link && closest(event, ".canvas")) location.href = selected.link;
    if (closest(event, "[data-print]")) print();
    if (!closest(event, "details.menu"))
      document.querySelector("details.menu")?.removeAttribute("open");
  });

  document
    .querySelector(".subtabs [aria-current]")
    ?.scrollIntoView({ block: "nearest", inline: "center" });
}
