// The panels that show some of a conversation's messages: the pinned ones, and the context of an old search hit.

import { Excerpt, contextSource, pinsSource } from "../model/excerpts.js";
import { button, h, redraw } from "../ui/dom.js";
import { dayOf } from "../words/time.js";
import { MessageList } from "./message-list.js";
import { panelFrame } from "./panel.js";

/** @typedef {import("./panel.js").Panel} Panel */

/**
 * @param {App} app
 * @param {Conversation} conversation
 * @param {() => void} changed
 * @returns {Panel}
 */
export function pinsPanel(app, conversation, changed) {
  const excerpt = new Excerpt(conversation, { ...pinsSource(app.client, conversation), changed });
  const panel = readingPanel(app, conversation, "Pinned messages", excerpt);
  let { seq } = conversation.settings;
  const render = () => {
    if (seq !== conversation.settings.seq) excerpt.load();
    seq = conversation.settings.seq;
    panel.render();
  };
  return { ...panel, render };
}

/**
 * @param {App} app
 * @param {Conversation} conversation
 * @param {() => void} changed
 * @param {number} seq
 * @returns {Panel}
 */
export function contextPanel(app, conversation, changed, seq) {
  const excerpt = new Excerpt(conversation, { ...contextSource(app.client, conversation, seq), changed });
  const panel = readingPanel(app, conversation, "Earlier in this conversation", excerpt);
  let isRevealed = false;
  const render = () => {
    panel.render();
    const hit = excerpt.events.find((event) => event.seq === seq);
    if (hit && !isRevealed) isRevealed = panel.reveal(hit.id);
  };
  return { ...panel, render };
}

/**
 * @param {App} app
 * @param {Conversation} conversation
 * @param {string} title
 * @param {Excerpt} excerpt
 */
function readingPanel(app, conversation, title, excerpt) {
  const { client } = app;
  const reveal = (/** @type {string} */ id) => list.reveal(id);
  /** @type {MessageList} */
  const list = new MessageList({ app, conversation, reveal }, title);
  const { element, heading } = panelFrame(app, conversation, title, list.element);
  const render = () => showExcerpt(client, list, excerpt, client.excerpt(conversation, excerpt.events, { dayOf }));
  return { element, render, reveal, focusTarget: () => heading, close: () => {} };
}

/**
 * @param {Client} client
 * @param {MessageList} list
 * @param {Excerpt} excerpt
 * @param {TimelineItem[]} items
 * @param {number} [oldestSeq] where earlier ones would be fetched from
 */
export function showExcerpt(client, list, excerpt, items, oldestSeq = 0) {
  if (client.state === "online") excerpt.refresh();
  list.show(items);
  const { state, hasOlder } = excerpt;
  redraw(list.head, [state, hasOlder, items.length === 0, oldestSeq], () => {
    if (state === "failed")
      return [
        "The messages could not be loaded. ",
        button({ class: "link", onclick: () => excerpt.load() }, "Try again"),
      ];
    if (hasOlder)
      return [button({ class: "link", onclick: () => excerpt.loadOlder(oldestSeq) }, "Show earlier replies")];
    return items.length > 0 ? [] : [h("span", {}, state === "loaded" ? "There is nothing here." : "Loading…")];
  });
}
