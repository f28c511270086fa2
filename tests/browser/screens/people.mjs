// The chat page's sample people, as clients in Node, and what they have written to Ana.

import { readFileSync } from "node:fs";

import { files, memoryFiles } from "../../../client/typescript/src/files/index.js";
import { Client } from "../../../client/typescript/src/index.js";
import { until as untilSoon } from "../../../client/typescript/tests/support/server.mjs";
import { Encryption } from "../../../client/web-encryption/src/index.js";
import { Profile } from "../../../client/web-encryption/tests/support/store.mjs";
import { URL_OF_ROUTER, User } from "../support/stage.mjs";
import { ROOT } from "./phone.mjs";

export const until = (find) =>
  untilSoon(String(find), find, Number(process.env.TERTULIA_DEADLINE_MS ?? 60_000)).then(find);

async function connected(user, options) {
  const client = await Client.open({
    url: URL_OF_ROUTER,
    userId: user.id,
    token: () => user.account.token,
    platform: "web",
    version: "1.0.0",
    files: files({ store: memoryFiles() }),
    ...options,
  });
  client.start();
  await until(() => client.state === "online");
  /** Opens a group, or the chat with a person. */
  const open = async (chat) => {
    client.show(chat.account ? client.direct(chat.id) : await until(() => client.conversation(chat.id)));
    return client.shown;
  };
  const event = async (chat, isWanted) => {
    const conversation = await open(chat);
    return until(() => conversation.log.events.find(isWanted));
  };
  /** Sends a message as this person, and marks the chat as read up to it. */
  const say = async (chat, content) => {
    const { data } = await client.send(await open(chat), content);
    const sent = await event(chat, (it) => it.temp_id === data.temp_id);
    if (sent.keeps_unread) {
      client.markRead(sent);
      await client.request("dm:read", { conversation_id: sent.conversation_id, seq: sent.seq });
    }
    return sent;
  };
  return { client, open, event, say };
}

async function person(name) {
  const user = await User.named(name);
  return Object.assign(user, await connected(user));
}

/** A further device of a person, which encrypts all that it writes. */
export async function encryptingDevice(t, user, deviceName) {
  const wasm = readFileSync(`${ROOT}client/web-encryption/dist/vodozemac.wasm`);
  const options = { userId: user.id, alwaysEncrypt: true, deviceName, wasm, store: new Profile().tab() };
  const encryption = await Encryption.open(options);
  const device = await connected(user, { encryption });
  t.after(() => device.client.stop().then(() => encryption.close()));
  await encryption.published();
  const items = (other) => device.client.timeline(device.client.direct(other.id));
  const reads = (other, text) =>
    device.open(other).then(() => until(() => items(other).some((it) => it.text === text)));
  return { ...device, encryption, items, reads };
}

export async function samplePeople() {
  const all = await Promise.all(["Ana", "Lucía", "Omar", "Mei"].map(person));
  const [ana, lucia, omar, mei] = all;
  const group = (owner, name, settings) =>
    owner.client.groups.create(
      name,
      all.filter((it) => it !== owner).map((it) => it.id),
      settings,
    );
  return { ana, lucia, omar, mei, group, stop: () => Promise.all(all.map((it) => it.client.stop())) };
}

/** The chat page's two paintings, as Playwright's file chooser takes them. */
export async function samplePhotos(browser) {
  const page = await browser.newPage();
  await page.route("**/pictures.js", (route) => route.fulfill({ path: `${ROOT}web/chat/samples/pictures.js` }));
  await page.goto(`${URL_OF_ROUTER}/pictures.js`);
  const painted = await page.evaluate(async () => {
    const all = await Promise.all((await import("/pictures.js")).paint());
    return Promise.all(all.map(async (file) => [file.name, new Uint8Array(await file.arrayBuffer())]));
  });
  await page.close();
  return painted.map(([name, bytes]) => ({ name, mimeType: "image/jpeg", buffer: Buffer.from(bytes) }));
}

export const asFile = ({ name, mimeType, buffer }) => ({
  name,
  content_type: mimeType,
  source: buffer,
  width: 1200,
  height: 800,
  placeholder: "3OcRJYB4d3h/iIeHeEh3eIhw+j2w",
});

export async function sampleChats({ ana, lucia, omar, mei, group }, photos) {
  const keep = async (chat, change) => ana.client.keep(await ana.open(chat), change);
  await ana.say(ana, "Boots, map, sun cream");
  const choir = await group(mei, "Tuesday choir");
  for (const text of ["No rehearsal next week", "New scores are in the folder"]) await mei.say(choir, text);
  await keep(choir, { muted_until_ms: Date.now() + 86_400_000 });
  await mei.say(ana, "Do you still have my tent?");
  await ana.say(mei, "Yes! I will bring it on Saturday");
  await lucia.say(ana, { files: [asFile(photos[1])] });
  const question = await lucia.say(ana, "The view from the hut. Shall we stay the night?");
  await ana.say(lucia, { content: "With that sunset? Of course.", reply_to: question.id });
  await lucia.say(ana, {
    content: "Booked 🎉",
    files: [{ name: "Hut booking.pdf", content_type: "application/pdf", source: Buffer.alloc(84_000) }],
  });
  const thanks = await ana.say(lucia, "You are the best");
  await lucia.client.react(await lucia.open(ana), thanks, "❤️");
  lucia.client.markRead(thanks);
  await omar.say(await group(omar, "Book club"), { content: "@Ana it is your turn to choose", mentions: [ana.id] });
  for (const text of ["أهلاً وسهلاً!", "That is “welcome” in Arabic."]) await omar.say(ana, text);

  const weekend = await group(ana, "Weekend in the mountains", { description: "Two days, one lake, no alarm clocks" });
  const plan = await lucia.say(
    weekend,
    "The plan for **Saturday**:\n1. Train at 7:40\n2. Up to the lake\n3. Dinner in the village",
  );
  await mei.say(weekend, { content: "Is there a later train? 😴", thread: plan.id });
  await omar.say(weekend, { content: "At 9:10, but then we miss the morning light.", thread: plan.id });
  const view = await omar.say(weekend, {
    content: "The lake last year, in the morning and at dusk.",
    files: photos.map(asFile),
  });
  for (const it of [lucia, mei]) await it.client.react(await it.open(weekend), view, "😍");
  await mei.say(weekend, "🥾🏔️");
  const last = await ana.say(weekend, { content: "Count me in! @Lucía shall I bring anything?", mentions: [lucia.id] });
  lucia.client.markRead(last);
  await keep(weekend, { pinned: true });
  return { weekend, plan, view };
}

/** Four seconds of a rising sun, as Playwright's file chooser takes it. */
export async function sampleVideo(browser) {
  const page = await browser.newPage();
  const bytes = await page.evaluate(async () => {
    const canvas = Object.assign(document.createElement("canvas"), { width: 480, height: 320 });
    const [paint, recorder] = [canvas.getContext("2d"), new MediaRecorder(canvas.captureStream(15))];
    const recorded = new Promise((resolve) => (recorder.ondataavailable = resolve));
    recorder.start();
    for (let frame = 0; frame < 60; frame++) {
      Object.assign(paint, { fillStyle: "#8ec5e8" }).fillRect(0, 0, 480, 320);
      Object.assign(paint, { fillStyle: "#ffd45e" }).fill(new Path2D(`M300 ${190 - 2 * frame}a40 40 0 1 0 1 0`));
      Object.assign(paint, { fillStyle: "#3d6b4f" }).fill(new Path2D("M0 320V230L120 140l130 110 230-30v100"));
      await new Promise((resolve) => setTimeout(resolve, 67));
    }
    recorder.stop();
    return new Uint8Array(await (await recorded).data.arrayBuffer());
  });
  await page.close();
  return { name: "sunrise.webm", mimeType: "video/webm", buffer: Buffer.from(bytes) };
}
