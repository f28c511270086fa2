// Creates the key backup, or restores it on a new device.

import { useState } from "react";
import { useNative } from "tertulia-react-native";
import { Button, Field, Sheet, Text, useOverlay } from "tertulia-react-native/screens";

import { Form, Groups, useLoaded } from "./forms";
import { useWords } from "./words";

const HINTS = { none: "noBackup", used: "backupInUse", locked: "enterKey" } as const;

/** With `isForRestoring`, it explains that there is nothing to restore. */
export function Recovery({ isForRestoring }: { isForRestoring?: boolean }) {
  const [{ text, kit }, { close, toast, attempt }, { copyText }] = [useWords(), useOverlay(), useNative()];
  const state = useLoaded(async (it) =>
    !(await it.hasBackup()) ? "none" : (await it.notInBackup()) === null ? "locked" : "used",
  );
  const [typed, setTyped] = useState("");
  const [created, setCreated] = useState<string>();
  const [isReplacing, setReplacing] = useState(false);
  const { value: backup, isBusy, run } = state;
  const create = () => run(async (it) => setCreated(await it.createBackup()));
  const restore = () =>
    run(async (it) => {
      await it.restoreBackup(typed);
      close();
      toast(text("restored"));
    });
  const title = text("recoveryKey");

  if (created)
    return (
      <Sheet title={title} hint={text("saveKey")}>
        <Form state={{ ...state, value: created, error: undefined }}>
          <Groups text={created} label={title} />
          {copyText && (
            <Button
              kind="secondary"
              label={kit.copy}
              onPress={() => attempt(() => copyText(created).then(() => toast(kit.copied)))}
            />
          )}
          <Button label={text("saved")} onPress={close} />
        </Form>
      </Sheet>
    );
  if (isReplacing)
    return (
      <Sheet title={title} hint={text("replaceHint")}>
        <Form state={state}>
          <Button kind="danger" label={text("replaceKey")} disabled={isBusy} onPress={create} />
          <Button kind="secondary" label={kit.cancel} onPress={() => setReplacing(false)} />
        </Form>
      </Sheet>
    );
  // Another device may have added keys to a backup that this one uses too.
  const canRestore = backup === "locked" || (backup === "used" && isForRestoring);
  return (
    <Sheet title={title} hint={backup && text(canRestore ? "enterKey" : HINTS[backup])}>
      <Form state={state}>
        {backup === "none" && isForRestoring && <Text>{text("nothingToRestore")}</Text>}
        {canRestore && (
          <>
            <Field
              label={title}
              multiline
              maxLength={200}
              autoCapitalize="characters"
              autoComplete="off"
              autoCorrect={false}
              spellCheck={false}
              value={typed}
              onChangeText={setTyped}
            />
            <Button label={text("restore")} disabled={isBusy || !typed.trim()} onPress={restore} />
          </>
        )}
        {backup === "none" ? (
          <Button label={text("createKey")} disabled={isBusy} onPress={create} />
        ) : (
          <Button kind="link" label={text("replaceKey")} onPress={() => setReplacing(true)} />
        )}
      </Form>
    </Sheet>
  );
}
