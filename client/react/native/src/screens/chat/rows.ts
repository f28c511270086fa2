import { useMemo, useState } from "react";
import { AccessibilityInfo } from "react-native";
import type { Event } from "tertulia-client";
import { nameOf, summaryOfEvent } from "tertulia-client/views";
import { useClient, useClientEvent, type PagedMessages, type Row } from "tertulia-react";

import { useAfterDecrypting } from "../encryption";
import { useTexts } from "../words/context";

/** A list of up to this many rows is kept scrolled to its end, so its top row needs no anchoring. */
const SCREENFUL = 15;

const isSeparator = ({ type }: Row) => type === "day" || type === "unread";

/** Whether there may be unread messages before the first row. */
export const startsUnread = (rows: Row[]) => rows.slice(0, 2).some(({ type }) => type === "unread");

/**
 * The list holds its top row in place while an older page arrives, so that row must neither go nor change its height.
 * Leading separators are therefore left out, and a message that was once the first keeps its sender's name.
 */
export function useAnchoredRows(items: Row[], hasOlder: boolean) {
  const from = hasOlder
    ? Math.max(
        0,
        items.findIndex((row) => !isSeparator(row)),
      )
    : 0;
  const [firsts, setFirsts] = useState<string[]>([]);
  const first = items[from]?.key;
  if (hasOlder && items.length > SCREENFUL && first && !firsts.includes(first)) setFirsts([...firsts.slice(-1), first]);
  return useMemo(
    () =>
      items
        .slice(from)
        .map((row) => (row.type === "message" && firsts.includes(row.key) ? { ...row, startsGroup: true } : row)),
    [items, from, firsts],
  );
}

/** Compares rows, ignoring `endsGroup`, which changes with each following message but is not drawn. */
export function looksTheSame(one: Row, other: Row) {
  return (
    one === other ||
    Object.keys({ ...one, ...other }).every(
      (key) => key === "endsGroup" || one[key as keyof Row] === other[key as keyof Row],
    )
  );
}

/** Announces incoming messages to screen readers. */
export function useAnnouncements(conversationId: string | null, thread?: string) {
  const [t, client, afterDecrypting] = [useTexts(), useClient(), useAfterDecrypting()];
  const announce = (event: Event) => {
    const { conversation_id: id, sender_id: sender } = event;
    if (id !== conversationId || event.thread !== thread || event.silent || sender === client.userId) return;
    if (client.blocks.has(sender)) return;
    afterDecrypting(event, () =>
      AccessibilityInfo.announceForAccessibility(`${nameOf(client, t, sender)}: ${summaryOfEvent(client, t, event)}`),
    );
  };
  useClientEvent("message", announce);
  useClientEvent("watched", (event, { room }) => room?.isCrowded || announce(event));
}

/** Whether there is no message, and none to wait for. */
export const isEmpty = ({ items, isLoading, hasOlder, error }: PagedMessages) =>
  items.length === 0 && !isLoading && !hasOlder && !error;
