// Ana sends a file from a web page, and Bruno downloads all that she has sent him. Prints how many files that is.
//
//   node files.mjs ROUTER PAGE_ORIGIN BUCKET_ORIGIN
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";

const [router, page, bucket] = process.argv.slice(2);
// Larger than one of SeaweedFS's chunks.
const FILE = Buffer.alloc(5_000_000, "Flour, eggs, milk\n");

/** Sends a request, with the CORS checks that a browser would make. */
async function request(url, { method = "GET", headers = {}, body } = {}, retries = 5) {
  const preflight = await fetch(url, {
    method: "OPTIONS",
    headers: {
      origin: page,
      "access-control-request-method": method,
      "access-control-request-headers": "content-type",
    },
  });
  assert.equal(preflight.headers.get("access-control-allow-origin"), page, `CORS refuses ${method} ${url}`);
  const response = await fetch(url, { method, headers: { ...headers, origin: page }, body });
  // SeaweedFS is slow just after its start.
  if (response.status === 503 && retries > 0) return request(url, { method, headers, body }, retries - 1);
  if (!response.ok) assert.fail(`${method} ${url}: ${response.status} ${await response.text()}`);
  assert.equal(response.headers.get("access-control-allow-origin"), page, `CORS hides ${method} ${url}`);
  return response;
}

async function api(user, path, body) {
  const headers = { "content-type": "application/json", ...(user && { authorization: `Bearer ${user.token}` }) };
  const method = body ? "POST" : "GET";
  return (await request(`${router}/v1/${path}`, { method, headers, body: JSON.stringify(body) })).json();
}

const ana = await api(null, "dev/login", { name: "ana" });
const bruno = await api(null, "dev/login", { name: "bruno" });

const filename = "shopping list.txt";
const upload = await api(ana, "attachments", { filename, content_type: "text/plain", size_bytes: FILE.length });
assert.equal(new URL(upload.upload_url).origin, bucket);
await request(upload.upload_url, { method: "PUT", headers: upload.headers, body: FILE });
const file = await api(ana, `attachments/${upload.attachment_id}/complete`, { filename, ticket: upload.ticket });
const { message } = await api(ana, `users/${bruno.user.user_id}/messages`, {
  temp_id: randomUUID(),
  attachments: [file],
});

for (let seq = 1; seq <= message.seq; seq++) {
  const { url } = await api(bruno, `conversations/${message.conversation_id}/messages/${seq}/attachments/0`);
  assert.equal(new URL(url).origin, bucket);
  assert.ok(FILE.equals(Buffer.from(await (await request(url)).arrayBuffer())), `file ${seq} has changed`);
  assert.equal((await fetch(url.split("?")[0])).status, 403, "a link works without its signature");
}
console.log(String(message.seq));
