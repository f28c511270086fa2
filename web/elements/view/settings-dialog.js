// The user's profile, which the server keeps, and this browser's preferences. Each change applies at once.

import { canNotify } from "../model/notifications.js";
import { preferences } from "../model/preferences.js";
import { provider } from "../model/provider.js";
import { offersEncryption } from "../model/session.js";
import { keysView, mayEditProfile, profileErrorText, saveProfile, whoAddsMe } from "../tertulia-client/views/index.js";
import { attempt, toast } from "../ui/announce.js";
import { confirmed, openDialog } from "../ui/dialog.js";
import { h, setText } from "../ui/dom.js";
import { errorLine, field, select, setting, toggle } from "../ui/fields.js";
import { entryButton, menuEntries, menuEntry } from "../ui/menu.js";
import { nameOf } from "../words/names.js";
import { t, words } from "../words/texts.js";
import { beforeSignOut, openEncryptionDialog } from "./encryption/encryption-dialog.js";
import { nameInput } from "./group-dialog.js";

export function openSettingsDialog(/** @type {App} */ app) {
  const { client, encryption, options } = app;
  const warning = () => ({
    title: t.signOutTitle,
    text: t.signOutHint,
    action: t.signOut,
    more: encryption && beforeSignOut(keysView(client, encryption)),
  });
  const leaving = (/** @type {() => Promise<void>} */ leave) => () =>
    encryption || client.unsent.length > 0 ? confirmed(warning(), () => attempt(leave())) : leave();
  const here = () => provider.signOut();
  const everywhere = () => client.signOut("everywhere").then(here);
  const entries = menuEntries(app, { type: "settings" }, [
    offersEncryption(app) && menuEntry("endToEnd", "lock", () => openEncryptionDialog(app)),
    options.onSignIn && menuEntry("signOut", "signOut", leaving(here), { isDanger: true, testid: "sign-out" }),
    options.onSignIn &&
      menuEntry("signOutEverywhere", "signOut", leaving(everywhere), { isDanger: true, testid: "sign-out-all" }),
  ]);
  openDialog(
    { title: t.settings, testid: "settings-dialog" },
    profileSection(client),
    browserSection(options),
    ...entries.map(entryButton),
  );
}

function profileSection(/** @type {Client} */ client) {
  const error = errorLine();
  const name = nameInput("profile-name");
  const shares = toggle(true, (checked) => save({ shares_presence: checked }));
  const whoAdds = select(t.whoAdds, whoAddsMe(client), (who) => save({ who_adds_me: who }));
  const showSaved = () => {
    shares.checked = client.user.shares_presence !== false;
    whoAdds.value = whoAddsMe(client);
  };
  /** Resolves with whether the server took it. */
  const save = async (/** @type {Omit<Profile, "user_id">} */ change) => {
    setText(
      error,
      await saveProfile(client, change).then(
        () => "",
        (refusal) => profileErrorText(words, refusal, change),
      ),
    );
    showSaved();
    return error.textContent === "";
  };
  const onsubmit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    if (await save({ name: name.value.trim() })) toast(t.web.nameSaved);
  };
  name.value = client.user.name ?? "";
  showSaved();
  return h(
    "div",
    { class: "section" },
    mayEditProfile(client, "name")
      ? h(
          "form",
          { class: "inline-form", onsubmit },
          field(t.web.yourName, name),
          h("button", { class: "secondary", testid: "profile-save" }, t.save),
        )
      : lockedName(client),
    setting(t.sharesPresence, shares),
    setting(t.whoAddsMe, whoAdds),
    error,
  );
}

function lockedName(/** @type {Client} */ client) {
  return h(
    "div",
    { class: "field", testid: "locked-name" },
    h("span", { class: "label" }, t.web.yourName),
    h("bdi", {}, nameOf(client, client.userId)),
    h("small", {}, t.web.nameLocked),
  );
}

function browserSection(/** @type {App["options"]} */ options) {
  const { theme, direction, notifies } = preferences.values;
  const error = errorLine();
  const notifications = toggle(notifies && canNotify() && Notification.permission === "granted", async (isWanted) => {
    const isOn = isWanted && canNotify() && (await Notification.requestPermission()) === "granted";
    preferences.set({ notifies: isOn });
    notifications.checked = isOn;
    setText(error, isWanted && !isOn ? t.errors.permission_denied : "");
  });
  const { themes, directions } = t.web;
  return h(
    "div",
    { class: "section" },
    h("h3", { class: "eyebrow" }, t.web.thisBrowser),
    setting(t.notifications, notifications),
    error,
    !options.scheme &&
      setting(
        t.web.theme,
        select(themes, theme, (it) => preferences.set({ theme: it })),
      ),
    !options.direction &&
      setting(
        t.web.direction,
        select(directions, direction, (it) => preferences.set({ direction: it })),
      ),
  );
}
