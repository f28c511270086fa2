// The back end of examples/marketplace, with its README's scopes and `[profiles]`.
// tests/cluster/tests/clients/backend.rs runs this file.

import assert from "node:assert/strict";
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";

test("a buyer can change neither his name nor an accepted offer", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "tertulia-marketplace-"));
  t.after(() => rmSync(folder, { recursive: true }));
  cpSync(new URL("../../../examples/marketplace/server", import.meta.url), folder, { recursive: true });
  mkdirSync(join(folder, "node_modules"));
  symlinkSync(new URL("..", import.meta.url), join(folder, "node_modules/tertulia-backend"));
  const { routes } = await import(join(folder, "chat.mjs"));
  const headers = { authorization: `Bearer ${await routes.token("bruno")}`, "content-type": "application/json" };
  const ask = async (method, path, body) =>
    (await fetch(`${process.env.TERTULIA_URL}/v1${path}`, { method, headers, body: JSON.stringify(body) })).json();

  const chat = await routes.open("bruno", { item: "lamp" });
  const offer = await routes.offer("bruno", { chat, amount: 95 });
  await routes.answer("ana", { chat, offer, state: "accepted" });
  const path = `/conversations/${chat}`;
  assert.equal((await ask("PUT", `${path}/messages/${offer}`, { temp_id: "e", content: "1 €" })).code, "forbidden");
  assert.equal((await ask("DELETE", `${path}/messages/${offer}?temp_id=d`)).code, "forbidden");
  assert.equal((await ask("PATCH", "/profile", { name: "Support" })).code, "forbidden");
  assert.equal((await ask("GET", "/profile")).name, "Bruno");
  assert.match((await ask("GET", path)).settings.picture_url, /lamp.svg$/);
});
