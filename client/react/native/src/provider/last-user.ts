// Remembers who last used the chat on this phone, for an app that starts without a user.

import { asyncStorage, type ClientOptions } from "tertulia-client";

const KEY = "tertulia.last-user";

export interface LastUser {
  url: string;
  userId: string;
  /** Whether the phone may still get this user's notifications. */
  isNotified: boolean;
}

/** Failed writes are ignored here, because the client reports a storage that fails. */
export function lastUserIn(given: ClientOptions["storage"]) {
  const storage = given && "getAllKeys" in given ? asyncStorage(given) : given;
  const read = async (): Promise<LastUser | null> => JSON.parse((await storage?.get(KEY)) ?? "null");
  const ignore = () => {};
  return {
    read,
    save: async (user: LastUser) => storage?.set(KEY, JSON.stringify(user)).catch(ignore),
    /** Leaves the record of another user, who has signed in meanwhile. */
    forget: (userId: string) =>
      read()
        .then((last) => last?.userId === userId && storage?.remove(KEY))
        .catch(ignore),
  };
}
