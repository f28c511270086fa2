"use client";

export { ClientProvider, type ClientProviderProps, useClient, useClientEvent } from "./client.ts";
export {
  useConversation,
  useConversations,
  useLookUp,
  useOpenGroups,
  useRowsOnScreen,
  useTyping,
  useUnread,
} from "./conversations.ts";
export { type FileState, useFile } from "./files.ts";
export { useMessages, useMessagesAround, usePinnedBar, usePins, useThread } from "./messages.ts";
export type { ConversationMessages, PagedMessages, ReadableMessages, ScreenOptions } from "./messages.ts";
export { type OpenedClient, useOpenClient } from "./open.ts";
export { type MemberRow, type Members, useMembers, usePresence, useProfile } from "./people.ts";
export { type RoomControls, useRoom } from "./rooms.ts";
export { type SearchResult, usePeopleSearch, useSearch } from "./search.ts";
export { type Composer, useComposer, useComposerActions } from "./use-composer.ts";
export { type ChatHelpers, type ChatHistory, useSyncedChat } from "./use-synced-chat.ts";
export { type Connection, useClientValue, useConnection } from "./values.ts";

export type { Conversation, FoundMessage, MessageItem, Profile } from "tertulia-client";
export type {
  ComposerActions,
  ComposerError,
  ComposerExtras,
  ComposerFile,
  ComposerState,
  ConversationInfo,
  ConversationList,
  ConversationRow,
  LookUpState,
  MessageRow,
  OpenGroupRow,
  OpenGroups,
  PinnedBar,
  Place,
  Poll,
  Quoted,
  RepliesRow,
  Row,
  Suggestion,
} from "tertulia-client/views";
