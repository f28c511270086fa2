// The style sheet of all shadow roots. A constructed sheet needs no `style-src` in the page's content security policy.

import css from "../style/sheet.js";

/** @type {CSSStyleSheet | undefined} */
let sheet;

/**
 * Two things cross a shadow boundary, and are replaced: `rem`, which follows the page's root, and our private custom
 * properties, which would override the page's own `--accent` or `--radius` in slotted content.
 */
function encapsulated() {
  const declared = new Set(css.match(/--(?!tertulia-)[\w-]+(?=:)/g));
  return css
    .replace(/--[\w-]+/g, (name) => (declared.has(name) ? `--tertulia-private${name}` : name))
    .replace(/(-?[\d.]+)rem\b/g, "calc($1 * var(--tertulia-rem))");
}

export function styleSheet() {
  if (sheet) return sheet;
  // As a registered length, it is computed once from the browser's font size, and inherited in pixels.
  CSS.registerProperty?.({ name: "--tertulia-rem", syntax: "<length>", inherits: true, initialValue: "16px" });
  sheet = new CSSStyleSheet();
  sheet.replaceSync(encapsulated());
  return sheet;
}
