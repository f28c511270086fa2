import { useCallback, useEffect, useMemo } from "react";
import type { Conversation, Event } from "tertulia-client";
import { type Messages, contextView, messagesView, showing, threadView } from "tertulia-client/views";

import { useClient } from "./client.ts";
import { useView } from "./values.ts";

export interface ScreenOptions {
  /** Whether the screen has the focus. Default: `true`. */
  active?: boolean;
  /** Marks all messages as read while the screen is active and the app is in front. Default: `true`. */
  markRead?: boolean;
}

interface MessagesOptions extends ScreenOptions {
  threads?: "folded" | "inline";
  /** With `folded`, a run of joins and leaves is one row, which has `events`. Default: `each`. */
  lines?: "folded" | "each";
}

export interface PagedMessages extends Messages {
  /** Loads the previous page. It never rejects: a failure appears in `error`. */
  loadOlder(): Promise<void>;
}

export interface ConversationMessages extends PagedMessages {
  /** Marks messages as read up to this one, or all of them. It does nothing unless the user can see the screen. */
  markRead(message?: Event): void;
  /** Loads back to a message. Resolves with the key of its row, or `null` if it is too far back or has no row. */
  reach(messageId: string, seq?: number, eventsMax?: number): Promise<string | null>;
  /** A message's `seq`, for `useMessagesAround`; `null` if it cannot be found. */
  locate(messageId: string): Promise<number | null>;
}

/** Shows the conversation while the screen is active. The returned function gives the conversation if it is visible. */
function useScreen(id: string, active: boolean) {
  const client = useClient();
  useEffect(() => (active ? showing(client, id) : undefined), [client, id, active]);
  return useCallback(
    () => (active && !client.isInBackground && client.shown?.id === id ? client.shown : null),
    [client, id, active],
  );
}

export function useMessages(
  id: string,
  { active = true, markRead: marksAll = true, threads, lines }: MessagesOptions = {},
): ConversationMessages {
  const client = useClient();
  const view = useMemo(() => messagesView(client, id, { threads, lines }), [client, id, threads, lines]);
  const messages = useView(view);
  const visible = useScreen(id, active);
  const markRead = useCallback((message?: Event) => void (visible() && client.markRead(message)), [client, visible]);

  useEffect(() => {
    const conversation = visible();
    if (conversation?.kept.marked_unread) void client.keep(conversation, { marked_unread: false });
  }, [client, visible]);

  useEffect(() => {
    if (!marksAll) return;
    // Only what was rendered counts as read.
    const mark = () => view.getSnapshot() === messages && markRead();
    mark();
    return client.on("change", mark);
  }, [client, view, messages, marksAll, markRead]);

  return useMemo(
    () => ({ ...messages, loadOlder: view.loadOlder, reach: view.reach, locate: view.locate, markRead }),
    [messages, view, markRead],
  );
}

/** A message and its replies. */
export function useThread(
  id: string,
  messageId: string,
  { active = true, markRead = true }: ScreenOptions = {},
): PagedMessages {
  const client = useClient();
  const view = useMemo(() => threadView(client, id, messageId), [client, id, messageId]);
  const messages = useView(view);
  const visible = useScreen(id, active);
  const newest = messages.items
    .flatMap((row) => (row.type === "message" && row.event?.thread ? [row.event] : []))
    .at(-1);

  useEffect(() => {
    if (!markRead || !newest) return;
    const mark = () => {
      const conversation = visible();
      if (!conversation) return;
      // Mark only once: the server keeps only the newest threads' marks, so it may never confirm an old thread's.
      unsubscribe();
      const isRead = conversation.kept.threads_read.some(
        (it) => it.thread_seq === newest.thread_seq && it.read_seq >= newest.seq,
      );
      if (!isRead) void client.threads.markRead(conversation, newest);
    };
    const unsubscribe = client.on("change", mark);
    mark();
    return unsubscribe;
  }, [client, markRead, newest, visible]);

  useEffect(() => {
    if (!markRead) return;
    const shown = new Set(messages.items.flatMap((row) => (row.type === "message" && row.event ? row.event.id : [])));
    const mark = () => {
      const conversation = visible();
      const last = conversation && lastSeen(conversation, client.userId, shown);
      if (last) client.markRead(last);
    };
    mark();
    return client.on("change", mark);
  }, [client, markRead, messages, visible]);

  return useMemo(() => ({ ...messages, loadOlder: view.loadOlder }), [messages, view]);
}

/**
 * Finds how far the conversation's read mark can advance: over the messages seen in threads, to the first unseen one.
 */
function lastSeen({ log, kept, readNo, unread }: Conversation, me: string, shown: Set<string>): Event | undefined {
  if (unread === 0) return undefined;
  let last: Event | undefined;
  for (const event of log.events) {
    if (event.kind !== "message" || event.silent || event.message_no <= readNo) continue;
    const isSeen =
      shown.has(event.id) ||
      event.sender_id === me ||
      event.deleted_at_ms !== undefined ||
      kept.threads_read.some((it) => it.thread_seq === event.thread_seq && it.read_seq >= event.seq);
    if (!isSeen || event.message_no !== (last?.message_no ?? readNo) + 1) break;
    last = event;
  }
  return last;
}

/** The messages around one that is too far back for `reach`, such as a search hit. */
export function useMessagesAround(id: string, seq: number): PagedMessages {
  const client = useClient();
  const view = useMemo(() => contextView(client, id, seq), [client, id, seq]);
  const messages = useView(view);
  return useMemo(() => ({ ...messages, loadOlder: view.loadOlder }), [messages, view]);
}
