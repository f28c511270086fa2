// Types that all modules of the page use.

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

/** What the views of a signed-in user share. */
interface App {
  client: Client;
  drafts: import("./model/drafts.js").Drafts;
  /** Present if the user has turned it on in this browser. */
  encryption?: import("./model/encryption.js").PageEncryption;
  files: import("./model/files.js").Files;
  /** Whether the user came by the development sign-in, which the sample people need too. */
  isDevelopment: boolean;
  people: import("./model/people.js").People;
  preferences: import("./model/preferences.js").Preferences;
  uploads: import("./model/uploads.js").Uploads;
  /** Opens a conversation, or with `null` the list. */
  go(conversation: Conversation | null, place?: import("./model/route.js").Place): void;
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
