// The navigation, and the screen that the address names.

import { avatar } from "../../elements/ui/avatar.js";
import { h, iconButton } from "../../elements/ui/dom.js";
import * as icons from "../../elements/ui/icons.js";
import { hrefOf, placeOf } from "../model/places.js";
import { ROLES } from "../words/labels.js";
import { auditScreen } from "./audit.js";
import { conversationScreen } from "./conversation.js";
import { findScreen } from "./find.js";
import { titles } from "./parts.js";
import { queueScreen } from "./queue.js";
import { userScreen } from "./user.js";

/** @typedef {import("../model/places.js").Place} Place */

export function frame(/** @type {Desk} */ desk, /** @type {() => void} */ signOut) {
  const link = (/** @type {string} */ screen, /** @type {() => SVGElement} */ icon, /** @type {string} */ label) =>
    h("a", { href: hrefOf(screen) }, icon(), label);
  const links = {
    reports: link("reports", icons.shield, "Reports"),
    find: link("find", icons.search, "Look up"),
    audit: desk.isAdmin && link("audit", icons.file, "Audit log"),
  };
  const main = h("main");
  /** The queue keeps its rows and its position while reports are opened. @type {ReturnType<typeof queueScreen> | null} */
  let queue = null;

  /** @returns {[keyof typeof links, Promise<HTMLElement> | HTMLElement]} */
  function screenOf(/** @type {Place} */ place) {
    const { screen, id } = place;
    const before = queue;
    queue = null;
    if (screen === "users" && id) return ["find", userScreen(desk, id)];
    if (screen === "conversations" && id) return ["find", conversationScreen(desk, id)];
    if (screen === "audit" && desk.isAdmin) return ["audit", auditScreen(desk, place.query)];
    if (screen === "find" || (!screen && !desk.moderates)) return ["find", findScreen(desk)];
    queue = before?.shows(place) ? before : queueScreen(desk, place);
    return ["reports", queue.open(id)];
  }

  let newest = 0;
  async function show() {
    const turn = ++newest;
    document.querySelectorAll("dialog").forEach((dialog) => dialog.close());
    const [section, coming] = screenOf(placeOf(location.hash));
    for (const [name, it] of Object.entries(links)) if (it) it.ariaCurrent = name === section ? "page" : null;
    main.ariaBusy = "true";
    const element = await coming;
    if (turn !== newest) return;
    main.ariaBusy = null;
    if (element.parentNode !== main) main.replaceChildren(element);
    // A browser's history would keep a user's name.
    document.title = `${/** @type {HTMLElement} */ (links[section]).textContent} · Tertulia Desk`;
    if (turn > 1) [...main.querySelectorAll("h1")].at(-1)?.focus();
  }
  addEventListener("hashchange", show);
  show();

  const { id, name, role } = desk.staff;
  return h(
    "div",
    { class: "desk" },
    h("header", { class: "brand" }, h("img", { src: "/favicon.svg", alt: "", width: 28, height: 28 }), "Desk"),
    h("nav", { "aria-label": "Screens" }, ...Object.values(links)),
    main,
    h(
      "footer",
      { class: "staff" },
      avatar(id, name),
      titles(name, ROLES[role]),
      iconButton("Sign out", icons.signOut, { onclick: () => signOut() }),
    ),
  );
}
