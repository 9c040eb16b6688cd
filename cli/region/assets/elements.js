// Builds the page's elements. Data only ever becomes text nodes and attribute values.

import { fill, text } from "./data.js";

/** @typedef {Node | string | null | undefined | false} Child */

/** @param {string} selector such as `p.note` @param {(Child | Child[])[]} children */
export function tag(selector, ...children) {
  const [name, ...classes] = selector.split(".");
  const element = document.createElement(name);
  element.classList.add(...classes);
  for (const child of children.flat()) if (child) element.append(child);
  return element;
}

/** @param {string} id */
export function byId(id) {
  return /** @type {HTMLElement} */ (document.getElementById(id));
}

/** Replaces an element's content. @param {string} id @param {(Child | Child[])[]} children */
export function put(id, ...children) {
  byId(id).replaceChildren(...tag("div", ...children).childNodes);
}

/** @param {Child | Child[]} label @param {() => void} onclick */
export function action(label, onclick, selector = "button.link") {
  return Object.assign(tag(selector, label), { onclick });
}

/** @param {string} label @param {string} href */
export function download(label, href) {
  return Object.assign(tag("a", label), { href, download: "" });
}

/** A bar segment. @param {string} tone @param {number} size relative to its siblings */
export function segment(tone, size) {
  const element = tag(`i.${tone}`);
  element.style.flexGrow = String(size);
  return element;
}

/** @param {string} label @param {string} value @param {Child[]} notes */
export function metric(label, value, ...notes) {
  const [number, unit] = value.split("\u00a0");
  const shown =
    value === "–" ? tag("small", text.unknown) : [number, unit && tag("small", ` ${unit}`)];
  return tag("div.metric", tag("p.label", label), tag("p.value", shown), notes);
}

/**
 * Each row of a `table.cards` becomes a card on a narrow screen, labeled by `data-label`.
 * @param {string} selector @param {string[]} heads @param {(Child | Child[])[][]} rows
 */
export function table(selector, heads, rows) {
  /** @param {Child | Child[]} content @param {number} at */
  const cell = (content, at) => {
    const element = tag(at ? "td" : "th", content);
    element.dataset.label = heads[at];
    element.classList.toggle("none", content === "–");
    return element;
  };
  const head = tag(
    "tr",
    heads.map((label) => tag("th", label)),
  );
  return tag(
    selector,
    tag("thead", head),
    tag(
      "tbody",
      rows.map((row) => tag("tr", row.map(cell))),
    ),
  );
}

/**
 * Shows `size` items at a time.
 * @template T @param {T[]} items @param {number} size @param {(items: T[]) => Node} render
 */
export function paged(items, size, render) {
  const body = tag("div");
  const position = Object.assign(tag("span"), { role: "status" });
  let first = 0;
  const show = () => {
    const end = Math.min(first + size, items.length);
    body.replaceChildren(render(items.slice(first, end)));
    position.textContent = fill(text.range, first + 1, end, items.length);
    previous.ariaDisabled = String(first === 0);
    next.ariaDisabled = String(end === items.length);
  };
  /** @param {string} symbol @param {string} ariaLabel @param {number} step */
  const button = (symbol, ariaLabel, step) => {
    const turn = () => {
      if (first + step < 0 || first + step >= items.length) return;
      first += step;
      show();
      if (body.getBoundingClientRect().top < 0) body.scrollIntoView();
    };
    return Object.assign(action(symbol, turn, "button"), { ariaLabel });
  };
  const previous = button("‹", text.previous, -size);
  const next = button("›", text.next, size);
  show();
  return [body, items.length > size && tag("div.pager", position, previous, next)];
}
