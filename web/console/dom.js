// The few things needed to build a page by hand. Text becomes text nodes: nothing is ever parsed as HTML.

const SVG = "http://www.w3.org/2000/svg";

/**
 * @typedef {Record<string, string | number | boolean | null | undefined | ((event: any) => void)>} Properties
 * @typedef {Node | string | null | undefined} Child
 */

/**
 * `h("p", { class: "x", testid: "y", onclick }, "text", child)`.
 * @type {<Tag extends keyof HTMLElementTagNameMap>(tag: Tag, properties: Properties, ...children: Child[]) => HTMLElementTagNameMap[Tag]}
 */
export const h = (tag, properties, ...children) => filled(document.createElement(tag), properties, children);

/**
 * The same for SVG.
 * @type {(tag: string, properties: Properties, ...children: Child[]) => SVGElement}
 */
export const s = (tag, properties, ...children) => filled(document.createElementNS(SVG, tag), properties, children);

/** @type {<E extends HTMLElement | SVGElement>(element: E, properties: Properties, children: Child[]) => E} */
const filled = (element, properties, children) => {
  for (const [name, value] of Object.entries(properties)) {
    if (value === undefined || value === null || value === false) continue;
    if (typeof value === "function") element.addEventListener(name.slice("on".length), value);
    else element.setAttribute(name === "testid" ? "data-testid" : name, value === true ? "" : `${value}`);
  }
  element.append(...children.filter((child) => child !== null && child !== undefined));
  return element;
};

/** @type {(testid: string, titles: string[], body?: Element) => HTMLTableElement} */
export function table(testid, titles, body) {
  const head = titles.map((title) => h("th", { scope: "col" }, title));
  return h("table", { class: testid, testid }, h("thead", {}, h("tr", {}, ...head)), body);
}

/**
 * A narrow screen shows the title in the cell instead of above the column.
 * @type {(title: string, ...children: Child[]) => HTMLElement}
 */
export const cell = (title, ...children) => h("td", { "data-title": title }, ...children);

/**
 * Writes only what differs, so that a selection or a screen reader is not disturbed.
 * @type {(element: Element, text: string) => void}
 */
export function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/**
 * How much of a bar is filled, or where a cursor stands: 0 to 1.
 * @type {(element: HTMLElement, part: number) => void}
 */
export function setPart(element, part) {
  element.style.setProperty("--part", Math.min(1, Math.max(0, part)).toFixed(3));
}

/**
 * Keeps a row for each item in `container`, in their order, after the children that it has now. Returns a function that
 * takes the items.
 * @template Item
 * @param {Element} container
 * @param {(item: Item) => unknown} keyOf
 * @param {(item: Item) => { element: Element, update: (item: Item) => void }} make
 * @returns {(items: Item[]) => void}
 */
export function rows(container, keyOf, make) {
  /** @type {Map<unknown, ReturnType<typeof make>>} */
  const known = new Map();
  const fixed = container.childElementCount;
  return (items) => {
    const present = new Set(items.map(keyOf));
    // Remove first, so that no other row has to be moved, which would take the focus from it.
    for (const [key, { element }] of known) {
      if (present.has(key)) continue;
      element.remove();
      known.delete(key);
    }
    let next = container.children.item(fixed);
    for (const item of items) {
      const row = known.get(keyOf(item)) ?? make(item);
      known.set(keyOf(item), row);
      row.update(item);
      if (row.element === next) next = next.nextElementSibling;
      else container.insertBefore(row.element, next);
    }
  };
}
