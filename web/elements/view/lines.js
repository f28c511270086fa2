// The rows between messages: days, "New messages", what happened to the group, and replies that are folded away.

import { isolated, lineText, summaryOf } from "../tertulia-client/views/index.js";
import { attempt } from "../ui/announce.js";
import { button, h, redraw, setText } from "../ui/dom.js";
import * as icons from "../ui/icons.js";
import { nameOf } from "../words/names.js";
import { refusalText } from "../words/refusals.js";
import { format, t, words } from "../words/texts.js";

/** @typedef {Exclude<Row, MessageItem>} Line */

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
    if (row.type === "day") setText(element, words.format.day(row.atMs));
    else if (row.type === "unread") setText(element, t.newMessages);
    else if (row.type === "line") setText(element, lineText(client, words, row));
    else if (row.type === "change") {
      redraw(element, row.state, () => [row.state === "failed" ? failureLine(client, row.outgoing) : t.saving]);
    } else {
      const who = row.last.mine ? t.you : isolated(nameOf(client, row.last.sender));
      redraw(element, [who, row.count, summaryOf(words, row.last)], () => {
        const lead = `${format(t.inThread, { count: row.count })}. ${who}:`;
        const onclick = () => app.go(conversation, { view: "thread", messageId: row.thread });
        return [button({ onclick }, icons.bubble(), h("span", {}, `${lead} ${isolated(summaryOf(words, row.last))}`))];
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
    const hide = button({ class: "link", onclick: () => client.discard(item) }, t.web.hide);
    return h("p", { class: "failure held", role: "status", testid: "failure" }, `${refusalText(item.reason)} `, hide);
  }
  return h(
    "p",
    { class: "failure", role: "alert", testid: "failure" },
    `${item.type === "dm:send" ? t.failed : t.changeFailed}. ${refusalText(item.reason)} `,
    item.reason?.code !== "encrypted" && button({ class: "link", onclick: () => attempt(client.retry(item)) }, t.retry),
    " ",
    button({ class: "link", onclick: () => client.discard(item) }, t.discard),
  );
}

/**
 * A message that slow mode holds back.
 * @param {Client} client
 * @param {Outgoing} item
 */
export function delayLine(client, item) {
  const text = words.delayed(words.format.clock(item.delayedUntilMs ?? 0));
  const discard = button({ class: "link", onclick: () => client.discard(item) }, t.discard);
  return h("p", { class: "failure held", role: "status", testid: "delayed" }, `${text} `, discard);
}
