// The React Native screens on the cluster at TERTULIA_URL. Pictures of every state go to target/screenshots/phone.

import assert from "node:assert/strict";
import { after, test } from "node:test";

import * as answers from "./screens/answers.mjs";
import * as chatting from "./screens/chatting.mjs";
import * as encrypting from "./screens/encrypting.mjs";
import * as groups from "./screens/groups.mjs";
import * as managing from "./screens/managing.mjs";
import * as media from "./screens/media.mjs";
import { samplePeople, samplePhotos, sampleVideo } from "./screens/people.mjs";
import { MICROPHONE, Phone, ROOT, exportApp } from "./screens/phone.mjs";
import { launch } from "./support/chromium.mjs";

await exportApp();
const browser = await launch(MICROPHONE);
after(() => browser.close());
const [photos, video] = await Promise.all([samplePhotos(browser), sampleVideo(browser)]);

const scenes = {
  ...chatting.scenes,
  ...groups.scenes,
  ...managing.scenes,
  ...media.scenes,
  ...encrypting.scenes,
  ...answers.scenes,
};
for (const [name, scene] of Object.entries(scenes)) {
  test(name, { timeout: 240_000 }, async (t) => {
    const people = await samplePeople();
    let phone;
    t.after(() => Promise.all([people.stop(), phone?.page.context().close()]));
    const start = async (options) => (phone = await Phone.open(browser, people.ana, options));
    try {
      await scene({ ...people, people, photos, video, start, t });
    } catch (error) {
      await phone?.picture("light", `${ROOT}target/test-logs/screens-${name.replace(/\W+/g, "-")}.png`);
      phone?.problems.forEach((problem) => t.diagnostic(problem));
      throw error;
    }
    assert.deepEqual(phone?.problems ?? [], []);
  });
}
