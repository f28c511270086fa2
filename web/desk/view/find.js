// Finds a user, a conversation or a report by its id.

import { h } from "../../elements/ui/dom.js";
import { field } from "../../elements/ui/fields.js";
import * as icons from "../../elements/ui/icons.js";
import { Failure, conversationPath, request, userPath } from "../model/api.js";
import { hrefOf } from "../model/places.js";
import { form } from "./forms.js";
import { heading } from "./parts.js";

const ULID = /^[0-7][\dA-HJKMNP-TV-Z]{25}$/;

export function findScreen(/** @type {Desk} */ desk) {
  const text = h("input", { type: "text", required: true, autocapitalize: "none", spellcheck: "false" });
  const find = async () => (location.hash = await addressOf(desk, text.value.trim()));
  const label = desk.isDevelopment ? "Id or development name" : "Id of a user or a conversation";
  const search = form(find, [field(label, text)], h("button", { class: "primary" }, icons.search(), "Look up"));
  return h(
    "div",
    { class: "screen" },
    heading(null, "Look up", "Find a user by the id that your app gives them, or a conversation by its id."),
    h("div", { class: "sheet narrow" }, search),
  );
}

async function addressOf(/** @type {Desk} */ { api, isDevelopment }, /** @type {string} */ text) {
  const found = (/** @type {Promise<any>} */ read) =>
    read.catch((error) => (["not_found", "bad_request"].includes(error.code) ? null : Promise.reject(error)));
  if (text && (await found(api.get(userPath(text))))) return hrefOf("users", text);
  if (ULID.test(text) && (await found(api.get(conversationPath(text))))) return hrefOf("conversations", text);
  const named = isDevelopment && (await request("GET", `/v1/dev/users/${encodeURIComponent(text)}`).catch(() => null));
  if (named && (await found(api.get(userPath(named.user_id))))) return hrefOf("users", named.user_id);
  throw new Failure("not_found", "no user and no conversation has this id");
}
