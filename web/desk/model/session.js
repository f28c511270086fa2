// The sign-in of this window. It is in `sessionStorage`, so it ends with the window, and no cookie is involved.

import { Failure, request } from "./api.js";

const [SESSION, DEPARTURE, NOTICE] = ["session", "departure", "notice"].map((name) => `tertulia.desk.${name}`);

function read(/** @type {string} */ key) {
  try {
    return JSON.parse(sessionStorage.getItem(key) ?? "null");
  } catch {
    return null;
  }
}

function take(/** @type {string} */ key) {
  const value = read(key);
  sessionStorage.removeItem(key);
  return value;
}

function keep(/** @type {SignedIn} */ signedIn) {
  sessionStorage.setItem(SESSION, JSON.stringify(signedIn));
  return signedIn;
}

/** @returns {Promise<Ways>} */
export const ways = () => request("GET", "/desk/api/ways");

/** Leaves for the identity provider. */
export async function depart() {
  const { url, state, verifier } = await request("POST", "/desk/api/begin");
  sessionStorage.setItem(DEPARTURE, JSON.stringify({ state, verifier, place: location.hash }));
  location.assign(url);
}

/**
 * Finishes a sign-in that the provider has sent back, or returns the one that this window has.
 * @returns {Promise<SignedIn | null>}
 */
export async function resume() {
  const answer = new URLSearchParams(location.search);
  if (!answer.has("code") && !answer.has("error")) return read(SESSION);
  const departure = take(DEPARTURE);
  history.replaceState(null, "", location.pathname + (departure?.place ?? ""));
  // Otherwise a link could sign this window in as somebody else.
  if (!departure || departure.state !== answer.get("state")) {
    throw new Failure("sign_in", "this sign-in did not begin in this window");
  }
  if (answer.has("error")) throw new Failure("sign_in", `the identity provider answered “${answer.get("error")}”`);
  const body = { code: answer.get("code"), verifier: departure.verifier };
  return keep(await request("POST", "/desk/api/finish", { body }));
}

export async function signInAsAnybody(/** @type {string} */ name, /** @type {StaffRole} */ role) {
  return keep(await request("POST", "/desk/api/development", { body: { name, role } }));
}

/** `notice` is for the next sign-in screen. */
export function end(notice = "") {
  sessionStorage.removeItem(SESSION);
  sessionStorage.setItem(NOTICE, JSON.stringify(notice));
}

export const takeNotice = () => String(take(NOTICE) ?? "");
