// Types that all modules of the elements use.

type Client = import("./tertulia-client/index.js").Client;
type Conversation = import("./tertulia-client/index.js").Conversation;
type ChatEvent = import("./tertulia-client/index.js").Event;
type Attachment = import("./tertulia-client/index.js").Attachment;
type MessageFile = import("./tertulia-client/index.js").MessageFile;
type Content = import("./tertulia-client/index.js").Content;
type MessageItem = import("./tertulia-client/index.js").MessageItem;
type TimelineItem = import("./tertulia-client/index.js").TimelineItem;
type Outgoing = import("./tertulia-client/index.js").Outgoing;
type Profile = import("./tertulia-client/index.js").Profile;
type Role = import("./tertulia-client/index.js").Role;

type NewMessage = import("./tertulia-client/index.js").NewMessage;
type NewFile = import("./tertulia-client/files/index.js").NewFile;
type Row = import("./tertulia-client/views/index.js").Row;
type MessageRow = import("./tertulia-client/views/index.js").MessageRow;
type ConversationInfo = import("./tertulia-client/views/index.js").ConversationInfo;
type ShownFile = import("./tertulia-client/views/index.js").ShownFile;
type ComposerView = import("./tertulia-client/views/index.js").ComposerView;
type KeysView = import("./tertulia-client/views/index.js").KeysView;
type ChatPlace = import("./options.js").ChatPlace;

/** What the views inside one element share. */
interface App extends Pick<import("./model/session.js").Session, "client" | "encryption"> {
  /** Updated in place. */
  options: import("./options.js").Options;
  people: import("./model/people.js").People;
  /** The element lists and searches only conversations of this type. */
  type?: string;
  /** Aborts when the views are removed. */
  signal: AbortSignal;
  /** Opens a conversation, or with `null` the list. */
  go(conversation: Conversation | null, place?: ChatPlace): void;
  /** Dispatches `tertulia-<name>`. Returns `false` if the app has cancelled it. */
  emit(name: string, detail?: unknown): boolean;
  /** Schedules a render. */
  changed(): void;
  isInView(): boolean;
  /** Whether the user is working in this element, or the app has set `autofocus`. */
  mayFocus(): boolean;
}

/** Where messages are shown, and what their menus do there. */
interface Surroundings {
  app: App;
  conversation: Conversation;
  /** Absent where nothing can be written. */
  composer?: import("./view/composer.js").Composer;
  /** In a panel, messages have no link to their thread. */
  isThread?: boolean;
  reveal(messageId: string): void;
  /** Replies that the user has not read in the thread under a message. */
  unreadReplies?(message: ChatEvent): number;
}
