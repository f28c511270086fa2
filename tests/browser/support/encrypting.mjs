// Serves a small encrypting app from an origin of its own, for tests/cluster/tests/encryption/web.rs. It prints the
// origin, and ends when its input is closed.

import { readFile } from "node:fs/promises";
import { createServer } from "node:http";

const CLIENTS = new URL("../../../client/", import.meta.url);
/** The app starts with the manual's example. */
const [, SETUP] = /```js\n(.*?)```/s.exec(await readFile(new URL("../docs/build/encryption.md", CLIENTS), "utf8"));

const PAGE = `<!doctype html>
<link rel="icon" href="data:,">
<script type="importmap">{ "imports": {
  "tertulia-client": "/typescript/src/index.js", "tertulia-web-encryption": "/web-encryption/src/index.js"
} }</script>
<script type="module">
  const { url, userId, token } = Object.fromEntries(new URLSearchParams(location.search));
  ${SETUP}
  const messages = () => (client.shown ? client.timeline(client.shown) : []).filter((it) => it.type === "message");
  const line = (it) => (it.decryptState === "decrypted" && it.event ? it.text : "(" + it.decryptState + ")");
  client.on("change", () => (document.body.textContent = messages().map(line).join("|")));
  encryption.on("error", (error) => console.error(error));
  Object.assign(window, { client, encryption, messages });
</script>`;

const server = createServer(async (request, response) => {
  const { pathname } = new URL(request.url, "http://localhost");
  if (pathname === "/") return response.setHeader("content-type", "text/html").end(PAGE);
  const isServed = /^\/(typescript|web-encryption)\/(src|dist)\//.test(pathname);
  const file = isServed && (await readFile(new URL(`.${pathname}`, CLIENTS)).catch(() => null));
  if (!file) return response.writeHead(404).end();
  response.setHeader("content-type", pathname.endsWith(".js") ? "text/javascript" : "application/wasm").end(file);
});
server.listen(0, "127.0.0.1", () => console.log(`http://127.0.0.1:${server.address().port}`));
process.stdin.on("end", () => process.exit()).resume();
