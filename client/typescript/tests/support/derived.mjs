// A table of every place that shows data from a message, against every rule that hides or changes a message. The views
// and both kits run this table.

import assert from "node:assert/strict";
import { setTimeout } from "node:timers/promises";

import { ANA, LUCIA, MEI, OMAR } from "./world.mjs";

/**
 * Whether each place still shows Omar's message. `mention` is the row's @, `count` its number, and `badge` the app's.
 * `alert` is a notification or a banner, and `alertText` the message's words in it. `spoken` is what a screen reader
 * gets of the chat.
 */
const TABLE = `
rule       bubble row mention count badge search quote pin alert alertText typing spoken
none       yes    yes yes     yes   yes   yes    yes   yes yes   yes       yes    yes
block      no     no  no      no    no    no     no    no  no    no        no     no
deletion   no     no  no      no    no    no     no    no  no    no        yes    no
expiry     no     no  no      no    no    no     no    no  no    no        yes    no
clearing   no     no  no      no    no    no     no    no  no    no        yes    no
edit       no     no  no      yes   yes   no     no    no  yes   no        yes    no
reading    yes    yes no      no    no    yes    yes   yes no    no        yes    yes
mute       yes    yes yes     yes   no    yes    yes   yes yes   yes       yes    yes
encryption no     no  yes     yes   yes   no     no    no  yes   no        yes    no
`;

const [[, ...DERIVED], ...LINES] = TABLE.trim()
  .split("\n")
  .map((line) => line.split(/ +/));
export const RULES = LINES.map(([rule]) => rule);

export const GROUP = "Site office";
/** Only Omar's messages have this word. */
export const SECRET = /4711/;
/** A search for it also finds a message that no rule hides. */
export const SEARCHED = "code";
export const OTHER_HIT = "Dress code";

const TIMER_S = 3;

/** Creates the data that exists before the screen opens. */
export function prepare(world) {
  const [group, other] = [world.group(GROUP), world.direct(LUCIA)];
  for (const chat of [group, other]) world.say(chat, ANA, chat === other ? OTHER_HIT : "Good morning");
  return group;
}

/**
 * Omar writes while the list is shown, the rule takes effect, and `screen` is asked for each cell.
 * - `alerted()` waits for an alert, `typing(isOn)` until Mei is shown as typing or not. The latter resolves with the row's text.
 * - `list()` resolves with the cells of the list and the alert, `search()` with its cell, and `chat()` opens the group for the rest.
 */
export async function check(world, group, rule, screen) {
  const write = (content, fields) => {
    const body = rule === "encryption" ? { ciphertext: "c2VhbGVk", algorithm: "other" } : { content };
    const timer = rule === "expiry" ? { after_s: TIMER_S, from: "sending" } : undefined;
    return world.say(group, OMAR, { ...body, timer, ...fields });
  };
  // In a muted chat, only a mention causes an alert.
  if (rule === "mute") world.keep(group, { muted_until_ms: Date.now() + 3_600_000 });
  const first = write("The code is 4711");
  world.pin(group, first);
  world.say(group, ANA, { content: "Thank you", reply_to: first.id });
  const last = write("@Ana the code is still 4711", { mentions: [ANA] });

  if (rule === "expiry") await setTimeout(last.created_at_ms + TIMER_S * 1_000 + 100 - Date.now());
  else await screen.alerted();
  if (rule === "block") world.block(OMAR);
  if (rule === "clearing") world.keep(group, { cleared_seq: last.seq });
  for (const message of [first, last]) {
    if (rule === "deletion") world.about(group, OMAR, message, { kind: "delete" });
    if (rule === "edit") world.about(group, OMAR, message, { kind: "edit", content: "Ask me" });
  }
  if (rule === "reading") {
    const marks = { delivered_seq: last.seq, read_seq: last.seq, read_message_no: last.message_no };
    world.server.push(ANA, "dm:receipt", { conversation_id: group.id, user_id: ANA, ...marks });
  }

  // Once Mei is shown, all earlier pushes have taken effect.
  for (const id of [OMAR, MEI]) world.typing(group, id);
  const typing = (await screen.typing(true)).includes("Omar");
  for (const id of [OMAR, MEI]) world.typing(group, id, false);
  await screen.typing(false);

  const seen = { typing, ...(await screen.list()), search: await screen.search(), ...(await screen.chat()) };
  const [, ...cells] = LINES.find(([name]) => name === rule);
  assert.deepEqual(seen, Object.fromEntries(DERIVED.map((name, index) => [name, cells[index] === "yes"])));
}
