import { useCallback, useEffect, useMemo, useState } from "react";
import { Client, type ClientOptions } from "tertulia-client";

import { useLatest } from "./client.ts";

export interface OpenedClient {
  client: Client | null;
  error: Error | null;
  /** Opens a new client: after an error, or when the same user signs in again. */
  retry(): void;
}

/** Clients open and stop in turn, so that one has stored everything before the next reads it. */
let turn: Promise<unknown> = Promise.resolve();

/** Opens and starts a client, and stops it on unmount. Another `url` or `userId` opens another client; `null` opens none. */
export function useOpenClient(options: ClientOptions | null): OpenedClient {
  const [attempt, setAttempt] = useState(0);
  const key = options && JSON.stringify([options.url, String(options.userId), attempt]);
  const [opened, setOpened] = useState<{ key: string; client?: Client; error?: Error } | null>(null);
  const latest = useLatest(options);

  useEffect(() => {
    const first = latest.current;
    if (!key || !first) return;
    let isWanted = true;
    let client: Client | undefined;
    // A client that is being replaced must never get the next user's token.
    const token: ClientOptions["token"] = (refused) =>
      isWanted && latest.current ? latest.current.token(refused) : null;
    turn = turn.then(async () => {
      try {
        if (isWanted) client = await Client.open({ ...first, token });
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
  const current = opened?.key === key ? opened : null;
  return useMemo(() => ({ client: current?.client ?? null, error: current?.error ?? null, retry }), [current, retry]);
}
