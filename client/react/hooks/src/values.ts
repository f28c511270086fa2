import { useCallback, useMemo, useSyncExternalStore } from "react";
import type { Client, ConnectionState } from "tertulia-client";
import { type View, share } from "tertulia-client/views";

import { useClient } from "./client.ts";

export function useView<T>({ subscribe, getSnapshot }: Pick<View<T>, "subscribe" | "getSnapshot">): T {
  return useSyncExternalStore(subscribe, getSnapshot, getSnapshot);
}

/** Any value of the client. It renders again only if the value differs; plain objects and arrays are compared deeply. */
export function useClientValue<T>(read: (client: Client) => T): T {
  const client = useClient();
  const cache = useMemo(() => new ValueCache<T>(client), [client]);
  return useView({ subscribe: cache.subscribe, getSnapshot: () => cache.get(read) });
}

/** Keeps a value's identity although `read` is a new function in each render. */
class ValueCache<T> {
  #client;
  #last?: { read: unknown; version: number; value: T };

  constructor(client: Client) {
    this.#client = client;
  }

  subscribe = (listener: () => void) => this.#client.on("change", listener);

  get(read: (client: Client) => T): T {
    if (this.#last?.read !== read || this.#last.version !== this.#client.version) {
      this.#last = { read, value: share(this.#last?.value, read(this.#client)), version: this.#client.version };
    }
    return this.#last.value;
  }
}

export interface Connection {
  state: ConnectionState;
  /** Why the client has stopped reconnecting, if it has. */
  stoppedBy: string | null;
  /** Connects now, even if the client had stopped. */
  reconnect(): void;
}

export function useConnection(): Connection {
  const client = useClient();
  const status = useClientValue(({ state, stoppedBy }) => ({ state, stoppedBy }));
  const reconnect = useCallback(() => (client.stoppedBy ? client.start() : client.network(true)), [client]);
  return useMemo(() => ({ ...status, reconnect }), [status, reconnect]);
}
