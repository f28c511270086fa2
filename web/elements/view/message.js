// One message: who wrote it, its bubble, its reactions, its thread, and what went wrong with it.

import { bodyOf } from "../model/content.js";
import { infoOf } from "../model/rights.js";
import { TextParser, hasMarkdown, loadMarkdown } from "../model/text-parser.js";
import { isLive } from "../options.js";
import { isLoneEmoji } from "../tertulia-client/text/index.js";
import {
  eventsOfRow,
  hasRightToLeft,
  isTooLong,
  mayReact,
  maySendAgain,
  mayVote,
  placeholderOf,
  reactionChoices,
  summaryOf,
  toggleReaction,
  typeOf,
  unreadableByText,
} from "../tertulia-client/views/index.js";
import { attempt } from "../ui/announce.js";
import { avatar, hueOf } from "../ui/avatar.js";
import { button, h, iconButton, redraw, spoken } from "../ui/dom.js";
import * as icons from "../ui/icons.js";
import { onLongPress } from "../ui/long-press.js";
import { patch } from "../ui/patch.js";
import { nameOf, pictureOf } from "../words/names.js";
import { contentRules, format, t, words } from "../words/texts.js";
import { AnswerView } from "./answer/answer.js";
import { drawAssistantLine } from "./answer/assistant.js";
import { attachmentsView } from "./content/attachments.js";
import { facesState, facesView } from "./people/faces.js";
import { delayLine, failureLine, unreadableByLine } from "./lines.js";
import { marksState, marksView } from "./people/marks.js";
import { markupShapes } from "./content/markup.js";
import { openMessageMenu, openReactionMenu } from "./message-menu.js";
import { placeView } from "./content/place.js";
import { PollView } from "./content/poll.js";
import { tick } from "./tick.js";

/** What is drawn of a blocked person's message until the user asks for it. */
const NO_CONTENT = {
  ...{ text: undefined, custom: undefined, payload: undefined, appData: undefined, link: undefined },
  ...{ quote: null, quoted: null, shownAnswer: undefined, isMarkdown: false },
  ...{ attachments: [], files: [], reactions: [], mentionsMe: false, poll: undefined, place: undefined },
};

let count = 0;

const usesMarkdown = (/** @type {MessageRow} */ item) => Boolean(item.isMarkdown || item.shownAnswer);
const mentionedIn = (/** @type {MessageRow} */ item) => eventsOfRow(item).flatMap((it) => it.mentions ?? []);

export class MessageView {
  #in;
  #item;
  /** All that it was last drawn from. Most changes of a conversation concern few messages. */
  #drawn = /** @type {unknown[]} */ ([]);
  #id = `message-${count++}`;
  #avatar = h("div", { class: "gutter" });
  #sender = h("div", { class: "heading", id: `${this.#id}-sender` });
  #origin = h("div", { class: "origin" });
  #files = h("div", { class: "files" });
  #text = h("div", { class: "text", testid: "message-text" });
  #meta = h("span", { class: "meta", id: `${this.#id}-meta` });
  #bubble = h("div", { class: "bubble", id: this.#id }, this.#origin, this.#files, this.#text, this.#meta);
  #actions = h("div", { class: "actions" });
  #reactions = h("div", { class: "reactions", testid: "reactions" });
  #replies = h("div");
  #divider = h("div", { class: "thread-divider", testid: "thread-divider" });
  #failures = h("div");
  #unreadable = h("div");
  #upload = h("div", { class: "sending" });
  #rest = h("div");
  #assistant = h("div", { hidden: true });
  #isUnfolded = false;
  #showsAll = false;
  /** @type {PollView | undefined} */
  #poll;
  /** @type {AnswerView | undefined} */
  #answer;
  /** @type {TextParser | undefined} set while the bubble shows the message's text */
  #parser;

  /**
   * @param {Surroundings} surroundings
   * @param {MessageRow} item
   */
  constructor(surroundings, item) {
    this.#in = surroundings;
    this.#item = item;
    const line = h("div", { class: "line" }, this.#bubble, this.#actions);
    const stack = h(
      "div",
      { class: "stack" },
      this.#sender,
      line,
      this.#rest,
      this.#upload,
      this.#reactions,
      this.#replies,
      this.#unreadable,
      this.#failures,
      this.#assistant,
    );
    this.#bubble.part.add("bubble", item.mine ? "mine" : "theirs");
    const properties = {
      part: "message",
      class: `message ${item.fromApp ? "from-app" : item.mine ? "mine" : "theirs"}`,
      tabindex: -1,
    };
    this.element = h("article", properties, this.#avatar, stack, this.#divider);
    const menu = () => openMessageMenu(surroundings, this.#item, this.#bubble);
    onLongPress(this.element, menu);
    this.element.addEventListener("keydown", (event) => {
      if (event.key !== "Enter" || event.target !== this.element) return;
      event.preventDefault();
      menu();
    });
  }

  update(/** @type {MessageRow} */ item) {
    const { app, conversation, unreadReplies } = this.#in;
    const { event, quote } = item;
    const people = [item.sender, quote?.event?.sender_id, ...mentionedIn(item)];
    people.push(...(item.answer?.approvals.flatMap((it) => it.approvers) ?? []));
    const state = [
      item,
      usesMarkdown(item) && hasMarkdown(),
      this.#isUnfolded,
      item.delayed?.delayedUntilMs,
      conversation.isGroup,
      this.#mayReact,
      this.#hasReactions,
      this.#showsAll,
      event?.replies && unreadReplies?.(event),
      pictureOf(app.client, item.sender),
      marksState(app.client, conversation, item.sender),
      item.repliers && JSON.stringify(facesState(app.client, item.repliers)),
      ...people.map((id) => id && app.client.nameOf(id)),
    ];
    this.#item = item;
    // For the browser's inspector, and for tests.
    Object.assign(this.element, { item });
    if (item.poll)
      (this.#poll ??= new PollView(this.#in)).update(
        item,
        mayVote(infoOf(app.client, conversation), item),
        this.#mentions(item),
      );
    this.#drawUnreadableBy(item);
    if (state.every((part, index) => part === this.#drawn[index])) return;
    this.#drawn = state;
    if (item.isBlocked && !this.#isUnfolded) item = { ...item, ...NO_CONTENT };
    this.#drawFrame(isLive(app.options) ? { ...item, startsGroup: true } : item);
    this.#drawOrigin(item);
    this.#drawContent(item);
    this.#drawRest(item);
    this.#drawMeta(item);
    this.#drawActions(item);
    this.#drawReactions(item);
    this.#drawReplies(item);
    this.#drawUpload(item);
    if (app.options.layout === "assistant") drawAssistantLine(this.#assistant, this.#in, item);
    const failed = item.failures.map(({ data }) => data.temp_id);
    redraw(this.#failures, [failed, item.delayed?.delayedUntilMs], () => [
      ...item.failures.map((failure) => failureLine(app.client, failure)),
      item.delayed && delayLine(app.client, item.delayed),
    ]);
  }

  /** The names that it mentions. */
  #mentions(/** @type {MessageRow} */ item) {
    const names = mentionedIn(item).map((id) => nameOf(this.#in.app.client, id));
    return eventsOfRow(item).some((it) => it.mentions_all) ? [...names, "all"] : names;
  }

  get #isFlat() {
    return this.#in.app.options.layout === "flat" || isLive(this.#in.app.options);
  }

  get #mayReact() {
    const { app, conversation } = this.#in;
    return conversation.isInAudience ? mayReact(infoOf(app.client, conversation)) : conversation.isActive;
  }

  get #hasReactions() {
    return reactionChoices(this.#in.conversation, this.#in.app.options.reactions)?.length !== 0;
  }

  #drawFrame(/** @type {MessageRow} */ item) {
    const { event, sender, mine, fromApp, state, atMs, startsGroup, endsGroup, mentionsMe } = item;
    const { app, conversation } = this.#in;
    const { classList, dataset } = this.element;
    const name = mine && !this.#isFlat ? t.you : nameOf(app.client, sender);
    const isBare = app.options.layout === "assistant" && item.answer !== undefined;
    const isNamed = (this.#isFlat || (conversation.isGroup && !mine)) && !fromApp && !isBare;
    classList.toggle("bare", isBare);
    classList.toggle("starts-run", startsGroup);
    classList.toggle("ends-run", endsGroup);
    classList.toggle("named", isNamed);
    classList.toggle("mentions-me", mentionsMe);
    Object.assign(dataset, { state }, event && { id: event.id, seq: event.seq });
    dataset.testid = item.isStreaming ? "stream" : "message";
    this.element.ariaBusy = item.isStreaming ? "true" : null;
    // Screen readers repeat the name of the focused element whenever it changes.
    this.element.setAttribute("aria-labelledby", `${this.#id}-sender ${item.isStreaming ? this.#meta.id : this.#id}`);
    // Screen readers always hear who wrote it; the eye needs that once for each run in a group.
    const isShown = (isNamed || fromApp) && startsGroup && !isBare;
    const picture = pictureOf(app.client, sender);
    redraw(this.#avatar, [isShown, name, picture], () => [isShown && !fromApp && avatar(sender, name, picture)]);
    redraw(this.#sender, [isShown, name, this.#isFlat && atMs, marksState(app.client, conversation, sender)], () => [
      fromApp && isShown
        ? h("span", { class: "sender" }, icons.shield(), name)
        : isShown
          ? h("span", { class: `sender ${hueOf(sender)}` }, name)
          : spoken(`${name}:`),
      ...(isShown ? marksView(app.client, conversation, sender) : []),
      // Screen readers hear the time after the text.
      isShown &&
        this.#isFlat &&
        h("time", { "aria-hidden": "true", title: words.format.exact(atMs) }, words.format.clock(atMs)),
    ]);
  }

  /** What it answers, and whether it was forwarded. */
  #drawOrigin(/** @type {MessageRow} */ { event, quote, quoted }) {
    const { app, reveal } = this.#in;
    // Nothing proves who wrote the original, so no author is named.
    const isForwarded = Boolean(event?.forwarded_from);
    const [who, what] = quoted
      ? [
          nameOf(app.client, quoted.sender),
          summaryOf(words, { ...quoted, event: quote?.event, isEncrypted: Boolean(quote?.event?.ciphertext) }),
        ]
      : ["", t.earlierMessage];
    redraw(this.#origin, [isForwarded, quote?.id, who, what], () => [
      isForwarded && h("p", { class: "forwarded" }, icons.forward(), h("span", {}, t.forwarded)),
      quote &&
        button(
          { class: "quote", testid: "quote", onclick: () => reveal(quote.id) },
          spoken(`${t.web.inReplyTo} `),
          h("strong", {}, who),
          h("span", {}, what),
        ),
    ]);
  }

  #drawContent(/** @type {MessageRow} */ item) {
    const { app } = this.#in;
    const { event, text, attachments, decryptState, uploads, poll, place } = item;
    const isFolded = item.isBlocked && !this.#isUnfolded;
    const placeholder = isFolded ? t.blockedMessage : placeholderOf(words, item);
    const unfold = () => {
      this.#isUnfolded = true;
      this.update(this.#item);
    };
    const typed = !item.shownAnswer && typeOf(contentRules, item);
    const ofType = typed && [typed.data, event?.id, poll];
    redraw(this.#text, [placeholder, (typed || place) && text, !poll, !place, !item.shownAnswer, ofType], () => {
      this.#answer = this.#parser = undefined;
      if (placeholder)
        return [
          h("i", {}, placeholder),
          isFolded && " ",
          isFolded && button({ class: "link", onclick: unfold }, t.show),
        ];
      if (item.shownAnswer) return [(this.#answer = new AnswerView(this.#in)).element];
      const body = bodyOf(item);
      if (body) return [h("div", { class: "custom" }, body)];
      if (poll) return [this.#poll?.element];
      if (place) return placeView(place, app.options);
      this.#parser = new TextParser();
      return [];
    });
    this.#drawText(item);
    redraw(
      this.#files,
      [event?.id, decryptState, attachments.map(({ key }) => key), uploads?.map(({ uri }) => uri), item.link],
      () => attachmentsView(app.client, item),
    );
    const isAlone = this.#text.lastChild?.nodeName === "P" && this.#files.hidden && this.#origin.hidden;
    this.#bubble.classList.toggle("lone-emoji", Boolean(isAlone && text && isLoneEmoji(text)));
    const endsInProse = this.#text.lastChild?.nodeName === "P" && !hasRightToLeft(text ?? "");
    this.#bubble.classList.toggle("tucked", endsInProse && !this.#isFlat && !this.#bubble.matches(".lone-emoji"));
  }

  /** In place, because it may be growing. */
  #drawText(/** @type {MessageRow} */ item) {
    const { app } = this.#in;
    const { text = "", answer, shownAnswer: shown, isMarkdown, isStreaming: isUnfinished } = item;
    const mentions = this.#mentions(item);
    if (usesMarkdown(item)) loadMarkdown(app.changed);
    if (answer && shown) this.#answer?.update({ message: item, answer, shown, mentions });
    if (this.#parser) patch(this.#text, markupShapes(this.#parser.parse(text, { isMarkdown, mentions, isUnfinished })));
    this.#text.classList.toggle("markdown", usesMarkdown(item) && Boolean(this.#answer ?? this.#parser));
    this.#text.hidden = !this.#text.hasChildNodes();
  }

  #drawRest(/** @type {MessageRow} */ item) {
    const isCut = !this.#showsAll && isLive(this.#in.app.options) && this.#parser !== undefined && isTooLong(item);
    const onclick = () => {
      this.#showsAll = true;
      this.update(this.#item);
      this.element.focus({ preventScroll: true });
    };
    this.#text.classList.toggle("cut", isCut);
    redraw(this.#rest, isCut, () => [isCut && button({ class: "link", testid: "show-all", onclick }, t.showAll)]);
  }

  #drawUnreadableBy(/** @type {MessageRow} */ item) {
    const { app, conversation } = this.#in;
    const text = unreadableByText(app.client, words, item);
    const may =
      text !== "" &&
      !item.isDeleted &&
      item.decryptState === "decrypted" &&
      maySendAgain(infoOf(app.client, conversation));
    const sendAgain = may
      ? async () => (await import("./encryption/encryption-dialog.js")).sendAgain(app, this.#item)
      : undefined;
    redraw(this.#unreadable, [text, may], () => [text && unreadableByLine(text, sendAgain)]);
  }

  #drawUpload(/** @type {MessageRow} */ { uploads = [], outgoing, state }) {
    const isUploading = state === "pending" && uploads.some((it) => !it.attachment);
    const onclick = () => outgoing && this.#in.app.client.discard(outgoing);
    redraw(this.#upload, isUploading, () =>
      isUploading
        ? [h("progress", { "aria-label": t.uploading }), button({ class: "link", onclick }, t.cancelUpload)]
        : [],
    );
    const bar = this.#upload.querySelector("progress");
    if (!bar) return;
    bar.max = uploads.reduce((sum, it) => sum + it.size_bytes, 0);
    bar.value = uploads.reduce((sum, it) => sum + it.size_bytes * it.progress, 0);
  }

  #drawMeta(/** @type {MessageRow} */ item) {
    const { event, atMs, isEdited, isDeleted, isStreaming, lacksEncryption, isPinned: pinned } = item;
    const progress = isDeleted ? null : item.progress;
    const timer =
      event?.timer && format(t.web.disappearsAfter, { duration: words.format.duration(event.timer.after_s) });
    const hasStatus = Boolean(item.shownAnswer?.status);
    redraw(
      this.#meta,
      [atMs, progress, isEdited, isDeleted, isStreaming, hasStatus, pinned, timer, lacksEncryption],
      () => [
        lacksEncryption && h("span", {}, t.notEncrypted),
        timer && h("span", { role: "img", "aria-label": timer, title: timer, testid: "timer" }, icons.timer()),
        pinned && h("span", { role: "img", "aria-label": t.pinned, title: t.pinned }, icons.pin()),
        isEdited && !isDeleted && !typeOf(contentRules, item) && h("span", {}, t.edited),
        isStreaming
          ? !hasStatus && h("span", { class: "accent" }, t.writing)
          : h("time", { title: words.format.exact(atMs) }, words.format.clock(atMs)),
        progress && tick(progress),
      ],
    );
    // The last line of the text leaves room for it: see `.tucked`.
    const { style } = this.#bubble;
    style.setProperty("--meta-text", JSON.stringify(this.#meta.textContent));
    style.setProperty("--meta-icons", String(Number(pinned) + Number(Boolean(timer)) + Number(progress !== null)));
  }

  #drawActions(/** @type {MessageRow} */ { event, isDeleted, isStreaming }) {
    const isOffered = event !== null && !isDeleted;
    const isUnsent = event === null && !isStreaming;
    const reacts = this.#mayReact && this.#hasReactions;
    const opening = (/** @type {typeof openMessageMenu} */ open) => (/** @type {Event} */ click) =>
      open(this.#in, this.#item, /** @type {Element} */ (click.currentTarget));
    redraw(this.#actions, [isOffered, isUnsent, reacts], () => [
      isOffered && reacts && iconButton(t.web.react, icons.smile, { onclick: opening(openReactionMenu) }),
      isOffered && iconButton(t.options, icons.more, { testid: "message-more", onclick: opening(openMessageMenu) }),
      isUnsent && iconButton(t.options, icons.more, { testid: "unsent-more", onclick: opening(openMessageMenu) }),
    ]);
  }

  #drawReactions(/** @type {MessageRow} */ { reactions }) {
    const had = this.#reactions.querySelector(":focus")?.firstChild?.textContent;
    const disabled = !this.#mayReact;
    redraw(this.#reactions, [reactions, disabled], () =>
      reactions.map(({ emoji, count, mine }) => {
        const properties = { class: "reaction", "aria-pressed": String(mine), disabled, testid: "reaction" };
        return button(
          {
            ...properties,
            onclick: () => attempt(toggleReaction(this.#in.app.client, this.#in.conversation, this.#item, emoji)),
          },
          emoji,
          h("b", {}, String(count)),
        );
      }),
    );
    if (had)
      (
        [...this.#reactions.querySelectorAll("button")].find((it) => it.firstChild?.textContent === had) ?? this.element
      ).focus({ preventScroll: true });
  }

  #drawReplies(/** @type {MessageRow} */ { event, thread, replyCount, repliers = [] }) {
    const { app, conversation, isThread, unreadReplies } = this.#in;
    const isFirst = Boolean(isThread && !thread);
    redraw(this.#divider, isFirst && replyCount, () => [
      isFirst && h("span", {}, replyCount > 0 ? words.replies(replyCount) : t.noReplies),
    ]);
    const replies = isThread ? undefined : event?.replies;
    const [unread, faces] = [(event && unreadReplies?.(event)) ?? 0, facesState(app.client, repliers)];
    redraw(this.#replies, [replies, unread, faces], () => {
      if (!event || !replies) return [];
      const onclick = () => app.go(conversation, { view: "thread", messageId: event.id });
      const last =
        unread > 0
          ? h("span", { class: "badge" }, format(t.web.newReplies, { count: unread }))
          : h("small", {}, words.format.short(replies.last_at_ms));
      return [
        button(
          { class: "replies", testid: "replies", onclick },
          faces.length > 0 ? facesView(faces) : icons.bubble(),
          h("span", {}, words.replies(replyCount)),
          last,
        ),
      ];
    });
  }
}
