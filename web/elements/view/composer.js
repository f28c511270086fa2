// Where messages are written, in a conversation or in a thread: new ones, replies and edits.

import { may } from "../model/rights.js";
import { FILES_MAX } from "../model/uploads.js";
import { attempt, toast } from "../ui/announce.js";
import { button, composes, h, iconButton, isTouch, redraw, setText } from "../ui/dom.js";
import { errorLine } from "../ui/fields.js";
import * as icons from "../ui/icons.js";
import { durationText } from "../words/group-text.js";
import { isolated, nameOf, titleOf } from "../words/names.js";
import { refusalText } from "../words/refusals.js";
import { messageText } from "../words/summaries.js";
import { DraftField } from "./draft-field.js";
import { openEmojiPicker } from "./emoji.js";
import { Mentions } from "./mentions.js";
import { TrayView } from "./tray.js";

const CONTENT_BYTES_MAX = 16 * 1024;
/** A text that nobody continues for so long is not being typed. */
const TYPING_PAUSE_MS = 5_000;
const CANNOT_ENCRYPT = "This conversation is end-to-end encrypted, and this browser has no keys.";

export class Composer {
  #app;
  #conversation;
  #options;
  #field;
  #mentions;
  #tray;
  #form;
  #about = h("div", { class: "about", testid: "about" });
  #error = errorLine("composer-error");
  #pace = h("p", { class: "pace", testid: "slow-mode" });
  #lock = h("p", { class: "pace" });
  #withheld = h("div", { class: "withheld", testid: "withheld", hidden: true });
  #notice = h("div", { class: "notice", role: "status", testid: "notice" });
  /** @type {{ kind: "reply" | "edit", event: ChatEvent } | null} */
  #mode = null;

  /** @type {number | undefined} */
  #typingTimer;

  /**
   * @param {App} app
   * @param {Conversation} conversation
   * @param {{ thread?: string, sent: () => void, lastEditable: () => ChatEvent | null }} options
   */
  constructor(app, conversation, options) {
    this.#app = app;
    this.#conversation = conversation;
    this.#options = options;
    this.#field = new DraftField(app.drafts, conversation, options.thread);
    const input = this.#field.element;
    input.addEventListener("input", () => this.#typed());
    input.addEventListener("keydown", (event) => this.#key(event));
    input.addEventListener("paste", (event) => this.#pasted(event));
    this.#mentions = new Mentions(app.client, conversation, this.#field);
    this.#tray = new TrayView(app.uploads, conversation, options.thread, (text) => this.#giveBack(text));
    const chooser = h("input", { type: "file", multiple: true, hidden: true, testid: "file-input" });
    chooser.onchange = () => {
      this.#attach([...(chooser.files ?? [])]);
      chooser.value = "";
    };
    const emoji = iconButton("Insert an emoji", icons.smile, {
      onclick: () => openEmojiPicker(app, emoji, (it) => this.#field.insert(it)),
    });
    // The keyboard of a phone stays open.
    const send = iconButton("Send", icons.send, {
      class: "icon-button send",
      type: "submit",
      testid: "send",
      onmousedown: (event) => event.preventDefault(),
    });
    const line = h(
      "div",
      { class: "composer-line" },
      iconButton("Attach files", icons.clip, { onclick: () => chooser.click() }),
      input,
      emoji,
      send,
    );
    const box = h("div", { class: "composer-box" }, this.#mentions.element, this.#about, this.#tray.element, line);
    this.#form = h(
      "form",
      { onsubmit: (event) => this.#submit(event) },
      this.#error,
      this.#pace,
      this.#lock,
      box,
      chooser,
    );
    this.element = h("div", { class: "composer" }, this.#form, this.#withheld, this.#notice);
    this.#setMode(null);
  }

  render() {
    const { client } = this.#app;
    const { peerId, settings, slowModeS } = this.#conversation;
    const title = isolated(titleOf(client, this.#conversation));
    const isBlocked = !settings.closed && peerId !== null && client.blocks.has(peerId);
    const reason = isBlocked ? `You have blocked ${title}.` : this.#whyClosed();
    const unblock = () => peerId && attempt(client.setBlocked(peerId, false));
    redraw(this.#notice, reason, () => [
      reason,
      isBlocked && button({ class: "link", testid: "unblock", onclick: unblock }, "Unblock"),
      reason === CANNOT_ENCRYPT && this.#encryptionLink("Set up"),
    ]);
    const isEncrypted = client.isEncrypted(this.#conversation);
    redraw(this.#lock, isEncrypted, () => [isEncrypted && this.#encryptionLink("End-to-end encrypted")]);
    redraw(this.#pace, slowModeS, () => [
      slowModeS > 0 && `Slow mode: ${durationText(slowModeS)} between your messages`,
    ]);
    this.#form.hidden = reason !== "";
    this.#field.render(this.#options.thread ? "Reply in the thread" : `Message ${title}`);
    if (client.needsEncryption(this.#conversation)) this.#showWithheld();
  }

  #encryptionLink(/** @type {string} */ text) {
    const open = async () =>
      (await import("./encryption-dialog.js")).openEncryptionDialog(this.#app, this.#conversation);
    return button({ class: "link", onclick: () => attempt(open()) }, text);
  }

  /** What was typed before the conversation was known to be encrypted can still be read and copied. */
  #showWithheld() {
    this.#tray.cancel();
    const { text } = this.#field;
    const discard = () => {
      if (this.#mode?.kind === "edit") this.#setMode(null);
      else this.#field.clear();
      this.render();
    };
    redraw(this.#withheld, text, () =>
      text
        ? [
            h("strong", { class: "accent" }, "Draft:"),
            h("p", { tabindex: 0 }, text),
            button({ class: "link", onclick: discard }, "Discard"),
          ]
        : [],
    );
  }

  /** `null` where nothing can be written. */
  focusTarget() {
    return this.#form.hidden ? null : this.#field.element;
  }

  reply(/** @type {ChatEvent} */ event) {
    this.#setMode({ kind: "reply", event });
    this.#field.element.focus();
  }

  edit(/** @type {ChatEvent} */ event) {
    // An earlier edit may still be in the outbox.
    const shown = this.#app.client.excerpt(this.#conversation, [event]).find((item) => item.type === "message");
    this.#setMode({ kind: "edit", event: { ...event, content: shown?.text } });
    this.#field.element.focus();
  }

  /** Files that are dropped anywhere on `area` are attached. */
  takeDropsOn(/** @type {HTMLElement} */ area) {
    const hasFiles = (/** @type {DragEvent} */ event) =>
      !this.#form.hidden && Boolean(event.dataTransfer?.types.includes("Files"));
    area.addEventListener("dragover", (event) => area.classList.toggle("takes-drop", hasFiles(event)));
    area.addEventListener("dragleave", () => area.classList.remove("takes-drop"));
    area.addEventListener("drop", (event) => {
      area.classList.remove("takes-drop");
      if (hasFiles(event)) this.#attach([...(event.dataTransfer?.files ?? [])]);
    });
  }

  close() {
    clearTimeout(this.#typingTimer);
    this.#field.close();
    this.#tray.close();
  }

  #whyClosed() {
    const { isMember, role, settings } = this.#conversation;
    if (!isMember) return "You are no longer a member of this group.";
    if (settings.closed) return settings.closed_reason.trim() || "This conversation is closed.";
    if (settings.continued_in) return "An account was merged. Write in a new conversation.";
    if (this.#app.client.needsEncryption(this.#conversation)) return CANNOT_ENCRYPT;
    return role === null || may(this.#conversation, "who_writes")
      ? ""
      : `Only ${settings.who_writes}s can write in this group.`;
  }

  #setMode(/** @type {{ kind: "reply" | "edit", event: ChatEvent } | null} */ mode) {
    this.#mode = mode;
    this.#mentions.close();
    this.#field.borrow(mode?.kind === "edit" ? (mode.event.content ?? "") : null);
    redraw(this.#about, [mode?.kind, mode?.event.id], () => {
      if (!mode) return [];
      const title =
        mode.kind === "edit" ? "Edit message" : `Reply to ${isolated(nameOf(this.#app.client, mode.event.sender_id))}`;
      const words = h(
        "span",
        { class: "titles" },
        h("strong", { class: "accent" }, title),
        h("span", {}, messageText(this.#app.encryption?.readable(mode.event) ?? mode.event)),
      );
      return [words, iconButton("Cancel", icons.close, { testid: "cancel-mode", onclick: () => this.#setMode(null) })];
    });
  }

  #pasted(/** @type {ClipboardEvent} */ event) {
    const { files = [], types = [] } = event.clipboardData ?? {};
    // Office programs put a picture of the copied text beside the text.
    if (files.length === 0 || (types.includes("text/plain") && types.includes("text/html"))) return;
    event.preventDefault();
    this.#attach([...files]);
  }

  #attach(/** @type {File[]} */ files) {
    if (this.#mode?.kind === "edit") return setText(this.#error, "Files cannot be added to a message that was sent.");
    if (this.#tray.model.waiting) return setText(this.#error, "Wait until the files above are uploaded.");
    setText(this.#error, this.#tray.model.add(files) ? "" : `A message has at most ${FILES_MAX} files.`);
    this.#field.element.focus();
  }

  #giveBack(/** @type {string} */ text) {
    if (!text) return;
    this.#setMode(null);
    this.#field.insert(this.#field.text ? `\n${text}` : text);
  }

  #typed() {
    const tell = (/** @type {boolean} */ isTyping) => this.#app.client.typing.tell(this.#conversation, isTyping);
    const isTyping = this.#field.text !== "" && this.#mode?.kind !== "edit";
    clearTimeout(this.#typingTimer);
    tell(isTyping);
    if (isTyping) this.#typingTimer = setTimeout(() => tell(false), TYPING_PAUSE_MS);
  }

  #key(/** @type {KeyboardEvent} */ event) {
    if (composes(event) || this.#mentions.key(event)) return;
    const last = event.key === "ArrowUp" && !this.#field.text && !this.#mode ? this.#lastEditable() : null;
    // On a touch keyboard Enter is a new line, and the button sends.
    if (event.key === "Enter" && !event.shiftKey && !isTouch()) this.#send();
    else if (event.key === "Escape" && this.#mode) this.#setMode(null);
    else if (last) this.edit(last);
    else return;
    event.preventDefault();
  }

  /** Not while the newest message is unsent: it would be the one before. */
  #lastEditable() {
    const isSending = this.#app.client.outgoing(this.#conversation).some(({ type }) => type === "dm:send");
    return isSending ? null : this.#options.lastEditable();
  }

  #submit(/** @type {Event} */ event) {
    event.preventDefault();
    this.#send();
  }

  #send() {
    const { client } = this.#app;
    const { text } = this.#field;
    const { model: tray } = this.#tray;
    const edited = this.#mode?.kind === "edit" ? this.#mode.event : null;
    const hasFiles = !edited && !tray.waiting && tray.uploads.length > 0;
    if (!text && !hasFiles) return;
    const obstacle = this.#obstacle(text, hasFiles);
    setText(this.#error, obstacle);
    if (obstacle) return;
    const content = { content: text || undefined, ...this.#mentions.in(text) };
    if (edited) {
      if (text !== edited.content) attempt(client.edit(this.#conversation, edited, content));
      return this.#setMode(null);
    }
    const message = { ...content, reply_to: this.#mode?.event.id, thread: this.#options.thread };
    const send = (/** @type {Content} */ files) => attempt(client.send(this.#conversation, { ...message, ...files }));
    const failed = () =>
      toast(`A file for ${isolated(titleOf(client, this.#conversation))} was not uploaded. Its message waits.`);
    if (hasFiles) tray.sendWith({ text, send, failed });
    else send({});
    clearTimeout(this.#typingTimer);
    this.#setMode(null);
    this.#field.clear();
    this.#options.sent();
  }

  /**
   * Why it cannot be sent; the text stays in the field then.
   * @param {string} text
   * @param {boolean} withFiles
   */
  #obstacle(text, withFiles) {
    const bytes = new TextEncoder().encode(text).length;
    if (bytes > CONTENT_BYTES_MAX) return `This message is too long: ${Math.ceil(bytes / 1024)} KB. At most 16 KB fit.`;
    if (withFiles && this.#tray.model.hasFailure) return "A file was not uploaded. Try it again, or remove it.";
    if (this.#app.client.needsEncryption(this.#conversation)) return CANNOT_ENCRYPT;
    return this.#app.client.isFull ? refusalText({ name: "OutboxFull" }) : "";
  }
}
