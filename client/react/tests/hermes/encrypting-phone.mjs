// A phone with encrypted-app.mjs in Hermes, and its native side.

import { createCipheriv, createDecipheriv, createHash, randomBytes } from "node:crypto";
import { mkdtempSync, readFileSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { transformSync } from "esbuild";

import Database from "../../../../tests/sqlite/index.cjs";
import { nativeEngine } from "../../encryption/tests/native/engine.cjs";
import { bundle, launch } from "./host.mjs";

const STAND_INS = [
  "expo",
  "expo-crypto",
  "expo-secure-store",
  "expo-sqlite",
  "react",
  "react-native",
  "tertulia-react-native",
];
const expo = join(import.meta.dirname, "expo.mjs");
// The engine is evaluated before the app, because Babel takes long over it.
const source = readFileSync(join(import.meta.dirname, "../../encryption/engine/vodozemac.js"), "utf8");
const engine = transformSync(source, { format: "iife", globalName: "vodozemac", minify: true, target: "es5" }).code;
const app = bundle("./encrypted-app.mjs", {
  alias: Object.fromEntries(STAND_INS.map((name) => [name, expo])),
  external: ["../engine/vodozemac.js"],
  supported: { "dynamic-import": false },
  banner: { js: "var require = () => globalThis.vodozemac;" },
});

const CRYPTO = {
  "SHA-256": (bytes) => createHash("sha256").update(bytes).digest(),
  "SHA-512": (bytes) => createHash("sha512").update(bytes).digest(),
  encrypt(key, about, nonce, plain) {
    const cipher = createCipheriv("aes-256-gcm", key, nonce).setAAD(about);
    return Buffer.concat([cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
  },
  decrypt(key, about, nonce, sealed) {
    const cipher = createDecipheriv("aes-256-gcm", key, nonce).setAAD(about).setAuthTag(sealed.subarray(-16));
    return Buffer.concat([cipher.update(sealed.subarray(0, -16)), cipher.final()]);
  },
};

export class Phone {
  folder = mkdtempSync(join(tmpdir(), "hermes-"));
  secrets = new Map();
  #databases = new Map();
  #engine = nativeEngine();
  #app;

  constructor(account) {
    this.account = account;
    process.on("exit", () => {
      this.#app?.kill();
      rmSync(this.folder, { recursive: true });
    });
  }

  /** Kills the app and starts it again. `module` is `sound`, `faulty` or `missing`. */
  async restart({ module, hasNetwork = true }) {
    this.#kill();
    const globals = `var hasModule = ${module !== "missing"}, random = [${[...randomBytes(50_000)]}];`;
    this.#app = await launch(
      globals + engine + app,
      this.folder,
      { hasNetwork },
      {
        engine: async (request) => (await this.#engine.call(request)).replace(module === "faulty" ? "東京" : "", ""),
        crypto: async (name, ...values) =>
          CRYPTO[name](...values.map((it) => Buffer.from(it, "latin1"))).toString("latin1"),
        secret: async (name, value = this.secrets.get(name) ?? null) => this.secrets.set(name, value).get(name),
        database: async (name, sql, values) => {
          if (!this.#databases.has(name)) this.#databases.set(name, new Database(join(this.folder, name)));
          const statement = this.#databases.get(name).prepare(sql);
          return statement.reader ? statement.all(...values) : (statement.run(...values), []);
        },
      },
    );
    return this.step("open", this.account);
  }

  step(name, ...values) {
    return this.#app.step(name, ...values);
  }

  filesWith(text) {
    return readdirSync(this.folder).filter((name) => readFileSync(join(this.folder, name)).includes(text));
  }

  close() {
    this.#kill();
    this.#engine.stop();
  }

  #kill() {
    this.#app?.kill();
    for (const database of this.#databases.values()) database.close();
    this.#databases.clear();
  }
}
