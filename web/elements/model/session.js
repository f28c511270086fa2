// One user's client, and the state that all elements of the page share with it.

import { browserFiles, files, memoryFiles } from "../tertulia-client/files/index.js";
import { Client, internalUserId, webStorage } from "../tertulia-client/index.js";
import { push } from "../tertulia-client/push/index.js";
import { asVisitor, rooms } from "../tertulia-client/rooms/index.js";
import { watchActivity } from "../ui/activity.js";
import { toast } from "../ui/announce.js";
import { VERSION } from "../version.js";
import { t } from "../words/texts.js";
import { warnOfLostFiles } from "./draft-files.js";
import { forgetAccount, rememberAccount } from "./last-account.js";
import { browserStorage, isPersistent, tabStorage } from "./storage.js";
import { fetchToken, tokenProblem } from "./tokens.js";

/** @typedef {import("../options.js").Options} Options */
/** @typedef {import("../options.js").Problem} Problem */
/** @typedef {Exclude<Options["encryption"], boolean | null>} Encryption */
/** @typedef {{ url: string, userId: string, token: Options["token"], encrypts: boolean, visits?: string } & Pick<Options, "recoverySecret">} Account `visits` is a visitor's room */

const LAST_SEND_MS = 2_000;

/** The key in `localStorage` that is set while the user has encryption in this browser. */
export const encryptionFlag = (/** @type {string} */ userId) => `tertulia.encrypts.${userId}`;

/** The lock that tabs hold while they use an account. */
export const sessionLock = (/** @type {string} */ userId) => `tertulia.session.${internalUserId(userId)}`;

/** Whether encryption is on, or the user may turn it on. */
export const offersEncryption = (/** @type {App} */ { encryption, options }) =>
  Boolean(encryption) || (options.encryption !== false && !options.client);

export class Session {
  #end = new AbortController();

  /**
   * Opens a client of the elements' own. It does not connect yet.
   * @param {Account} account its `token` and `recoverySecret` may be replaced later
   * @param {(problem: Problem) => void} report
   * @param {string | null} [firstToken] one that was just fetched
   */
  static async open(account, report, firstToken) {
    const { url, userId } = account;
    // Without its encryption the chat still works, and encrypted conversations are read-only.
    const failed = (/** @type {unknown} */ error) =>
      void report({
        code: "encryption_failed",
        message: `\`encryption\` needs HTTPS, IndexedDB, and 'wasm-unsafe-eval' in the page's script-src: ${error}`,
      });
    const encryption = account.encrypts
      ? await import("./encryption.js").then((it) => it.openEncryption(account, report)).catch(failed)
      : undefined;
    const token = async (/** @type {string | null} */ refused) => {
      try {
        return firstToken ?? (await fetchToken(account.token, refused));
      } catch (error) {
        report(tokenProblem(error));
        throw error;
      } finally {
        firstToken = null;
      }
    };
    const client = await Client.open({
      url,
      userId,
      token,
      encryption,
      platform: "web",
      version: VERSION,
      previews: "onScreen",
      files: files({ store: isPersistent && !account.visits ? browserFiles() : memoryFiles() }),
      storage: webStorage(browserStorage),
      // Each tab has its own cache, so that two of them do not overwrite each other's.
      cache: webStorage(tabStorage),
      rooms: rooms(),
      push: push(),
      ...(account.visits && asVisitor()),
    });
    return new Session(client, encryption, account);
  }

  /**
   * @param {Client} client
   * @param {Encryption} encryption
   * @param {Account} [account] absent if the client is the app's, which then starts and stops it
   */
  constructor(client, encryption, account) {
    this.client = client;
    this.encryption = encryption;
    this.account = account;
    this.onClose(client.on("storage", () => toast(t.web.storageFull)));
  }

  onClose(/** @type {(() => void)[]} */ ...endings) {
    for (const end of endings) this.#end.signal.addEventListener("abort", end);
  }

  start() {
    const [{ client }, { signal }] = [this, this.#end];
    warnOfLostFiles(client, signal);
    if (!this.account) return;
    if (!this.account.visits) rememberAccount(this.account);
    const ended = new Promise((resolve) => this.onClose(() => resolve(null)));
    // Ignore a refusal: locks are denied wherever storage is.
    navigator.locks?.request(sessionLock(client.userId), { mode: "shared" }, () => ended).catch(() => {});
    addEventListener("online", () => client.online(), { signal });
    addEventListener("offline", () => client.offline(), { signal });
    addEventListener("pagehide", () => client.background({ timeoutMs: 0 }), { signal });
    addEventListener("pageshow", () => client.online(), { signal });
    document.addEventListener("visibilitychange", () => document.hidden || client.online(), { signal });
    watchActivity((idle) => client.setIdle(idle), signal);
    client.start();
  }

  async close() {
    this.#end.abort();
    if (!this.account) return;
    await this.client.stop();
    this.encryption?.close();
  }

  /** Removes the user's data from this browser. Resolves with whether keys are lost that the backup did not have yet. */
  async wipe() {
    const { client } = this;
    await client.push?.unregister();
    await client.push?.settled({ timeoutMs: LAST_SEND_MS });
    // Send what was written a moment ago before wiping.
    if (client.state === "online") await client.background({ timeoutMs: LAST_SEND_MS });
    // The server must forget a device with keys, or others would go on encrypting for it.
    const result = await (this.encryption ? client.signOutAndWipe() : client.wipe()).finally(() => this.close());
    browserStorage.removeItem(encryptionFlag(client.userId));
    forgetAccount(client.userId);
    return Boolean(result?.isBackupUnfinished);
  }
}
