// Where messages are written, in a conversation or in a thread: new ones, replies and edits.

import { infoOf } from "../model/rights.js";
import { offersEncryption } from "../model/session.js";
import { attempt } from "../ui/announce.js";
import { button, composes, fill, h, iconButton, isTouch, redraw, setText, slot } from "../ui/dom.js";
import { errorLine } from "../ui/fields.js";
import * as icons from "../ui/icons.js";
import * as mediaIcons from "../ui/media-icons.js";
import { menuEntries, menuEntry, menuItem, openMenu } from "../ui/menu.js";
import { durationText } from "../words/group-text.js";
import { isolated, nameOf } from "../words/names.js";
import { refusalText } from "../words/refusals.js";
import { eventText } from "../words/summaries.js";
import { format, t } from "../words/texts.js";
import { DraftField } from "./draft-field.js";
import { openEmojiPicker } from "./emoji.js";
import { LinkDraft } from "./link-draft.js";
import { Mentions } from "./mentions.js";
import { TrayView } from "./tray.js";

const CONTENT_BYTES_MAX = 16 * 1024;
/** A text that nobody continues for so long is not being typed. */
const TYPING_PAUSE_MS = 5_000;

export class Composer {
  #app;
  #conversation;
  #options;
  #field;
  #mentions;
  #tray;
  #form;
  #linkDraft;
  #recorder = h("div", { class: "recorder-area", hidden: true });
  /** @type {AbortController | undefined} */
  #recording;
  #about = h("div", { class: "about", testid: "about" });
  #error = errorLine("composer-error");
  #pace = h("p", { class: "pace", testid: "slow-mode" });
  #lock = h("p", { class: "pace" });
  #withheld = h("div", { class: "withheld", testid: "withheld", hidden: true });
  #notice = h("div", { class: "notice", role: "status", testid: "notice" });
  /** @type {{ kind: "reply" | "edit", event: ChatEvent } | null} */
  #mode = null;
  /** @type {Promise<unknown> | undefined} the files of the last message, until they and all earlier ones are prepared or refused */
  #preparing;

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
    this.#tray = new TrayView(app, conversation, options.thread);
    this.#linkDraft = new LinkDraft(app.options);
    const chooser = h("input", { type: "file", multiple: true, hidden: true, testid: "file-input" });
    chooser.onchange = () => {
      this.#attach([...(chooser.files ?? [])]);
      chooser.value = "";
    };
    const emoji = iconButton(t.web.emoji, icons.smile, {
      class: "icon-button insert-emoji",
      onclick: () => openEmojiPicker(emoji, (it) => this.#field.insert(it)),
    });
    // The keyboard of a phone stays open.
    const send = iconButton(t.send, icons.send, {
      class: "icon-button send",
      type: "submit",
      part: "send",
      testid: "send",
      onmousedown: (event) => event.preventDefault(),
    });
    const attach = iconButton(t.attach, icons.clip, {
      hidden: !app.client.files,
      onclick: () => {
        const entries = menuEntries(app, { type: "attach", conversation }, [
          menuEntry("file", "file", () => chooser.click()),
        ]);
        if (entries.length === 1) entries[0].run();
        else openMenu(attach, t.attach, ...entries.map(menuItem));
      },
    });
    const canRecord = app.client.files && navigator.mediaDevices && "MediaRecorder" in globalThis;
    const microphone =
      canRecord &&
      iconButton(t.record, mediaIcons.microphone, {
        class: "icon-button record",
        testid: "record",
        // It replaces the send button, and may get the second half of a double click.
        onclick: (event) => event.detail < 2 && attempt(this.#record()),
      });
    const line = h(
      "div",
      { class: "composer-line" },
      attach,
      input,
      !options.thread && slot("composer-buttons"),
      emoji,
      microphone,
      send,
    );
    const box = h(
      "div",
      { class: "composer-box" },
      this.#mentions.element,
      this.#about,
      this.#linkDraft.element,
      this.#tray.element,
      this.#recorder,
      line,
    );
    this.#form = h(
      "form",
      { onsubmit: (event) => this.#submit(event) },
      this.#error,
      this.#pace,
      this.#lock,
      box,
      chooser,
    );
    this.element = h("div", { class: "composer", part: "composer" }, this.#form, this.#withheld, this.#notice);
    this.#setMode(null);
  }

  render() {
    const { client } = this.#app;
    const { peerId, slowModeS, readOnly } = infoOf(client, this.#conversation);
    const [isBlocked, reason] = [readOnly === "blocked", this.#whyClosed()];
    const unblock = () => peerId && attempt(client.setBlocked(peerId, false));
    redraw(this.#notice, reason, () => [
      reason,
      isBlocked && button({ class: "link", testid: "unblock", onclick: unblock }, t.unblock),
      reason === t.web.noKeys && this.#encryptionLink(t.web.setUp),
    ]);
    const isEncrypted = client.isEncrypted(this.#conversation);
    redraw(this.#lock, isEncrypted, () => [isEncrypted && this.#encryptionLink(t.web.encrypted)]);
    redraw(this.#pace, slowModeS, () => [slowModeS > 0 && format(t.slowMode, { duration: durationText(slowModeS) })]);
    this.#form.hidden = reason !== "";
    if (reason) this.#recording?.abort();
    this.#field.render();
    this.#tray.render();
    if (client.needsEncryption(this.#conversation)) this.#showWithheld();
  }

  #encryptionLink(/** @type {string} */ text) {
    const open = async () =>
      (await import("./encryption-dialog.js")).openEncryptionDialog(this.#app, this.#conversation);
    return button({ class: "link", onclick: () => attempt(open()) }, text);
  }

  /** What was typed before the conversation was known to be encrypted can still be read and copied. */
  #showWithheld() {
    this.#tray.files = [];
    const { text } = this.#field;
    const discard = () => {
      if (this.#mode?.kind === "edit") this.#setMode(null);
      else this.#field.clear();
      this.render();
    };
    redraw(this.#withheld, text, () =>
      text
        ? [
            h("strong", { class: "accent" }, `${t.draft}:`),
            h("p", { tabindex: 0 }, text),
            button({ class: "link", onclick: discard }, t.discard),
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
    area.dataset.dropHint = t.web.dropFiles;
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
    this.#linkDraft.update("");
    this.#recording?.abort();
  }

  #whyClosed() {
    const { readOnly, needsEncryption, settings } = infoOf(this.#app.client, this.#conversation);
    if (readOnly) return (readOnly === "closed" && settings.closed_reason.trim()) || t.readOnly[readOnly];
    if (!needsEncryption) return "";
    return offersEncryption(this.#app) ? t.web.noKeys : t.cannotEncrypt;
  }

  #setMode(/** @type {{ kind: "reply" | "edit", event: ChatEvent } | null} */ mode) {
    this.#mode = mode;
    this.#mentions.close();
    this.#field.borrow(mode?.kind === "edit" ? (mode.event.content ?? "") : null);
    redraw(this.#about, [mode?.kind, mode?.event.id], () => {
      if (!mode) return [];
      const [{ client }, sender] = [this.#app, mode.event.sender_id];
      const title =
        mode.kind === "edit"
          ? t.editing
          : format(t.replyingTo, { who: isolated(nameOf(client, sender)), whoIsMe: String(sender === client.userId) });
      const words = h(
        "span",
        { class: "titles" },
        h("strong", { class: "accent" }, title),
        h("span", {}, eventText(client, this.#conversation, mode.event)),
      );
      return [words, iconButton(t.cancel, icons.close, { testid: "cancel-mode", onclick: () => this.#setMode(null) })];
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
    if (this.#mode?.kind === "edit") return setText(this.#error, t.web.noFilesInEdit);
    setText(this.#error, this.#app.client.files ? this.#tray.add(files) : t.errors.refused);
    this.#field.element.focus();
  }

  async #record() {
    this.#recording?.abort();
    const { signal } = (this.#recording = new AbortController());
    const { record } = await import("./recorder.js");
    if (signal.aborted) return;
    this.#recorder.hidden = false;
    const file = await record(this.#recorder, signal).finally(() => (fill(this.#recorder).hidden = true));
    if (!file) return;
    const reply_to = this.#mode?.kind === "reply" ? this.#mode.event.id : undefined;
    await this.#app.client.send(this.#conversation, { files: [file], reply_to, thread: this.#options.thread });
    this.#setMode(null);
    this.#options.sent();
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
    this.#linkDraft.update(isTyping ? this.#field.text : "");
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
    const edited = this.#mode?.kind === "edit" ? this.#mode.event : null;
    const attached = edited ? [] : this.#tray.files;
    if (!text && attached.length === 0) return;
    const obstacle = this.#obstacle(text);
    setText(this.#error, obstacle);
    if (obstacle) return;
    const content = { content: text || undefined, ...this.#mentions.in(text) };
    if (edited) {
      if (text !== edited.content) attempt(client.edit(this.#conversation, edited, content));
      return this.#setMode(null);
    }
    const message = { ...content, reply_to: this.#mode?.event.id, thread: this.#options.thread };
    this.#enqueue({ ...message, link: this.#linkDraft.link }, attached);
    this.#tray.files = [];
    this.#linkDraft.update("");
    clearTimeout(this.#typingTimer);
    this.#setMode(null);
    this.#field.clear();
    this.#options.sent();
  }

  /**
   * If the outbox does not take the message, its text and files return to the composer.
   * @param {import("../tertulia-client/protocol.js").NewMessage} message
   * @param {import("./tray.js").Attached[]} attached
   */
  async #enqueue(message, attached) {
    const tempId = this.#app.client.newTempId();
    try {
      // A text waits too, or it would overtake the video before it.
      if (attached.length > 0 || this.#preparing) {
        const files = Promise.all(attached.map((it) => it.described));
        const turn = (this.#preparing = Promise.allSettled([this.#preparing, files]));
        const [, own] = await turn;
        if (this.#preparing === turn) this.#preparing = undefined;
        if (own.status === "rejected") throw own.reason;
        if (own.value.length > 0) message.files = own.value;
      }
      await this.#app.client.send(this.#conversation, message, { tempId });
    } catch (error) {
      if (this.#app.client.unsent.some(({ data }) => data.temp_id === tempId)) return;
      this.#tray.files = [...attached, ...this.#tray.files];
      this.#giveBack(message.content ?? "");
      setText(this.#error, refusalText(error));
    }
  }

  /** Why it cannot be sent; the text stays in the field then. */
  #obstacle(/** @type {string} */ text) {
    if (new TextEncoder().encode(text).length > CONTENT_BYTES_MAX) return t.errors.too_long;
    return this.#whyClosed() || (this.#app.client.isFull ? t.errors.outbox_full : "");
  }
}
