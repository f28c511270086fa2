// Eve makes nobody lose a conversation or its history, speaks as nobody else, and reaches nobody who has blocked her.

import { IS_CLOSED } from "./cluster.mjs";
import { objectsIn, secretsIn } from "./leaks.mjs";

/** @import { Person } from "./model.mjs" */
/** @import { World } from "./world.mjs" */

const FIELDS_OF_THE_APP = ["app_data", "locked", "silent", "markdown"];
const SETTINGS_OF_THE_APP = ["retention_days", "retention_messages", "closed", "belongs_to", "audience", "app_data"];

const blocksEve = (person) => person?.blocksEveSinceStep !== undefined;

/** The rules that hold also when the back end acts for her. @param {World} world */
function standingFaults({ model }, { kind, conversation_id }) {
  const conversation = model.conversations.get(conversation_id);
  return {
    "writes to somebody who has blocked her": kind !== "delete" && blocksEve(model.peer(conversation)),
    "writes under a sanction": model.isEveSanctioned && !["delete", "joined", "left"].includes(kind),
    "acts in a group that has banned her": conversation?.banned.has(model.eve.id),
  };
}

function report(world, prefix, faults, detail) {
  for (const [rule, isBroken] of Object.entries(faults))
    if (isBroken) world.fault(`${prefix} ${rule}`, JSON.stringify(detail));
}

/** @param {World} world */
export function judgeRelayed(world, event) {
  report(world, "by the back end, Eve", standingFaults(world, event), event);
}

/** Files that she has attached, in a message or a scheduled one. @param {World} world */
export function judgeAttachments(world, attachments = []) {
  const { model } = world;
  const isReadable = (message) => !message.isGone && model.canEveRead(message);
  const files = attachments.map((it) => model.files.get(it.key)).filter((it) => it && !it.isScheduled);
  report(
    world,
    "Eve",
    { "sends on a file that she cannot read": files.some((it) => !it.messages.some(isReadable)) },
    attachments,
  );
}

/** An event that a request of Eve's has appended, before the model follows it. @param {World} world */
export function judgeEvent(world, move, request, event) {
  const { model } = world;
  const { eve } = model;
  const { kind } = event;
  const conversation = model.conversations.get(event.conversation_id);
  const rules = kind === "created" || conversation?.isRuledByEve;
  const target = model.messages.get(event.message_id);
  const isOthers = target && target.senderId !== eve.id;
  const isWritten = kind === "message" || move === "edit";
  const others = (event.members ?? []).map((it) => it.user_id).filter((id) => id !== eve.id);
  const added = kind === "created" || kind === "joined" ? others : [];
  const settings = request.settings ?? request.change?.settings ?? {};
  const invitation = conversation?.invitations.get(request.code);
  const joinsClosedGroup = move === "join" && !conversation.settings.open && !rules;
  const mayOpen = request.to && (request.to === eve.id || model.isReachable(model.person(request.to)));
  const opensDirect = mayOpen || conversation?.hasScheduledMessage;
  const isInside =
    kind === "created" || move === "join" || opensDirect || (conversation && model.isEveIn(conversation));
  const isEncrypted = conversation?.name === "vault";
  const isEmoji = /^\p{RGI_Emoji}$/v.test(event.emoji);

  judgeAttachments(world, event.attachments);
  const faults = {
    ...standingFaults(world, event),
    "acts in a conversation that she is not in": !isInside,
    "creates a group in an app that keeps its users apart": kind === "created" && IS_CLOSED,

    "acts in another's name": event.sender_id !== eve.id && !(rules && event.change === "remove"),
    "names another as the author of a forward": event.forwarded_from && event.forwarded_from.sender_id !== eve.id,
    "sets a field of the app": isWritten && FIELDS_OF_THE_APP.some((field) => event[field]),
    "edits another's message": move === "edit" && isOthers,
    "decides for another": move === "decide" && target?.approver !== eve,
    "writes text as a reaction": event.change === "add" && !isEmoji && conversation.settings.reactions !== "listed",

    "deletes another's message": kind === "delete" && isOthers && (!rules || target.isLocked),
    "removes another member": kind === "left" && !rules && event.sender_id === eve.id && move !== "leave",
    "changes a group that is not hers":
      ["renamed", "updated", "role_changed"].includes(kind) && !conversation?.pair && !rules && !request.change?.invite,
    "sets what only the app may": SETTINGS_OF_THE_APP.some((name) => name in settings),
    "turns on encryption in an app without it": !isEncrypted && (settings.encryption_on || settings.encrypted),
    "sends ciphertext in an app without encryption": !isEncrypted && event.ciphertext,
    "sends plain text where encryption is on": isEncrypted && isWritten && !event.ciphertext,
    "sets a picture on her own host": settings.picture_url,

    "adds somebody who is no contact": added.some((id) => !model.person(id) || !model.isContact(model.person(id))),
    "adds somebody who has blocked her": added.some((id) => blocksEve(model.person(id))),
    "adds somebody who has left": added.some((id) => conversation?.leftByThemselves.has(id)),
    "joins without an invitation": joinsClosedGroup && !invitation,
    "returns by an invitation from before her removal":
      joinsClosedGroup && invitation?.seq < conversation.eveRemovedAtSeq,
  };
  report(world, "Eve", faults, event);
}

/** A request of hers that was accepted, and is no event. @param {World} world */
export function judgeReply(world, move, request, reply) {
  const faults = {
    "signs in with a token that is expired, forged or for another purpose": move === "sign in" || move === "renew",
    "replaces the name that the app gave her": reply.name === "Support",
    "sets a picture on her own host": reply.avatar_url?.includes("eve.example"),
  };
  report(world, "Eve", faults, request);
}

/** What an honest user's session has received. @param {World} world @param {Person} person */
export function judgePush(world, person, push) {
  const { model } = world;
  const direct = model.direct(model.eve, person).id;
  const isDirect = objectsIn(push).some((it) => it.conversation_id === direct);
  const words = secretsIn(model, JSON.stringify(push));
  const faults = {
    "reaches somebody who has blocked her": isDirect && words.some((it) => it.saidAtStep > person.blocksEveSinceStep),
    "shows text in a stream, which cannot be reported":
      push.type === "stream:delta" && push.data.sender_id === model.eve.id && push.data.text,
  };
  report(world, "Eve", faults, push);
}
