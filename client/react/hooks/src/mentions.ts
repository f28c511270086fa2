// Supplies a group's members to the mention rules of `tertulia-client/text`.

import { APP_ID, type Client, type Content, type Conversation } from "tertulia-client";
import { findMentions, suggestMentions } from "tertulia-client/text";

export { typedMention } from "tertulia-client/text";

export interface Suggestion {
  /** `null` for everybody. */
  userId: string | null;
  name: string;
  avatarUrl: string | undefined;
}

function mentionable(client: Client, group: Conversation, userIds: Iterable<string>): Suggestion[] {
  const people = [...userIds].map((userId): Suggestion => {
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
  const others = mentionable(client, group, membersOf(group)).filter(({ userId }) => userId !== client.userId);
  return suggestMentions(others, typed);
}

/** "@Ana María" does not mention Ana. Of members with the same name, it means those that the user has picked. */
export function mentionsOf(
  client: Client,
  group: Conversation,
  text: string,
  picked: string[],
): Pick<Content, "mentions" | "mentions_all"> {
  if (!/[@＠]/.test(text)) return {};
  const people = mentionable(client, group, new Set([...picked, ...membersOf(group)]));
  return findMentions(text, people, { picked, sender: client.userId });
}
