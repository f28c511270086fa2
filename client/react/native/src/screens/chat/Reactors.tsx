import { useState } from "react";
import type { Event } from "tertulia-client";
import { removableReactions } from "tertulia-client/views";
import { useClient, type ConversationInfo } from "tertulia-react";

import { UserAvatar } from "../ui/Avatar";
import { ListItem } from "../ui/ListItem";
import { useOverlay } from "../ui/overlay";
import { Sheet } from "../ui/Sheet";
import { useTexts } from "../words/context";
import { useSender } from "../words/sentences";

interface Reacted {
  user_id: string;
  emojis: string[];
}

interface Props {
  chat: ConversationInfo;
  event: Event;
}

/** Who has reacted to a message. An admin can remove each reaction. */
export function Reactors({ users, ...props }: Props & { users: Reacted[] }) {
  return (
    <Sheet title={useTexts().whoReacted}>
      {users.map((it) => (
        <Reactor key={it.user_id} {...props} reacted={it} />
      ))}
    </Sheet>
  );
}

function Reactor({ chat, event, reacted }: Props & { reacted: Reacted }) {
  const [t, client, { attempt }, name] = [useTexts(), useClient(), useOverlay(), useSender(reacted.user_id)];
  const [emojis, setEmojis] = useState(reacted.emojis);
  const remove = async (emoji: string) => {
    await client.removeReaction(chat.conversation, event, emoji, reacted.user_id);
    setEmojis((all) => all.filter((it) => it !== emoji));
  };
  if (emojis.length === 0) return null;
  return (
    <>
      <ListItem label={name} detail={emojis.join(" ")} picture={<UserAvatar id={reacted.user_id} />} />
      {removableReactions(chat, event, emojis).map((emoji) => (
        <ListItem
          key={emoji}
          icon="trash"
          tone="bad"
          label={t.removeReaction(emoji)}
          onPress={() => attempt(() => remove(emoji))}
        />
      ))}
    </>
  );
}
