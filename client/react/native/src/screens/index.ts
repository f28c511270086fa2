export { Messenger, type MessengerHandle, type MessengerProps } from "./navigation/Messenger";

// For an app's own navigation
export { Chat, type ChatProps, type MessagePlace } from "./chat/Chat";
export { Thread, type ThreadProps } from "./chat/Thread";
export { GroupDetails, type GroupDetailsProps } from "./details/GroupDetails";
export { Media, type MediaProps } from "./details/Media";
export { Settings, type SettingsProps } from "./details/Settings";
export { BrowseGroups, type BrowseGroupsProps } from "./list/BrowseGroups";
export { ConversationList, type ConversationListProps } from "./list/ConversationList";
export { NewConversation, type NewConversationProps } from "./list/NewConversation";
export { Search, type SearchProps } from "./list/Search";
export { Stopped } from "./navigation/Stopped";
export { Failure, ScreensProvider, Starting } from "./ScreensProvider";
export type { AppearanceOptions, ScreensOptions, ScreensProviderProps } from "./ScreensProvider";
export type { VoiceOptions } from "./voice/options";

// For an app's own parts and texts
export type { LinkPreview, MenuEntry, MenuSubject } from "./behavior";
export type { EncryptionScreens } from "./encryption";
export { useMessageActions, type MessageActions } from "./message/context";
export type { AnswerPartProps, MessageBodyProps, MessageType } from "./message/types";
export type { PartProps, Parts } from "./parts";
export { useTheme, type Colors, type Theme, type ThemeOptions } from "./style/theme";
export { Avatar } from "./ui/Avatar";
export { Button, IconButton } from "./ui/buttons";
export { useDialogs } from "./ui/dialogs";
export { Field } from "./ui/Field";
export { Icon, type IconName } from "./ui/Icon";
export { ListItem } from "./ui/ListItem";
export { useOverlay, type Overlay } from "./ui/overlay";
export { Sheet } from "./ui/Sheet";
export { Text } from "./ui/Text";
export { useTexts } from "./words/context";
export { errorText, useSender } from "./words/sentences";
export { english, spanish, type Texts, type Translation } from "./words/texts";
