// What an encryption adds to the screens.

import { useContext, type ComponentType } from "react";
import type { ConversationInfo } from "tertulia-react";

import { EncryptionContext } from "../provider/encryption";
import type { MenuEntry, MenuSubject } from "./behavior";
import type { Overlay } from "./ui/overlay";
import type { Words } from "./words/context";

export interface EncryptionScreens {
  /** Above the messages of an encrypted chat. */
  Notice: ComponentType<{ chat: ConversationInfo; hasMissingKeys: boolean }>;
  /** The words of the checkbox with which a new group requires encryption. */
  groupOption(texts: Words): { label: string; detail: string };
  /** What a user must know before signing out. */
  signOutHint(texts: Words): string;
  /** More entries for a menu. */
  entries(subject: MenuSubject, context: { texts: Words; overlay: Overlay }): MenuEntry[];
}

/** Both are absent unless the provider has `encryption`. */
export function useEncryption() {
  const { device, screens } = useContext(EncryptionContext) ?? {};
  return { device, screens: screens as EncryptionScreens | undefined };
}
