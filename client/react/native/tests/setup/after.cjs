// A real network, limited to this machine: Expo's libraries must not reach Expo's servers from a test.

// Node's own WebSocket cannot drop a connection without closing it, as a phone does when it goes offline.
const WebSocket = require("ws");

function local(url) {
  if (!/^(http|ws):\/\/127\.0\.0\.1:\d+(\/|$)/.test(String(url))) throw new Error(`a test may not contact ${url}`);
  return String(url);
}

globalThis.fetch = async (url, init) => globalThis.nodeFetch(local(url), init);
globalThis.WebSocket = class extends WebSocket {
  constructor(url, protocols) {
    super(local(url), protocols);
  }
};
