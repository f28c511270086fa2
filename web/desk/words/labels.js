// What the desk calls roles, reports, sanctions and entries of the audit log. Pure.

/** @typedef {Record<string, string>} Labels */

export const ROLES = { support: "Support", moderator: "Moderator", admin: "Admin" };

/** @type {Labels} */
const REASONS = { hate: "Hate speech", sexual: "Sexual content", self_harm: "Self-harm", illegal: "Illegal content" };
/** Reports in which somebody may be in danger. */
const URGENT = ["child_safety", "self_harm", "violence"];

/** @type {Labels} */
export const SANCTIONS = { write: "May not write", shadow: "Shadowed", sign_in: "May not sign in" };

/** @type {Labels} */
const PLATFORMS = { ios: "iOS" };

/** @type {Labels} */
const ACTIONS = {
  "GET /reports": "Listed reports",
  "GET /reports/{report_id}": "Read a report’s evidence",
  "GET /reports/{report_id}/attachments/{index}": "Opened a report’s file",
  "POST /reports/{report_id}/resolution": "Resolved a report",
  "GET /users": "Looked up names",
  "GET /users/{user_id}": "Viewed a user",
  "GET /users/{user_id}/sessions": "Listed sessions",
  "GET /users/{user_id}/devices": "Listed devices",
  "GET /users/{user_id}/conversations": "Listed conversations",
  "GET /users/{user_id}/sanctions": "Listed sanctions",
  "POST /users/{user_id}/sanctions": "Imposed a sanction",
  "DELETE /users/{user_id}/sanctions/{sanction_id}": "Lifted a sanction",
  "GET /users/{user_id}/removals": "Listed removals",
  "POST /users/{user_id}/removals": "Removed messages in bulk",
  "POST /users/{user_id}/sign-out": "Signed a user out",
  "GET /conversations/{conversation_id}": "Viewed a conversation",
  "GET /conversations/{conversation_id}/members": "Listed members",
  "GET /conversations/{conversation_id}/messages": "Read a conversation’s log",
  "DELETE /conversations/{conversation_id}/messages/{message_id}": "Removed a message",
  "GET /conversations/{conversation_id}/messages/{seq}/attachments/{index}": "Opened a file",
  "GET /audit": "Read the audit log",
  "desk sign-in": "Signed in to the desk",
};

/** `child_safety` becomes “Child safety”, so a value from a later release is readable too. */
export const plain = (/** @type {string} */ name) => name.charAt(0).toUpperCase() + name.slice(1).replaceAll("_", " ");

export const reportTitle = (/** @type {ReportSummary} */ { reason }) =>
  reason ? (REASONS[reason] ?? plain(reason)) : "Held for review";

export const isUrgent = (/** @type {ReportSummary} */ { reason }) => URGENT.includes(reason ?? "");

export const platformName = (platform = "unknown client") => PLATFORMS[platform] ?? plain(platform);

export const actionText = (/** @type {string} */ action) => ACTIONS[action.replace(" /v1/app/", " /")] ?? action;

/** `staff:ana@example.org` as its name and its kind. */
export function actorOf(/** @type {string} */ actor) {
  const [kind, ...name] = actor.split(":");
  return { name: name.join(":") || plain(kind), kind: kind === "api_key" ? "API key" : plain(kind) };
}

export const counted = (/** @type {number} */ count, /** @type {string} */ noun) =>
  `${count.toLocaleString("en")} ${noun}${count === 1 ? "" : "s"}`;

/** “5 min ago”. */
export function ago(/** @type {number} */ ms, nowMs = Date.now()) {
  const minutes = Math.floor((nowMs - ms) / 60_000);
  if (minutes < 1) return "just now";
  if (minutes < 60) return `${minutes} min ago`;
  return minutes < 24 * 60 ? `${Math.floor(minutes / 60)} h ago` : `${counted(Math.floor(minutes / 1440), "day")} ago`;
}

const dated = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "short" });
export const dateAndTime = (/** @type {number} */ ms) => dated.format(ms);
