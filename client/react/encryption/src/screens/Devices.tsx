// The user's other devices, to approve or remove.

import type { OtherDevice } from "tertulia-client/views";
import { Button, ListItem, Sheet, Text, useDialogs } from "tertulia-react-native/screens";

import { Form, Groups, useLoaded } from "./forms";
import { useKeys } from "./keys";
import { Recovery } from "./Recovery";
import { useWords } from "./words";

export function Devices() {
  const [{ text, kit }, { view }, { open }] = [useWords(), useKeys(), useDialogs()];
  const state = useLoaded(async () => view?.otherDevices());
  const dated = (key: "setUpOn" | "seenSince", ms?: number) =>
    ms === undefined ? [] : [text(key, { date: new Date(ms).toLocaleDateString(kit.locale, { dateStyle: "medium" }) })];
  return (
    <Sheet title={text("devices")} hint={text("devicesHint")}>
      {state.value?.map((device) => {
        const name = device.name || text("unnamedDevice");
        return (
          <ListItem
            key={device.id}
            icon={device.isVerified ? "shield" : "info"}
            label={name}
            detail={[...dated("setUpOn", device.setUpAtMs), ...dated("seenSince", device.seenAtMs)].join(" · ")}
            note={device.isVerified ? text("approved") : undefined}
            onPress={() => open(<Device device={device} name={name} />)}
          />
        );
      })}
      <Form state={state}>{state.value?.length === 0 && <Text>{text("noOtherDevices")}</Text>}</Form>
    </Sheet>
  );
}

function Device({ device: { id, isVerified, state: deviceState }, name }: { device: OtherDevice; name: string }) {
  const [{ text }, { view }, { ask, open }] = [useWords(), useKeys(), useDialogs()];
  // A device whose keys were refused has no number, and can only be removed.
  const state = useLoaded(async ({ devices }) => (deviceState === "known" ? devices.deviceNumber(id) : ""));
  const number = state.value;
  const approve = () => state.run(({ devices }) => devices.approve(id, number ?? "").then(() => open(<Devices />)));
  const remove = () =>
    ask({
      title: name,
      hint: text("removeHint"),
      action: text("removeDevice"),
      async run() {
        if (await view?.removeDevice(id)) open(<Recovery step="removed" />);
      },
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
