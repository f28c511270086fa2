import { useEffect, useMemo, useState } from "react";
import {
  type ConversationInfo,
  type ConversationList,
  type LookUpState,
  type OpenGroups,
  conversationView,
  listView,
  lookUpView,
  openGroupsView,
  unreadView,
} from "tertulia-client/views";

import { useClient } from "./client.ts";
import { useClientValue, useView } from "./values.ts";

/**
 * Pinned conversations first, then the most recent. With `windowed`, only the rows that `useRowsOnScreen` reports get
 * their previews and presence.
 */
export function useConversations({
  archived,
  type,
  windowed,
}: { archived?: boolean; type?: string; windowed?: boolean } = {}): ConversationList {
  const client = useClient();
  return useView(useMemo(() => listView(client, { archived, type, windowed }), [client, archived, type, windowed]));
}

/** Reports the rows of a windowed list that are on screen, or about to be. */
export function useRowsOnScreen(rows: readonly { id: string }[]): void {
  const [client, [list]] = [useClient(), useState({})];
  useEffect(() => {
    const ids = rows.map((row) => row.id);
    client.screen.show(list, ids);
  });
  useEffect(() => () => client.screen.show(list, []), [client, list]);
}

/** Title, settings and rights; `null` while it is unknown and once it is deleted. Messages do not change it. */
export function useConversation(id: string): ConversationInfo | null {
  const client = useClient();
  return useView(useMemo(() => conversationView(client, id), [client, id]));
}

/** Fetches an unknown conversation, or watches a room. It is `gone` only if it was deleted, or the server does not find it. */
export function useLookUp(id: string): LookUpState {
  const client = useClient();
  return useView(useMemo(() => lookUpView(client, id), [client, id]));
}

/** The open groups of the user's team, to filter and to join. Use it only where `features.browsesGroups`. */
export function useOpenGroups({ type }: { type?: string } = {}): OpenGroups {
  const client = useClient();
  return useView(useMemo(() => openGroupsView(client, { type }), [client, type]));
}

/**
 * The unread messages of one conversation, or of all as `client.badge` counts them. Without `id`, `type` limits the count to
 * conversations of that type.
 */
export function useUnread(id?: string, { type }: { type?: string } = {}): number {
  const client = useClient();
  return useView(useMemo(() => unreadView(client, id, { type }), [client, id, type]));
}

/** The ids of the users who are typing. */
export function useTyping(id: string): string[] {
  return useClientValue((client) => client.typing.in(id).sort());
}
