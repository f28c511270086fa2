// One open conversation: its bar, its messages, the composer, and a panel beside them.

import { ThreadCounts } from "../model/thread-counts.js";
import { hashOf } from "../model/route.js";
import { isEditable } from "../tertulia-client/index.js";
import { h, isTouch } from "../ui/dom.js";
import { Composer } from "./composer.js";
import { ConversationBar } from "./conversation-bar.js";
import { ConversationLog } from "./conversation-log.js";
import { detailsPanel } from "./details-panel.js";
import { contextPanel, pinsPanel } from "./message-panels.js";
import { ThreadPanel } from "./thread-panel.js";

export class ConversationView {
  #app;
  #changed;
  #bar;
  #log;
  #composer;
  #counts;
  #column;
  /** @type {import("./panel.js").Panel | null} */
  #panel = null;
  /** @type {number | null} a message to show once the log has something */
  #wantedSeq = null;

  /**
   * @param {App} app
   * @param {Conversation} conversation
   * @param {() => void} changed asks for drawing
   */
  constructor(app, conversation, changed) {
    const { client } = app;
    this.#app = app;
    this.#changed = changed;
    this.conversation = conversation;
    this.#counts = new ThreadCounts(client, conversation, changed);
    this.#bar = new ConversationBar(app, conversation);
    this.#composer = new Composer(app, conversation, {
      sent: () => this.#log.toLatest(),
      lastEditable: () => conversation.log.events.findLast((it) => !it.thread && isEditable(it, client.userId)) ?? null,
    });
    const unreadReplies = (/** @type {ChatEvent} */ message) => this.#counts.of(message);
    this.#log = new ConversationLog({ app, conversation, composer: this.#composer, unreadReplies });
    const parts = [this.#bar.element, this.#log.element, this.#composer.element];
    this.#column = h("section", { class: "conversation", "aria-labelledby": "conversation-title" }, ...parts);
    this.#composer.takeDropsOn(this.#column);
    this.element = h("div", { class: "stage" }, this.#column);
    if (conversation.kept.marked_unread) client.keep(conversation, { marked_unread: false });
  }

  get hasPanel() {
    return this.#panel !== null;
  }

  show(/** @type {import("../model/route.js").Place | undefined} */ place) {
    const context = /** @type {const} */ ([this.#app, this.conversation, this.#changed]);
    this.#wantedSeq = place?.kind === "at" ? place.seq : null;
    if (place?.kind === "thread") this.#setPanel(new ThreadPanel(...context, place.id));
    else if (place?.kind === "pins") this.#setPanel(pinsPanel(...context));
    else if (place?.kind === "details") this.#setPanel(detailsPanel(this.#app, this.conversation));
    else this.#setPanel(null);
  }

  render() {
    this.#bar.render();
    this.#composer.render();
    this.#log.render();
    this.#panel?.render();
    this.#counts.refresh();
    if (this.#wantedSeq !== null && this.conversation.log.last) this.#reveal(this.#wantedSeq);
  }

  /** Where a keyboard would slide over the page, it waits until it is asked for. */
  focusTarget() {
    return this.#panel?.focusTarget() ?? (isTouch() ? null : this.#composer.focusTarget()) ?? this.#bar.focusTarget();
  }

  close() {
    this.#composer.close();
    this.#log.close();
    this.#panel?.close();
  }

  #setPanel(/** @type {import("./panel.js").Panel | null} */ panel) {
    this.#panel?.close();
    this.#panel?.element.remove();
    this.#panel = panel;
    this.element.classList.toggle("has-panel", panel !== null);
    if (panel) this.element.append(panel.element);
    this.render();
    this.focusTarget().focus({ preventScroll: true });
  }

  /** In the main column if it is near; in its thread if it is a reply; otherwise in a panel, with its context. */
  async #reveal(/** @type {number} */ seq) {
    const { conversation } = this;
    const address = location.hash;
    this.#wantedSeq = null;
    const message = await this.#log.loadBackTo(seq);
    if (location.hash !== address) return;
    if (!message) return this.#setPanel(contextPanel(this.#app, conversation, this.#changed, seq));
    history.replaceState(null, "", hashOf(conversation.id));
    if (message.thread) this.#app.go(conversation, { kind: "thread", id: message.thread });
    else this.#app.go(conversation);
    (this.#panel ?? this.#log).reveal?.(message.id);
  }
}
