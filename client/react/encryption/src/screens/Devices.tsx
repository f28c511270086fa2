// The user's one list of devices: those with keys, the other sign-ins, and the recovery key.

import { isSecretSupplied, removalOf, type OwnDevice } from "tertulia-client/views";
import { Button, ListItem, Sheet, Text, useDialogs } from "tertulia-react-native/screens";

import { Form, Groups, useLoaded } from "./forms";
import { useKeys } from "./keys";
import { Recovery } from "./Recovery";
import { useWords } from "./words";

export function Devices() {
  const [{ text, date }, { view, recovery }, { ask, open, toast }] = [useWords(), useKeys(), useDialogs()];
  const state = useLoaded(async () => view?.ownDevices());
  const isSupplied = isSecretSupplied(recovery);
  const notes = {
    keys: [],
    signIn: [text("withoutKeys")],
    recovery: [text(isSupplied ? "keptByApp" : "recoveryDevice")],
  };
  const signOutOthers = () =>
    ask({
      title: text("signOutOthers"),
      hint: text("signOutOthersHint"),
      action: text("signOutOthers"),
      run: () => view?.signOutOthers().then(() => toast(text("othersSignedOut"))),
    });
  const dated = (key: "setUpOn" | "seenSince", ms?: number) =>
    ms === undefined ? [] : [text(key, { date: date(ms) })];
  return (
    <Sheet title={text("devices")} hint={text("devicesHint")}>
      {state.value?.map((device) => {
        const isRecovery = device.kind === "recovery";
        const name = isRecovery ? text("recoveryKey") : device.name || text("unnamedDevice");
        const sheet = isRecovery ? <Recovery /> : <Device device={device} name={name} />;
        return (
          <ListItem
            key={device.id}
            icon={isRecovery ? "lock" : device.isVerified ? "shield" : "info"}
            label={name}
            detail={[
              ...notes[device.kind],
              ...dated("setUpOn", device.setUpAtMs),
              ...dated("seenSince", device.seenAtMs),
            ].join(" · ")}
            note={device.isVerified ? text("approved") : undefined}
            onPress={isRecovery && isSupplied ? undefined : () => open(sheet)}
          />
        );
      })}
      <Form state={state}>{state.value?.length === 0 && <Text>{text("noOtherDevices")}</Text>}</Form>
      <ListItem icon="signOut" tone="bad" label={text("signOutOthers")} onPress={signOutOthers} />
    </Sheet>
  );
}

function Device({ device, name }: { device: OwnDevice; name: string }) {
  const { id, isVerified } = device;
  const { hints, offersOthers } = removalOf(device);
  const [{ text }, { view }, { ask, open }] = [useWords(), useKeys(), useDialogs()];
  // A device whose keys were refused has no number, and can only be removed.
  const hasNumber = device.kind === "keys" && device.state === "known";
  const state = useLoaded(async ({ devices }) => (hasNumber ? devices.deviceNumber(id) : ""));
  const number = state.value;
  const approve = () => state.run(({ devices }) => devices.approve(id, number ?? "").then(() => open(<Devices />)));
  const remove = () =>
    ask({
      title: name,
      hint: hints.map((it) => text(it)).join(" "),
      action: text("removeDevice"),
      option: offersOthers
        ? { label: text("signOutOthers"), detail: text("signOutOthersHint"), isChecked: true }
        : undefined,
      async run(_, signsOutOthers) {
        if (await view?.removeDevice(device, { signsOutOthers })) open(<Recovery step="removed" />);
      },
    });
  return (
    <Sheet title={name} hint={isVerified || !hasNumber ? undefined : text("approveHint")}>
      <Form state={state}>
        {!!number && <Groups text={number} label={text("safetyNumber")} />}
        {!!number && !isVerified && <Button label={text("markVerified")} disabled={state.isBusy} onPress={approve} />}
      </Form>
      <ListItem icon="trash" tone="bad" label={text("removeDevice")} onPress={remove} />
    </Sheet>
  );
}
