// A conversation that only draws what `tertulia-client/views` decides.

import * as views from "../../client/typescript/src/views/index.js";

/** Strings become text nodes, so nothing that a user wrote is parsed as HTML. */
function h(/** @type {string} */ tag, properties = {}, /** @type {(Node | string | false | null)[]} */ ...children) {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...children.flatMap((it) => it || []));
  return element;
}
const button = (text = "", onclick = () => {}, more = {}) => h("button", { onclick, ...more }, text);

/**
 * @param {HTMLElement} root
 * @param {import("../../client/typescript/src/index.js").Client} client
 * @param {string} id of the conversation
 * @param {views.Words & Record<"message" | "retry" | "failed" | "loadOlder" | "newMessages", string>} t
 */
export function showChat(root, client, id, t) {
  const [chat, messages] = [views.conversationView(client, id), views.messagesView(client, id, { threads: "inline" })];
  const [composer, following] = [views.composerView(client, id), new views.Following(client)];
  const [header, list, footer] = [h("h1"), h("ol", { onscroll: see }), h("footer")];
  const field = /** @type {HTMLInputElement} */ (h("input", { ariaLabel: t.message, dir: "auto" }));
  field.oninput = () => composer.actions.setText(field.value);
  field.onkeydown = (event) => void (event.key === "Enter" && !event.isComposing && composer.actions.send());
  root.append(header, list, footer, field);
  const isAtEnd = () => list.scrollHeight - list.scrollTop - list.clientHeight < 40;

  function rowOf(/** @type {views.Row} */ row, /** @type {views.ConversationInfo} */ info) {
    if (row.type === "day") return [t.format.day(row.atMs)];
    if (row.type === "line") return [views.lineText(client, t, row)];
    if (row.type !== "message") return [row.type === "unread" ? t.newMessages : t.saving];
    const isText = row.text && !row.isBlocked && !row.poll;
    const options = (!row.isBlocked && row.poll?.options) || [];
    const state = (/** @type {boolean} */ is) => ({ ariaPressed: String(is), disabled: !views.mayVote(info, row) });
    return [
      h("b", {}, `${views.isolated(views.senderOf(client, t, row.sender))}: `),
      row.quoted && h("q", {}, views.summaryOf(t, row.quoted)),
      h("bdi", {}, isText ? String(row.text) : views.summaryOf(t, row)),
      ...options.map((it, index) =>
        button(`${it.text} (${it.count})`, () => views.vote(client, info.conversation, row, index), state(it.isChosen)),
      ),
      h("time", {}, row.state === "sent" ? t.format.clock(row.atMs) : "…"),
      ...row.failures.map((it) => button(`${t.failed}. ${t.retry}`, () => client.retry(it))),
    ];
  }

  /** The element of each row. @type {Map<views.Row, HTMLElement>} */
  let drawn = new Map();

  function see() {
    const { top, bottom } = list.getBoundingClientRect();
    const isInView = (/** @type {DOMRect} */ box) => box.bottom > top && box.top < bottom;
    const rows = [...drawn].filter(([, element]) => isInView(element.getBoundingClientRect())).map(([row]) => row);
    if (!document.hidden) messages.see(rows, { isAtEnd: isAtEnd() });
  }

  function render() {
    const [info, { items, hasOlder }, draft] = [chat.getSnapshot(), messages.getSnapshot(), composer.getSnapshot()];
    if (!info) return;
    const wasAtEnd = isAtEnd();
    const rows = items.map((row) => h("li", { className: row.type }, ...rowOf(row, info)));
    drawn = new Map(items.map((row, index) => [row, rows[index]]));
    header.textContent = views.titleOf(t, info);
    list.replaceChildren(...(hasOlder ? [h("li", {}, button(t.loadOlder, messages.loadOlder))] : []), ...rows);
    const suggestions = draft.suggestions.map((it) => button(it.name, () => composer.actions.mention(it)));
    footer.replaceChildren(draft.error ? views.errorText(t, draft.error) : "", ...suggestions);
    field.hidden = Boolean(info.readOnly || info.needsEncryption);
    if (field.value !== draft.text) field.value = draft.text;
    if (!wasAtEnd) return see();
    const isUnread = (/** @type {views.Row} */ row) => (views.eventOfRow(row)?.seq ?? 0) > info.conversation.readSeq;
    const unread = info.conversation.unread > 0 ? items.find(isUnread) : undefined;
    const stop = following.stopAt(unread, { isWatched: !document.hidden });
    list.scrollTop = stop ? rows[items.indexOf(stop)].offsetTop - list.offsetTop : list.scrollHeight;
    see();
  }

  // Names and rights come with the client's changes. A view also changes by itself, as when a draft is typed.
  const endings = [views.showing(client, id), client.on("change", render)];
  endings.push(...[chat, messages, composer].map((view) => view.subscribe(render)));
  document.addEventListener("visibilitychange", render);
  render();
  return () => [...endings, () => document.removeEventListener("visibilitychange", render)].forEach((end) => end());
}
