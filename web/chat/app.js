// The chat page: a sign-in, and <tertulia-messenger> with the window's address and title.

import { TertuliaMessenger, configure, getClient } from "../elements/index.js";
import { clusterSearches } from "../elements/model/people.js";
import { preferences } from "../elements/model/preferences.js";
import { h } from "../elements/ui/dom.js";
import { styleSheet } from "../elements/ui/styles.js";
import { refusalText } from "../elements/words/refusals.js";
import { AppAccounts, DevAccounts, NoSignIn, REFUSED, Session, loginOf } from "./accounts.js";
import { hashOf, routeOf } from "./route.js";
import { signInView } from "./sign-in.js";
import { offerSamples } from "./welcome.js";

const root = /** @type {HTMLElement} */ (document.getElementById("root"));
const appAccounts = new AppAccounts();
const session = new Session();
const team = new URLSearchParams(location.search).get("team") || session.load()?.team;
const devAccounts = new DevAccounts(team);
const home = location.pathname + location.search;
const SERVICE_WORKER = "/service-worker.js";

function showSignIn(message = "") {
  const view = signInView(
    message,
    async (name) => {
      const account = await devAccounts.signIn(name);
      session.save(account);
      showChat(account);
    },
    team,
  );
  root.replaceChildren(view);
  view.querySelector("input")?.focus();
  devAccounts.idOf("a").catch((error) => error instanceof NoSignIn && view.replaceWith(signInView(message)));
}

/** Development users are also found by their login, where the cluster's search for people is off. */
async function findPeople(/** @type {string} */ text) {
  const client = getClient();
  if (client?.state !== "online" || !loginOf(text)) return [];
  const searches = clusterSearches(client, text, await devAccounts.idOf(text));
  return (await Promise.all(searches.map((search) => search.catch(() => [])))).flat();
}

function showChat(/** @type {import("./accounts.js").Account} */ account) {
  const token = (account.login ? devAccounts : appAccounts).tokensOf(account, () => session.save(account));
  const end = new AbortController();
  const leave = (message = "") => {
    end.abort();
    session.clear();
    configure({ token: null });
    // Without a message to show, reload, so that nothing of this user stays in memory.
    if (message) showSignIn(message);
    else location.replace(home);
  };
  configure({
    userId: account.user.user_id,
    // Fetch no new token after `unauthorized`, because that would undo a sign-out.
    token: (refused) => (refused === "unauthorized" ? null : token(refused)),
    locale: navigator.language,
    findPeople: account.login ? findPeople : undefined,
    inviteLink: (place) => new URL(location.search + hashOf(place), location.origin).href,
    onSignIn: leave,
    serviceWorker: SERVICE_WORKER,
    notificationPage: home,
  });
  // The key is empty without Web Push. Offline, the browser's subscription stays as it is.
  fetch("/push-key").then(
    async (response) => response.ok && configure({ pushKey: await response.text() }),
    () => {},
  );
  const messenger = Object.assign(new TertuliaMessenger(), {
    autofocus: true,
    shortcuts: true,
    place: routeOf(location.hash),
  });
  const on = (/** @type {string} */ name, /** @type {(detail: any) => unknown} */ listener) =>
    addEventListener(name, (event) => listener(/** @type {CustomEvent} */ (event).detail), { signal: end.signal });
  on("hashchange", () => (messenger.place = routeOf(location.hash)));
  on("tertulia-open", (place) => {
    if (hashOf(place) !== location.hash)
      history[place.replace ? "replaceState" : "pushState"](null, "", hashOf(place) || home);
  });
  on("tertulia-unread", ({ count }) => (document.title = count > 0 ? `(${count}) Tertulia` : "Tertulia"));
  on("tertulia-signed-out", () => leave());
  on(
    "tertulia-error",
    ({ code, ban }) => code === "forbidden" && leave(ban ? refusalText({ moderation: ban }) : REFUSED),
  );
  on("tertulia-status", ({ status }) => (status === "signed-out" ? leave(REFUSED) : getClient()?.met(account.user)));
  if (account.login) offerSamples(messenger, devAccounts, end.signal);
  root.replaceChildren(h("main", {}, h("h1", { class: "spoken" }, "Tertulia"), messenger));
}

// For the sign-in and the welcome, which are outside the shadow tree.
document.adoptedStyleSheets = [styleSheet()];
document.documentElement.dataset.theme = preferences.values.theme;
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
if (saved && (!saved.login || saved.team === team)) showChat(saved);
else showSignIn(refusal);
// Last, because it downloads the rest of the page. The page also works where the browser refuses it.
navigator.serviceWorker?.register(SERVICE_WORKER).catch(() => {});
