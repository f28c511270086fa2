// One field for conversations, people and messages (Ctrl+K). It also chooses where a message is forwarded to.

import { isNamed } from "../model/people.js";
import { infoOf } from "../model/rights.js";
import { fold, matches } from "../tertulia-client/text/index.js";
import { hasType, isolated, searchInType } from "../tertulia-client/views/index.js";
import { avatar, setAvatar } from "../ui/avatar.js";
import { openModal } from "../ui/dialog.js";
import { composes, h, iconButton, setText } from "../ui/dom.js";
import * as icons from "../ui/icons.js";
import { Listbox } from "../ui/listbox.js";
import { fullTitleOf, nameOf, pictureOf, titleOf } from "../words/names.js";
import { refusalText } from "../words/refusals.js";
import { format, t, words } from "../words/texts.js";
import { personContent } from "./people/person.js";

/** @typedef {import("../ui/listbox.js").Option} Option */

const CONVERSATIONS_MAX = 6;
const HITS = 15;
/** Searches are rate-limited, so they wait for a pause in typing. */
const PAUSE_MS = 250;
const INDEXING_MS = 1_000;
const INDEXING_TRIES_MAX = 15;

/**
 * @param {App} app
 * @param {{ within?: Conversation, choose?: { title: string, allows: (conversation: Conversation) => boolean,
 *   chosen: (conversation: Conversation) => void } }} [mode]
 *   `within` finds messages of one conversation; `choose` finds no messages
 */
export function openPalette(app, mode = {}) {
  new Palette(app, mode);
}

class Palette {
  #app;
  #mode;
  #input;
  #list;
  #status = h("p", { class: "palette-status", role: "status", testid: "search-status" });
  #dialog;
  /** What is found for the text in the field. A new text gets a new one, so late answers change nothing. */
  #found = this.#nothing();
  /** @type {number | undefined} */
  #timer;

  /**
   * @param {App} app
   * @param {NonNullable<Parameters<typeof openPalette>[1]>} mode
   */
  constructor(app, mode) {
    this.#app = app;
    this.#mode = mode;
    const label = mode.within
      ? t.searchChat
      : (mode.choose?.title ?? (this.#findsPeople ? t.web.searchOrStart : t.search));
    const field = {
      type: "text",
      placeholder: label,
      "aria-label": label,
      autocomplete: "off",
      spellcheck: "false",
      maxlength: 100,
    };
    this.#input = h("input", {
      ...field,
      testid: "search-text",
      oninput: () => this.#typed(),
      onkeydown: (event) => this.#key(event),
    });
    this.#list = new Listbox(this.#input, t.search);
    const close = iconButton(t.close, icons.close, { onclick: () => this.#dialog.close() });
    const body = h(
      "div",
      { class: "palette" },
      h("div", { class: "palette-field" }, icons.search(), this.#input, close),
      this.#list.element,
      this.#status,
    );
    this.#dialog = openModal({ class: "dialog top", "aria-label": label, testid: "palette" }, body);
    this.#typed();
  }

  /** Where users start no chats, a person without one would be a dead end. The others are found as conversations. */
  get #findsPeople() {
    return !this.#mode.within && this.#app.client.features.opensDirect;
  }

  #nothing() {
    const none = () => /** @type {Option[]} */ ([]);
    return {
      people: none(),
      messages: none(),
      more: none(),
      byId: none(),
      waiting: 0,
      note: "",
      choosesOnlyOne: false,
    };
  }

  #typed() {
    clearTimeout(this.#timer);
    const text = this.#input.value.trim();
    const found = (this.#found = this.#nothing());
    // An app's directory may suggest people before anything is typed.
    if (text || (this.#findsPeople && this.#app.options.findPeople)) {
      const searches = [this.#findsPeople && this.#findPeople, !this.#mode.choose && this.#findMessages].filter(
        (it) => it !== false,
      );
      found.waiting = searches.length;
      this.#timer = setTimeout(
        () => searches.forEach((search) => this.#run(found, () => search.call(this, found, text))),
        PAUSE_MS,
      );
    }
    this.#show();
  }

  /**
   * @param {Found} found
   * @param {() => Promise<void>} search
   */
  async #run(found, search) {
    await search().catch((error) => (found.note = `${t.web.searchFailed} ${refusalText(error)}`));
    found.waiting--;
    if (found === this.#found && this.#dialog.open) this.#show();
  }

  /**
   * @param {Found} found
   * @param {string} text
   */
  async #findPeople(found, text) {
    const { client, people } = this.#app;
    const listed = new Set(this.#conversations().map(({ peerId, settings }) => !settings.key && peerId));
    const known = await people.find(text);
    const users = known.filter(
      ({ user_id: id }) => !listed.has(id) && (this.#mode.choose?.allows(client.direct(id)) ?? true),
    );
    found.people = users.map((user) => ({
      key: user.user_id,
      group: t.web.people,
      content: personContent(client, user, users),
      choose: () => this.#open(client.direct(user.user_id)),
    }));
    // The cluster does not say whether a stranger exists.
    const typed = known.length === 0 && !this.#mode.choose ? people.byId(text) : [];
    found.byId = typed.map(({ user_id: id }) => ({
      key: id,
      group: t.web.people,
      content: [avatar(id, id), h("span", { class: "titles" }, h("span", {}, format(t.web.writeToId, { id })))],
      choose: () => this.#open(client.direct(id)),
    }));
    // Enter came before the answer. It stands for a choice only if there is no other; to forward, only for the whole name.
    const isClear = users.length === 1 && (!this.#mode.choose || isNamed(users[0], text));
    if (found === this.#found && this.#dialog.open && found.choosesOnlyOne && isClear) found.people[0].choose();
  }

  /**
   * @param {Found} found
   * @param {string} text
   * @param {string} [cursor]
   */
  async #findMessages(found, text, cursor) {
    if (!/[\p{L}\p{N}]/u.test(text)) return;
    const [{ client, type }, { within }] = [this.#app, this.#mode];
    // The words would show the server what the conversation is about.
    if (within && client.isEncrypted(within)) return void (found.note = t.web.searchEncrypted);
    const earlier = found.messages;
    for (let tries = 1; found === this.#found && this.#dialog.open; tries++) {
      const page = await searchInType(client, { type: within ? undefined : type, cursor }, (from) =>
        client.search.messages(text, { conversation: within, limit: HITS, cursor: from }),
      );
      const further = () => {
        Object.assign(found, { more: [], waiting: found.waiting + 1 });
        this.#run(found, () => this.#findMessages(found, text, page.next));
      };
      found.messages = [...earlier, ...page.hits.flatMap((hit) => this.#hit(hit) ?? [])];
      found.more = page.next
        ? [
            {
              key: "more",
              group: t.messages,
              content: [h("span", { class: "accent" }, t.web.showMore)],
              choose: further,
            },
          ]
        : [];
      found.note = page.incomplete ? t.web.notIndexed : "";
      if (!page.incomplete || tries === INDEXING_TRIES_MAX) return;
      if (found === this.#found) this.#show();
      await new Promise((resolve) => setTimeout(resolve, INDEXING_MS));
    }
  }

  /** @returns {Option | null} */
  #hit(/** @type {import("../tertulia-client/index.js").FoundMessage} */ hit) {
    const { client } = this.#app;
    const conversation = client.conversation(hit.conversation_id);
    if (!conversation) return null;
    const sender = nameOf(client, hit.sender_id);
    const isElsewhere = !this.#mode.within && conversation.peerId !== hit.sender_id;
    const place = isElsewhere ? ` · ${isolated(titleOf(client, conversation))}` : "";
    const excerpt = h(
      "span",
      { class: "excerpt" },
      ...hit.excerpt.map(({ text, found }) => (found ? h("mark", {}, text) : text)),
    );
    const lines = h("span", { class: "titles" }, h("small", {}, isolated(sender) + place), excerpt);
    const content = [
      avatar(hit.sender_id, sender, pictureOf(client, hit.sender_id)),
      lines,
      h("small", {}, words.format.short(hit.created_at_ms)),
    ];
    return {
      key: hit.message_id,
      group: t.messages,
      content,
      choose: () => this.#open(conversation, { view: "at", seq: hit.seq }),
    };
  }

  #conversations() {
    const { client } = this.#app;
    const isOffered = (/** @type {Conversation} */ it) =>
      !it.awaitsFirstMessage &&
      (this.#mode.choose?.allows(it) ?? hasType(it, this.#app.type)) &&
      matches(fullTitleOf(client, it), this.#input.value);
    const offered = this.#mode.within ? [] : client.list().filter(isOffered);
    const typed = fold(this.#input.value.trim());
    const isExact = (/** @type {Conversation} */ it) =>
      [titleOf(client, it), it.peerId && nameOf(client, it.peerId)].some((name) => name && fold(name) === typed);
    return [...offered.filter(isExact), ...offered.filter((it) => !isExact(it))].slice(0, CONVERSATIONS_MAX);
  }

  #show() {
    const { people, messages, more, byId, waiting, note } = this.#found;
    const conversations = this.#conversations().map((conversation) => {
      const [title, picture] = [titleOf(this.#app.client, conversation), avatar()];
      setAvatar(picture, conversation.peerId ?? conversation.id, title, {
        isGroup: conversation.isGroup,
        pictureUrl: infoOf(this.#app.client, conversation).avatarUrl,
      });
      const content = [
        picture,
        h("span", { class: "titles" }, h("span", {}, fullTitleOf(this.#app.client, conversation))),
        conversation.kept.archived && h("small", {}, t.archived),
      ];
      return { key: conversation.id, group: t.chats, content, choose: () => this.#open(conversation) };
    });
    const count = conversations.length + people.length + messages.length;
    const hasOthers = count > 0 || more.length > 0 || waiting > 0;
    this.#list.show(hasOthers ? [...conversations, ...people, ...messages, ...more] : byId);
    setText(this.#status, waiting > 0 ? t.web.searching : note || this.#summary(count));
  }

  #summary(/** @type {number} */ count) {
    if (!this.#input.value.trim()) return !this.#findsPeople ? t.searchHint : t.searchPeopleHint;
    return count > 0 ? format(t.web.results, { count }) : `${t.noResults}. ${t.noResultsHint}`;
  }

  #key(/** @type {KeyboardEvent} */ event) {
    if (!this.#list.key(event) && event.key === "Enter" && !composes(event)) this.#found.choosesOnlyOne = true;
  }

  /**
   * @param {Conversation} conversation
   * @param {ChatPlace} [place]
   */
  #open(conversation, place) {
    this.#dialog.close();
    this.#mode.choose?.chosen(conversation);
    this.#app.go(conversation, place);
  }
}

/** @typedef {{ people: Option[], messages: Option[], more: Option[], byId: Option[], waiting: number, note: string, choosesOnlyOne: boolean }} Found */
