// Stands in for npm's registry on port 4873. Like the real one, it refuses a version twice. It fails the first upload of
// tertulia-react.
import { createServer } from "node:http";
import { json } from "node:stream/consumers";

const published = new Map();
let hasFailed = false;

async function answer(request) {
  const name = request.url.slice(1);
  if (request.method === "GET") return published.has(name) ? [200, published.get(name)] : [404, {}];
  const upload = await json(request);
  if (published.has(name)) return [403, { error: "cannot publish over a published version" }];
  if (name === "tertulia-react" && !hasFailed) {
    hasFailed = true;
    return [400, { error: "the first upload fails" }];
  }
  published.set(name, { ...upload, _attachments: undefined });
  return [201, {}];
}

createServer(async (request, response) => {
  const [status, body] = await answer(request);
  response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
}).listen(4873, "127.0.0.1");
