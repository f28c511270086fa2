// What a user's devices sign about each other: approvals and removals (ADR 38). Statements are only ever added. A
// removal can only take trust away, so it counts whoever has signed it.

import { framed, isSameUser, isText, toBase64, userBytes } from "../crypto/bytes.js";
import { accountOf, addUser, allContacts, contactOf, queueOf, removeWhere, untoldUsers } from "./records.js";

/** @typedef {import("./records.js").Contact} Contact */
/** @typedef {import("./records.js").Statement} Statement */
/** @typedef {import("./records.js").Transaction} Transaction */

/** Statements kept per user. Above it, only the removal of a device that still gets keys is accepted. */
export const STATEMENTS_MAX = 512;
/** The approvals that a removal can leave valid. */
export const KEEPS_MAX = 20;
/** The statements in one device message, in bytes of JSON. */
const LETTER_BYTES = 4_000;

const isKey = (/** @type {unknown} */ key) => typeof key === "string" && /^[A-Za-z0-9+/=]{0,44}$/.test(key);

/**
 * @param {string} user
 * @param {Omit<Statement, "signature">} statement
 */
function messageOf(user, { by, of, keeps }) {
  const label = keeps ? "tertulia/removal/v1" : "tertulia/approval/v1";
  return toBase64(framed(label, [userBytes(user), by, of, ...(keeps ?? [])]));
}

/**
 * @param {Contact} contact
 * @param {string} key
 */
export const removalsOf = ({ statements }, key) => statements.filter((it) => it.keeps && it.of === key);

/**
 * @param {Contact} contact
 * @param {string} key
 */
export const isRemoved = (contact, key) => removalsOf(contact, key).length > 0;

/**
 * The keys that this one has approved, without those that its removal has voided.
 * @param {Contact} contact
 * @param {string} key
 */
export function approvedBy(contact, key) {
  const removals = removalsOf(contact, key);
  const approved = contact.statements.filter((it) => !it.keeps && it.by === key).map((it) => it.of);
  return approved.filter((of) => removals.every(({ keeps }) => keeps?.includes(of)));
}

/**
 * This key, and all keys that a chain of approvals leads to from it.
 * @param {Contact} contact
 * @param {string} root
 */
export function reach(contact, root) {
  const reached = new Set([root]);
  for (const key of reached) for (const of of approvedBy(contact, key)) reached.add(of);
  return reached;
}

/** As many of these statements as fit into one device message. */
export function oneLetterOf(/** @type {Statement[]} */ statements) {
  let bytes = 0;
  return statements.filter((statement) => (bytes += JSON.stringify(statement).length + 1) <= LETTER_BYTES);
}

/**
 * Signs a statement about another device of this user.
 * @param {Transaction} tx
 * @param {string} of
 * @param {string[]} [keeps] makes it a removal
 */
export async function signStatement(tx, of, keeps) {
  const unsigned = { by: tx.identity.signingKey, of, keeps };
  const messages = [messageOf(tx.me.user, unsigned)];
  const [signature] = await tx.vodozemac.call("sign", { account: (await accountOf(tx)).pickle, messages });
  const contact = await contactOf(tx, tx.me.user);
  if (!isHeld(contact, unsigned)) await keep(tx, contact, { ...unsigned, signature });
}

/**
 * Takes the statements that a device of this user has sent. Resolves with whether any is new.
 * @param {Transaction} tx
 * @param {string} user
 * @param {any[]} sent
 */
export async function takeStatements(tx, user, sent) {
  const contact = await contactOf(tx, user);
  const before = contact.statements.length;
  for (const item of sent) {
    const { by, of, signature } = item ?? {};
    const keeps = item?.keeps ?? undefined;
    const areKeepsValid =
      keeps === undefined || (Array.isArray(keeps) && keeps.length <= KEEPS_MAX && keeps.every(isKey));
    if (!isKey(by) || !isKey(of) || !isText(signature, 88) || !areKeepsValid) continue;
    const statement = { by, of, keeps, signature };
    // Otherwise any device with the user's token could make this one spread its own removal.
    if (isHeld(contact, statement) || (keeps && of === tx.identity.signingKey && isSameUser(user, tx.me.user)))
      continue;
    const getsKeys =
      contact.recovery?.identityKey === of ||
      contact.devices.some((it) => it.signingKey === of && it.state !== "refused");
    const isEffective = keeps && !isRemoved(contact, of) && getsKeys;
    if (contact.statements.length >= STATEMENTS_MAX && !isEffective) continue;
    const isSigned = await tx.vodozemac.attempt("isSigned", {
      message: messageOf(user, statement),
      key: by,
      signature,
    });
    if (isSigned) await keep(tx, contact, statement);
  }
  return contact.statements.length > before;
}

/**
 * @param {Contact} contact
 * @param {Omit<Statement, "signature">} statement
 */
function isHeld({ statements }, { by, of, keeps }) {
  return statements.some((it) => it.by === by && it.of === of && !it.keeps === !keeps);
}

/**
 * @param {Transaction} tx
 * @param {Contact} contact
 * @param {Statement} statement
 */
async function keep(tx, contact, statement) {
  contact.statements.push(statement);
  for (const device of contact.devices.filter((it) => statement.keeps && it.signingKey === statement.of)) {
    if (device.state !== "refused") Object.assign(device, { state: "gone", wasGone: true });
    await dropQueued(tx, contact, device.id);
  }
  if (statement.keeps) await endSessionsOf(tx, contact.user);
  if (!isSameUser(contact.user, tx.me.user)) return;
  const untold = await untoldUsers(tx);
  for (const { user } of [contact, ...(await allContacts(tx))]) addUser(untold, user);
}

/**
 * Ends the outbound sessions that this user has. A removed device can have any of them from the backup, without being given it.
 * @param {Transaction} tx
 * @param {string} user
 */
export async function endSessionsOf(tx, user) {
  for (const key of await tx.keys("outbound/")) {
    const session = await tx.record(key, /** @type {import("./outbound.js").Outbound | null} */ (null));
    if (!session?.pickle) continue;
    const holders = [tx.me, ...Object.values(session.shares).map((it) => it.to)];
    if (holders.some((it) => isSameUser(it.user, user))) session.pickle = null;
  }
}

/**
 * Drops what still waits to be sent to a device.
 * @param {Transaction} tx
 * @param {Contact} contact
 * @param {string} device
 */
export async function dropQueued(tx, { user }, device) {
  removeWhere(await queueOf(tx), ({ to }) => to.device === device && isSameUser(to.user, user));
}
