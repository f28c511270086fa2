// Small graphics for table cells: a curve and a bar. Each stands beside a number that says the same as text.

import { h, s, setPart, setText } from "./dom.js";
import { HEIGHT, WIDTH, linearScale, pathOf } from "./history.js";

/** The attributes of a drawing in the units of `history.js`. */
export const PLOT = { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", "aria-hidden": "true" };

/**
 * @param {string} series
 * @param {number} floor The least height of the scale.
 */
export function curve(series, floor) {
  const [figure, line] = [h("span", { class: "figure" }), s("path", { class: "curve" })];
  return {
    element: h("div", { class: "measured" }, figure, s("svg", { class: "spark", ...PLOT }, line)),
    /** @type {(text: string, period: Period) => void} */
    update: (text, period) => {
      setText(figure, text);
      line.setAttribute("d", pathOf(period, series, linearScale(period, [series], floor)));
    },
  };
}

/** @param {string} className */
export function bar(className) {
  const figure = h("span", { class: "figure" });
  const filled = h("span", { class: `bar ${className}`, "aria-hidden": "true" });
  return {
    element: h("div", { class: "measured" }, figure, filled),
    /** @type {(text: string, part: number) => void} */
    update: (text, part) => {
      setText(figure, text);
      setPart(filled, part);
    },
  };
}
