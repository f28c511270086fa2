import { useEffect, useState } from "react";
import { ScrollView } from "react-native";
import { WHO_ADDS_ME, nameOf, whoAddsMe } from "tertulia-client/views";
import { useClient, useClientValue, useConnection } from "tertulia-react";

import { usePush, useSignOut } from "../../provider/context";
import { useEncryption } from "../encryption";
import { UserAvatar } from "../ui/Avatar";
import { Entries, useDialogs } from "../ui/dialogs";
import { ListItem } from "../ui/ListItem";
import { Header, Screen } from "../ui/Screen";
import { useTexts } from "../words/context";
import { joined } from "../words/sentences";
import { Portrait } from "./Portrait";

export interface SettingsProps {
  onBack?: () => void;
  onSignedOut?: () => void;
}

/** The switch for notification previews. It is hidden until the server reports the setting. */
function Previews() {
  const [t, { push }, { attempt }, { state }] = [useTexts(), useClient(), useDialogs(), useConnection()];
  const [isOn, setOn] = useState<boolean>();
  useEffect(() => {
    if (state === "online")
      push?.preferences().then(
        ({ previews }) => setOn(previews),
        () => setOn(undefined),
      );
  }, [push, state]);
  return (
    isOn !== undefined && (
      <ListItem
        icon="bell"
        label={t.previews}
        isChecked={isOn}
        onPress={() => attempt(() => push?.setPreviews(!isOn).then(() => setOn(!isOn)))}
      />
    )
  );
}

export function Settings({ onBack, onSignedOut }: SettingsProps) {
  const [t, client, { status, enable }, signOut] = [useTexts(), useClient(), usePush(), useSignOut()];
  const { ask, attempt, choose, entry, offered } = useDialogs();
  const name = useClientValue(() => nameOf(client, t, client.userId));
  const shares = useClientValue(() => client.user.shares_presence !== false);
  const whoAdds = useClientValue(() => whoAddsMe(client));
  const adders = WHO_ADDS_ME.map((who) => ({
    id: who,
    label: t.whoAdds[who],
    run: () => client.setProfile({ who_adds_me: who }),
  }));
  const { BeforeSignOut, signOutHint } = useEncryption().screens ?? {};
  const askToSignOut = () =>
    ask({
      title: t.signOutTitle,
      hint: joined([t.signOutHint, !BeforeSignOut && signOutHint?.(t)], " "),
      action: t.signOut,
      children: BeforeSignOut && <BeforeSignOut />,
      run: () => signOut().then(onSignedOut),
    });
  const entries = offered({ type: "settings" }, [
    ["undetermined", "denied", "failed"].includes(status) && {
      ...entry("notifications", "bell", enable),
      detail: status === "failed" ? t.notificationsFailed : undefined,
    },
    onSignedOut && { ...entry("signOut", "signOut", askToSignOut), isDanger: true },
  ]);
  return (
    <Screen header={<Header title={t.settings} onBack={onBack} />}>
      <ScrollView>
        <Portrait picture={<UserAvatar id={client.userId} size={88} />} title={name} />
        <ListItem
          icon="eye"
          label={t.sharesPresence}
          isChecked={shares}
          onPress={() => attempt(() => client.setProfile({ shares_presence: !shares }))}
        />
        <ListItem
          icon="people"
          label={t.whoAddsMe}
          detail={t.whoAdds[whoAdds]}
          onPress={() => choose(t.whoAddsMe, adders)}
        />
        {status === "registered" && <Previews />}
        <Entries entries={entries} />
      </ScrollView>
    </Screen>
  );
}
