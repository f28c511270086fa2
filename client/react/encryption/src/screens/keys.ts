import { useSyncExternalStore } from "react";
import { keysView, type Keys, type KeysView, type RecoveryState } from "tertulia-client/views";
import { useClient } from "tertulia-react";

import { useEncryption } from "../core";

const IDLE: Keys = { recovery: "unknown", refusal: null, offer: null };
const NO_VIEW = { subscribe: () => () => {}, getSnapshot: () => IDLE };

/** The state of this device's keys. `view` has the actions, and is `null` until the chat is ready. */
export function useKeys(): Keys & { view: KeysView | null } {
  const [client, encryption] = [useClient(), useEncryption()];
  const view = encryption && keysView(client, encryption);
  const { subscribe, getSnapshot } = view ?? NO_VIEW;
  return { ...useSyncExternalStore(subscribe, getSnapshot, getSnapshot), view };
}

/** For an app's own prompt: open `RecoverySheet` if this is `none` or `locked`. */
export const useRecovery = (): RecoveryState => useKeys().recovery;
