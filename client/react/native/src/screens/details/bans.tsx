import { mayLiftBan } from "tertulia-client/views";
import { useClient, type ConversationInfo } from "tertulia-react";

import { UserAvatar } from "../ui/Avatar";
import { useDialogs } from "../ui/dialogs";
import { ListItem } from "../ui/ListItem";
import { Sheet } from "../ui/Sheet";
import { useTexts } from "../words/context";
import { useSender } from "../words/sentences";

const PAGE = 50;

/** The menu entry that lists a group's bans, for its admins. */
export function useBansEntry({ conversation, may }: ConversationInfo) {
  const [t, client, { entry, open }] = [useTexts(), useClient(), useDialogs()];
  const show = async (after?: string) => {
    const { bans, has_more } = await client.bans(conversation, { after, limit: PAGE });
    open(
      <Sheet title={t.bans} hint={bans.length === 0 ? t.noBans : undefined}>
        {bans.map(({ user_id: id, ...ban }) => (
          <Ban key={id} id={id} lift={mayLiftBan(ban) ? () => client.groups.unban(conversation, [id]) : undefined} />
        ))}
        {has_more && <More show={() => show(bans.at(-1)?.user_id)} />}
      </Sheet>,
    );
  };
  return may.moderate && entry("bans", "block", () => show());
}

function Ban({ id, lift }: { id: string; lift?: () => unknown }) {
  const [t, name, { ask }] = [useTexts(), useSender(id), useDialogs()];
  return (
    <ListItem
      label={name}
      picture={<UserAvatar id={id} />}
      detail={!lift && t.banLocked}
      onPress={lift && (() => ask({ title: name, action: t.unban, run: lift }))}
    />
  );
}

function More({ show }: { show: () => unknown }) {
  const [t, { attempt }] = [useTexts(), useDialogs()];
  return <ListItem label={t.next} tone="accent" onPress={() => attempt(show)} />;
}
