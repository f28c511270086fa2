// Stands in for npm's registry on port 4873, with trusted publishing. Like the real one, it refuses a version twice.
//
//   node npm-registry.mjs [PACKAGE]    the first upload of this package fails
import { createServer } from "node:http";
import { json } from "node:stream/consumers";

const ID_TOKEN = ["{}", "{}", "signature"].map((part) => Buffer.from(part).toString("base64url")).join(".");
const failing = new Set(process.argv.slice(2));
/** Packages and their tarballs, by path. */
const published = new Map();

async function publish(request, name) {
  const { _attachments: files, ...upload } = await json(request);
  if (request.headers.authorization !== "Bearer trusted") return [401, { error: "not authorised" }];
  if (published.has(name)) return [403, { error: "cannot publish over a published version" }];
  if (failing.delete(name)) return [400, { error: "the first upload fails" }];
  published.set(name, upload);
  for (const [file, { data }] of Object.entries(files)) published.set(`${name}/-/${file}`, Buffer.from(data, "base64"));
  return [201, {}];
}

function answer(request) {
  const path = request.url.slice(1);
  if (path.startsWith("-/id-token")) return [200, { value: ID_TOKEN }];
  if (path.startsWith("-/npm/v1/oidc/token/exchange/"))
    return request.headers.authorization === `Bearer ${ID_TOKEN}` ? [201, { token: "trusted" }] : [401, {}];
  if (request.method === "PUT") return publish(request, path);
  return published.has(path) ? [200, published.get(path)] : [404, {}];
}

createServer(async (request, response) => {
  const [status, body] = await answer(request);
  if (Buffer.isBuffer(body)) response.writeHead(status).end(body);
  else response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
}).listen(4873, "127.0.0.1");
