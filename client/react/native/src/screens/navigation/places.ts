// Where in the chat a user is, and its path for routers and links. Pure.

/** As in the path `/chat/ID/VIEW/MESSAGE_ID/SEQ`, all of whose parts are optional. */
export interface ChatPlace {
  /** A conversation's id, or `new`, `groups`, `search`, `archive` or `settings`. Without it, the list. */
  id?: string;
  /** `details`, `media`, `search`, `thread` or `at`. Without it, the messages. */
  view?: string;
  /** For `thread` and `at`. */
  messageId?: string;
  seq?: string;
}

export const chatPlace = (id: string, threadId?: string): ChatPlace =>
  threadId ? { id, view: "thread", messageId: threadId } : { id };

export function chatPath({ id, view, messageId, seq }: ChatPlace): `/chat${string}` {
  return `/chat${[id, view, messageId, seq].map((it) => (it ? `/${encodeURIComponent(it)}` : "")).join("")}`;
}

/** Parses a link such as `tertulia://chat/ID`, which notifications carry. */
export function placeOfLink(url: string): ChatPlace | null {
  const [, id, threadId] =
    /^[\w+.-]+:\/\/(?:[^?#]*\/)?chat\/([\dA-Z]{26})(?:\/thread\/([\dA-Z]{26}))?\/?(?:[?#]|$)/.exec(url) ?? [];
  return id ? chatPlace(id, threadId) : null;
}
