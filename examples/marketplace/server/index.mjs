// The marketplace's API, its web page and the app's web export. The sign-in takes any name: it is only for trying out.

import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { basename, extname } from "node:path";
import { json } from "node:stream/consumers";

import { routes } from "./chat.mjs";
import { ITEMS, PICTURES, PORT, refuse } from "./shop.mjs";

/** @type {Record<string, string>} */
const TYPES = { ".html": "text/html", ".js": "text/javascript", ".css": "text/css", ".wasm": "application/wasm" };
const exported = (/** @type {string} */ path) => readFile(new URL(`../dist${path}`, import.meta.url));

/**
 * @param {import("node:http").IncomingMessage} request
 * @returns {Promise<[string, string | Buffer]>} a content type and a body
 */
async function answer(request) {
  const { pathname } = new URL(request.url ?? "", "http://shop");
  if (pathname === "/api/items") return ["application/json", JSON.stringify(ITEMS)];
  if (pathname.startsWith("/api/chat/")) {
    const user = /^Bearer ([a-z\d]{1,32})$/.exec(request.headers.authorization ?? "")?.[1] ?? refuse("unauthorized");
    const route = Object.hasOwn(routes, basename(pathname)) ? routes[basename(pathname)] : refuse("not_found");
    return ["application/json", JSON.stringify(await route(user, await json(request)))];
  }
  if (pathname.startsWith("/pictures/")) {
    const shapes = PICTURES[basename(pathname, ".svg")] ?? refuse("not_found");
    return ["image/svg+xml", `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 96 96">${shapes}</svg>`];
  }
  if (pathname === "/web") {
    const page = await readFile(new URL("../web.html", import.meta.url), "utf8");
    return ["text/html", page.replace("http://127.0.0.1:8001", new URL(process.env.TERTULIA_URL ?? "").origin)];
  }
  const path = extname(pathname) ? pathname : "/index.html";
  return [TYPES[extname(path)] ?? "application/octet-stream", await exported(path)];
}

createServer((request, response) =>
  answer(request).then(
    ([type, body]) => response.writeHead(200, { "content-type": type }).end(body),
    ({ code }) => response.writeHead(400, { "content-type": "application/json" }).end(JSON.stringify({ code })),
  ),
).listen(PORT, process.env.HOST ?? "127.0.0.1", () => console.log(`listening on port ${PORT}`));
