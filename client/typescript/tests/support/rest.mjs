// The scripted server with the REST routes for files and devices, and a bucket, on a loopback socket.

import { once } from "node:events";
import { mkdtempSync, readFileSync, readdirSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";

import { files } from "../../src/files/index.js";
import { nodeFiles } from "../../src/files/node.js";
import { memoryStorage } from "../../src/index.js";
import { push } from "../../src/push/index.js";
import { DIRECT, stage } from "./app.mjs";
import { ANA, ME } from "./events.mjs";
import { until } from "./server.mjs";

export const problem = (status, code, more) => [
  status,
  { code, detail: `refused as ${code}`, retryable: status >= 429, ...more },
];
export const never = () => new Promise(() => {});
export const photo = (content, more) => ({
  source: Buffer.from(content),
  name: "photo.jpg",
  content_type: "image/jpeg",
  ...more,
});
export const read = (uri) => readFileSync(new URL(uri), "utf8");

export function temporaryFolder() {
  const folder = mkdtempSync(join(tmpdir(), "tertulia files ñ#"));
  process.setMaxListeners(0).on("exit", () => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

const STEPS = {
  announce: /^POST \/v1\/attachments$/,
  put: /^PUT \/bucket\/(.+)/,
  complete: /^POST \/v1\/attachments\/(.+)\/complete$/,
  link: /^GET \/v1\/conversations\/(.+)\/messages\/(\d+)\/attachments\/(\d+)$/,
  get: /^GET \/bucket\/(.+)/,
  register: /^POST \/v1\/devices\/register$/,
  remove: /^DELETE \/v1\/devices\/(.+)/,
  other: /./,
};

export async function restStage(t) {
  // Make the retry delays zero.
  t.mock.method(Math, "random", () => 0);
  const base = await stage(t);
  const { server } = base;
  const [announced, bucket, devices, calls] = [new Map(), new Map(), new Map(), []];
  /** `faults[step](answer, call)` returns `[status, body]` in place of `answer()`. */
  const faults = {};
  const attachmentOf = (key, name = "photo.jpg") => ({
    ...{ key, name, content_type: "image/jpeg" },
    size_bytes: bucket.get(key).length,
  });
  const routes = {
    announce({ body }) {
      const id = `A${announced.size + 1}`;
      const headers = { "content-type": body.content_type, "content-length": String(body.size_bytes) };
      announced.set(id, headers);
      return [201, { attachment_id: id, upload_url: `${url}/bucket/${id}`, headers, ticket: `ticket ${id}` }];
    },
    put({ body, headers }, id) {
      const isSigned = Object.entries(announced.get(id)).every(([name, value]) => headers[name] === value);
      if (!isSigned || headers.authorization) return [403];
      bucket.set(id, body);
      return [200];
    },
    complete: ({ body }, id) =>
      bucket.has(id) && body.ticket === `ticket ${id}`
        ? [200, attachmentOf(id, body.filename)]
        : problem(404, "not_found"),
    link(_, id, seq, index) {
      const { key } = server.conversations.get(id).events[seq - 1].attachments[index];
      return [200, { url: `${url}/bucket/${key}?signature=${calls.length}` }];
    },
    get: (_, key) => (bucket.has(key) ? [200, bucket.get(key)] : [404]),
    register({ body }) {
      devices.set(`D-${body.token}`, body);
      return [200, { device_id: `D-${body.token}` }];
    },
    remove: (_, id) => (devices.delete(id), [204]),
    other: () => [204],
  };
  const http = createServer(async (request, response) => {
    const line = `${request.method} ${request.url.split("?")[0]}`;
    const [step, pattern] = Object.entries(STEPS).find(([, it]) => it.test(line));
    const raw = await text(request).catch(() => null);
    if (raw === null) return;
    const { headers } = request;
    const call = { step, line, headers, body: headers["content-type"] === "application/json" ? JSON.parse(raw) : raw };
    calls.push(call);
    response.on("close", () => (call.isClosed = true));
    const answer = () => routes[step](call, ...pattern.exec(line).slice(1));
    const [status, body = ""] = await (faults[step]?.(answer, call) ?? answer());
    response.writeHead(status).end(typeof body === "string" ? body : JSON.stringify(body));
  });
  // Closing an idle connection could race with its next request.
  http.keepAliveTimeout = 0;
  await once(http.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${http.address().port}`;
  t.after(() => http.close().closeAllConnections());

  const [folder, entries] = [temporaryFolder(), new Map()];
  const chat = server.conversation(DIRECT, [ME, ANA]);
  const commit = (fields) => server.commit(chat, ANA, fields);
  const open = ({ store, maxBytes, stallMs, ...options } = {}) =>
    base.open({
      storage: memoryStorage(entries),
      fetch: (address, init) => fetch(address.replace(server.url, url), init),
      files: files({ store: { ...nodeFiles(folder), ...store }, maxBytes, stallMs }),
      push: push(),
      ...options,
    });
  const steps = () => calls.map((it) => it.step);
  return {
    ...{ ...base, url, bucket, devices, calls, faults, folder, entries, chat, commit, open, steps },
    online: async (options) => base.connect(await open(options)),
    stored: () => JSON.stringify([...entries]),
    names: () => readdirSync(folder),
    reached: (step) => until(step, () => steps().includes(step)),
    failOnce(step, fault) {
      faults[step] = (...values) => (delete faults[step], fault(...values));
    },
    /** Each message's text, or the content of its files. */
    sent: () => chat.events.map((it) => it.attachments?.map(({ key }) => bucket.get(key)) ?? it.content),
    /** Ana sends a photo. */
    async receive(client, content, fields) {
      const key = `K${bucket.size}`;
      bucket.set(key, content);
      const { id } = commit({ attachments: [attachmentOf(key)], ...fields });
      await until("the photo", () => client.conversation(DIRECT)?.log.find(id));
      return client.conversation(DIRECT).log.find(id);
    },
  };
}
