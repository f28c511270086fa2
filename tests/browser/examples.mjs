// The manual's examples of signals and streams, on the TypeScript client in Chromium. app.test.mjs runs this.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

import { launch } from "./support/chromium.mjs";
import { URL_OF_ROUTER, User, openPage } from "./support/stage.mjs";

/** The peers meet at this machine's own addresses, without STUN or multicast DNS. */
const LOCAL_CALLS = ["--allow-loopback-in-peer-connection", "--disable-features=WebRtcHideLocalIpsWithMdns"];

const fileOf = (path) => fileURLToPath(new URL(`../../${path}`, import.meta.url));

/** The page's one JavaScript block that contains the text. */
function example(path, containing) {
  const blocks = readFileSync(fileOf(path), "utf8").match(/(?<=```js\n).*?(?=```)/gs);
  const found = blocks.filter((block) => block.includes(containing));
  assert.equal(found.length, 1);
  return found[0];
}

const run = (page, ...code) => page.evaluate(`(async () => {${code.join("\n")}})()`);
const until = (page, condition) => page.waitForFunction(condition, null, { polling: 50 });

/** A page with the globals `client` and `conversation`. */
async function device(browser, user, peer) {
  // Chromium offers all local addresses only to a page that may record.
  const page = await openPage(browser, null, { bypassCSP: true, permissions: ["microphone"] });
  await page.route("**/client/typescript/src/**", (route) =>
    route.fulfill({ path: fileOf(new URL(route.request().url()).pathname.slice(1)) }),
  );
  await page.evaluate(
    async ([url, userId, token, peerId]) => {
      const { Client } = await import("/client/typescript/src/index.js");
      const client = await Client.open({ url, userId, token: async () => token, platform: "web", version: "1" });
      Object.assign(globalThis, { client, conversation: client.direct(peerId) });
      client.start();
      client.show(globalThis.conversation);
    },
    [URL_OF_ROUTER, user.id, user.account.token, peer.id],
  );
  await until(page, "client.state === 'online' && conversation.newestNo === 1");
  return page;
}

async function call(caller, callee, tablet) {
  for (const page of [caller, tablet, callee]) {
    await run(
      page,
      `Object.assign(window, { callId: 7, peer: new RTCPeerConnection(), stopRinging: () => (window.isQuiet = true) });
      peer.addTrack(new AudioContext().createMediaStreamDestination().stream.getTracks()[0]);
      client.on("signal", ({ name }) => (window.hasEnded ||= name === "call.end"));`,
      example("docs/build/bots.md", "call.offer"),
      "window.send = send",
    );
  }
  await run(callee, "await send('call.accept')");
  for (const page of [caller, callee]) await until(page, "peer.connectionState === 'connected'");
  await run(caller, "await send('call.end')");
  await until(callee, "peer.connectionState === 'closed'");
  await until(tablet, "window.hasEnded");
  assert.deepEqual(await tablet.evaluate("[isQuiet, peer.remoteDescription]"), [true, null]);
}

async function stream(writer, reader) {
  const chunks = `const chunks = (async function* () {
    yield "Be";
    yield await new Promise((resolve) => (window.goOn = resolve));
  })();`;
  const code = example("docs/build/typescript.md", "streams.write");
  const [last] = await Promise.all([
    run(writer, chunks, code, "return JSON.stringify(items.at(-1))"),
    until(reader, "client.streams.in(conversation).length === 1").then(() => run(writer, "goOn('cause')")),
  ]);
  assert.match(last, /"Because"/);
  await until(reader, "conversation.log.events.at(-1).content === 'Because'");
}

async function locate(walker, watcher) {
  const app = "const currentPosition = () => ({ lat: 40.4 }), map = { showFor: (...all) => (window.shown = all) };";
  for (const page of [walker, watcher]) await run(page, app, example("docs/build/bots.md", "currentPosition"));
  const shown = await until(watcher, "window.shown");
  assert.deepEqual(await shown.jsonValue(), [10_000, await walker.evaluate("client.userId"), { lat: 40.4 }]);
}

test("the examples connect a call, stream a message and share a position", { timeout: 240_000 }, async (context) => {
  const browser = await launch(LOCAL_CALLS);
  context.after(() => browser.close());
  const [ana, bruno] = [await User.named("Ana"), await User.named("Bruno")];
  const backEnd = Object.assign(new User(), { account: { token: process.env.TERTULIA_API_KEY } });
  await backEnd.call("PUT", `/v1/app/direct/${ana.id}/${bruno.id}`, {});
  await backEnd.call("PATCH", `/v1/app/users/${ana.id}`, { bot: true });
  await ana.write(bruno, "Calling");
  const [hers, his] = [await device(browser, ana, bruno), await device(browser, bruno, ana)];
  const tablet = await device(browser, bruno, ana);

  await call(hers, his, tablet);
  await stream(hers, his);
  await locate(hers, his);
  assert.deepEqual([...hers.errors, ...his.errors, ...tablet.errors], []);
});
