// React DOM, the compiled hooks and a real client, on the client's scripted server.

import assert from "node:assert/strict";

import { JSDOM } from "jsdom";
import { StrictMode, createElement as h } from "react";
import { flushSync } from "react-dom";
import { createRoot } from "react-dom/client";
import { ClientProvider } from "tertulia-react";

export * from "../../../typescript/tests/support/app.mjs";
export * from "../../../typescript/tests/support/events.mjs";
export { until } from "../../../typescript/tests/support/server.mjs";

globalThis.window = new JSDOM().window;

/** Creates a React root. The test fails if React warns. */
export function screen(t) {
  const warnings = t.mock.method(console, "error");
  const element = window.document.createElement("div");
  const root = createRoot(element);
  t.after(() => {
    root.unmount();
    assert.equal(warnings.mock.callCount(), 0);
  });
  return { element, render: (tree) => flushSync(() => root.render(tree)) };
}

export const strictly = (client, ...children) => h(StrictMode, null, h(ClientProvider, { client }, ...children));

/** Runs a hook in StrictMode. `now` is its result, once React has rendered what is due. */
export function hook(t, client, useIt, first) {
  const { render } = screen(t);
  let result;
  function Probe({ value }) {
    result = useIt(value);
  }
  const give = (value) => render(strictly(client, h(Probe, { value })));
  give(first);
  return {
    give,
    unmount: () => render(null),
    get now() {
      flushSync();
      return result;
    },
  };
}
