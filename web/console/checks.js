// The open findings of the cluster's routine checks, and the checks of `tertuliactl doctor` as this node sees them.

import { h, rows, setText } from "./dom.js";
import { time } from "./words.js";

const LABELS = { problem: "Problem", warning: "Warning", ok: "OK" };

/** @returns {Pane} */
export function findingsPane() {
  const list = h("ul", { class: "checks", testid: "findings" });
  const show = rows(list, (/** @type {Check} */ check) => JSON.stringify(check), checkRow);
  return {
    element: list,
    update: ({ findings, at_ms: nowMs }) =>
      show(
        findings.map(({ check, since_ms }) => ({ ...check, text: `${check.text}. Since ${time(since_ms, nowMs)}.` })),
      ),
  };
}

/** @returns {Pane} */
export function checksPane() {
  const list = h("ul", { class: "checks", testid: "checks" });
  const show = rows(list, (/** @type {Check} */ check) => JSON.stringify(check), checkRow);
  const when = h("p", { class: "about footnote" });
  return {
    element: h("div", {}, list, when),
    update: ({ doctor, at_ms: nowMs }) => {
      show(doctor?.checks ?? []);
      setText(
        when,
        doctor ? `Checked at ${time(doctor.at_ms, nowMs)}. To check now, run tertuliactl doctor.` : "Checking…",
      );
    },
  };
}

/** @param {Check} check */
function checkRow({ severity, subject, text, fix }) {
  const advice = fix === null ? null : h("span", { class: "about" }, `Fix: ${fix}`);
  const what = h("div", {}, h("strong", {}, `${subject}:`), " ", text, " ", advice);
  return { element: h("li", {}, h("span", { class: `kind ${severity}` }, LABELS[severity]), what), update: () => {} };
}
