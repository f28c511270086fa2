// An agent's answers on the screens, over a real client and the client's scripted server.

import "./mocks";

import { afterEach, beforeEach, expect, jest, test } from "@jest/globals";
import { configure, fireEvent, render, screen } from "@testing-library/react-native";
import { ClientProvider, useComposerActions } from "tertulia-react";
import { Button, Chat, ScreensProvider, Text, useMessageActions } from "tertulia-react-native/screens";

import {
  asksApproval,
  calls,
  returns,
  says,
  scriptedAgent,
  waitingFor,
} from "../../../../typescript/tests/support/scripted-agent.mjs";
import { Server, until } from "../../../../typescript/tests/support/server.mjs";
import { NativeContext, SessionContext } from "../../src/provider/context";

configure({ asyncUtilTimeout: 30_000 });

const native = { locale: "en", copyText: jest.fn(async () => {}) };
let server, client, agent;

beforeEach(async () => {
  // Updates come from a socket, outside of `act`.
  globalThis.IS_REACT_ACT_ENVIRONMENT = false;
  server = await new Server().listen();
});

afterEach(async () => {
  await client?.stop();
  server.stop();
});

async function show(options) {
  const question = server.write("ana", "bot", "Help");
  agent = scriptedAgent(server, "bot", question);
  client = await server.client({ after() {} }, "ana");
  client.start();
  await until("the list", () => client.isSynced);
  await render(
    <ClientProvider client={client}>
      <SessionContext value={{ showChat() {} }}>
        <NativeContext value={native}>
          <ScreensProvider {...options}>
            <Chat conversationId={question.conversation_id} />
          </ScreensProvider>
        </NativeContext>
      </SessionContext>
    </ClientProvider>,
  );
  await screen.findByLabelText(/Help/);
}

const press = async (name) => fireEvent.press(await screen.findByRole("button", { name }));
const heard = (type) => until(type, () => server.heardOf(type)[0]).then(() => server.heardOf(type)[0].data);

test("unfinished code is code, and a delta does not render finished blocks again", async () => {
  const headings = [];
  function Counting({ Default, ...props }) {
    if (props["aria-level"] === 2) headings.push(props);
    return <Default {...props} />;
  }
  await show({ parts: { Text: Counting } });
  const text = "## Plan\n\n- [x] one\n\n| a |\n|---|\n| cell |\n\n```python\n# note\nuser.name";
  agent.stream(says(text));
  await screen.findByRole("heading", { name: "Plan" });
  await Promise.all([screen.findByText("cell"), screen.findByLabelText("Done"), screen.findByText("# note")]);
  expect(screen.queryByRole("link")).toBeNull();
  headings.length = 0;
  agent.stream([...says(text), { type: "text-delta", id: "t", delta: " = 12" }]);
  await screen.findByText("12");
  expect(headings).toHaveLength(0);
  await press("Copy code");
  expect(native.copyText).toHaveBeenCalledWith("# note\nuser.name = 12");
});

test("an app's renderer follows the stream, recovers from an error, and can fill and send the composer", async () => {
  const reported = jest.spyOn(console, "error").mockImplementation(() => {});
  function Weather({ part }) {
    const composer = useComposerActions(useMessageActions().conversation.id);
    const ask = () => {
      composer.setText("And tomorrow?");
      composer.send();
    };
    return <Button label={part.output.sky} onPress={ask} />;
  }
  await show({ partTypes: { "tool-weather": Weather } });
  agent.stream([calls("weather", {})]);
  await screen.findByRole("button", { name: "Weather, Running…" });
  agent.stream([calls("weather", {}), returns("weather", { sky: "Sunny" })]);
  await press("Sunny");
  expect(screen.queryByText("Weather")).toBeNull();
  expect((await heard("dm:send")).content).toBe("And tomorrow?");
  reported.mockRestore();
});

test("an approver sees the input beside the app's renderer, and learns of a refusal", async () => {
  server.intercept = (type) =>
    type === "answer:decide" ? { error: { code: "conflict", retryable: false } } : undefined;
  await show({ partTypes: { "tool-refund": () => <Text>A refund</Text> } });
  agent.store([calls("refund", { euros: 20 }), asksApproval("refund")], waitingFor("ana"));
  await screen.findByText("A refund");
  await screen.findByText(/"euros": 20/);
  await press("Deny");
  expect(await heard("answer:decide")).toMatchObject({ approval_id: "a", approved: false });
  await screen.findByText("Something changed in the meantime.");
});

test("a stored result is fetched when its call is opened, and again after a failure", async () => {
  await show();
  const load = jest.spyOn(client.answers, "load").mockRejectedValue(new Error("offline"));
  const attachments = [{ key: "k", name: "part.json", content_type: "application/json", size_bytes: 9 }];
  agent.store([calls("search", {}), { ...returns("search"), attachment: 0 }], {}, { attachments });
  await screen.findByText("Search");
  expect(load).not.toHaveBeenCalled();
  await press("Search, Done");
  await press("Try again");
  expect(load).toHaveBeenCalledTimes(2);
});

test("an app's card can replace the built-in request for approval", async () => {
  const Card = ({ approval }) => approval?.canDecide && <Button label="Pay" onPress={() => approval.decide(true)} />;
  await show({ chatLayout: "assistant", partTypes: { "tool-refund": Object.assign(Card, { handlesApproval: true }) } });
  agent.store([calls("refund", { euros: 20 }), asksApproval("refund")], waitingFor("ana"));
  await press("Pay");
  expect(await heard("answer:decide")).toMatchObject({ approval_id: "a", approved: true });
  expect(screen.queryByText(/"euros": 20/)).toBeNull();
});
