// Creates the key backup, or restores it on a new device.

import { useEffect, useState } from "react";
import { View } from "react-native";
import { isKeyKept, recoveryPage, signOutAdvice, type RecoveryChoice, type RecoveryStep } from "tertulia-client/views";
import { useNative } from "tertulia-react-native";
import { Button, Field, Sheet, Text, useOverlay } from "tertulia-react-native/screens";

import { Form, Groups, useLoaded } from "./forms";
import { useKeys } from "./keys";
import { useWords } from "./words";

/** Creates, restores or replaces the recovery key, whichever applies. Open it with `useOverlay().open`. */
export const RecoverySheet = () => <Recovery />;

export function Recovery({ step: first = "start" }: { step?: RecoveryStep }) {
  const [{ text, date }, { close, open, toast }] = [useWords(), useOverlay()];
  const { recovery, replacement, isBackupPaused, view } = useKeys();
  const state = useLoaded(
    async () => view && { recovery: await view.reload(), unconfirmed: await view.unconfirmedKey() },
  );
  const [step, setStep] = useState(first);
  const [typed, setTyped] = useState("");
  const page = state.value && recoveryPage(recovery, step, { isBackupPaused });
  const hasNothingToAsk = !view || (page === null && recovery !== "unknown" && !replacement);
  useEffect(() => {
    if (hasNothingToAsk) close();
  }, [hasNothingToAsk, close]);

  const choose = ({ action, next, toast: done }: RecoveryChoice) =>
    state.run(async () => {
      const key = action && (await view?.run(action, typed, { keepsKey: true }));
      if (done) toast(text(done));
      // The key is in use by now, so it is shown even if the user has closed this sheet.
      if (key) open(<NewKey recoveryKey={key} />);
      else if (next) setStep(next);
      else close();
    });

  const answer = (wasUser: "yes" | "no") => () =>
    state.run(async () => {
      const key = await view?.answerReplacement(wasUser);
      if (wasUser === "no") toast(text("othersSignedOut"));
      if (key) open(<NewKey recoveryKey={key} />);
    });

  if (state.value?.unconfirmed && !state.isBusy) return <NewKey recoveryKey={state.value.unconfirmed} />;
  if (replacement)
    return (
      <Sheet title={text("recoveryKey")} hint={text("wasReplaced", { date: date(replacement.atMs) })}>
        <Form state={state}>
          <Text>{text("wasReplacedHint")}</Text>
          <Button kind="secondary" label={text("wasMe")} disabled={state.isBusy} onPress={answer("yes")} />
          <Button kind="danger" label={text("wasNotMe")} disabled={state.isBusy} onPress={answer("no")} />
        </Form>
      </Sheet>
    );
  return (
    <Sheet
      title={text(step === "removed" ? "deviceRemoved" : "recoveryKey")}
      hint={page?.hints.map((it) => text(it)).join(" ")}
    >
      <Form state={state}>
        {page?.asksForKey && (
          <Field
            label={text("recoveryKey")}
            multiline
            numberOfLines={3}
            maxLength={200}
            autoCapitalize="characters"
            autoComplete="off"
            autoCorrect={false}
            spellCheck={false}
            value={typed}
            onChangeText={setTyped}
          />
        )}
        {page?.choices.map((choice) => (
          <Button
            key={choice.text}
            kind={choice.kind}
            label={text(choice.text)}
            disabled={state.isBusy || (choice.action === "restore" && !typed.trim())}
            onPress={() => choose(choice)}
          />
        ))}
      </Form>
    </Sheet>
  );
}

function NewKey({ recoveryKey }: { recoveryKey: string }) {
  const [{ text, kit }, { close, toast, attempt }, { copyText }] = [useWords(), useOverlay(), useNative()];
  const { view } = useKeys();
  const confirm = () => attempt(async () => view?.confirmKey(recoveryKey).then(() => close()));
  const copy = copyText && (() => attempt(() => copyText(recoveryKey).then(() => toast(kit.copied))));
  // What the user has typed to confirm the key. `null` while the key is still shown.
  const [typed, setTyped] = useState<string | null>(null);
  if (typed !== null)
    return (
      <Sheet title={text("recoveryKey")}>
        <View style={{ gap: 12, paddingHorizontal: 16, paddingVertical: 8 }}>
          <Field
            label={text("keyEnd")}
            maxLength={200}
            autoCapitalize="characters"
            autoComplete="off"
            autoCorrect={false}
            value={typed}
            onChangeText={setTyped}
          />
          <Button label={text("confirmKey")} disabled={!isKeyKept(recoveryKey, typed)} onPress={confirm} />
          <Button kind="secondary" label={text("back")} onPress={() => setTyped(null)} />
        </View>
      </Sheet>
    );
  return (
    <Sheet title={text("recoveryKey")} hint={text("saveKey")}>
      <View style={{ gap: 12, paddingHorizontal: 16, paddingVertical: 8 }}>
        <Groups text={recoveryKey} label={text("recoveryKey")} />
        {copy && <Button kind="secondary" label={kit.copy} onPress={copy} />}
        <Button label={text("saved")} onPress={() => setTyped("")} />
      </View>
    </Sheet>
  );
}

/** Advice about the key backup, for the dialog that confirms a sign-out. */
export function BeforeSignOut() {
  const [{ text }, { open }, { view, ...keys }] = [useWords(), useOverlay(), useKeys()];
  useEffect(() => void view?.finishBackup().catch(() => {}), [view]);
  const advice = signOutAdvice(keys.recovery, keys);
  if (!advice) return null;
  const { hint, button } = advice;
  return (
    <>
      <Text>{text(hint)}</Text>
      {button && (
        <Button kind="secondary" label={text(button.text)} onPress={() => open(<Recovery step={button.step} />)} />
      )}
    </>
  );
}
