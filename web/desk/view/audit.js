// The audit log, newest first. Its filters are in the address.

import { h } from "../../elements/ui/dom.js";
import { field } from "../../elements/ui/fields.js";
import { hrefOf } from "../model/places.js";
import { actionText, actorOf, dateAndTime, plain } from "../words/labels.js";
import { heading, nothing, paged, tag, time, titles, userLink } from "./parts.js";

const FILTERS = [
  { name: "actor", label: "Who", placeholder: "staff, or staff:ID" },
  { name: "user", label: "User", placeholder: "Id" },
  { name: "conversation", label: "Conversation", placeholder: "Id" },
];

export function auditScreen(/** @type {Desk} */ desk, /** @type {URLSearchParams} */ query) {
  const inputs = FILTERS.map(({ name, placeholder }) =>
    h("input", { type: "text", name, placeholder, value: query.get(name), autocapitalize: "none" }),
  );
  async function read(/** @type {number | undefined} */ before_seq) {
    const [actor, user_id, conversation_id] = FILTERS.map(({ name }) => query.get(name));
    /** @type {{ entries: AuditEntry[], next_before_seq?: number }} */
    const page = await desk.api.get("/audit", { before_seq, actor, user_id, conversation_id });
    await desk.names.learn(page.entries.map((entry) => entry.user_id ?? entry.on_behalf_of));
    return { rows: page.entries.map((entry) => entryRow(desk, entry)), next: page.next_before_seq };
  }
  const entries = paged(read, { empty: () => nothing("No entry matches."), more: "Show earlier" });
  function onsubmit(/** @type {SubmitEvent} */ event) {
    event.preventDefault();
    const href = hrefOf("audit", "", Object.fromEntries(inputs.map(({ name, value }) => [name, value.trim()])));
    if (location.hash === href) entries.reload();
    else location.hash = href;
  }
  const fields = FILTERS.map(({ label }, index) => field(label, inputs[index]));
  return h(
    "div",
    { class: "screen" },
    heading(null, "Audit log", "What staff, operators and API keys did, and why."),
    h("form", { class: "filters", onsubmit }, ...fields, h("button", { class: "secondary" }, "Filter")),
    h("div", { class: "sheet" }, entries.element),
  );
}

function entryRow(/** @type {Desk} */ desk, /** @type {AuditEntry} */ entry) {
  const { seq, at_ms, from, action, conversation_id, detail, reason, outcome } = entry;
  const [actor, user] = [actorOf(entry.actor), entry.user_id ?? entry.on_behalf_of];
  const report = /report_id=(\w+)/.exec(detail ?? "")?.[1];
  const what = h(
    "p",
    { class: "facts" },
    h("strong", { title: action }, actionText(action)),
    user && userLink(desk, user),
    conversation_id && h("a", { href: hrefOf("conversations", conversation_id) }, "Conversation"),
    report ? h("a", { href: hrefOf("reports", report) }, "Report") : detail && h("small", {}, detail),
    outcome !== "ok" && tag(plain(outcome), outcome === "begun" ? "" : "bad"),
  );
  return h(
    "div",
    { class: "entry" },
    titles(actor.name, actor.kind, from && ` · ${from}`),
    h("div", { class: "lines" }, what, reason && h("q", { dir: "auto" }, reason)),
    h("small", {}, time(at_ms, dateAndTime(at_ms)), ` · #${seq}`),
  );
}
