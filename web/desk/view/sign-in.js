// The screen before a sign-in.

import { h } from "../../elements/ui/dom.js";
import { field, select } from "../../elements/ui/fields.js";
import { depart, signInAsAnybody } from "../model/session.js";
import { ROLES } from "../words/labels.js";
import { form } from "./forms.js";

/**
 * @param {Ways} ways
 * @param {string} notice
 * @param {(signedIn: SignedIn) => void} enter
 */
export function signIn(ways, notice, enter) {
  const name = h("input", { type: "text", required: true, autocapitalize: "none" });
  const role = select(ROLES, "admin", () => {});
  const anybody = form(
    async () => enter(await signInAsAnybody(name.value.trim(), /** @type {StaffRole} */ (role.value))),
    [h("p", { class: "eyebrow" }, "Development sign-in"), field("Name", name), field("Role", role)],
    h("button", { class: ways.provider ? "secondary" : "primary" }, "Try the desk"),
  );
  const provider = form(depart, [], h("button", { class: "primary" }, "Use your work account"));
  const reload = h("a", { href: location.pathname }, "Reload");
  return h(
    "main",
    { class: "centred" },
    h("img", { src: "/favicon.svg", alt: "", width: 56, height: 56 }),
    h("h1", {}, "Tertulia Desk"),
    h("p", { class: "quiet" }, "For moderators and support. What you read and do here is recorded in the audit log."),
    notice && h("p", { class: "note bad", role: "alert" }, notice),
    h(
      "div",
      { class: "card section" },
      ways.provider && provider,
      ways.development && anybody,
      !ways.provider && !ways.development && reload,
    ),
  );
}
