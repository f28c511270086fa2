import { useEffect, useMemo, useState } from "react";
import type { Client, FoundMessage, Profile } from "tertulia-client";
import { select } from "tertulia-client/views";

import { useClient } from "./client.ts";
import { isDeleted } from "./deleted.ts";
import { useClientValue, useView } from "./values.ts";
import { matches } from "./words.ts";

export interface SearchResult {
  hits: FoundMessage[];
  source: "server" | "device";
  isLoading: boolean;
  error: Error | null;
  hasMore: boolean;
  /** Fetches the next page, or the one that has failed. */
  loadMore(): void;
}

const DELAY_MS = 250;
const PEOPLE_MAX = 50;

/** Searches on the server. Where that fails, as it does offline, it searches what SQLite has on the device. */
export function useSearch(
  text: string,
  { conversationId, delayMs = DELAY_MS }: { conversationId?: string; delayMs?: number } = {},
): SearchResult {
  const client = useClient();
  const query = text.trim();
  const { view, load } = useMemo(() => searching(client, query, conversationId), [client, query, conversationId]);
  useEffect(() => {
    const timer = setTimeout(() => view.getSnapshot().isLoading && load(), delayMs);
    const unsubscribe = client.on("connection", (state) => state === "online" && view.getSnapshot().error && load());
    return () => {
      clearTimeout(timer);
      unsubscribe();
    };
  }, [client, view, load, delayMs]);
  return useView(view);
}

/** One search has its own state, so a late answer cannot show under another text. */
function searching(client: Client, text: string, id?: string) {
  let hits: FoundMessage[] = [];
  let source: SearchResult["source"] = "server";
  let cursor: string | undefined;
  let error: Error | null = null;
  let [isNew, isBusy] = [text !== "", false];

  async function nextPage() {
    const options = { conversation: id ? { id } : undefined, cursor };
    try {
      if (source === "server") return await client.search.messages(text, options);
    } catch (thrown) {
      if (cursor || !client.search.hasLocal) throw thrown;
    }
    const page = await client.search.local(text, options);
    source = "device";
    return page;
  }

  async function load() {
    if (isBusy || !(isNew || cursor || error)) return;
    [isNew, isBusy, error] = [false, true, null];
    view.refresh();
    try {
      const page = await nextPage();
      [hits, cursor] = [[...hits, ...page.hits], page.next];
    } catch (thrown) {
      error = thrown as Error;
    }
    isBusy = false;
    view.refresh();
  }

  const loadMore = () => void (isNew || load());
  const view = select(client, (): SearchResult => ({
    hits: hits.filter((hit) => !isGone(client, hit)),
    ...{ source, error, loadMore, isLoading: isNew || isBusy, hasMore: Boolean(cursor) },
  }));
  return { view, load };
}

function isGone(client: Client, { conversation_id, message_id: id, seq }: FoundMessage): boolean {
  const conversation = client.conversation(conversation_id);
  if (!conversation) return client.isSynced;
  return isDeleted(client, conversation, { id, seq });
}

/** The users whom this user chats with, and then those that the server finds, if it offers that. */
export function usePeopleSearch(
  text: string,
  { delayMs = DELAY_MS }: { delayMs?: number } = {},
): { people: Profile[]; isLoading: boolean } {
  const client = useClient();
  const query = text.trim();
  const [last, setLast] = useState<{ client: Client; query: string; people: Profile[] } | null>(null);
  const found = last?.client === client && last.query === query ? last.people : null;
  useEffect(() => {
    if (!query) return;
    let isWanted = true;
    const timer = setTimeout(async () => {
      const people = await client.search.people(query).catch(() => []);
      if (isWanted) setLast({ client, query, people });
    }, delayMs);
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [client, query, delayMs]);

  return useClientValue(() => {
    const peers = client
      .list()
      .filter((it) => it.exists && !it.awaitsFirstMessage)
      .flatMap(({ peerId }) => (peerId ? (client.profileOf(peerId) ?? { user_id: peerId }) : []));
    const all = [...peers.filter((it) => matches(it.name ?? it.user_id, query)), ...(found ?? [])];
    const others = all.filter(
      (it) => it.user_id !== client.userId && !it.merged_into && !client.blocks.has(it.user_id),
    );
    return {
      people: [...new Map(others.map((it) => [it.user_id, it])).values()].slice(0, PEOPLE_MAX),
      isLoading: query !== "" && !found,
    };
  });
}
