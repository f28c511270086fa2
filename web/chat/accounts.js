// The sign-in: where it is kept, and what gives it: an app's token, or the development endpoints.

/** `login` never changes, and is empty with an app's token. @typedef {{ token: string, user: Profile, login: string, team?: string }} Account */
/** Gives the current token, or a new one if the last was refused. @typedef {(refused: string | null) => Promise<string | null>} Tokens */

const KEY = "tertulia.session";
const LOGIN_MAX = 32;

/** Kept per window, so that two windows can be two people, and per browser, so that a new window starts as the last one. */
export class Session {
  /** @returns {Account | null} */
  load() {
    for (const storage of [sessionStorage, localStorage]) {
      try {
        const saved = JSON.parse(storage.getItem(KEY) ?? "null");
        if (saved?.token && saved.user?.user_id) {
          sessionStorage.setItem(KEY, JSON.stringify(saved));
          return { login: saved.user.name, ...saved };
        }
      } catch {
        storage.removeItem(KEY);
      }
    }
    return null;
  }

  save(/** @type {Account} */ account) {
    sessionStorage.setItem(KEY, JSON.stringify(account));
    if (account.login) localStorage.setItem(KEY, JSON.stringify(account));
  }

  clear() {
    for (const storage of [sessionStorage, localStorage]) storage.removeItem(KEY);
  }
}

export class NoSignIn extends Error {}

class Refused extends Error {}

export const REFUSED = "Your sign-in was refused. Sign in again.";

/** Users of an app, which opens the page at `#token=…`. Only the app can renew a token. */
export class AppAccounts {
  /** @returns {Promise<Account>} */
  async signIn(/** @type {string} */ token) {
    return { token, user: await request("GET", "/v1/profile", undefined, token), login: "" };
  }

  /** @returns {Tokens} */
  tokensOf(/** @type {Account} */ account) {
    return async (refused) => (refused ? null : account.token);
  }
}

/** Users by name, for development: anybody may be anybody. */
export class DevAccounts {
  /** @param {string} [team] of everybody who signs in here */
  constructor(team) {
    this.team = team;
  }

  /**
   * Takes a name as people write it. A new user is displayed by that name.
   * @param {string} name
   * @param {{ bot?: boolean }} [options]
   * @returns {Promise<Account>}
   */
  async signIn(name, { bot } = {}) {
    const login = loginOf(name);
    if (!login) throw new Error("A name needs at least one letter or digit.");
    const { token, user } = await request("POST", "/v1/dev/login", { name: login, team: this.team, bot });
    if (name.trim() !== login) await nameNewUser(token, login, name.trim());
    return { token, user, login, team: this.team };
  }

  /**
   * Development tokens are short-lived and free: a new one replaces one that was refused.
   * @param {Account} account
   * @param {() => void} [renewed]
   * @returns {Tokens}
   */
  tokensOf(account, renewed) {
    return async (refused) => {
      if (!refused) return account.token;
      try {
        account.token = (await this.signIn(account.login)).token;
      } catch (error) {
        if (error instanceof NoSignIn) return null;
        throw error;
      }
      renewed?.();
      return account.token;
    };
  }

  /**
   * The id that a user of this name has, or would get. It does not tell whether there is one.
   * @param {string} name
   * @returns {Promise<string>}
   */
  async idOf(name) {
    return (await request("GET", `/v1/dev/users/${loginOf(name)}`)).user_id;
  }
}

/** `Ana María` is `ana-maria`. A name that a–z cannot spell gets a hash. Empty for a name without letters and digits. */
export function loginOf(/** @type {string} */ name) {
  const plain = name.trim().toLowerCase().normalize("NFKD").replace(/\p{M}/gu, "");
  const login = plain
    .replace(/[^\p{L}\p{N}_-]+/gu, " ")
    .trim()
    .replaceAll(" ", "-");
  if (login.length <= LOGIN_MAX && /^[a-z0-9_-]*$/.test(login)) return login;
  // FNV-1a.
  let hash = 0xcbf29ce484222325n;
  for (const byte of new TextEncoder().encode(login)) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return `u-${hash.toString(36)}`;
}

/**
 * @param {string} token
 * @param {string} login
 * @param {string} name
 */
async function nameNewUser(token, login, name) {
  const { name: present } = await request("GET", "/v1/profile", undefined, token);
  if ((present ?? login) !== login) return;
  await request("PATCH", "/v1/profile", { name }, token).catch((error) => {
    // Where the app owns names, the login stays the name.
    if (!(error instanceof Refused)) throw error;
  });
}

/**
 * @param {string} method
 * @param {string} path
 * @param {object} [body]
 * @param {string} [token]
 */
async function request(method, path, body, token) {
  const headers = { "content-type": "application/json", ...(token && { authorization: `Bearer ${token}` }) };
  const response = await fetch(path, { method, headers, body: body && JSON.stringify(body) }).catch(() => {
    throw new Error("The server cannot be reached. Check the connection and try again.");
  });
  if (response.status === 404 && !token) throw new NoSignIn("This server has no development sign-in.");
  if (response.status === 401 || response.status === 403) throw new Refused(REFUSED);
  if (!response.ok) throw new Error(`The server answered ${response.status}. Try again in a moment.`);
  return response.json();
}
