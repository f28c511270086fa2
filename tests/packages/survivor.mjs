// A client that stays open while its server is lost and restored. It keeps the number of messages that it shows in a file.
//
//   node survivor.mjs URL TOKEN FILE
import { writeFileSync } from "node:fs";

import { Client } from "../../client/typescript/src/index.js";

const [url, token, file] = process.argv.slice(2);
const client = await Client.open({ url, userId: "42", token: () => token, platform: "bot", version: "1" });
const isOnline = new Promise((resolve) => client.on("connection", (state) => state === "online" && resolve()));
client.start();
await isOnline;

const conversation = client.direct("bruno@example.org");
client.show(conversation);
process.on("SIGUSR2", () => client.send(conversation, "Still here"));
setInterval(() => {
  const stored = client.timeline(conversation).filter((item) => item.type === "message" && item.event);
  writeFileSync(file, String(stored.length));
}, 200);
