import { createContext, useContext } from "react";
import type { Conversation, MessageRow } from "tertulia-react";

export interface MessageProps {
  /** The message, sent or not. */
  message: MessageRow;
}

/** What rows can do. It keeps its identity while messages come and go. */
export interface MessageActions {
  conversation?: Conversation;
  isGroup: boolean;
  openMenu: (message: MessageRow) => void;
  /** Opens a photo or a video, by its place among the message's files. */
  openPhoto: (message: MessageRow, index: number) => void;
  openLink: (url: string) => void;
  /** Scrolls to a message. */
  reveal: (messageId: string) => void;
  /** Absent where it is not possible, as are the next two. */
  reply?: (message: MessageRow) => void;
  toggleReaction?: (message: MessageRow, emoji: string) => void;
  openThread?: (messageId: string) => void;
}

export const MessageActionsContext = createContext<MessageActions | null>(null);

export function useMessageActions(): MessageActions {
  const actions = useContext(MessageActionsContext);
  if (!actions) throw new Error("useMessageActions works only in the rows of <Chat> and <Thread>");
  return actions;
}
