import { fold } from "tertulia-client/text";
import { titleOf } from "tertulia-client/views";
import { useConversations } from "tertulia-react";

import { useTexts } from "../words/context";

const CHATS_MAX = 20;

/** The chats whose title or person has each of these words, without regard to case and accents. */
export function useChatsNamed(text: string, type?: string) {
  const t = useTexts();
  const [inbox, archive] = [
    { type, windowed: true },
    { type, windowed: true, archived: true },
  ];
  const all = [...useConversations(inbox).items, ...useConversations(archive).items];
  const words = fold(text).match(/\S+/g) ?? [];
  const fits = (name: string) => words.every((word) => name.includes(word));
  return all.filter((chat) => fits(fold(`${titleOf(t, chat)} ${chat.subtitle ?? ""}`))).slice(0, CHATS_MAX);
}
