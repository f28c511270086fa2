// The list and one conversation: side by side, one at a time in a narrow box, or only one of the two.

import { isLive } from "../../options.js";
import { leftOutText, notifyErrorText, lookUpView, summaryOfEvent } from "../../tertulia-client/views/index.js";
import { announce, attempt, toast } from "../../ui/announce.js";
import { confirmed, hasDialog } from "../../ui/dialog.js";
import { composes, h } from "../../ui/dom.js";
import { nameOf } from "../../words/names.js";
import { answerEnding } from "../../words/summaries.js";
import { t, words } from "../../words/texts.js";
import { ConnectionBanner } from "../connection.js";
import { ConversationView } from "../conversation.js";
import { openPalette } from "../palette.js";
import { Sidebar } from "../sidebar.js";
import { Welcome } from "./welcome.js";

/** @typedef {{ panes: "both" | "list" | "chat", type?: string, archived?: boolean, shortcuts?: boolean }} Layout */

const hasJoined = (/** @type {Conversation | null} */ it) => it?.isMember && !it.isInAudience;

export class ChatView {
  #app;
  #banner;
  #sidebar;
  #welcome;
  /** @type {ConversationView | null} */
  #open = null;
  /** @type {ChatPlace} */
  #place = {};
  /** Whether `#place` waits for its conversation to be known. */
  #isPending = false;
  /** @type {ReturnType<typeof lookUpView> | undefined} */
  #lookUp;
  /** @type {(() => void) | undefined} */
  #endLookUp;

  /**
   * @param {App} app
   * @param {Layout} layout
   */
  constructor(app, layout) {
    const { client, signal } = app;
    this.#app = app;
    this.#banner = new ConnectionBanner(client, signal);
    this.#sidebar = layout.panes === "chat" ? null : new Sidebar(app, layout);
    this.#welcome = layout.panes === "list" ? null : new Welcome(app);
    const parts = [this.#banner.element, this.#sidebar?.element, this.#welcome?.element];
    this.element = h(
      "div",
      {
        class: `chat panes-${layout.panes} ${isLive(app.options) ? "flat live" : (app.options.layout ?? "")}`,
        testid: "chat",
        onclick: (event) => this.#click(event),
      },
      ...parts,
    );
    this.element.classList.toggle("over-video", app.options.layout === "overlay");
    // A file that is dropped beside the conversation must not replace the page.
    this.element.ondragover = this.element.ondrop = (event) => {
      if (event.dataTransfer?.types.includes("Files")) event.preventDefault();
    };
    const endings = [
      client.on("message", (message, it) => this.#arrived(message, it)),
      client.on("watched", (message, it) => it.room?.isCrowded || this.#arrived(message, it)),
      client.on("leftOut", (userIds) => toast(leftOutText(client, words, userIds))),
      client.on("notifyRefused", (error) => toast(notifyErrorText(words, error))),
      client.on("deleted", (it) => it === this.#open?.conversation && toast(t.web.chatDeleted)),
      () => this.#open?.close(),
      () => this.#endLookUp?.(),
    ];
    signal.addEventListener("abort", () => endings.forEach((end) => end()));
  }

  get conversation() {
    return this.#open?.conversation;
  }

  get composer() {
    return this.#open?.composer;
  }

  /** Takes effect at the next `render`. */
  go(/** @type {ChatPlace} */ place) {
    this.#place = place;
    if (!this.#welcome) return;
    this.#isPending = true;
    this.#endLookUp?.();
    this.#lookUp = place.id && place.view !== "join" ? lookUpView(this.#app.client, place.id) : undefined;
    this.#endLookUp = this.#lookUp?.subscribe(this.#app.changed);
  }

  setInView(/** @type {boolean} */ isInView) {
    if (isInView) this.#open?.raise();
    else this.#open?.lower();
  }

  render() {
    const { client, go } = this.#app;
    // A group that could not be made or joined is forgotten, and so is a deleted conversation.
    if (!this.#isPending && this.conversation && client.conversation(this.conversation.id) !== this.conversation) {
      this.#isPending = true;
      if (this.#sidebar) go(null, { replace: true });
    }
    const inbox = this.#sidebar?.inbox;
    const isEmpty = inbox?.items.length === 0 && inbox.archivedCount === 0;
    this.element.classList.toggle("has-open", Boolean(this.#welcome && this.#place.id));
    this.element.classList.toggle("is-empty", isEmpty);
    if (this.#isPending) this.#follow();
    this.#banner.render();
    this.#sidebar?.render(this.#place.id);
    const state = this.#lookUp?.getSnapshot() ?? (inbox?.isLoading ? "loading" : isEmpty ? "no-chats" : "none");
    this.#welcome?.render(this.#open || state === "known" ? "open" : state);
    this.#open?.render();
  }

  #follow() {
    const { id, view, code } = this.#place;
    const conversation = id ? this.#app.client.conversation(id) : null;
    this.#isPending = false;
    if (id && view === "join" && !hasJoined(conversation)) return this.#offerToJoin(id, code);
    this.#isPending = Boolean(id && !conversation);
    if (conversation !== (this.conversation ?? null)) {
      this.#open?.close();
      this.#open?.element.remove();
      this.#open = conversation && new ConversationView(this.#app, conversation);
      if (this.#open) this.element.append(this.#open.element);
    }
    this.#open?.show(this.#place);
  }

  /**
   * @param {string} id
   * @param {string} [code]
   */
  #offerToJoin(id, code) {
    const { client, go } = this.#app;
    go(this.conversation ?? null, { replace: true });
    const join = async () => {
      const known = client.conversation(id);
      go(hasJoined(known) ? known : await client.groups.join(id, code || undefined));
    };
    confirmed({ title: t.web.joinTitle, text: t.web.joinHint, action: t.web.join }, () => attempt(join()));
  }

  focusTarget() {
    return this.#open?.focusTarget() ?? this.#sidebar?.focusTarget();
  }

  /**
   * @param {ChatEvent} message
   * @param {Conversation} conversation
   */
  async #arrived(message, conversation) {
    const { client, encryption } = this.#app;
    if (conversation !== this.conversation || client.blocks.has(message.sender_id)) return;
    await encryption?.decrypt(message).catch(() => {});
    if (message.answer?.status === "continued" && !message.content) return;
    announce(`${nameOf(client, message.sender_id)}: ${summaryOfEvent(client, words, message)}`);
    // Announce how an answer ended. If it has no text, the summary above has already said that.
    const ending = message.content && answerEnding(message);
    if (ending) announce(ending);
  }

  #click(/** @type {MouseEvent} */ event) {
    const link = /** @type {Element} */ (event.target).closest(".bubble a[href]");
    const { openLink } = this.#app.options;
    if (!openLink || !(link instanceof HTMLAnchorElement) || !this.element.contains(link)) return;
    event.preventDefault();
    attempt((async () => openLink(link.href))());
  }

  key(/** @type {KeyboardEvent} */ event) {
    if (event.defaultPrevented || composes(event)) return;
    const isK = /^[a-z]$/i.test(event.key) ? event.key.toLowerCase() === "k" : event.code === "KeyK";
    if ((event.ctrlKey || event.metaKey) && isK && this.#sidebar) {
      event.preventDefault();
      if (!hasDialog()) openPalette(this.#app);
    } else if (event.key === "Escape" && !hasDialog() && this.#open && (this.#open.hasPanel || this.#sidebar)) {
      event.preventDefault();
      this.#app.go(this.#open.hasPanel ? this.#open.conversation : null);
    }
  }
}
