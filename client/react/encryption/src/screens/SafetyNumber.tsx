import { Button, Sheet, Text, useSender } from "tertulia-react-native/screens";

import { Form, Groups, useLoaded } from "./forms";
import { useWords } from "./words";

/** The number that two users compare. */
export function SafetyNumber({ userId }: { userId: string }) {
  const [{ text }, name] = [useWords(), useSender(userId)];
  const state = useLoaded(async ({ devices }) => ({
    number: await devices.safetyNumber(userId),
    verification: await devices.verification(userId),
  }));
  const { number = "", verification } = state.value ?? {};
  const verify = () =>
    state.run(({ devices }) => devices.verify(userId, number).then(() => devices.acknowledge([userId])));
  return (
    <Sheet title={text("safetyNumber")} hint={text("safetyHint", { name })}>
      <Form state={state}>
        <Groups text={number} label={text("safetyNumber")} />
        {verification === "changed" && <Text tone="bad">{text("changed")}</Text>}
        {verification === "verified" ? (
          <>
            <Text tone="accent">{text("verified")}</Text>
            <Button
              kind="secondary"
              label={text("unverify")}
              onPress={() => state.run(({ devices }) => devices.unverify(userId))}
            />
          </>
        ) : (
          <Button label={text("markVerified")} disabled={state.isBusy} onPress={verify} />
        )}
      </Form>
    </Sheet>
  );
}
