import { useState } from "react";
import { isolated, withUnverifiedDevices } from "tertulia-client/views";
import { useClient } from "tertulia-react";
import { Button, useDialogs, type EncryptionScreens } from "tertulia-react-native/screens";

import { useEncryption } from "../core";
import { useWords } from "./words";

/** Asks first if a device that the user has not verified would get the message. */
export const SendAgain: NonNullable<EncryptionScreens["SendAgain"]> = ({ unreadableBy, send }) => {
  const [{ text, kit }, client, encryption, { ask, attempt }] = [
    useWords(),
    useClient(),
    useEncryption(),
    useDialogs(),
  ];
  const [isBusy, setBusy] = useState(false);
  const check = async () => {
    const users = encryption ? await withUnverifiedDevices(encryption.devices, { unreadableBy }) : [];
    if (users.length === 0) return send();
    const name = users.map((it) => isolated(client.nameOf(it) ?? it)).join(", ");
    ask({ title: kit.sendAgain, hint: text("sendAgainHint", { name }), action: kit.sendAgain, run: send });
  };
  const press = async () => {
    setBusy(true);
    await attempt(check);
    setBusy(false);
  };
  return <Button kind="link" label={kit.sendAgain} disabled={isBusy} onPress={press} />;
};
