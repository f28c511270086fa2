// The dialogs in which staff act on a user or a message. Each calls `done` after the server has confirmed.

import { field, select } from "../../elements/ui/fields.js";
import { isolated } from "../../elements/tertulia-client/views/index.js";
import { conversationPath, userPath } from "../model/api.js";
import { ask, reasonInput } from "./forms.js";
import { toast } from "./parts.js";

const HOUR_MS = 3_600_000;
const FOR_LOG = "Reason, for the audit log";

/** @typedef {{ user: string, conversation?: string | null }} Target */

/** @param {Record<string, string>} choices */
const choice = (choices, value = Object.keys(choices)[0]) => select(choices, value, () => {});

export function sanction(/** @type {Desk} */ desk, /** @type {Target} */ { user, conversation }, done = () => {}) {
  const kind = choice({
    ...(conversation && { write_here: "May not write in this conversation" }),
    write: "May not write anywhere",
    shadow: "Shadowed: nobody gets their messages",
    sign_in: "May not sign in",
  });
  const hours = choice({ 1: "1 hour", 24: "1 day", 168: "7 days", 720: "30 days", never: "Until it is lifted" }, "24");
  const reason = reasonInput();
  // A retry must name the same end.
  const fromMs = Date.now();
  const fields = [field("Sanction", kind), field("Duration", hours), field("Reason", reason)];
  const text = "The user is told the reason and the end, unless they are shadowed.";
  const words = { title: `Sanction ${isolated(desk.names.of(user))}`, text, action: "Impose", isGrave: true };
  ask(words, fields, async (temp_id) => {
    const body = {
      temp_id,
      ...(kind.value === "write_here" ? { kind: "write", conversation_id: conversation } : { kind: kind.value }),
      reason: reason.value.trim(),
      until_ms: hours.value === "never" ? undefined : fromMs + Number(hours.value) * HOUR_MS,
    };
    // This reason is written to the user, so it must stay out of the audit log, which outlasts their erasure.
    await desk.api.call("POST", `${userPath(user)}/sanctions`, { body });
    toast("The sanction is in force.");
    done();
  });
}

export function lift(/** @type {Desk} */ desk, /** @type {string} */ user, /** @type {string} */ id, done = () => {}) {
  const reason = reasonInput();
  ask({ title: "Lift this sanction", action: "Lift" }, [field(FOR_LOG, reason)], async () => {
    await desk.api.call("DELETE", `${userPath(user)}/sanctions/${id}`, { reason: reason.value });
    toast("The sanction is lifted.");
    done();
  });
}

export function removeMany(/** @type {Desk} */ desk, /** @type {Target} */ { user, conversation }, done = () => {}) {
  const where = choice({ ...(conversation && { here: "This conversation" }), all: "All conversations" });
  const hours = choice({ 1: "Last hour", 24: "Last day", 168: "Last 7 days", ever: "All time" }, "24");
  const reason = reasonInput();
  const fromMs = Date.now();
  const title = `Remove messages of ${isolated(desk.names.of(user))}`;
  const words = { title, text: "They are deleted for everybody. This cannot be undone.", action: "Remove" };
  const fields = [field("Where", where), field("Period", hours), field(FOR_LOG, reason)];
  ask({ ...words, isGrave: true }, fields, async (temp_id) => {
    const since_ms = hours.value === "ever" ? 0 : fromMs - Number(hours.value) * HOUR_MS;
    const body = { temp_id, since_ms, conversation_id: where.value === "here" ? conversation : undefined };
    await desk.api.call("POST", `${userPath(user)}/removals`, { body, reason: reason.value });
    toast("The messages are being removed.");
    done();
  });
}

export function removeOne(/** @type {Desk} */ desk, /** @type {ChatEvent} */ message, why = "", done = () => {}) {
  const reason = reasonInput({ value: why });
  const words = { title: "Remove this message", text: "It is deleted for everybody. This cannot be undone." };
  ask({ ...words, action: "Remove", isGrave: true }, [field(FOR_LOG, reason)], async (temp_id) => {
    const path = `${conversationPath(message.conversation_id)}/messages/${message.id}`;
    await desk.api.call("DELETE", path, { query: { temp_id }, reason: reason.value }).catch((error) => {
      if (error.code !== "no_change") throw error;
    });
    toast("The message is removed.");
    done();
  });
}

/** Without `sign_in_id`, everywhere. */
export function signOut(/** @type {Desk} */ desk, /** @type {string} */ user, sign_in_id = "", done = () => {}) {
  const reason = reasonInput();
  const title = sign_in_id ? "End this session" : `Sign ${isolated(desk.names.of(user))} out everywhere`;
  const words = { title, text: "The user can sign in again in your app.", action: "Sign out" };
  ask(words, [field(FOR_LOG, reason)], async () => {
    const body = sign_in_id ? { sign_in_id } : {};
    await desk.api.call("POST", `${userPath(user)}/sign-out`, { body, reason: reason.value });
    toast("Signed out.");
    done();
  });
}
