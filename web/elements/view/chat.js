// The second screen: the list and one conversation, side by side or, on a phone, one at a time. It follows the address.

import { hashOf, routeOf } from "../model/route.js";
import { watchActivity } from "../ui/activity.js";
import { announce, attempt, toast } from "../ui/announce.js";
import { confirmed, hasDialog } from "../ui/dialog.js";
import { composes, h } from "../ui/dom.js";
import { guardFocus } from "../ui/focus.js";
import { paced } from "../ui/pace.js";
import { nameOf } from "../words/names.js";
import { messageText } from "../words/summaries.js";
import { ConnectionBanner } from "./connection.js";
import { ConversationView } from "./conversation.js";
import { openPalette } from "./palette.js";
import { Sidebar } from "./sidebar.js";
import { Welcome } from "./welcome.js";

export class ChatView {
  #app;
  #banner;
  #sidebar;
  #welcome;
  /** @type {ConversationView | null} */
  #open = null;
  /** The address that is shown; another one waits until its conversation is known. */
  #followed = "";
  #drawing = paced(() => this.#render());
  #end = new AbortController();

  /**
   * @param {App} app
   * @param {() => void} signOut
   */
  constructor(app, signOut) {
    this.#app = app;
    this.#banner = new ConnectionBanner(app.client, this.#end.signal);
    this.#sidebar = new Sidebar(app, signOut);
    this.#welcome = new Welcome(app, this.#end.signal);
    const parts = [this.#banner.element, this.#sidebar.element, this.#welcome.element];
    this.element = h("main", { class: "chat", testid: "chat" }, h("h1", { class: "spoken" }, "Tertulia"), ...parts);
  }

  /** Once the element is in the page. */
  start() {
    const { client } = this.#app;
    const { signal } = this.#end;
    guardFocus(() => this.#focusTarget(), signal);
    addEventListener("hashchange", () => this.#render(), { signal });
    addEventListener("online", () => client.online(), { signal });
    addEventListener("offline", () => client.offline(), { signal });
    addEventListener("pagehide", () => client.background({ timeoutMs: 0 }), { signal });
    addEventListener("pageshow", () => client.online(), { signal });
    addEventListener("keydown", (event) => this.#key(event), { signal });
    // A file that is dropped beside the conversation must not replace the page.
    for (const name of /** @type {const} */ (["dragover", "drop"])) {
      addEventListener(name, (event) => event.dataTransfer?.types.includes("Files") && event.preventDefault(), {
        signal,
      });
    }
    addEventListener("beforeunload", (event) => this.#app.uploads.hasFiles && event.preventDefault(), { signal });
    document.addEventListener("close", () => this.#render(), { signal, capture: true });
    watchActivity((isIdle) => {
      client.setIdle(isIdle);
      if (!isIdle) this.#drawing.ask();
    }, signal);
    document.addEventListener("visibilitychange", () => this.#cameIntoView(), { signal });
    const endings = [
      client.on("change", () => this.#drawing.ask()),
      client.on("message", (message, it) => this.#arrived(message, it)),
      client.on("deleted", (it) => it === this.#open?.conversation && toast("This conversation was deleted.")),
    ];
    signal.addEventListener("abort", () => endings.forEach((end) => end()));
    this.#render();
    if (!this.#open) this.#focusTarget()?.focus();
  }

  close() {
    this.#open?.close();
    this.#end.abort();
    this.#drawing.stop();
  }

  /** Shows it at once, so that the next key goes there. */
  go(/** @type {string} */ hash) {
    if (hash !== location.hash) history.pushState(null, "", hash || location.pathname);
    this.#followed = "?";
    this.#render();
  }

  #render() {
    const { client } = this.#app;
    // A group that could not be made or joined is forgotten, and so is a deleted conversation.
    if (this.#open && client.shown !== this.#open.conversation) history.replaceState(null, "", location.pathname);
    if (location.hash !== this.#followed) this.#follow();
    const conversations = client.list();
    this.element.classList.toggle("has-open", this.#open !== null);
    this.element.classList.toggle("is-empty", conversations.length === 0);
    this.#banner.render();
    this.#sidebar.render(conversations);
    this.#welcome.render(conversations, this.#open === null);
    this.#open?.render();
    const unread = client.badge;
    document.title = unread > 0 ? `(${unread}) Tertulia` : "Tertulia";
  }

  #follow() {
    const { client } = this.#app;
    const route = routeOf(location.hash);
    const conversation = route && client.conversation(route.id);
    if (route?.place?.kind === "join" && !conversation?.isMember) return this.#offerToJoin(route.id, route.place.code);
    if (conversation !== (this.#open?.conversation ?? null)) {
      this.#open?.close();
      this.#open?.element.remove();
      client.show(conversation);
      this.#open = conversation && new ConversationView(this.#app, conversation, () => this.#drawing.ask());
      if (this.#open) this.element.append(this.#open.element);
      this.element.classList.toggle("has-open", this.#open !== null);
    }
    this.#open?.show(route?.place);
    // After a reload, a conversation is known only when the list has come.
    this.#followed = route && !conversation ? "?" : location.hash;
  }

  /**
   * @param {string} id
   * @param {string} code
   */
  #offerToJoin(id, code) {
    const { client, go } = this.#app;
    history.replaceState(null, "", (this.#followed = hashOf(this.#open?.conversation.id)) || location.pathname);
    const join = async () => {
      const known = client.conversation(id);
      go(known?.isMember ? known : await client.groups.join(id, code || undefined));
    };
    const text = "You were invited to a group. Its members will see that you have joined.";
    confirmed({ title: "Join this group?", text, action: "Join" }, () => attempt(join()));
  }

  #focusTarget() {
    return this.#open?.focusTarget() ?? this.#welcome.focusTarget() ?? this.#sidebar.focusTarget();
  }

  /**
   * @param {ChatEvent} message
   * @param {Conversation} conversation
   */
  async #arrived(message, conversation) {
    const { client, encryption } = this.#app;
    if (conversation !== client.shown) return;
    await encryption?.device.decrypt(message).catch(() => {});
    announce(`${nameOf(client, message.sender_id)}: ${messageText(encryption?.readable(message) ?? message)}`);
  }

  #cameIntoView() {
    if (document.hidden) return;
    this.#app.client.online();
    this.#render();
  }

  #key(/** @type {KeyboardEvent} */ event) {
    if (
      (event.ctrlKey || event.metaKey) &&
      (/^[a-z]$/i.test(event.key) ? event.key.toLowerCase() === "k" : event.code === "KeyK")
    ) {
      event.preventDefault();
      if (!hasDialog()) openPalette(this.#app);
    } else if (event.key === "Escape" && !event.defaultPrevented && !composes(event) && !hasDialog() && this.#open) {
      this.#app.go(this.#open.hasPanel ? this.#open.conversation : null);
    }
  }
}
