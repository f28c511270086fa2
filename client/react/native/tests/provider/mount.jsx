import { expect } from "@jest/globals";
import { render, waitFor } from "@testing-library/react-native";
import { StrictMode, act, useEffect, useState } from "react";
import { useClient } from "tertulia-react";
import {
  TertuliaProvider,
  useChatStatus,
  useNative,
  useNotificationTap,
  usePush,
  useSignOut,
  useVisibleChat,
} from "tertulia-react-native";

/** Renders a change synchronously. Testing Library's `act` also waits for promises, which hides the states in between. */
function renderNow(change) {
  const before = globalThis.IS_REACT_ACT_ENVIRONMENT;
  globalThis.IS_REACT_ACT_ENVIRONMENT = true;
  try {
    act(change);
  } finally {
    globalThis.IS_REACT_ACT_ENVIRONMENT = before;
  }
}

/** Renders a provider in strict mode. The result has what the hooks below it last returned. */
export async function mount(props) {
  const app = { taps: [], errors: [] };
  function Probe({ visible = null }) {
    const values = { client: useClient(), native: useNative(), push: usePush(), signOut: useSignOut() };
    const [[instance], status] = [useState({}), useChatStatus()];
    useEffect(() => void Object.assign(app, values, { instance, status }));
    useNotificationTap((tap) => app.taps.push(tap));
    useVisibleChat(visible);
    return null;
  }
  const tree = ({ visible, ...changes }) => (
    <StrictMode>
      <TertuliaProvider onError={(error) => app.errors.push(error)} {...props} {...changes}>
        <Probe visible={visible} />
      </TertuliaProvider>
    </StrictMode>
  );
  let show;
  function Root() {
    const [shown, setShown] = useState(() => tree({}));
    useEffect(() => void (show = (next) => renderNow(() => setShown(next))), []);
    return shown;
  }
  await render(<Root />);
  await waitFor(() => expect(Boolean(app.client)).toBe(true));
  return Object.assign(app, { unmount: () => show(null), update: (changes) => show(tree(changes)) });
}

export const becomes = (read, value) => waitFor(async () => expect(await read()).toEqual(value));

export const textsOf = (client, conversation) =>
  client
    .timeline(conversation)
    .filter((it) => it.type === "message")
    .map((it) => it.text);
