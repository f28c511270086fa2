import { useMemo } from "react";

import { useBehavior } from "../behavior";
import { Chat, type MessagePlace } from "../chat/Chat";
import { Thread } from "../chat/Thread";
import { GroupDetails } from "../details/GroupDetails";
import { Media } from "../details/Media";
import { Settings } from "../details/Settings";
import { BrowseGroups } from "../list/BrowseGroups";
import { ConversationList } from "../list/ConversationList";
import { NewConversation } from "../list/NewConversation";
import { Search } from "../list/Search";
import type { ChatPlace } from "./places";

export interface ChatScreenProps {
  place: ChatPlace;
  /** Lists, searches and browses only conversations of this `type`. */
  type?: string;
  /** Whether it is the screen on top. */
  focused: boolean;
  /** Without it, the screen has no back button. */
  onBack?: () => void;
  onPush: (place: ChatPlace) => void;
  /** Navigates without keeping the current screen in the history. */
  onReplace: (place: ChatPlace) => void;
}

const chatAt = (id: string, at?: MessagePlace): ChatPlace =>
  at ? { id, view: "at", messageId: at.messageId, seq: at.seq?.toString() } : { id };

/** The screen of any place in the chat, wired to the others. */
export function ChatScreen({
  place: { id, view, messageId, seq },
  type,
  focused,
  onBack,
  onPush,
  onReplace,
}: ChatScreenProps) {
  const { onSignIn } = useBehavior();
  const at = useMemo(() => (messageId ? { messageId, seq: Number(seq) || undefined } : undefined), [messageId, seq]);
  const push = (id: string, at?: MessagePlace) => onPush(chatAt(id, at));
  const replace = (id: string, at?: MessagePlace) => onReplace(chatAt(id, at));
  switch (id) {
    case undefined:
      return (
        <ConversationList
          type={type}
          onOpen={push}
          onBack={onBack}
          onSearch={() => onPush({ id: "search" })}
          onNew={() => onPush({ id: "new" })}
          onBrowse={() => onPush({ id: "groups" })}
          onArchive={() => onPush({ id: "archive" })}
          onSettings={() => onPush({ id: "settings" })}
        />
      );
    case "archive":
      return <ConversationList archived type={type} onOpen={push} onBack={onBack} />;
    case "new":
      return <NewConversation onOpen={replace} onBack={onBack} />;
    case "groups":
      return <BrowseGroups type={type} onOpen={replace} onBack={onBack} />;
    case "settings":
      return <Settings onSignedOut={onSignIn} onBack={onBack} />;
    case "search":
      return <Search type={type} onOpen={push} onBack={onBack} />;
  }
  const shared = { conversationId: id, onBack };
  const open = (view: string, messageId?: string) => onPush({ id, view, messageId });
  if (view === "search") return <Search {...shared} onOpen={replace} />;
  if (view === "media") return <Media {...shared} />;
  if (view === "details")
    return <GroupDetails {...shared} onSearch={() => open("search")} onMedia={() => open("media")} onOpen={replace} />;
  if (view === "thread" && messageId) return <Thread {...shared} messageId={messageId} focused={focused} />;
  return (
    <Chat
      {...shared}
      at={at}
      focused={focused}
      onDetails={() => open("details")}
      onThread={(it) => open("thread", it)}
    />
  );
}
