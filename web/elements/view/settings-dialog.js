// The user's profile, which the server keeps, and this browser's preferences. Each change applies at once.

import { canNotify } from "../model/notifications.js";
import { toast } from "../ui/announce.js";
import { confirmed, openDialog } from "../ui/dialog.js";
import { button, h, setText } from "../ui/dom.js";
import { errorLine, field, select, setting, toggle } from "../ui/fields.js";
import * as icons from "../ui/icons.js";
import { refusalText } from "../words/refusals.js";
import { openEncryptionDialog } from "./encryption-dialog.js";
import { nameInput } from "./group-dialog.js";

/**
 * @param {App} app
 * @param {() => void} signOut
 */
export function openSettingsDialog(app, signOut) {
  const { client, preferences } = app;
  const warning = {
    title: "Sign out?",
    text: "This browser's keys and unsent messages are erased. Without a recovery key or another device, you can never read your encrypted messages again. Create one under “End-to-end encryption”.",
    action: "Sign out",
  };
  const leaving = (/** @type {() => void} */ leave) => () => (app.encryption ? confirmed(warning, leave) : leave());
  const out = button(
    { class: "menu-item danger", testid: "sign-out", onclick: leaving(signOut) },
    icons.signOut(),
    "Sign out",
  );
  const error = errorLine();
  const onclick = leaving(() =>
    client.signOut("everywhere").then(
      () => signOut(),
      (it) => setText(error, refusalText(it)),
    ),
  );
  openDialog(
    { title: "Settings", testid: "settings-dialog" },
    profileSection(client),
    browserSection(preferences),
    button({ class: "menu-item", onclick: () => openEncryptionDialog(app) }, icons.lock(), "End-to-end encryption"),
    out,
    button({ class: "menu-item danger", testid: "sign-out-all", onclick }, icons.signOut(), "Sign out everywhere"),
    error,
  );
}

function profileSection(/** @type {Client} */ client) {
  const error = errorLine();
  const name = nameInput("profile-name");
  const shares = toggle(true, (checked) => save({ shares_presence: checked }));
  const adders = { everybody: "Everybody", contacts: "People I have written to", nobody: "Nobody" };
  const whoAdds = select(adders, "everybody", (who) => save({ who_adds_me: who }));
  const showSaved = () => {
    shares.checked = client.user.shares_presence !== false;
    whoAdds.value = client.user.who_adds_me ?? "everybody";
  };
  /** Resolves with whether the server took it. */
  const save = async (/** @type {Omit<Profile, "user_id">} */ change) => {
    setText(error, await client.setProfile(change).then(() => "", refusalText));
    showSaved();
    return error.textContent === "";
  };
  const onsubmit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    if (await save({ name: name.value.trim() })) toast("Your name is saved.");
  };
  name.value = client.user.name ?? "";
  showSaved();
  return h(
    "div",
    { class: "section" },
    h(
      "form",
      { class: "inline-form", onsubmit },
      field("Your name", name),
      h("button", { class: "secondary", testid: "profile-save" }, "Save"),
    ),
    setting("Show when I am online and typing", shares),
    setting("Who may add me to groups", whoAdds),
    error,
  );
}

function browserSection(/** @type {App["preferences"]} */ preferences) {
  const { theme, direction, notifies } = preferences.values;
  const error = errorLine();
  const notifications = toggle(notifies && canNotify() && Notification.permission === "granted", async (isWanted) => {
    const isOn = isWanted && canNotify() && (await Notification.requestPermission()) === "granted";
    preferences.set({ notifies: isOn });
    notifications.checked = isOn;
    setText(error, isWanted && !isOn ? "The browser does not allow notifications for this site." : "");
  });
  const themes = { auto: "As the system", light: "Light", dark: "Dark" };
  const directions = { auto: "As the language", ltr: "Left to right", rtl: "Right to left" };
  return h(
    "div",
    { class: "section" },
    h("h3", { class: "eyebrow" }, "In this browser"),
    setting("Notifications", notifications),
    error,
    setting(
      "Theme",
      select(themes, theme, (it) => preferences.set({ theme: it })),
    ),
    setting(
      "Direction",
      select(directions, direction, (it) => preferences.set({ direction: it })),
    ),
  );
}
