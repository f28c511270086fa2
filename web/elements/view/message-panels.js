// The panels that show some of a conversation's messages: the pinned ones, and the context of an old search hit.

import { contextView, eventOfRow, localDayOf } from "../tertulia-client/views/index.js";
import { button, h, redraw } from "../ui/dom.js";
import { t } from "../words/texts.js";
import { MessageList } from "./message-list.js";
import { panelFrame } from "./panel.js";

/** @typedef {import("./panel.js").Panel} Panel */
/** @typedef {ReturnType<typeof contextView>} Excerpt */

/**
 * @param {App} app
 * @param {Conversation} conversation
 * @returns {Panel}
 */
export function pinsPanel(app, conversation) {
  const { client } = app;
  const { list, ...panel } = readingPanel(app, conversation, t.web.pins);
  /** @type {Map<number, { view: Excerpt, unsubscribe: () => void }>} by the `seq` of a pinned message */
  const watched = new Map();
  const viewOf = (/** @type {number} */ seq) => {
    const view = watched.get(seq)?.view ?? contextView(client, conversation.id, seq);
    if (!watched.has(seq)) watched.set(seq, { view, unsubscribe: view.subscribe(app.changed) });
    return view;
  };
  // The server unpins an expired message without an event. Offline, the known pins are shown.
  client.request("conversation:get", { conversation_id: conversation.id }).then(
    ({ settings }) => {
      conversation.applySettings(settings);
      conversation.dropExpiredPins();
      app.changed();
    },
    () => {},
  );
  const render = () => {
    const seqs = conversation.settings.pinned.map((pin) => pin.message_seq).sort((a, b) => a - b);
    const rows = seqs.flatMap((seq) => {
      const { items } = viewOf(seq).getSnapshot();
      const at = items.findIndex((row) => eventOfRow(row)?.seq === seq);
      const day = items.slice(0, at).findLast((row) => row.type === "day");
      return at < 0 ? [] : [...(day ? [day] : []), { ...items[at], startsGroup: true, endsGroup: true }];
    });
    const oneLinePerDay = new Map(rows.map((row) => [row.type === "day" ? localDayOf(row.atMs) : row.key, row]));
    showExcerpt(list, seqs.map(viewOf), [...oneLinePerDay.values()]);
  };
  return { ...panel, render, close: () => watched.forEach((it) => it.unsubscribe()) };
}

/**
 * @param {App} app
 * @param {Conversation} conversation
 * @param {number} seq
 * @returns {Panel}
 */
export function contextPanel(app, conversation, seq) {
  const view = contextView(app.client, conversation.id, seq);
  const { list, ...panel } = readingPanel(app, conversation, t.web.context);
  let isRevealed = false;
  const render = () => {
    showExcerpt(list, [view]);
    const hit = list.rows.map(eventOfRow).find((event) => event?.seq === seq);
    if (hit && !isRevealed) isRevealed = list.reveal(hit.id);
  };
  return { ...panel, render, close: view.subscribe(app.changed) };
}

/**
 * @param {App} app
 * @param {Conversation} conversation
 * @param {string} title
 */
function readingPanel(app, conversation, title) {
  const reveal = (/** @type {string} */ id) => list.reveal(id);
  /** @type {MessageList} */
  const list = new MessageList({ app, conversation, reveal }, title);
  const { element, heading } = panelFrame(app, conversation, title, list.element);
  return { element, list, reveal, focusTarget: () => heading };
}

/**
 * @param {MessageList} list
 * @param {Excerpt[]} views
 * @param {Row[]} rows
 */
export function showExcerpt(list, views, rows = views[0].getSnapshot().items) {
  list.show(rows);
  const [hasFailed, hasOlder, isLoading] = /** @type {const} */ (["error", "hasOlder", "isLoading"]).map((key) =>
    views.some((it) => it.getSnapshot()[key]),
  );
  const load = (text = "") => button({ class: "link", onclick: () => views.forEach((it) => it.loadOlder()) }, text);
  redraw(list.head, [hasFailed, hasOlder, isLoading, rows.length === 0], () => {
    if (hasFailed) return [`${t.error}. `, load(t.retry)];
    if (hasOlder) return [load(t.loadOlder)];
    return rows.length > 0 ? [] : [h("span", {}, isLoading ? t.loading : t.noMedia)];
  });
}
