// Released versions of the client receive pushes that they do not know.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { WebSocket } from "ws";

import { directConversationId } from "../src/index.js";
import { ANA, BRUNO } from "./support/events.mjs";
import { Server, isOnline, textsOf, until } from "./support/server.mjs";

const ID = directConversationId(ANA, BRUNO);

for (const version of ["0.1.0", "0.2.0"]) {
  test(`${version} ignores signals and deltas, and shows the committed message`, async (t) => {
    const folder = mkdtempSync(join(tmpdir(), "tertulia-released-"));
    t.after(() => rmSync(folder, { recursive: true }));
    const archive = new URL(`../../../tests/releases/${version}/tertulia-client-${version}.tgz`, import.meta.url);
    execFileSync("tar", ["-xzf", fileURLToPath(archive), "-C", folder]);
    const { Client } = await import(join(folder, "package/src/index.js"));

    const server = await new Server().listen();
    t.after(() => server.stop());
    const options = { url: server.url, userId: ANA, token: () => ANA, platform: "bot", version, WebSocket };
    const [ana, bruno] = [await Client.open(options), await server.client(t, BRUNO)];
    t.after(() => ana.stop());
    for (const client of [ana, bruno]) {
      client.start();
      await isOnline(client);
    }

    const from = { conversation_id: ID, sender_id: BRUNO };
    server.push(ANA, "signal", { ...from, name: "event", data: { event: {}, message: {} } });
    server.push(ANA, "stream:delta", { ...from, temp_id: "t", offset: 0, text: "ho", expires_in_ms: 15_000 });
    await bruno.send(bruno.direct(ANA), "hola", { tempId: "t" });
    await until("it arrives", () => textsOf(ana, ID).length > 0);
    assert.deepEqual([textsOf(ana, ID), server.heardOf("hello").length], [["hola"], 2]);
  });
}
