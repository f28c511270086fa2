// A short tour of the elements in TERTULIA_BROWSER, `firefox` or `webkit`. tests/cluster/tests/web/other_browsers.rs runs this.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { after, test } from "node:test";

import { LONG_ANSWER, chat, pipe } from "./support/agent.mjs";
import { URL_OF_ROUTER, User } from "./support/stage.mjs";
import { KEYS, eventually, launch } from "./support/webdriver.mjs";

const { TERTULIA_BROWSER: BROWSER, TERTULIA_DRIVER_PORT } = process.env;
const byId = (testid) => `[data-testid=${testid}]`;
const [COMPOSER, TEXT] = [byId("composer"), byId("message-text")];

const browser = await launch(BROWSER, TERTULIA_DRIVER_PORT);
after(() => browser.close());
const [ana, bruno] = await Promise.all([User.named("Ana"), User.named("Bruno")]);
const { conversation_id } = (await bruno.write(ana, "Hello")).message;
/** Ana's window and Bruno's. Their origins differ, so they share no storage. */
let hers, his;

async function signIn(user, origin) {
  const window = await browser.open(origin);
  await window.click(byId("login-name"));
  await window.type(user.account.login + KEYS.enter);
  return window;
}

async function open(window, name) {
  await window.click(`${byId("conversation")}[data-name=${name}] .row`);
  await window.find(byId("peer-name"), name);
}

async function write(window, text) {
  await window.click(COMPOSER);
  await window.type(text + KEYS.enter);
  await window.find(`${byId("message")}[data-seq]`, text);
}

const lastEvent = async (id) => (await bruno.call("GET", `/v1/conversations/${id}/messages`)).events.at(-1);

test("two users write to each other, and a reload keeps their messages", async () => {
  hers = await signIn(ana, URL_OF_ROUTER);
  await open(hers, "Bruno");
  his = await signIn(bruno, URL_OF_ROUTER.replace("127.0.0.1", "localhost"));
  await open(his, "Ana");
  await write(hers, "good morning");
  await his.find(TEXT, "good morning");
  await write(his, "see you soon");
  await hers.find(TEXT, "see you soon");
  await hers.reload();
  await hers.find(TEXT, "see you soon");
  const texts = await hers.run((all, selector) => all(selector).map((it) => it.textContent), TEXT);
  assert.deepEqual(texts, ["Hello", "good morning", "see you soon"]);
});

test("Send replaces the microphone while there is text", async () => {
  const showsOnly = async (shown, hidden) => {
    await hers.find(byId(shown));
    assert.equal(await hers.count(byId(hidden)), 0);
  };
  await hers.click(COMPOSER);
  await showsOnly("record", "send");
  await hers.type("a");
  await showsOnly("send", "record");
  await hers.type(KEYS.backspace);
  await showsOnly("record", "send");
});

test("copying across messages gives only their texts", async () => {
  const [first, last] = [await hers.find(TEXT, "Hello"), await hers.find(TEXT, "see you soon")];
  // The last box ends under its time, where Firefox does not extend a selection. So end on the last letter.
  const textRight = await hers.run((all, selector) => {
    const range = new Range();
    range.selectNodeContents(all(selector).at(-1).querySelector("p").firstChild);
    return range.getBoundingClientRect().right;
  }, TEXT);
  const [from, to] = [
    { x: first.left + 1, y: first.top + first.height / 2 },
    { x: textRight - 1, y: last.top + last.height / 2 },
  ];
  await hers.drag(from, to, { ...to, y: to.y + 1 });
  await hers.type("c", KEYS.control);
  await hers.click(COMPOSER);
  await hers.type("v", KEYS.control);
  const pasted = await eventually("the paste", () => hers.run((all, selector) => all(selector)[0].value, COMPOSER));
  await hers.type("a", KEYS.control);
  await hers.type(KEYS.backspace);
  assert.deepEqual(pasted.trim().split(/\s*\n\s*/), ["Hello", "good morning", "see you soon"]);
});

test("a reload that loses an attached file says so", async () => {
  await hers.run((all) => {
    const [input, transfer] = [all("form:has(textarea)")[0].querySelector("[type=file]"), new DataTransfer()];
    transfer.items.add(new File(["A note"], "note.txt", { type: "text/plain" }));
    input.files = transfer.files;
    input.dispatchEvent(new Event("change"));
  });
  await hers.find(byId("upload"), "note.txt");
  // Like iOS, a browser under WebDriver does not ask before it leaves a page.
  await hers.reload();
  await hers.find(byId("toast"), "Attach them again");
});

if (BROWSER === "firefox") {
  test("a voice message is WebM, because Safari before 18.4 does not play Ogg", async () => {
    await hers.click(byId("record"));
    await hers.find("[role=timer]", "0:01");
    await hers.click(byId("send-recording"));
    await his.find(byId("voice"));
    const [{ name, content_type }] = (await lastEvent(conversation_id)).attachments;
    assert.deepEqual([name, content_type], ["voice.webm", "audio/webm"]);
  });
}

test("streamed Markdown keeps its selection, and the view stays at its end", async () => {
  const text = pipe(LONG_ANSWER);
  await hers.click(COMPOSER);
  const stored = chat.stream(conversation_id, text, { as_user: bruno.id });
  await hers.find("[data-token=comment]", "# Greet");
  await hers.run((all) => {
    const node = all("pre code").at(-1).lastChild;
    getSelection().setBaseAndExtent(node, 0, node, node.length);
  });
  text.end("\n```\n\nThe end");
  await stored;
  await hers.find(byId("message"), "The end");
  const state = await hers.run((all) => {
    const [{ scrollHeight, scrollTop, clientHeight }] = all(".scroller");
    return [String(getSelection()), scrollHeight - scrollTop - clientHeight < 2];
  });
  assert.deepEqual(state, [", greeting)", true]);
  await hers.screenshot(join(import.meta.dirname, `../../target/screenshots/markdown-${BROWSER}.png`));
});

test("an encrypted message is read by the other user, and not by the server", async () => {
  for (const [window, user] of [
    [hers, ana],
    [his, bruno],
  ]) {
    await window.click(byId("settings"));
    await window.click("dialog button", "End-to-end encryption");
    await window.click("dialog button", "Turn on in this browser");
    await eventually("the keys", async () => (await user.call("GET", "/v1/keys/devices")).devices.length > 0);
  }
  const group = { temp_id: randomUUID(), name: "Trip", user_ids: [bruno.id], settings: { encrypted: true } };
  const { message } = await ana.call("POST", "/v1/conversations", group);
  for (const window of [hers, his]) await open(window, "Trip");
  await write(hers, "a secret");
  await his.find(TEXT, "a secret");
  const stored = await lastEvent(message.conversation_id);
  assert.ok(stored.ciphertext && !JSON.stringify(stored).includes("a secret"));

  await his.run((all, selector) => all(selector).at(-1).focus(), byId("message"));
  await his.type(KEYS.enter);
  await his.click(byId("menu-reply"));
  await write(his, "understood");
  await hers.find(byId("quote"), "a secret");
  await hers.screenshot(join(import.meta.dirname, `../../target/screenshots/page-${BROWSER}.png`));
});
