// Makes a new group: its name and its first members.

import { mayRequireEncryption } from "../tertulia-client/views/index.js";
import { openDialog } from "../ui/dialog.js";
import { h, setText } from "../ui/dom.js";
import { errorLine, field, setting, toggle } from "../ui/fields.js";
import { refusalText } from "../words/refusals.js";
import { t } from "../words/texts.js";
import { PeopleInput } from "./people-input.js";

/** A name has at most 128 bytes, and a UTF-16 unit takes at most three. */
export const nameInput = (/** @type {string} */ testid) =>
  h("input", {
    type: "text",
    maxlength: 42,
    required: true,
    pattern: ".*\\S.*",
    autocomplete: "off",
    dir: "auto",
    testid,
  });

export function openGroupDialog(/** @type {App} */ app) {
  const name = nameInput("group-name");
  const people = new PeopleInput(app, { label: t.web.members, testid: "group-member" });
  const encrypts = toggle(false, () => {});
  const option = app.encryption && mayRequireEncryption(app.client) && setting(t.encryption.require, encrypts);
  const error = errorLine();
  const onsubmit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    const userIds = people.take();
    if (!userIds) return;
    try {
      const group = await app.client.groups.create(
        name.value.trim(),
        userIds,
        encrypts.checked ? { encrypted: true } : undefined,
      );
      dialog.close();
      app.go(group);
    } catch (refusal) {
      setText(error, refusalText(refusal));
    }
  };
  const create = h("button", { class: "primary", testid: "group-create" }, t.create);
  const form = h("form", { class: "form", onsubmit }, field(t.groupName, name), people.element, option, error, create);
  const dialog = openDialog({ title: t.newGroup, testid: "group-dialog" }, form);
  name.focus();
}
