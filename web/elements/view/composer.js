// Where messages are written, in a conversation or in a thread: new ones, replies and edits.

import { describeFile } from "../model/describe-file.js";
import { infoOf } from "../model/rights.js";
import { offersEncryption } from "../model/session.js";
import { featuresOff } from "../options.js";
import {
  LinkDraft,
  composerOffers,
  composerView,
  isolated,
  messageActions,
  roomNoticeOf,
  suggestedPrompts,
  summaryOf,
  webHostOf,
} from "../tertulia-client/views/index.js";
import { attempt } from "../ui/announce.js";
import { button, composes, fill, h, iconButton, isTouch, redraw, setText, slot } from "../ui/dom.js";
import { errorLine } from "../ui/fields.js";
import * as icons from "../ui/icons.js";
import * as mediaIcons from "../ui/media-icons.js";
import { menuEntries, menuEntry, menuItem, openMenu } from "../ui/menu.js";
import { nameOf, titleOf } from "../words/names.js";
import { refusalText } from "../words/refusals.js";
import { contentRules, format, t, words } from "../words/texts.js";
import { openPlaceDialog, openPollDialog } from "./compose/compose-dialogs.js";
import { DraftField } from "./draft-field.js";
import { openEmojiPicker } from "./compose/emoji.js";
import { Mentions } from "./mentions.js";
import { trayView } from "./compose/tray.js";

export class Composer {
  #app;
  #conversation;
  #options;
  #view;
  #end = new AbortController();
  #field;
  #mentions;
  #tray;
  #box;
  #form;
  /** The buttons that the app can turn off. */
  #buttons;
  /** @type {LinkDraft<import("../options.js").LinkPreview>} */
  #linkDraft = new LinkDraft(() => this.#drawDraft());
  #card = h("div", { class: "about", testid: "link-draft", hidden: true });
  #prompts = h("div", { class: "prompts", role: "group", "aria-label": t.answer.suggestions, hidden: true });
  #stop = iconButton(t.answer.stop, icons.stop, {
    class: "icon-button stop-answer",
    part: "stop",
    hidden: true,
    // It replaces the send button, and may get the second half of a double click.
    onclick: (event) => event.detail < 2 && this.#view.actions.stop(),
  });
  #recorder = h("div", { class: "recorder-area", hidden: true });
  /** @type {AbortController | undefined} */
  #recording;
  #about = h("div", { class: "about", testid: "about" });
  #error = errorLine("composer-error");
  /** @type {unknown} */
  #drawnError = null;
  #pace = h("p", { class: "pace", testid: "slow-mode" });
  #lock = h("p", { class: "pace" });
  #withheld = h("div", { class: "withheld", testid: "withheld", hidden: true });
  #notice = h("div", { class: "notice", role: "status", testid: "notice" });

  /**
   * @param {App} app
   * @param {Conversation} conversation
   * @param {{ thread?: string, sent: () => void, rows: () => Row[], messages?: () => Parameters<typeof suggestedPrompts>[1] }} options
   */
  constructor(app, conversation, options) {
    this.#app = app;
    this.#conversation = conversation;
    this.#options = options;
    this.#view = composerView(app.client, conversation.id, {
      thread: options.thread,
      markup: contentRules.markup ?? true,
      findPeople: async (text) => app.options.findPeople?.(text) ?? [],
    });
    this.#field = new DraftField(this.#view.actions, options.thread);
    const input = this.#field.element;
    input.addEventListener("keydown", (event) => this.#key(event));
    input.addEventListener("paste", (event) => this.#pasted(event));
    this.#mentions = new Mentions(this.#view, input);
    this.#tray = trayView(this.#view);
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
      onclick: () => {
        const { files, polls, places } = this.#offers;
        // The app may open another conversation under the dialog.
        const titled = (/** @type {string} */ what) => `${what} · ${isolated(titleOf(app.client, conversation))}`;
        const send = async (/** @type {NewMessage} */ message) => {
          if (!(await this.#sendApart(message))) throw this.#view.getSnapshot().error ?? new Error("it is read-only");
        };
        const entries = menuEntries(app, { type: "attach", conversation }, [
          files && menuEntry("file", "file", () => chooser.click()),
          polls && menuEntry("poll", "poll", () => openPollDialog(app.client, conversation, titled(t.poll), send)),
          places && menuEntry("place", "place", () => openPlaceDialog(app.client, conversation, titled(t.place), send)),
        ]);
        if (entries.length === 1) attempt((async () => entries[0].run())());
        else openMenu(attach, t.attach, ...entries.map(menuItem));
      },
    });
    const microphone = iconButton(t.record, mediaIcons.microphone, {
      class: "icon-button record",
      testid: "record",
      // It replaces the send button, and may get the second half of a double click.
      onclick: (event) => event.detail < 2 && attempt(this.#record()),
    });
    this.#buttons = { attach, emoji, microphone };
    const line = h(
      "div",
      { class: "composer-line" },
      attach,
      input,
      !options.thread && slot("composer-buttons"),
      emoji,
      this.#stop,
      microphone,
      send,
    );
    this.#box = h(
      "div",
      { class: "composer-box" },
      this.#mentions.element,
      this.#about,
      this.#card,
      this.#tray.element,
      this.#recorder,
      line,
    );
    this.#form = h(
      "form",
      { onsubmit: (event) => this.#submit(event) },
      this.#prompts,
      this.#error,
      this.#pace,
      this.#lock,
      this.#box,
      chooser,
    );
    this.element = h("div", { class: "composer", part: "composer" }, this.#form, this.#withheld, this.#notice);
    const { signal } = this.#end;
    signal.addEventListener(
      "abort",
      this.#view.subscribe(() => this.#drawDraft()),
    );
    addEventListener("pagehide", this.#view.save, { capture: true, signal });
  }

  /** @returns {import("../options.js").ChatComposer} what the app's code gets */
  get handle() {
    const view = this.#view;
    return {
      get text() {
        return view.getSnapshot().text;
      },
      set text(text) {
        // An edit must not be replaced unseen.
        if (view.getSnapshot().editing) view.actions.cancel();
        view.actions.setText(String(text ?? ""));
      },
      attach: (files) => this.#attach([...files]),
      send: async (message) => {
        if (message === undefined) return this.#send();
        const content = typeof message === "string" ? { content: message.trim() } : message;
        return content.content !== "" && this.#sendApart(content);
      },
    };
  }

  get #offers() {
    const { client, options } = this.#app;
    return composerOffers(client, infoOf(client, this.#conversation), featuresOff(options));
  }

  render() {
    const { client } = this.#app;
    const { peerId, slowModeS, readOnly } = infoOf(client, this.#conversation);
    const [isBlocked, reason] = [readOnly === "blocked", this.#whyClosed()];
    const unblock = () => peerId && attempt(client.setBlocked(peerId, false));
    const signIn = reason === t.signInTitle && this.#app.options.onSignIn;
    redraw(this.#notice, [reason, !signIn], () => [
      signIn ? button({ class: "link", onclick: () => this.#app.options.onSignIn?.() }, reason) : reason,
      isBlocked && button({ class: "link", testid: "unblock", onclick: unblock }, t.unblock),
      reason === t.accessEnded && button({ class: "link", onclick: () => this.#conversation.room?.retry() }, t.retry),
      reason === t.accessEnded &&
        this.#app.client.rooms?.isVisitor &&
        this.#app.options.onSignIn &&
        button({ class: "link", testid: "sign-in", onclick: () => this.#app.options.onSignIn?.() }, t.signIn),
      reason === t.web.noKeys && this.#encryptionLink(t.web.setUp),
      reason === t.encryptionRefused && this.#continueButton(),
    ]);
    const isEncrypted = client.isEncrypted(this.#conversation);
    redraw(this.#lock, isEncrypted, () => [isEncrypted && this.#encryptionLink(t.web.encrypted)]);
    redraw(this.#pace, slowModeS, () => [slowModeS > 0 && words.slowMode(words.format.duration(slowModeS))]);
    const { files, voice, emoji, polls, places } = this.#offers;
    this.#buttons.attach.hidden = !(files || polls || places);
    this.#buttons.emoji.hidden = !emoji;
    this.#buttons.microphone.hidden = !(voice && navigator.mediaDevices && "MediaRecorder" in globalThis);
    this.#form.hidden = reason !== "";
    if (reason) this.#recording?.abort();
    this.#drawDraft();
    this.#drawPrompts();
  }

  #drawPrompts() {
    const [{ client, options }, messages] = [this.#app, this.#options.messages?.()];
    const prompts = messages ? suggestedPrompts(infoOf(client, this.#conversation), messages, options.suggestions) : [];
    const sending = (/** @type {string} */ content) => (/** @type {MouseEvent} */ event) =>
      event.detail < 2 && attempt(this.#sendApart({ content }));
    redraw(this.#prompts, prompts, () => prompts.map((it) => button({ part: "suggestion", onclick: sending(it) }, it)));
  }

  #drawDraft() {
    if (this.#end.signal.aborted) return;
    const { text, files, editing, replyTo, error, answering } = this.#view.getSnapshot();
    this.#stop.hidden = !answering;
    this.#stop.disabled = answering === "stopping";
    this.#field.show(text);
    this.#mentions.render();
    this.#tray.render();
    this.#box.classList.toggle("is-empty", !text && files.length === 0 && !editing);
    this.#drawSubject(editing ?? replyTo, editing !== null);
    this.#drawCard(editing ? "" : text);
    if (error !== this.#drawnError) {
      const name = error?.fileName ? `${isolated(error.fileName)}: ` : "";
      setText(this.#error, error ? name + refusalText(error) : "");
    }
    this.#drawnError = error;
    const isShutOut = this.#conversation.isInAudience && this.#form.hidden;
    if (isShutOut || this.#app.client.needsEncryption(this.#conversation)) this.#showWithheld();
    else redraw(this.#withheld, "", () => []);
  }

  /**
   * @param {MessageItem | null} message that is being edited or answered
   * @param {boolean} isEdited
   */
  #drawSubject(message, isEdited) {
    const title =
      message &&
      (isEdited
        ? t.editing
        : words.replyingTo(message.mine ? null : isolated(nameOf(this.#app.client, message.sender))));
    const text = message ? summaryOf(words, message) : "";
    const cancel = { testid: "cancel-mode", onclick: this.#view.actions.cancel };
    redraw(this.#about, [title, text], () =>
      title ? [titles(title, text), iconButton(t.cancel, icons.close, cancel)] : [],
    );
  }

  #drawCard(/** @type {string} */ text) {
    const { linkPreview, encryptedLinkPreviews } = this.#app.options;
    const isEncrypted = this.#app.client.isEncrypted(this.#conversation);
    this.#linkDraft.update(text, { linkPreview, markup: contentRules.markup, isEncrypted, encryptedLinkPreviews });
    const { link } = this.#linkDraft;
    const onclick = () => this.#linkDraft.remove();
    redraw(this.#card, link?.url, () =>
      link
        ? [
            titles(link.title, webHostOf(link.url)),
            iconButton(format(t.remove, { name: t.link }), icons.close, { onclick }),
          ]
        : [],
    );
  }

  #encryptionLink(/** @type {string} */ text) {
    const open = async () =>
      (await import("./encryption/encryption-dialog.js")).openEncryptionDialog(this.#app, this.#conversation);
    return button({ class: "link", onclick: () => attempt(open()) }, text);
  }

  #continueButton() {
    const { encryption } = this.#app;
    if (!encryption || encryption.alwaysEncrypts) return null;
    const onclick = () => attempt(encryption.setEncrypted(this.#conversation, false));
    return button({ class: "link", onclick }, t.continuePlain);
  }

  /** What was typed before the conversation was known to be encrypted, or before a room stopped the user from writing, can still be read and copied. */
  #showWithheld() {
    const [{ text, editing, files }, { actions }] = [this.#view.getSnapshot(), this.#view];
    if (files.length > 0) return actions.removeFile(files[0]);
    const discard = () => (editing ? actions.cancel() : actions.setText(""));
    redraw(this.#withheld, [text, editing?.key], () =>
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

  reply(/** @type {MessageItem} */ message) {
    this.#view.actions.reply(message);
    this.#field.element.focus();
  }

  edit(/** @type {MessageItem} */ message) {
    this.#mentions.close();
    this.#view.actions.edit(message);
    this.#field.element.focus();
  }

  /** Files that are dropped anywhere on `area` are attached. */
  takeDropsOn(/** @type {HTMLElement} */ area) {
    const hasFiles = (/** @type {DragEvent} */ event) =>
      !this.#form.hidden && this.#offers.files && Boolean(event.dataTransfer?.types.includes("Files"));
    area.dataset.dropHint = t.web.dropFiles;
    area.addEventListener("dragover", (event) => area.classList.toggle("takes-drop", hasFiles(event)));
    area.addEventListener("dragleave", () => area.classList.remove("takes-drop"));
    area.addEventListener("drop", (event) => {
      area.classList.remove("takes-drop");
      if (hasFiles(event)) this.#attach([...(event.dataTransfer?.files ?? [])]);
    });
  }

  close() {
    this.#end.abort();
    this.#linkDraft.update("");
    this.#recording?.abort();
  }

  #whyClosed() {
    const chat = infoOf(this.#app.client, this.#conversation);
    const { readOnly, needsEncryption, isEncryptionRefused, settings } = chat;
    const notice = roomNoticeOf(this.#app.client, chat);
    if (notice) return t[notice];
    if (readOnly) return (readOnly === "closed" && settings.closed_reason.trim()) || t.readOnly[readOnly];
    if (!needsEncryption) return isEncryptionRefused ? t.encryptionRefused : "";
    return offersEncryption(this.#app) ? t.web.noKeys : t.cannotEncrypt;
  }

  #pasted(/** @type {ClipboardEvent} */ event) {
    const { files = [], types = [] } = event.clipboardData ?? {};
    // Office programs put a picture of the copied text beside the text.
    if (files.length === 0 || !this.#offers.files || (types.includes("text/plain") && types.includes("text/html")))
      return;
    event.preventDefault();
    this.#attach([...files]);
  }

  #attach(/** @type {File[]} */ files) {
    if (this.#view.getSnapshot().editing) return setText(this.#error, t.web.noFilesInEdit);
    if (!this.#app.client.files) return setText(this.#error, t.errors.refused);
    this.#view.actions.addFiles(
      files.map((file) => ({ source: file, name: file.name, content_type: file.type, size: file.size })),
      ({ source }) => describeFile(/** @type {File} */ (source)),
    );
    this.#field.element.focus();
  }

  async #record() {
    this.#recording?.abort();
    const { signal } = (this.#recording = new AbortController());
    const { record } = await import("./compose/recorder.js");
    if (signal.aborted) return;
    this.#recorder.hidden = false;
    const file = await record(this.#recorder, signal).finally(() => (fill(this.#recorder).hidden = true));
    if (!file) return;
    await this.#sendApart({ files: [file] });
  }

  async #sendApart(/** @type {NewMessage} */ message) {
    const isQueued = await this.#view.actions.sendApart(message);
    if (isQueued) this.#options.sent();
    return isQueued;
  }

  #key(/** @type {KeyboardEvent} */ event) {
    if (composes(event) || this.#mentions.key(event)) return;
    const { text, editing, replyTo } = this.#view.getSnapshot();
    const last = event.key === "ArrowUp" && !text && !editing && !replyTo ? this.#lastEditable() : undefined;
    // On a touch keyboard Enter is a new line, and the button sends. A tablet may have a real keyboard too.
    const sends = event.ctrlKey || event.metaKey || !(event.shiftKey || isTouch());
    if (event.key === "Enter" && sends) this.#send();
    else if (event.key === "Escape" && (editing || replyTo)) this.#view.actions.cancel();
    else if (last) this.edit(last);
    else return;
    event.preventDefault();
  }

  /** None while the user's newest message is unsent: it would be the one before. */
  #lastEditable() {
    const [{ client }, messages] = [this.#app, this.#options.rows().filter((it) => it.type === "message")];
    const mayEdit = (/** @type {MessageRow} */ it) =>
      messageActions(client, infoOf(client, this.#conversation), it, contentRules).edit;
    return messages.some((it) => it.mine && !it.event) ? undefined : messages.findLast(mayEdit);
  }

  #submit(/** @type {Event} */ event) {
    event.preventDefault();
    this.#send();
  }

  #send() {
    const { canSend, editing } = this.#view.getSnapshot();
    if (!canSend || this.#whyClosed()) return false;
    setText(this.#error, "");
    this.#drawnError = null;
    const queued = this.#view.actions.send({ link: this.#linkDraft.link });
    if (!editing && !this.#view.getSnapshot().error) this.#options.sent();
    return queued;
  }
}

const titles = (/** @type {string} */ title, /** @type {string | undefined} */ text) =>
  h("span", { class: "titles" }, h("strong", { class: "accent" }, title), h("span", {}, text));
