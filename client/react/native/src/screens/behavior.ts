import { createContext, useContext } from "react";
import type { Conversation, MessageItem, NewFile, Profile } from "tertulia-client";
import type { ComposerFeature, ConversationInfo, Position } from "tertulia-client/views";

import type { IconName } from "./ui/Icon";
import type { ChatLayout } from "./room/layout";

export interface MenuEntry {
  /** For a built-in entry, the key of its text. */
  id: string;
  label: string;
  icon?: IconName;
  detail?: string;
  isDanger?: boolean;
  /** For one of several choices: whether it applies now. */
  isChecked?: boolean;
  /** A rejection is shown to the user. */
  run: () => unknown;
}

export type MenuSubject =
  | { type: "message"; conversation: Conversation; message: MessageItem }
  | { type: "member"; conversation: Conversation; userId: string }
  | { type: "conversation" | "details" | "attach"; conversation: Conversation }
  | { type: "settings" };

/** What a link's card shows. */
export interface LinkPreview {
  title: string;
  description?: string;
  /** It is sent as an attachment, so that recipients fetch nothing from the site. */
  picture?: NewFile;
}

export interface Behavior {
  /** Adds, removes or reorders the entries of a menu. */
  menu?: (entries: MenuEntry[], subject: MenuSubject) => MenuEntry[];
  /** The app's own directory, in place of the cluster's search. `text` is empty at first. In a room, it suggests whom to mention. */
  findPeople?: (text: string) => Promise<Profile[]>;
  /** Opens a link, instead of `Linking.openURL`. */
  openLink?: (url: string) => unknown;
  /** Describes the first link of a draft, usually by asking your back end. Without it, users send no cards. */
  linkPreview?: (url: string) => Promise<LinkPreview | null | undefined>;
  /** With `true`, `linkPreview` is also asked in encrypted chats, and so learns the addresses that users type there. */
  encryptedLinkPreviews?: boolean;
  /** What the composer does not offer: `files`, `voice`, `polls`, `places`. */
  without?: ComposerFeature[];
  /** The phone's position, such as from `expo-location`. Without it, a place has only a name or an address. */
  locate?: () => Promise<Position>;
  /** The address of a map's picture for a place. Without it, places fetch nothing. */
  placePicture?: (position: Position) => string | undefined;
  /** The only emoji offered as reactions. The first six are shown directly. By default, any emoji can be chosen. */
  reactions?: string[];
  /** Prompts to offer in a chat until the user has written there. A press sends one. */
  suggestions?: string[] | ((chat: ConversationInfo) => string[] | undefined);
  /** The layout of each chat that has no `layout` of its own, such as `assistant` for one type of conversation. */
  chatLayout?: ChatLayout | ((chat: ConversationInfo) => ChatLayout | undefined);
  /** Leads to the app's sign-in. With it, guests get a button, and the settings offer to sign out. */
  onSignIn?: () => void;
}

export const BehaviorContext = createContext<Behavior>({});
export const useBehavior = () => useContext(BehaviorContext);
