import { useState } from "react";
import { mayRequireEncryption, namesOf } from "tertulia-client/views";
import { useClient, useClientValue } from "tertulia-react";

import { NAME_MAX, checkedName } from "../details/names";
import { useEncryption } from "../encryption";
import { useDialogs } from "../ui/dialogs";
import { IconDisc, ListItem } from "../ui/ListItem";
import { useBackButton } from "../ui/overlay";
import { Header, Screen } from "../ui/Screen";
import { useTexts } from "../words/context";
import { People, PeoplePicker } from "./people";

export interface NewConversationProps {
  onOpen: (conversationId: string) => void;
  onBack?: () => void;
}

/** Starts a chat or a group, as far as the cluster lets its users. */
export function NewConversation({ onOpen, onBack }: NewConversationProps) {
  const [t, client, { ask, attempt }] = [useTexts(), useClient(), useDialogs()];
  const [opensDirect, createsGroups] = useClientValue(({ features }) => [features.opensDirect, features.createsGroups]);
  const { screens: encryption } = useEncryption();
  const [wantsGroup, setWantsGroup] = useState(false);
  useBackButton(wantsGroup, () => setWantsGroup(false));
  const askForName = (userIds: string[]) =>
    ask({
      title: t.newGroup,
      hint: namesOf(client, t, userIds),
      action: t.create,
      field: { label: t.groupName, maxLength: NAME_MAX },
      option: mayRequireEncryption(client) ? encryption?.groupOption(t) : undefined,
      async run(name, encrypted) {
        const { id } = await client.groups.create(checkedName(name), userIds, encrypted ? { encrypted } : undefined);
        setWantsGroup(false);
        onOpen(id);
      },
    });
  if (wantsGroup || !opensDirect)
    return (
      <PeoplePicker
        title={t.newGroup}
        action={t.next}
        onDone={askForName}
        onBack={wantsGroup ? () => setWantsGroup(false) : onBack}
      />
    );
  return (
    <Screen header={<Header title={t.newChat} onBack={onBack} />}>
      <People onPress={(person) => attempt(() => onOpen(client.direct(person.user_id).id))}>
        {createsGroups && (
          <ListItem
            label={t.newGroup}
            tone="accent"
            picture={<IconDisc name="people" />}
            onPress={() => setWantsGroup(true)}
          />
        )}
      </People>
    </Screen>
  );
}
