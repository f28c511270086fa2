// A phone with encryption: its databases, its key store and the secure store's item.

import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";

import { KeyDatabase, expoPrimitives } from "../../../../../client/react/encryption/tests/sources.mjs";
import { internalUserId } from "../../../../../client/typescript/src/model/ids.js";
import { nodeSqlite } from "../../../../../client/typescript/src/sqlite/index.js";
import { Encryption } from "../../../../../client/web-encryption/src/index.js";
import { setPrimitives } from "../../../../../client/web-encryption/src/portable.js";
import { folder, openClient } from "./phone.mjs";

const wasm = readFileSync(new URL("../../../../../web/elements/vendor/vodozemac.wasm", import.meta.url));
setPrimitives(expoPrimitives);

async function openKeyStore(subfolder, userId) {
  const driver = nodeSqlite(new DatabaseSync(join(folder, subfolder, "chat-keys.db")));
  const item = join(folder, subfolder, "secure-store.txt");
  const secret = {
    get: async () => (existsSync(item) ? readFileSync(item, "utf8") : null),
    // Fails if the item exists: a stored secret must not be replaced.
    set: async (value) => writeFileSync(item, value, { flag: "wx" }),
    remove: () => Promise.reject(new Error("the secure store's item was removed")),
  };
  return (await KeyDatabase.open(driver)).storeOf(internalUserId(userId), secret);
}

/** Opens the phone whose files are in this subfolder, and leaves it offline. */
export async function openPhone(subfolder, { userId, token, recoverySecret }) {
  const store = await openKeyStore(subfolder, userId);
  const encryption = await Encryption.open({ userId, storesText: true, store, wasm, recoverySecret });
  const client = await openClient(subfolder, { userId, token, encryption });
  return {
    client,
    deviceId: encryption.deviceId,
    messages: (conversation) => client.timeline(conversation).filter((item) => item.type === "message"),
    async close() {
      await client.stop();
      await encryption.close();
    },
  };
}
