// Times the phones' encryption in Hermes, against a cluster without rate limits: node measure-encryption.mjs ROUTER_URL
//
// Each time includes the cluster's responses, and SQLite and the native engine behind pipes.

import { Phone } from "./encrypting-phone.mjs";
import { account, device } from "./people.mjs";

const [DEVICES, MESSAGES] = [30, 50];
const texts = Array.from({ length: MESSAGES }, (_, number) => `Message ${number}: ${"lorem ipsum ".repeat(8)}`);
const accounts = await Promise.all(Array.from({ length: DEVICES }, () => account("member")));
const others = [];
for (const it of accounts) others.push(await device(it));

async function timed(work, count = 1) {
  const startMs = performance.now();
  await work();
  return Number(((performance.now() - startMs) / count).toFixed(1));
}

const times = {};
for (const [name, module] of [
  ["native", "sound"],
  ["JavaScript", "missing"],
]) {
  const phone = new Phone(await account("ana"));
  await phone.restart({ module });
  const ms = (times[name] = { "publish a new device": await timed(() => phone.step("connect")) });
  const group = async (members) => (await others[0].client.groups.create(name, [phone.account.userId, ...members])).id;
  const [large, encrypted, plain] = [
    await group(accounts.slice(1).map((it) => it.userId)),
    await group([]),
    await group([]),
  ];
  await phone.step("send", large, []);
  ms[`first message to ${DEVICES} devices`] = await timed(() => phone.step("send", large, ["Hello"]));
  await phone.step("send", encrypted, ["Hello"]);
  ms["send an encrypted message"] = await timed(() => phone.step("send", encrypted, texts), MESSAGES);
  ms["send a plain message"] = await timed(() => phone.step("send", plain, texts, { isEncrypted: false }), MESSAGES);
  await phone.step("read", encrypted, MESSAGES);
  await phone.step("stop");
  for (const [kind, id] of Object.entries({ encrypted, plain })) {
    await phone.restart({ module, hasNetwork: false });
    ms[`open ${MESSAGES} stored ${kind} messages`] = await timed(() => phone.step("read", id, MESSAGES));
  }
  phone.close();
}
console.log("milliseconds:", times);
await Promise.all(others.map((it) => it.close()));
