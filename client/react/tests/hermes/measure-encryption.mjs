// Times the phones' encryption in Hermes, against a cluster without rate limits:
//
//   node measure-encryption.mjs ROUTER_URL [javascript]     the default engine is the native one
//
// Each time includes the cluster's responses, and SQLite and the native engine behind pipes.

import { Phone } from "./encrypting-phone.mjs";
import { account, device } from "./people.mjs";

const [DEVICES, MESSAGES] = [30, 50];
const module = process.argv[3] === "javascript" ? "missing" : "sound";
const texts = Array.from({ length: MESSAGES }, (_, number) => `Message ${number}: ${"lorem ipsum ".repeat(8)}`);
const accounts = await Promise.all(Array.from({ length: DEVICES }, () => account("member")));
const others = [];
for (const it of accounts) others.push(await device(it));

async function measure(name, work, count = 1) {
  const startMs = performance.now();
  await work();
  console.log(`${name}: ${((performance.now() - startMs) / count).toFixed(1)} ms`);
}

const phone = new Phone(await account("ana"));
await phone.restart({ module });
await measure("publish a new device", () => phone.step("connect"));
const group = async (members) =>
  (await others[0].client.groups.create("Measured", [phone.account.userId, ...members])).id;
const large = await group(accounts.slice(1).map((it) => it.userId));
const [encrypted, plain] = [await group([]), await group([])];
await phone.step("send", encrypted, ["Hello"]);
await measure("send a message, encrypted", () => phone.step("send", encrypted, texts), MESSAGES);
await measure("send a message, plain", () => phone.step("send", plain, texts, { isEncrypted: false }), MESSAGES);
await phone.step("read", encrypted, MESSAGES);
await phone.step("send", large, []);
await measure(`first message to ${DEVICES} devices`, () => phone.step("send", large, ["Hello"]));
await phone.step("stop");
for (const [kind, id] of Object.entries({ encrypted, plain })) {
  await phone.restart({ module, hasNetwork: false });
  await measure(`show ${MESSAGES} stored, ${kind}`, () => phone.step("read", id, MESSAGES));
}
phone.close();
await Promise.all(others.map((it) => it.close()));
