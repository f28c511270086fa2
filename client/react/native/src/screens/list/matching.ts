import { useConversations } from "tertulia-react";

import { useTexts } from "../words/context";
import { titleOf } from "../words/sentences";

const CHATS_MAX = 20;

const folded = (text: string) =>
  text
    .normalize("NFD")
    .replace(/[\u0300-\u036f]/g, "")
    .toLowerCase();

/** The chats whose title has each of these words, without regard to case and accents. */
export function useChatsNamed(text: string) {
  const t = useTexts();
  const all = [...useConversations().items, ...useConversations({ archived: true }).items];
  const words = folded(text).match(/\S+/g) ?? [];
  return all.filter((chat) => words.every((word) => folded(titleOf(t, chat)).includes(word))).slice(0, CHATS_MAX);
}
