// The rows between messages: days, "New messages", what happened to the group, and replies that are folded away.

import { button, h, redraw, setText } from "../ui/dom.js";
import * as icons from "../ui/icons.js";
import { isolated, nameOf } from "../words/names.js";
import { refusalText } from "../words/refusals.js";
import { attempt } from "../ui/announce.js";
import { changeText, counted, lineText, messageText } from "../words/summaries.js";
import { clockTime, dayTitle } from "../words/time.js";

/** @typedef {Exclude<import("../model/rows.js").Row, MessageItem>} Line */

/** @type {Record<string, string>} */
const FAILURES = {
  "dm:send": "Not sent",
  "dm:edit": "Not changed",
  "dm:delete": "Not deleted",
  "dm:react": "No reaction sent",
};

/**
 * @param {Surroundings} surroundings
 * @param {Line} first
 */
export function lineView({ app, conversation }, first) {
  const { client } = app;
  const name = { day: "day", unread: "unread-line", line: "event", change: "event", replies: "folded" }[first.type];
  const isStop = first.type === "replies" || first.type === "change";
  const element = h("div", { class: name, testid: name, tabindex: isStop ? -1 : undefined });
  const update = (/** @type {Line} */ row) => {
    if (row.type === "day") setText(element, dayTitle(row.atMs));
    else if (row.type === "unread") setText(element, "New messages");
    else if (row.type === "line") setText(element, lineText(client, row.event));
    else if (row.type === "change") {
      const text = changeText(client, row.outgoing);
      redraw(element, [text, row.state], () => [text, row.state === "failed" && failureLine(client, row.outgoing)]);
    } else {
      const who = row.last.mine ? "You" : isolated(nameOf(client, row.last.sender));
      redraw(element, [who, row.count, row.last.text], () => {
        const lead =
          row.count > 1
            ? `${counted(row.count, "reply", "replies")} in a thread. ${who}:`
            : `${who} replied in a thread:`;
        const onclick = () => app.go(conversation, { kind: "thread", id: row.thread });
        return [button({ onclick }, icons.bubble(), h("span", {}, `${lead} ${isolated(messageText(row.last))}`))];
      });
    }
  };
  return { element, update };
}

/**
 * Why something was not sent, and what can be done.
 * @param {Client} client
 * @param {Outgoing} item
 */
export function failureLine(client, item) {
  // Sending it again changes nothing, and hiding it does not take it back.
  if (item.reason?.moderation?.kind === "held") {
    const hide = button({ class: "link", onclick: () => client.discard(item) }, "Hide");
    return h("p", { class: "failure held", role: "status", testid: "failure" }, `${refusalText(item.reason)} `, hide);
  }
  return h(
    "p",
    { class: "failure", role: "alert", testid: "failure" },
    `${FAILURES[item.type] ?? "Not done"}. ${refusalText(item.reason)} `,
    item.reason?.code !== "encrypted" &&
      button({ class: "link", onclick: () => attempt(client.retry(item)) }, "Try again"),
    " ",
    button({ class: "link", onclick: () => client.discard(item) }, "Discard"),
  );
}

/**
 * A message that slow mode holds back.
 * @param {Client} client
 * @param {Outgoing} item
 */
export function delayLine(client, item) {
  const untilMs = item.delayedUntilMs ?? 0;
  const when = untilMs - Date.now() < 60_000 ? "within a minute" : `at ${clockTime(untilMs)}`;
  const discard = button({ class: "link", onclick: () => client.discard(item) }, "Discard");
  return h("p", { class: "failure held", role: "status", testid: "delayed" }, `It will be sent ${when}. `, discard);
}
