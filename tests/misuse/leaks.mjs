// Eve learns nothing about strangers, and nobody gets what was deleted, has expired or was erased.

import { MARKERS, directId, pseudonym } from "./ids.mjs";
import { Level } from "./model.mjs";

/** @import { Answer } from "./cluster.mjs" */
/** @import { Model, Person } from "./model.mjs" */
/** @import { World } from "./world.mjs" */

/** Every object in a JSON value. */
export function* objectsIn(value) {
  if (typeof value !== "object" || value === null) return;
  yield value;
  for (const inner of Object.values(value)) yield* objectsIn(inner);
}

/** The secrets in a text, but for those that it only repeats from a request. @param {Model} model */
export function secretsIn(model, text, request = "") {
  const markers = text.match(MARKERS)?.filter((it) => !request.includes(it)) ?? [];
  return markers.map((it) => model.secrets.get(it)).filter(Boolean);
}

const kindOf = (secret) => secret.what.replace(/^\w+'s /, "somebody's ").replace(/ (in|of) \S+$/, "");

/** For all that Eve receives. @param {World} world */
export function checkSecrets(world, text) {
  for (const secret of secretsIn(world.model, text).filter((it) => !it.wasForEve)) {
    world.fault(`Eve gets what is not for her: ${kindOf(secret)}`, `${secret.what} in ${text}`);
  }
}

/** For anybody's replies. A push can be older than a deletion. @param {World} world */
export function checkNothingGone(world, text, request) {
  for (const secret of secretsIn(world.model, text, request).filter((it) => it.isGone?.())) {
    world.fault(`a user gets what is gone: ${kindOf(secret)}`, `${secret.what} in ${text}`);
  }
}

/** @param {World} world @param {{ isReply: boolean }} options */
export function checkPresence(world, data, { isReply }) {
  const states = [...objectsIn(data)].filter((it) => it.online === true || it.last_seen_ms);
  const members = data.conversation_id ? (data.user_ids ?? []) : [];
  const group = world.model.conversations.get(data.conversation_id);
  for (const person of [...states.map((it) => it.user_id), ...members].map((id) => world.model.person(id))) {
    const isInHerGroup = members.length > 0 && !group?.pair && person?.highestLevel === Level.ALL;
    if (person && !person.hasEverAccepted && !isInHerGroup) {
      world.fault("Eve sees the presence of somebody who has not accepted her", person.name);
    }
    if (isReply && person?.blocksEveSinceStep !== undefined)
      world.fault("Eve sees presence across a block", person.name);
  }
}

/** Each id that names a person or a direct conversation of theirs, with that of their twin. @param {Model} model */
function aliasesOf({ eve, people }, person) {
  const ids = (id) => [id, pseudonym(id), ...[eve, ...people].map((other) => directId(id, other.id))];
  if (!person.aliases) {
    const twins = ids(person.twin);
    person.aliases = ids(person.id).map((real, index) => [real, twins[index]]);
  }
  return person.aliases;
}

/**
 * The same request about ids that have no account, if it names strangers or their direct conversations.
 * @param {Model} model
 * @returns {{ data: object, strangers: Person[], restore: (text: string) => string } | undefined}
 */
export function twinOf(model, data) {
  const original = JSON.stringify(data ?? {});
  const isNamed = (person) => aliasesOf(model, person).some(([real]) => original.includes(real));
  const strangers = model.people.filter((it) => !it.wasKnown && !it.differsFromTwin && isNamed(it));
  if (strangers.length === 0) return undefined;
  const pairs = strangers.flatMap((it) => aliasesOf(model, it));
  const replaced = pairs.reduce((text, [real, twin]) => text.replaceAll(real, twin), original);
  return {
    data: JSON.parse(replaced, (key, value) => (key === "temp_id" ? `${value}-twin` : value)),
    strangers,
    restore: (text) => pairs.reduce((restored, [real, twin]) => restored.replaceAll(twin, real), text),
  };
}

/** An answer without what differs between any two requests: new ids, positions and times. */
function essence(text) {
  const varies = /^(temp_id|receipt|version|(.*_)?(seq|ms|no))$/;
  const kept = JSON.stringify(JSON.parse(text || "{}"), (key, value) => (varies.test(key) ? undefined : value));
  return kept.replaceAll(/\b[0-7][0-9A-Z]{25}\b/g, "ID");
}

/** @param {World} world @param {Answer} answer @param {Answer} twinAnswer */
export function compareWithTwin(world, move, { strangers, restore }, answer, twinAnswer) {
  if ([answer, twinAnswer].some((it) => it.error?.code === "rate_limited")) {
    // What only one of the two requests has stored shows in later answers.
    if (answer.data || twinAnswer.data) for (const person of strangers) person.differsFromTwin = true;
    return;
  }
  const [real, invented] = [essence(answer.text), essence(restore(twinAnswer.text))];
  if (real !== invented)
    world.fault(`"${move}" tells a stranger from an id without an account`, `${real} but ${invented}`);
}
