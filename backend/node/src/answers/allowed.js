// The fields of each chunk that readers get. Any other field, and any other type of chunk, is for the model alone. Pure.

import { isDeepStrictEqual } from "node:util";

/** @import { Chunk } from "./chunks.generated.js" */

const CALL = ["toolCallId", "toolName", "dynamic", "title", "toolMetadata", "providerExecuted"];
/** @type {Map<string, string[]>} */
const FIELDS = new Map(
  Object.entries({
    start: ["messageId", "messageMetadata"],
    finish: ["finishReason", "messageMetadata"],
    "message-metadata": ["messageMetadata"],
    abort: [],
    error: ["errorText"],
    "start-step": [],
    "finish-step": [],
    "reset-step": [],
    "text-start": ["id"],
    "text-delta": ["id", "delta"],
    "text-end": ["id", "citations"],
    "tool-input-start": [...CALL, "inputEncoding"],
    "tool-input-delta": ["toolCallId", "inputTextDelta"],
    "tool-input-available": [...CALL, "input", "inputEncoding"],
    "tool-input-error": [...CALL, "input"],
    "tool-approval-request": ["toolCallId", "approvalId", "approvalDescriptor", "reason", "isAutomatic"],
    "tool-approval-response": ["approvalId", "approved", "reason", "providerExecuted"],
    "tool-output-available": [...CALL, "output", "preliminary"],
    "tool-output-error": CALL,
    "tool-output-denied": ["toolCallId"],
    "source-url": ["sourceId", "url", "title"],
    "source-document": ["sourceId", "mediaType", "title", "filename"],
    file: ["url", "mediaType", "filename"],
    "steering-message": ["id", "parts"],
    "data-": ["id", "data", "transient"],
    "reasoning-start": ["id"],
    "reasoning-delta": ["id", "delta"],
    "reasoning-end": ["id"],
    "reasoning-file": ["url", "mediaType"],
  }),
);
/** These fields hold the SDK's own objects, or lists of them. Readers get only these fields of each. */
const NESTED = new Map([
  ["citations", ["source", "startIndex", "endIndex", "citedText"]],
  ["source", ["type", "sourceType", "id", "url", "title", "mediaType", "filename"]],
  ["parts", ["type", "text", "url", "mediaType", "filename", "providerReference"]],
]);
/** The SDK requires an `errorText` in these. */
const TOOL_ERRORS = ["tool-input-error", "tool-output-error"];
const TOOL_FAILED = "The tool has failed.";

/**
 * @param {Chunk} chunk
 * @param {{ reasoning?: boolean, toolErrors?: boolean }} options
 * @returns {Chunk | null}
 */
export function allowedOf(chunk, { reasoning, toolErrors }) {
  const { type } = chunk;
  const fields = FIELDS.get(type.startsWith("data-") ? "data-" : type);
  if (!fields || (type.startsWith("reasoning") && !reasoning)) return null;
  const allowed = { type, ...only(chunk, fields) };
  if (TOOL_ERRORS.includes(type)) allowed.errorText = toolErrors ? chunk.errorText : TOOL_FAILED;
  return allowed;
}

/**
 * @param {unknown} value
 * @param {string[] | undefined} fields without them, the value is allowed whole
 * @returns {any}
 */
function only(value, fields) {
  if (!fields || value === null) return value;
  if (Array.isArray(value)) return value.map((it) => only(it, fields));
  const given = Object.entries(Object(value)).filter(([name, it]) => fields.includes(name) && it !== undefined);
  return Object.fromEntries(given.map(([name, it]) => [name, only(it, NESTED.get(name))]));
}

/** The fields of a chunk that its allowed version lacks, or has with another value. */
export function privateFieldsOf(/** @type {Chunk} */ chunk, /** @type {Chunk} */ allowed) {
  return Object.fromEntries(Object.entries(chunk).filter(([name, it]) => !isDeepStrictEqual(it, allowed[name])));
}
