// The base class of all elements: their options, their theme, and their use of the page's session.

import { preferences } from "../model/preferences.js";
import { provider } from "../model/provider.js";
import { OPTION_TYPES, SHARED_TYPES } from "../options.js";
import { unreadView } from "../tertulia-client/views/index.js";
import { h } from "../ui/dom.js";
import { styleSheet } from "../ui/styles.js";
import { currentLocale, textLanguage } from "../words/texts.js";

/** @typedef {import("../options.js").ChatPlace} ChatPlace */
/** @typedef {import("../options.js").LinkPreview} LinkPreview */
/** @typedef {import("../options.js").MenuEntry} MenuEntry */
/** @typedef {import("../options.js").MenuSubject} MenuSubject */
/** @typedef {import("../options.js").MessageType} MessageType */
/** @typedef {import("../options.js").Options} Options */
/** @typedef {import("../options.js").PartProps} PartProps */
/** @typedef {import("../options.js").Status} Status */
/** @typedef {import("../options.js").Translation} Translation */
/** @typedef {import("../tertulia-client/index.js").Client} Client */
/** @typedef {import("../tertulia-client/index.js").Profile} Profile */
/** @typedef {Awaited<ReturnType<typeof import("../tertulia-encryption/index.js").Encryption.open>>} Encryption */

const RIGHT_TO_LEFT = /^(ar|ckb|dv|fa|he|ps|sd|ug|ur|yi)\b/;
const BOOLEANS = ["archived", "expanded", "shortcuts"];
const PROPERTIES = [...Object.keys(OPTION_TYPES), ...BOOLEANS, "conversationId", "place", "type"];

/** A server has no `HTMLElement`. */
const Base = globalThis.HTMLElement ?? Object;

/**
 * @fires {CustomEvent<{ status: Status }>} tertulia-status - `status` has changed.
 * @fires {CustomEvent<{ count: number }>} tertulia-unread - The number of unread messages has changed.
 * @fires {CustomEvent<Problem>} tertulia-error - A setting is wrong, or the token could not be fetched.
 * @fires {CustomEvent<{ deviceId: string | null, signInId: string | null, signedOutOthers: boolean, refreshPasses: boolean }>} tertulia-device-removed - The user has removed another device, or signed out all others. One element of the page sends it.
 * @fires {CustomEvent<null>} tertulia-signed-out - The user has signed out, in this tab or another.
 * @csspart badge - A count of unread messages.
 * @cssprop --tertulia-accent - Buttons, links and badges. The next four follow from it.
 * @cssprop --tertulia-accent-strong - A button under the pointer.
 * @cssprop --tertulia-on-accent - Text on the accent.
 * @cssprop --tertulia-mine - The user's own bubbles.
 * @cssprop --tertulia-selected - The selected row.
 * @cssprop --tertulia-ground - Behind the messages.
 * @cssprop --tertulia-panel - The list and the bars.
 * @cssprop --tertulia-raised - Other people's bubbles, fields and dialogs.
 * @cssprop --tertulia-line - Dividers.
 * @cssprop --tertulia-control-line - The borders of fields.
 * @cssprop --tertulia-scrim - Behind a dialog.
 * @cssprop --tertulia-text - Text.
 * @cssprop --tertulia-quiet - Secondary text.
 * @cssprop --tertulia-hover - A row under the pointer; translucent.
 * @cssprop --tertulia-read - The ticks of a message that was read.
 * @cssprop --tertulia-good - The online mark.
 * @cssprop --tertulia-bad - Errors and dangerous actions.
 * @cssprop --tertulia-marked - Mentions of the user, search hits and the connection banner.
 * @cssprop --tertulia-marked-line - The offline mark.
 * @cssprop --tertulia-code-keyword - Keywords in code.
 * @cssprop --tertulia-code-string - Strings in code.
 * @cssprop --tertulia-code-type - Types and numbers in code.
 * @cssprop --tertulia-code-property - Properties in code.
 * @cssprop --tertulia-font - The font family.
 * @cssprop --tertulia-code-font - The font family of code.
 * @cssprop --tertulia-text-scale - Multiplies the browser's text size, and the spacing with it.
 * @cssprop --tertulia-bubble-radius - The corners of bubbles.
 */
export class TertuliaElement extends Base {
  static observedAttributes = ["url", "user-id", "locale", "scheme", "direction", "layout", "without"];

  /**
   * @type {object | null} properties that the app set before the custom element was upgraded. They must be read before
   *   the fields below are defined
   */
  #early = { ...this };

  /**
   * The router's address. By default the origin of the script, so an npm app must set it. Shared by the page.
   * @attr url
   * @type {string | undefined}
   */
  url;
  /**
   * A function is called again when its token expires or is refused, and after it has thrown. `null` for a guest. A visitor's token needs `userId` unset. Shared by the page.
   * @type {string | ((refused: string | null) => Promise<string | null> | string | null) | null | undefined}
   */
  token;
  /**
   * By default the token's `sub`. With it, the chat opens without waiting for a token. `null` for a guest. Shared by the page.
   * @attr user-id
   * @type {string | number | null | undefined}
   */
  userId;
  /**
   * The app's own client, in place of `url`, `token` and `userId`. The app starts and stops it. Shared by the page.
   * @type {Client | null | undefined}
   */
  client;
  /**
   * `true` turns it on, and `false` never offers it. By default the user chooses. With `client`, pass its `Encryption`. Shared by the page.
   * @type {boolean | Encryption | undefined}
   */
  encryption;
  /**
   * Supplies the secret of the user's key backup, in place of a recovery key, and turns `encryption` on by default. With `client`, pass it to `Encryption.open`. Shared by the page.
   * @type {((request: { userId: string, replace: boolean, check?: boolean }) => Uint8Array | Uint8Array[] | Promise<Uint8Array | Uint8Array[]>) | undefined}
   */
  recoverySecret;
  /**
   * Formats times, and chooses English or Spanish. By default the page's `lang`, or else the browser's. Shared by the page.
   * @attr locale
   * @type {string | undefined}
   */
  locale;
  /**
   * Replaces some or all texts, as in `tertulia-client/texts/en.json`. Shared by the page.
   * @type {Translation | undefined}
   */
  texts;
  /**
   * With `false`, stars and other marks are shown as typed. Links, mentions and the back end's Markdown stay. Shared by the page.
   * @type {boolean | undefined}
   */
  markup;
  /**
   * An app's own kinds of messages, by the `type` in their data. Shared by the page.
   * @type {Record<string, MessageType> | undefined}
   */
  messageTypes;
  /**
   * Draws an answer's `tool-NAME` or `data-NAME` part, whenever it changes. After `null` or an error, a tool call is drawn as usual. A function with `handlesApproval` also replaces the request for approval. Shared by the page.
   * @type {Record<string, ((props: PartProps) => Node | string | null) & { handlesApproval?: boolean }> | undefined}
   */
  partTypes;
  /**
   * Draws your own mark beside a name, on messages and in the list of members. Shared by the page.
   * @type {((props: import("../options.js").PersonProps) => Node | string | null | undefined) | undefined}
   */
  personMark;
  /**
   * The address of your service worker, or its registration. It must import Tertulia's, which then shows the notifications. Shared by the page.
   * @type {string | ServiceWorkerRegistration | undefined}
   */
  serviceWorker;
  /**
   * The cluster's public key for Web Push. With it and `serviceWorker`, notifications arrive while no page is open. Shared by the page.
   * @type {string | undefined}
   */
  pushKey;
  /**
   * The address of your page with the chat, for a click on a notification. By default the service worker's scope. Shared by the page.
   * @type {string | undefined}
   */
  notificationPage;
  /**
   * By default the user's setting, or else the system's.
   * @attr scheme
   * @type {"light" | "dark" | undefined}
   */
  scheme;
  /**
   * By default `rtl` for such a locale, or else the page's.
   * @attr direction
   * @type {"ltr" | "rtl" | undefined}
   */
  direction;
  /**
   * `flat` puts every message under its sender's name, as team tools and comment sections do. `live` is denser, and has hearts in a room. `overlay` is `live` over a video. `assistant` is for a chat with an agent. By default `bubbles`.
   * @attr layout
   * @type {"bubbles" | "flat" | "live" | "overlay" | "assistant" | undefined}
   */
  layout;
  /**
   * What the composer does not offer: `files`, `voice`, `emoji`, `polls`, `places`. The attribute separates them with spaces.
   * @attr without
   * @type {string | string[] | undefined}
   */
  without;
  /**
   * Adds, removes or reorders the entries of a menu.
   * @type {((entries: MenuEntry[], subject: MenuSubject) => MenuEntry[]) | undefined}
   */
  menu;
  /**
   * The app's own directory, in place of the cluster's search. `text` is empty at first. Where users cannot start direct
   * conversations, it only suggests members for groups. In a room, it suggests whom to mention.
   * @type {((text: string) => Promise<Profile[]>) | undefined}
   */
  findPeople;
  /**
   * Opens a message's link, in place of a new tab.
   * @type {((url: string) => unknown) | undefined}
   */
  openLink;
  /**
   * Describes the first link of a draft, usually by asking your back end. Without it, users send no cards.
   * @type {((url: string) => Promise<LinkPreview | null | undefined>) | undefined}
   */
  linkPreview;
  /**
   * With `true`, `linkPreview` is also asked in encrypted chats, and so learns the addresses that users type there.
   * @type {boolean | undefined}
   */
  encryptedLinkPreviews;
  /**
   * The address of a map's picture for a place. Without it, places fetch nothing.
   * @type {((position: { latitude: number, longitude: number }) => string | undefined) | undefined}
   */
  placePicture;
  /**
   * The only emoji that are offered as reactions. By default all can be chosen.
   * @type {string[] | undefined}
   */
  reactions;
  /**
   * Up to six prompts above the composer, until the user has written in the conversation. A click sends one.
   * @type {string[] | undefined}
   */
  suggestions;
  /**
   * Leads to the app's sign-in. With it, guests get a button, and the settings offer to sign out.
   * @type {(() => void) | undefined}
   */
  onSignIn;
  /**
   * The address of your page that sets this `place`. Without it, groups offer no invitation links.
   * @type {((place: ChatPlace) => string) | undefined}
   */
  inviteLink;

  /**
   * The page's options with this element's own, updated in place.
   * @protected
   * @type {Options}
   */
  merged = {};
  /** @protected */
  root = h("div", { class: "theme" });
  /** @type {Status} */
  #status = "loading";
  #count = 0;
  /** @type {(() => void) | undefined} */
  #stopCounting;
  /** @type {import("../model/provider.js").Consumer} */
  #consumer = {
    options: () =>
      Object.fromEntries(Object.entries(this).filter(([name, it]) => name in OPTION_TYPES && it !== undefined)),
    refresh: () => this.#refresh(),
    emit: (name, detail) => this.emit(name, detail),
    open: (place) => this.notified(place),
  };

  constructor() {
    super();
    const shadow = this.attachShadow({ mode: "open" });
    shadow.adoptedStyleSheets = [styleSheet()];
    shadow.append(this.root);
  }

  /**
   * Whether the chat can be used. It stays `ready` while offline.
   * @returns {Status}
   */
  get status() {
    return this.#status;
  }

  /**
   * The unread messages of all conversations, as the client's `badge` counts them, or of the badge's `conversation-id`.
   * @returns {number}
   */
  get count() {
    return this.#count;
  }

  connectedCallback() {
    if (this.#early) this.#observeProperties(this.#early);
    this.#early = null;
    preferences.addEventListener("change", this.#consumer.refresh);
    provider.add(this.#consumer);
  }

  disconnectedCallback() {
    this.#stopCounting?.();
    preferences.removeEventListener("change", this.#consumer.refresh);
    provider.remove(this.#consumer);
  }

  /**
   * @param {string} name
   * @param {string | null} _before
   * @param {string | null} value
   */
  attributeChangedCallback(name, _before, value) {
    Reflect.set(this, name.replace("-id", "Id"), BOOLEANS.includes(name) ? value !== null : (value ?? undefined));
  }

  /**
   * @protected
   * @param {string} name
   * @param {unknown} [detail]
   */
  emit(name, detail) {
    return this.dispatchEvent(
      new CustomEvent(`tertulia-${name}`, { detail, bubbles: true, composed: true, cancelable: name === "open" }),
    );
  }

  /** @protected */
  render() {}

  /**
   * Handles a click on a notification, and returns whether it was handled.
   * @protected
   * @param {ChatPlace} place
   */
  notified(place) {
    return !this.emit("open", place);
  }

  /**
   * The conversation that `count` is about; `undefined` for all.
   * @protected
   * @returns {string | undefined}
   */
  countedId() {
    return undefined;
  }

  /**
   * The `type` of the conversations that `count` is about; `undefined` for any.
   * @protected
   * @returns {string | undefined}
   */
  countedType() {
    return undefined;
  }

  /** Turns the public fields into accessors. */
  #observeProperties(/** @type {object} */ early) {
    for (const name of PROPERTIES.filter((it) => Object.hasOwn(this, it))) {
      // Vue sets a bare attribute as an empty string.
      const normal = (/** @type {unknown} */ it) => (it === "" && BOOLEANS.includes(name) ? true : it);
      let value = normal(Reflect.get(name in early ? early : this, name));
      const set = (/** @type {unknown} */ next) => {
        const isSame = value === normal(next);
        value = normal(next);
        if (!this.isConnected) return;
        // The same token function may give a token now that the user has signed in.
        if (isSame) return void (name === "token" && provider.status !== "ready" && provider.retry());
        if (name in SHARED_TYPES) provider.add(this.#consumer);
        else provider.update();
      };
      Object.defineProperty(this, name, { get: () => value, set });
    }
  }

  #refresh() {
    if (!this.isConnected) return;
    for (const name of Object.keys(OPTION_TYPES))
      Reflect.set(this.merged, name, Reflect.get(this, name) ?? Reflect.get(provider.options, name));
    const { theme, direction } = preferences.values;
    const ofLocale = RIGHT_TO_LEFT.test(currentLocale ?? "") ? "rtl" : "";
    this.root.dataset.theme = this.merged.layout === "overlay" ? "dark" : (this.merged.scheme ?? theme);
    this.root.dir = this.merged.direction ?? (direction === "auto" ? ofLocale : direction);
    this.root.lang = textLanguage;

    const [status, session] = [this.#status, provider.status === "ready" ? provider.session : null];
    const unread = session ? unreadView(session.client, this.countedId(), { type: this.countedType() }) : undefined;
    const update = () => {
      const before = this.#count;
      this.#count = unread?.getSnapshot() ?? 0;
      this.render();
      if (this.#count !== before) this.emit("unread", { count: this.#count });
    };
    this.#status = provider.status;
    this.#stopCounting?.();
    this.#stopCounting = unread?.subscribe(update);
    update();
    if (status !== this.#status) this.emit("status", { status: this.#status });
  }
}
