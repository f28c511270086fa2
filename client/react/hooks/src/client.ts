import { Fragment, type ReactNode, createContext, createElement, useContext, useEffect, useMemo, useRef } from "react";
import { Client, type ClientEvents } from "tertulia-client";

const Context = createContext<Client | null>(null);
const keys = new WeakMap<Client, number>();
let clients = 0;

export interface ClientProviderProps {
  client: Client | null;
  /** Shown while there is no client: on the server, and until the storage is open. */
  fallback?: ReactNode;
  /** Always renders the children, and never remounts them. Without a client the hooks have idle values. */
  embedded?: boolean;
  children?: ReactNode;
}

/** Unless it is `embedded`, another client remounts the children, so that no state of one user reaches the next. */
export function ClientProvider({ client, fallback, embedded, children }: ClientProviderProps): ReactNode {
  if (embedded) return createElement(Embedded, { client }, children);
  if (!client) return createElement(Fragment, null, fallback);
  if (!keys.has(client)) keys.set(client, ++clients);
  return createElement(Context.Provider, { value: client, key: keys.get(client) }, children);
}

function Embedded({ client, children }: ClientProviderProps): ReactNode {
  // Each sign-out gets a new placeholder, so that no state passes from one guest to the next.
  const value = useMemo(() => client ?? Client.placeholder(), [client]);
  return createElement(Context.Provider, { value }, children);
}

export function useClient(): Client {
  const client = useContext(Context);
  if (!client) throw new Error("Tertulia's hooks need a <ClientProvider> or <TertuliaProvider> above them");
  return client;
}

/** The value of the last committed render, for callbacks that outlive it. */
export function useLatest<T>(value: T): { readonly current: T } {
  const latest = useRef(value);
  useEffect(() => {
    latest.current = value;
  });
  return latest;
}

export function useClientEvent<Name extends keyof ClientEvents>(
  name: Name,
  listener: (...values: ClientEvents[Name]) => void,
): void {
  const client = useClient();
  const latest = useLatest(listener);
  useEffect(() => client.on(name, (...values) => latest.current(...values)), [client, name, latest]);
}
