// Reads a conversation as the `UIMessage`s that a model needs.

import { decisionChunks, foldChunks, readChunk, readChunks } from "./chunks.generated.js";
import { carriedOver, settled, turnsBefore } from "./plan.js";

/** @import { Event } from "../types.js" */
/** @import { Job } from "./answer.js" */
/** @import { Chunk, Part } from "./chunks.generated.js" */

const HISTORY_MESSAGES = 50;
const HISTORY_PAGES_MAX = 10;
/** The question's files that the model gets. Of other files it gets the name. */
const MODEL_FILES = /^(image\/(png|jpeg|gif|webp)|application\/pdf)$/;
const MODEL_FILE_BYTES = 5 * 1024 * 1024;

/**
 * @param {Job} job
 * @param {import("./plan.js").Plan} plan
 * @param {Event[]} later the events from the question on
 */
export async function readContext(job, { question, kept, replaced, isRetry }, later) {
  const messages = [];
  for (const turn of await readTurns(job, question, later)) {
    const isOwnAnswer = turn[0].parts && turn[0].sender_id === job.agent;
    const message = isOwnAnswer ? assistant(job, turn[0], await chunksOf(job, turn)) : plain(job, turn[0], []);
    const parts = settled(message.parts);
    if (parts.some((it) => it.type !== "step-start")) messages.push({ ...message, parts });
  }
  messages.push(plain(job, question, await filesOf(job, question)));
  const earlier = await chunksOf(job, kept);
  const carried = isRetry ? carriedOver(earlier, await chunksOf(job, replaced)) : [];
  if (kept.length > 0) messages.push(assistant(job, kept[0], [...earlier, ...carried]));
  return { messages, earlier, carried };
}

/**
 * @param {Job} job
 * @param {Event} question
 * @param {Event[]} events
 */
async function readTurns({ chat, conversationId, agent, options: { history = HISTORY_MESSAGES } }, question, events) {
  /** @type {Event[][]} */
  let turns = [];
  for (let pages = 0, hasMore = true; hasMore && pages < HISTORY_PAGES_MAX && turns.length < history; pages++) {
    const page = await chat.historyPage(conversationId, { before_seq: events[0].seq, limit: 200 });
    [events, hasMore] = [[...page.events, ...events], page.has_more];
    turns = turnsBefore(events, question, agent).slice(-history);
  }
  // Some providers refuse a conversation that begins with a tool call.
  return turns[0]?.[0].answer ? turns.slice(1) : turns;
}

/**
 * @param {Job} job
 * @param {Event} message
 * @param {(Part | null)[]} files
 */
function plain({ agent }, { id, sender_id, content, custom, attachments = [] }, files) {
  /** @type {Part[]} */
  const parts = attachments.map(({ name }, index) => files[index] ?? { type: "text", text: `[file: ${name}]` });
  if (content) parts.push({ type: "text", text: content });
  return { id, role: sender_id === agent ? "assistant" : "user", parts, metadata: { sender_id, custom } };
}

/**
 * @param {Job} job
 * @param {Event} first
 * @param {Chunk[]} chunks
 */
function assistant({ options }, { id }, chunks) {
  const { parts, metadata } = foldChunks(options.reasoning ? chunks : chunks.map(withoutItemIds));
  return { id, role: "assistant", parts, metadata };
}

/** OpenAI refuses a reference to an earlier item unless that item's reasoning comes with it. */
function withoutItemIds(/** @type {Chunk} */ chunk) {
  if (!chunk.providerMetadata) return chunk;
  const json = JSON.stringify(chunk.providerMetadata, (key, value) => (key === "itemId" ? undefined : value));
  return { ...chunk, providerMetadata: JSON.parse(json) };
}

/** With the values that are in files, but without the files that the model has made. */
async function chunksOf(/** @type {Job} */ job, /** @type {Event[]} */ messages) {
  const chunks = [];
  for (const message of messages) {
    for (const chunk of readChunks(message.parts)) {
      if (chunk.attachment === undefined) chunks.push(chunk);
      // An interrupted message may name a file that it never got.
      else if (chunk.type !== "file" && message.attachments?.[chunk.attachment])
        chunks.push(readChunk(String(await download(job, message, chunk.attachment))));
    }
    chunks.push(...decisionChunks(message.answer ?? {}));
  }
  return chunks.filter((chunk) => chunk !== null);
}

/** As data URLs, because a provider may be unable to reach the bucket. */
function filesOf(/** @type {Job} */ job, /** @type {Event} */ question) {
  const parts = question.attachments?.map(async ({ content_type: mediaType, name: filename, size_bytes }, index) => {
    if (!MODEL_FILES.test(mediaType) || size_bytes > MODEL_FILE_BYTES) return null;
    const data = await download(job, question, index);
    return { type: "file", mediaType, filename, url: `data:${mediaType};base64,${data.toString("base64")}` };
  });
  return Promise.all(parts ?? []);
}

/**
 * @param {Job} job
 * @param {Event} message
 * @param {number} index
 */
async function download({ chat, api, conversationId }, { seq }, index) {
  const { url } = await chat.attachmentLink(conversationId, seq, index);
  return Buffer.from(await api.transport.download(url));
}
