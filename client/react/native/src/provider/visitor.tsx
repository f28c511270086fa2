import { useEffect, useMemo, useState, type ReactNode } from "react";
import { AppState, Platform } from "react-native";
import type { ClientOptions } from "tertulia-client";
import { files, memoryFiles } from "tertulia-client/files";
import { asVisitor } from "tertulia-client/rooms";
import { ClientProvider, useOpenClient } from "tertulia-react";

import { StatusContext, type ChatStatus } from "./context";
import { modulesOf, versionOf } from "./session";

export interface VisitorProviderProps {
  url: string;
  /** Returns a visitor's token. For another room, give the provider another `key`. */
  token: ClientOptions["token"];
  children: ReactNode;
}

/** Takes the place of `TertuliaProvider` for somebody who watches a room without an account. It stores nothing. */
export function VisitorProvider({ url, token, children }: VisitorProviderProps) {
  const [fixed] = useState(() => ({
    ...asVisitor(),
    platform: Platform.OS,
    version: versionOf(modulesOf({ url, userId: "", token })),
    files: files({ store: memoryFiles() }),
  }));
  const { client, error, retry } = useOpenClient({ ...fixed, url, token });
  useEffect(() => {
    const listener = AppState.addEventListener("change", (state) => {
      if (state === "active") client?.foreground();
      else if (state === "background") void client?.background();
    });
    return () => listener?.remove();
  }, [client]);
  const status = useMemo<ChatStatus>(
    () => (error ? { state: "failed", error, retry } : { state: client ? "ready" : "opening" }),
    [client, error, retry],
  );
  return (
    <ClientProvider client={client} embedded>
      <StatusContext.Provider value={status}>{children}</StatusContext.Provider>
    </ClientProvider>
  );
}
