// Keeps each user's recovery secrets, for docs/build/encryption.md. Like the development sign-in, it believes any user id:
// your own back end must take the user from its sign-in. Whoever runs it can read the users' messages.
//
//   node server.mjs FOLDER

import { createHash, randomBytes } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";

/** `GET /chat-secrets/USER` answers with the secrets in base64, the newest first. `POST` adds a new one. */
export function secretsServer(/** @type {string} */ folder) {
  mkdirSync(folder, { recursive: true });
  // It is synchronous, so that two first devices get the same secret.
  return createServer(({ method, url = "" }, response) => {
    response.setHeader("access-control-allow-origin", "*").setHeader("cache-control", "no-store");
    if (!url.startsWith("/chat-secrets/")) return void response.writeHead(404).end();
    const file = join(folder, `${createHash("sha256").update(url).digest("hex")}.json`);
    /** @type {string[]} */
    const secrets = existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : [];
    if (secrets.length === 0 || method === "POST") {
      secrets.unshift(randomBytes(32).toString("base64"));
      writeFileSync(`${file}.new`, JSON.stringify(secrets), { mode: 0o600, flush: true });
      renameSync(`${file}.new`, file);
    }
    response.writeHead(200, { "content-type": "application/json" }).end(JSON.stringify(secrets));
  });
}

if (process.argv[1] === import.meta.filename)
  secretsServer(process.argv[2] ?? "secrets").listen(3001, process.env.HOST ?? "127.0.0.1");
