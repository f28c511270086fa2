// Entry point: shows the sign-in, or puts the chat together for the user who is signed in.

import { AppAccounts, DevAccounts, NoSignIn, Session, encryptionFlag } from "./model/accounts.js";
import { Drafts } from "./model/drafts.js";
import { Files } from "./model/files.js";
import { notifyOfMessages } from "./model/notifications.js";
import { People } from "./model/people.js";
import { Preferences } from "./model/preferences.js";
import { hashOf } from "./model/route.js";
import { Uploads } from "./model/uploads.js";
import { Client, webStorage } from "./tertulia-client/index.js";
import { toast } from "./ui/announce.js";
import { ChatView } from "./view/chat.js";
import { signInView } from "./view/sign-in.js";
import { VERSION } from "./version.js";
import { moderationText } from "./words/refusals.js";

const root = /** @type {HTMLElement} */ (document.getElementById("root"));
const devAccounts = new DevAccounts();
const appAccounts = new AppAccounts();
const session = new Session();
const preferences = new Preferences(localStorage);

function showSignIn(message = "") {
  const view = signInView(message, async (name) => {
    const account = await devAccounts.signIn(name);
    session.save(account);
    await showChat(account);
  });
  root.replaceChildren(view);
  view.querySelector("input")?.focus();
  devAccounts.idOf("a").catch((error) => error instanceof NoSignIn && view.replaceWith(signInView(message)));
}

/** If it fails, encrypted conversations are read-only. */
function openEncryption(/** @type {string} */ userId) {
  return import("./model/encryption.js")
    .then(({ PageEncryption }) => PageEncryption.open(userId))
    .catch(() => void toast("Encryption could not be started. Reload the page to try again."));
}

async function showChat(/** @type {import("./model/accounts.js").Account} */ account) {
  const accounts = account.login === "" ? appAccounts : devAccounts;
  const token = accounts.tokensOf(account, () => session.save(account));
  const userId = account.user.user_id;
  const flag = encryptionFlag(userId);
  // The windows share the outbox, so all of them encrypt or none does.
  onstorage = ({ key }) => key === flag && location.reload();
  const encryption = localStorage.getItem(flag) ? await openEncryption(userId) : undefined;
  const client = await Client.open({
    url: location.origin,
    userId,
    encryption: encryption?.device,
    // A new token would undo a sign-out.
    token: (refused) => (refused === "unauthorized" ? null : token(refused)),
    platform: "web",
    version: VERSION,
    previews: true,
    storage: webStorage(localStorage),
    // Each window has its own: two of them must not write over each other.
    cache: webStorage(sessionStorage),
  });
  client.met(account.user);
  const files = new Files(token);
  /** @type {App} */
  const app = {
    client,
    encryption,
    files,
    preferences,
    isDevelopment: accounts === devAccounts,
    drafts: new Drafts(client, sessionStorage),
    people: new People(client, accounts),
    uploads: new Uploads(files, client, encryption),
    go: (conversation, place) => view.go(hashOf(conversation?.id, place)),
  };
  const signOut = async (message = "") => {
    view.close();
    // A sign-in that has only ended keeps its keys.
    if (encryption && !message) await client.signOutAndWipe().finally(() => localStorage.removeItem(flag));
    await client.stop();
    encryption?.device.close();
    session.clear();
    if (message) return showSignIn(message);
    // Whoever comes next finds no message of this user: neither in the window's storage, nor in a new page's memory.
    sessionStorage.clear();
    location.replace(location.pathname);
  };
  const view = new ChatView(app, signOut);
  client.on("stopped", (code, ban) => {
    if (code !== "client_outdated") signOut(ban ? moderationText(ban) : "Your sign-in was refused. Sign in again.");
  });
  client.on("storage", () => toast("This browser's storage is full. Unsent messages are lost if you close the page."));
  client.on("deleted", (conversation) => {
    app.drafts.forget(conversation);
    app.uploads.forget(conversation.id);
  });
  notifyOfMessages(app);
  root.replaceChildren(view.element);
  view.start();
  client.start();
}

preferences.applyTo(document.documentElement);
const givenToken = () => /^#token=([\w.-]*)/.exec(location.hash)?.[1];
addEventListener("hashchange", () => givenToken() && location.reload());
const given = givenToken();
let refusal = "";
if (given !== undefined) {
  // Keeps the token out of bookmarks and copied links.
  history.replaceState(null, "", location.pathname);
  await appAccounts.signIn(given).then(session.save, (error) => (refusal = error.message));
}
const saved = !refusal && session.load();
if (saved) await showChat(saved);
else showSignIn(refusal);
