// The user's other devices, to approve or remove.

import { withoutControls } from "tertulia-client/text";
import { useClient } from "tertulia-react";
import { Button, ListItem, Sheet, Text, useDialogs } from "tertulia-react-native/screens";
import type { KnownDevice } from "tertulia-web-encryption/portable";

import { useEncryption } from "../core";
import { Form, Groups, useLoaded } from "./forms";
import { useWords } from "./words";

export function Devices() {
  const [{ text, kit }, { userId }, { open }] = [useWords(), useClient(), useDialogs()];
  const state = useLoaded(async ({ devices }) => (await devices.of(userId)).filter((it) => it.state !== "gone"));
  return (
    <Sheet title={text("devices")} hint={text("devicesHint")}>
      {state.value?.map((device) => {
        const name = withoutControls(device.name ?? "") || text("unnamedDevice");
        const date = new Date(device.seenAtMs).toLocaleDateString(kit.locale, { dateStyle: "medium" });
        return (
          <ListItem
            key={device.id}
            icon={device.isVerified ? "shield" : "info"}
            label={name}
            detail={text("seenSince", { date })}
            note={device.isVerified ? text("approved") : undefined}
            onPress={() => open(<Device device={device} name={name} />)}
          />
        );
      })}
      <Form state={state}>{state.value?.length === 0 && <Text>{text("noOtherDevices")}</Text>}</Form>
    </Sheet>
  );
}

function Device({ device: { id, isVerified, state: deviceState }, name }: { device: KnownDevice; name: string }) {
  const [{ text }, encryption, { ask, open }] = [useWords(), useEncryption(), useDialogs()];
  // A device whose keys were refused has no number, and can only be removed.
  const state = useLoaded(async ({ devices }) => (deviceState === "known" ? devices.deviceNumber(id) : ""));
  const number = state.value;
  const approve = () => state.run(({ devices }) => devices.approve(id, number ?? "").then(() => open(<Devices />)));
  const remove = () =>
    ask({
      title: name,
      hint: text("removeHint"),
      action: text("removeDevice"),
      run: () => encryption?.devices.forget(id),
    });
  return (
    <Sheet title={name} hint={isVerified ? undefined : text("approveHint")}>
      <Form state={state}>
        {!!number && <Groups text={number} label={text("safetyNumber")} />}
        {!!number && !isVerified && <Button label={text("markVerified")} disabled={state.isBusy} onPress={approve} />}
      </Form>
      <ListItem icon="trash" tone="bad" label={text("removeDevice")} onPress={remove} />
    </Sheet>
  );
}
