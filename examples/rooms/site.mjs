// Stands in for the app's web framework and sign-in: node examples/rooms/site.mjs live|tasks|club
//
// It serves the example's page, and its `routes` as JSON. Whoever adds `?user=ana` to an address is Ana.

import { readFile } from "node:fs/promises";
import { createServer } from "node:http";

import { PEOPLE } from "./data.mjs";

const [example, { PORT = 3000, TERTULIA_URL = "" }] = [process.argv[2], process.env];
const { routes } = await import(`./${example}.mjs`);
const read = (/** @type {string} */ name) => readFile(new URL(name, import.meta.url), "utf8");

async function answer(/** @type {URL} */ { pathname, searchParams }) {
  if (pathname === "/site.css") return { type: "text/css", body: await read("site.css") };
  if (pathname === "/")
    return {
      type: "text/html",
      body: (await read(`${example}.html`)).replace("https://chat.example.org", TERTULIA_URL),
    };
  const user = PEOPLE.find((it) => it.user_id === searchParams.get("user"));
  return { type: "application/json", body: JSON.stringify(await routes[pathname](user)) };
}

createServer((request, response) =>
  answer(new URL(request.url ?? "/", "http://site")).then(
    ({ type, body }) => response.writeHead(200, { "content-type": `${type}; charset=utf-8` }).end(body),
    (error) => response.writeHead(400, { "content-type": "text/plain" }).end(String(error)),
  ),
).listen(Number(PORT), "127.0.0.1", () => console.log(`http://127.0.0.1:${PORT}`));
