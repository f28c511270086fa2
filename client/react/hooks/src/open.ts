import { useCallback, useEffect, useMemo, useRef, useState } from "react";
import { Client, type ClientOptions } from "tertulia-client";

import { useLatest } from "./client.ts";

export interface OpenedClient {
  client: Client | null;
  error: Error | null;
  /** Opens a new client: after an error, or when the same user signs in again. */
  retry(): void;
  /** Calls `signOutAndWipe` of the client that was opened last, also after the options have become `null`. */
  signOut(): Promise<void>;
}

const REMOVAL_TIMEOUT_MS = 5_000;

/** Clients open and stop in turn, so that one has stored everything before the next reads it. */
let turn: Promise<unknown> = Promise.resolve();

/**
 * Opens and starts a client, and stops it on unmount. Another `url` or `userId` opens another client. `null` opens none, and
 * ends the last client's notifications.
 */
export function useOpenClient(options: ClientOptions | null): OpenedClient {
  const [attempt, setAttempt] = useState(0);
  const key = options && JSON.stringify([options.url, String(options.userId), attempt]);
  const [opened, setOpened] = useState<{ key: string; client?: Client; error?: Error } | null>(null);
  const latest = useLatest(options);
  const last = useRef<Client | undefined>(undefined);

  useEffect(() => {
    const first = latest.current;
    if (!key || !first) {
      turn = turn.then(() => endNotifications(last.current)).catch(console.error);
      return;
    }
    let isWanted = true;
    let client: Client | undefined;
    // A client that is being replaced must never get the next user's token.
    const token: ClientOptions["token"] = (refused) =>
      isWanted && latest.current ? latest.current.token(refused) : null;
    turn = turn.then(async () => {
      try {
        last.current = undefined;
        if (isWanted) client = last.current = await Client.open({ ...first, token });
        if (!isWanted) return;
        client?.start();
        setOpened({ key, client });
      } catch (error) {
        if (isWanted) setOpened({ key, error: error as Error });
      }
    });
    return () => {
      isWanted = false;
      setOpened(null);
      turn = turn.then(() => client?.stop()).catch(console.error);
    };
  }, [key, latest]);

  const retry = useCallback(() => setAttempt((it) => it + 1), []);
  const signOut = useCallback(async () => {
    const done = turn.then(() => last.current?.signOutAndWipe());
    turn = done.catch(() => {});
    await done;
  }, []);
  const current = opened?.key === key ? opened : null;
  return useMemo(
    () => ({ client: current?.client ?? null, error: current?.error ?? null, retry, signOut }),
    [current, retry, signOut],
  );
}

/** It waits for the removal, which must not overtake the registration of a user who comes back. */
async function endNotifications(client: Client | undefined) {
  if (!client?.push) return;
  await client.push.unregister();
  await client.push.settled({ timeoutMs: REMOVAL_TIMEOUT_MS });
}
