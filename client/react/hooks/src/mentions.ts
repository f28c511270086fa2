// Suggests a group's members after an `@`, and finds whom a text mentions.

import { APP_ID, type Client, type Content, type Conversation, mentionsIn } from "tertulia-client";

import { matches } from "./words.ts";

export interface Suggestion {
  /** `null` for everybody. */
  userId: string | null;
  name: string;
  avatarUrl: string | undefined;
}

const SUGGESTIONS_MAX = 6;
const MENTIONS_MAX = 50;

/** What follows the `@` in the word before the cursor. */
export const typedMention = (text: string, cursor: number) =>
  /(?:^|\s)@([^\s@]{0,30})$/.exec(text.slice(0, cursor))?.[1];

function mentionable(client: Client, group: Conversation, userIds: Iterable<string>): Suggestion[] {
  const people = [...userIds]
    .filter((userId) => userId !== client.userId)
    .map((userId): Suggestion => {
      const profile = client.profileOf(userId);
      return { userId, name: profile?.name ?? userId, avatarUrl: profile?.avatar_url };
    });
  if (group.mayAs(group.settings.who_mentions_all)) people.push({ userId: null, name: "all", avatarUrl: undefined });
  return people;
}

/** Members are not stored, so after an offline start the recent senders stand in. */
function membersOf({ isGroup, members, log }: Conversation): Iterable<string> {
  if (!isGroup) return [];
  return members?.keys() ?? new Set(log.events.map((event) => event.sender_id).filter((id) => id !== APP_ID));
}

export function suggestionsFor(client: Client, group: Conversation, typed: string): Suggestion[] {
  return mentionable(client, group, membersOf(group))
    .filter(({ name }) => matches(name, typed))
    .slice(0, SUGGESTIONS_MAX);
}

/** "@Ana María" does not mention Ana. Of members with the same name, it means those that the user has picked. */
export function mentionsOf(
  client: Client,
  group: Conversation,
  text: string,
  picked: string[],
): Pick<Content, "mentions" | "mentions_all"> {
  if (!text.includes("@")) return {};
  const people = mentionable(client, group, new Set([...picked, ...membersOf(group)]));
  const names = [...new Set(people.map(({ name }) => name.toLowerCase()))].sort((a, b) => b.length - a.length);
  const found: Suggestion[] = [];
  // An e-mail address mentions nobody.
  let rest = text.toLowerCase().replace(/\w@/g, " ");
  for (const name of names) {
    if (mentionsIn(rest, new Map([[name, null]]), () => name).length === 0) continue;
    rest = rest.split(`@${name}`).join(" ");
    const named = people.filter((it) => it.name.toLowerCase() === name);
    const meant = named.filter(({ userId }) => userId && picked.includes(userId));
    found.push(...(meant.length > 0 ? meant : named));
  }
  const mentions = found.flatMap(({ userId }) => userId ?? []).slice(0, MENTIONS_MAX);
  return { ...(mentions.length > 0 && { mentions }), ...(found.some((it) => !it.userId) && { mentions_all: true }) };
}
