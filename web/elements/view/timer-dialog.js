// Sets after how long a conversation's new messages disappear.

import { attempt } from "../ui/announce.js";
import { openDialog } from "../ui/dialog.js";
import { h } from "../ui/dom.js";
import { select, setting } from "../ui/fields.js";
import { t, words } from "../words/texts.js";

const SECONDS = [30, 300, 3_600, 28_800, 86_400, 604_800, 2_419_200, 7_776_000];

/**
 * @param {App} app
 * @param {Conversation} conversation
 */
export function openTimerDialog({ client }, conversation) {
  const { disappear_after_s: afterS, disappear_from: from } = conversation.settings;
  // Keys that are numbers keep their order.
  const times = Object.fromEntries(
    [0, afterS, ...SECONDS].map((it) => [it, it > 0 ? words.format.duration(it) : t.off]),
  );
  const time = select(times, String(afterS), () => {});
  const start = select({ sending: t.web.sending, reading: t.web.reading }, from, () => {});
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    dialog.close();
    const settings = {
      disappear_after_s: Number(time.value),
      disappear_from: /** @type {typeof from} */ (start.value),
    };
    if (settings.disappear_after_s !== afterS || (afterS > 0 && settings.disappear_from !== from))
      attempt(client.update(conversation, { settings }));
  };
  const form = h(
    "form",
    { class: "form", onsubmit },
    h("p", {}, t.timerHint),
    setting(t.web.timerAfter, time),
    conversation.kind !== "large_group" && setting(t.web.timerFrom, start),
    h("button", { class: "primary", testid: "timer-save" }, t.save),
  );
  const dialog = openDialog({ title: t.timer, testid: "timer-dialog" }, form);
}
