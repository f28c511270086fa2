// `tertulia-client/views`: the logic of a chat's UI, without React or the DOM. A view is a subscription whose items
// keep their identity while they are unchanged.

export * from "./actions.js";
export { deservesAlert, isAlertOver, isInQuietHours } from "./alerts.js";
export { partTypeOf, toolDetails } from "./answer-parts.js";
export { suggestedPrompts } from "./answers.js";
export { answerButtons, askAgain, rateAnswer } from "./assistant.js";
export { composerView, hasDraftFiles } from "./composer/index.js";
export { LinkDraft } from "./composer/link-draft.js";
export { FILES_MAX } from "./composer/model.js";
export {
  cardPictureOf,
  fileKindOf,
  filesOf,
  isPhotoFile,
  typeOf,
  typedPreview,
  webHostOf,
  webLinksIn,
} from "./content.js";
export { conversationView, hasType, listView, unreadView } from "./conversations.js";
export { isDeleted } from "./deleted.js";
export { mayRequireEncryption, turnOnEncryption } from "./encryption.js";
export { contextView, threadView } from "./excerpts.js";
export * from "./following.js";
export { newDeviceNotice, removalOf, withUnverifiedDevices } from "./devices.js";
export { keysView } from "./keys.js";
export { lookUpView } from "./look-up.js";
export { messagesView } from "./messages.js";
export { openGroupsView } from "./open-groups.js";
export { pinnedBarView, pinsView, togglePin } from "./pins.js";
export { MAP_DRAWING, MAP_PIN, mapsLinkOf, placeMessage, placeTexts } from "./places.js";
export { POLL_LIMITS, pollMessage } from "./polls/format.js";
export { closePoll, vote } from "./polls/index.js";
export * from "./people.js";
export { WHO_ADDS_ME, mayEditProfile, saveProfile, whoAddsMe } from "./profile.js";
export { messageOf } from "./quotes.js";
export {
  backupAdvice,
  encryptionErrorOf,
  isKeyKept,
  isSecretSupplied,
  recoveryPage,
  signOutAdvice,
} from "./recovery.js";
export { HEART_FLIGHT_MS, SLOW_MODE_SECONDS, heartsToDraw, isTooLong, roomNoticeOf, roomView } from "./rooms.js";
export { localDayOf } from "./rows.js";
export { isHitHidden, searchInType } from "./search.js";
export { share } from "./share.js";
export { showing } from "./showing.js";
export { keepForm, keepUnfinished, scrollToRestore, unfinishedIn } from "./unfinished.js";
export { select } from "./view.js";
export { approvalText } from "./words/answers.js";
export * from "./words/formats.js";
export * from "./words/names.js";
export * from "./words/refusals.js";
export * from "./words/sentences.js";
export * from "./words/translation.js";
export * from "./words/values.js";

/** @typedef {import("./answer-parts.js").AnswerBlock} AnswerBlock */
/** @typedef {import("./answer-parts.js").AnswerPart} AnswerPart */
/** @typedef {import("./answer-parts.js").CardApproval} CardApproval */
/** @typedef {import("./answer-parts.js").FileBlock} FileBlock */
/** @typedef {import("./answer-parts.js").Reference} Reference */
/** @typedef {import("./answer-parts.js").TextBlock} TextBlock */
/** @typedef {import("./answer-parts.js").ToolBlock} ToolBlock */
/** @typedef {import("./answers.js").ShownAnswer} ShownAnswer */
/** @typedef {import("./answers.js").ShownApproval} ShownApproval */
/** @typedef {import("./composer/types.js").ComposerActions} ComposerActions */
/** @typedef {import("./composer/types.js").ComposerError} ComposerError */
/** @typedef {import("./composer/types.js").ComposerExtras} ComposerExtras */
/** @typedef {import("./composer/types.js").ComposerFile} ComposerFile */
/** @typedef {import("./composer/types.js").ComposerState} ComposerState */
/** @typedef {import("./composer/types.js").Suggestion} Suggestion */
/** @typedef {import("./composer/index.js").ComposerView} ComposerView */
/**
 * @template {import("./content.js").MessageTypeRules} [Type=import("./content.js").MessageTypeRules]
 * @typedef {import("./content.js").ContentRules<Type>} ContentRules
 */
/** @typedef {import("./content.js").ShownFile} ShownFile */
/** @typedef {import("./conversations.js").ConversationInfo} ConversationInfo */
/** @typedef {import("./conversations.js").ConversationList} ConversationList */
/** @typedef {import("./conversations.js").ConversationRow} ConversationRow */
/** @typedef {import("./keys.js").Keys} Keys */
/** @typedef {import("./keys.js").KeysView} KeysView */
/** @typedef {import("./keys.js").OtherDevice} OtherDevice */
/** @typedef {import("./devices.js").OwnDevice} OwnDevice */
/** @typedef {import("./devices.js").DeviceRemoved} DeviceRemoved */
/** @typedef {import("./look-up.js").LookUpState} LookUpState */
/** @typedef {import("./messages.js").Messages} Messages */
/** @typedef {import("./open-groups.js").OpenGroupRow} OpenGroupRow */
/** @typedef {import("./open-groups.js").OpenGroups} OpenGroups */
/** @typedef {import("./pins.js").PinnedBar} PinnedBar */
/** @typedef {import("./places.js").Place} Place */
/** @typedef {import("./places.js").Position} Position */
/** @typedef {import("./polls/count.js").PollOption} PollOption */
/** @typedef {import("./polls/index.js").Poll} Poll */
/** @typedef {import("./recovery.js").RecoveryChoice} RecoveryChoice */
/** @typedef {import("./recovery.js").RecoveryState} RecoveryState */
/** @typedef {import("./recovery.js").RecoveryStep} RecoveryStep */
/** @typedef {import("./rooms.js").RoomInfo} RoomInfo */
/** @typedef {import("./rows.js").MessageRow} MessageRow */
/** @typedef {import("./rows.js").Quoted} Quoted */
/** @typedef {import("./rows.js").RepliesRow} RepliesRow */
/** @typedef {import("./rows.js").Row} Row */
/** @typedef {import("./unfinished.js").Unfinished} Unfinished */
/** @typedef {import("./rows.js").UnreadableRun} UnreadableRun */
/**
 * @template T
 * @typedef {import("./view.js").View<T>} View
 */
