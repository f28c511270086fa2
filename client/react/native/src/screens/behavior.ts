import { createContext, useContext } from "react";
import type { Conversation, MessageItem, Profile } from "tertulia-client";

import type { IconName } from "./ui/Icon";

export interface MenuEntry {
  /** Of a built-in entry: the key of its text. */
  id: string;
  label: string;
  icon?: IconName;
  detail?: string;
  isDanger?: boolean;
  /** A rejection is shown to the user. */
  run: () => unknown;
}

export type MenuSubject =
  | { type: "message"; conversation: Conversation; message: MessageItem }
  | { type: "member"; conversation: Conversation; userId: string }
  | { type: "conversation" | "details" | "attach"; conversation: Conversation }
  | { type: "settings" };

export interface Behavior {
  /** Adds, removes or reorders the entries of a menu. */
  menu?: (entries: MenuEntry[], subject: MenuSubject) => MenuEntry[];
  /** The app's own directory, in place of the cluster's search. `text` is empty at first. */
  findPeople?: (text: string) => Promise<Profile[]>;
  /** In place of `Linking.openURL`. */
  openLink?: (url: string) => unknown;
  /** The first six are offered at once. */
  reactions?: string[];
}

export const BehaviorContext = createContext<Behavior>({});
export const useBehavior = () => useContext(BehaviorContext);
