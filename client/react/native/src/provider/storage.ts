// One connection for each database, open for the life of the process and shared by its users.

import type { KeyValueStorage } from "tertulia-client";
import { sqliteStorage } from "tertulia-client/sqlite";

import type { Database, NativeModules } from "./modules";
import type { StorageOptions } from "./props";

export const DEFAULT_NAME = "tertulia";
const DAMAGED = "tertulia.damaged";

const opened = new Map<string, Promise<{ database: Database; storage: KeyValueStorage; isPrivate?: boolean }>>();

export const isCorrupt = (error: unknown) => (error as { code?: string } | null)?.code === "corrupt";

/** Runs `work` on the storage. A corrupt database is replaced by an empty one; any other error leaves it as it is. */
export async function withStorage<T>(
  openDatabase: NonNullable<NativeModules["openDatabase"]>,
  { name = DEFAULT_NAME, maxBytes, previous, isPrivate }: StorageOptions & { isPrivate?: boolean },
  report: (error: unknown) => void,
  work: (storage: KeyValueStorage) => Promise<T>,
): Promise<T> {
  const open = async () => {
    const opening =
      opened.get(name) ??
      openDatabase(`${name}.db`).then((database) => ({
        database,
        isPrivate,
        storage: sqliteStorage(database.driver, { maxBytes, previous }),
      }));
    opened.set(name, opening);
    opening.catch(() => opened.delete(name));
    const found = await opening;
    if (isPrivate && !found.isPrivate)
      throw new TypeError("the database was opened without `encryption`: pass it from the app's start");
    return found.storage;
  };
  const storage = await open();
  try {
    const keys = (await storage.get(DAMAGED)) ? await storage.keys() : null;
    if (!keys || keys.some((key) => key.startsWith("tertulia.outbox"))) return await work(storage);
  } catch (error) {
    if (!isCorrupt(error)) throw error;
    report(error);
  }
  await destroyStorage(name);
  return work(await open());
}

/** Marks the database for replacement at the next start with an empty outbox. */
export async function markDamaged(name = DEFAULT_NAME) {
  await (await opened.get(name))?.storage.set(DAMAGED, "1");
}

/** Resolves with whether there was such a database. */
export async function destroyStorage(name = DEFAULT_NAME) {
  const database = (await opened.get(name))?.database;
  opened.delete(name);
  await database?.destroy();
  return Boolean(database);
}
