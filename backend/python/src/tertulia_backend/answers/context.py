"""Reads a conversation as the `UIMessage`s that a model needs. These functions block."""

import base64
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from ..errors import NotFoundError
from ..types import Event
from .chunks import Chunk, Part, fold_chunks, omit, pick, read_chunks
from .job import Job
from .plan import Plan, carried_over, decisions_of, is_answer_by, is_question, settled, turns_before

# The edit of a message that is more events back is a correction, not a question.
_EDIT_DISTANCE_MAX = 200
_HISTORY_PAGES_MAX = 10
# The question's files that the model gets. Of other files it gets the name.
_MODEL_FILES = ("image/png", "image/jpeg", "image/gif", "image/webp", "application/pdf")
_MODEL_FILE_BYTES = 5 * 1024 * 1024


@dataclass(frozen=True)
class Context:
    messages: list[dict[str, Any]]
    earlier: list[Chunk]
    """The chunks that the run continues."""
    carried: list[Chunk]
    """The chunks with which it begins."""


def read_from_question(job: Job, event: Event) -> list[Event]:
    """The question that an event concerns, and the later events. Empty if there is none."""
    if event.get("kind") != "edit" and not is_question(event, job.agent):
        return []
    asked = event.get("reply_to") if "answer" in event else None
    seq = event.get("message_seq", event["seq"])
    if not asked and event["seq"] - seq > _EDIT_DISTANCE_MAX:
        return []
    try:
        if asked:
            seq = next((it["seq"] for it in job.chat.thread(job.conversation_id, asked) if it["id"] == asked), 0)
        events = list(job.chat.history(job.conversation_id, after_seq=seq - 1)) if seq else []
    except NotFoundError:
        return []
    if not events or events[0]["id"] != (asked or event.get("message_id", event["id"])):
        return []
    # Neither the app's edit nor a response to another agent asks this one.
    target = next((it for it in events if it["id"] == event.get("message_id")), events[0])
    return events if target["sender_id"] == (job.agent if asked else event["sender_id"]) else []


def read_context(job: Job, plan: Plan, events: list[Event]) -> Context:
    """`events` are those from the question on."""
    messages = []
    for turn in _read_turns(job, plan.question, events):
        if is_answer_by(turn[0], job.agent) and "parts" in turn[0]:
            message = _assistant(job, turn[0], list(_chunks_of(job, turn)))
        else:
            message = _plain(job, turn[0], {})
        message["parts"] = list(settled(message["parts"]))
        if any(it["type"] != "step-start" for it in message["parts"]):
            messages.append(message)
    messages.append(_plain(job, plan.question, _files_of(job, plan.question)))
    earlier = list(_chunks_of(job, plan.kept))
    carried = list(carried_over(earlier, list(_chunks_of(job, plan.replaced)))) if plan.is_retry else []
    if plan.kept:
        messages.append(_assistant(job, plan.kept[0], earlier + carried))
    return Context(messages, earlier, carried)


def _read_turns(job: Job, question: Event, events: list[Event]) -> list[list[Event]]:
    turns: list[list[Event]] = []
    for _ in range(_HISTORY_PAGES_MAX if job.history > 0 else 0):
        page = job.chat.history_page(job.conversation_id, before_seq=events[0]["seq"], limit=200)
        events = page["events"] + events
        turns = list(turns_before(events, question, job.agent))[-job.history :]
        if len(turns) == job.history or not page["has_more"]:
            break
    # Some providers refuse a conversation that begins with a tool call.
    return turns[1:] if turns and is_answer_by(turns[0][0], job.agent) else turns


def _plain(job: Job, message: Event, files: dict[int, Part]) -> dict[str, Any]:
    attachments = enumerate(message.get("attachments", []))
    parts = [files.get(index, {"type": "text", "text": f"[file: {it['name']}]"}) for index, it in attachments]
    if content := message.get("content"):
        parts.append({"type": "text", "text": content})
    role = "assistant" if message["sender_id"] == job.agent else "user"
    return {"id": message["id"], "role": role, "parts": parts, "metadata": pick(dict(message), "sender_id", "custom")}


def _assistant(job: Job, first: Event, chunks: list[Chunk]) -> dict[str, Any]:
    message = fold_chunks(chunks if job.reasoning else map(_without_item_ids, chunks))
    # Pydantic AI refuses a part with a key that it does not know.
    parts = [omit(it, "transient") for it in message["parts"]]
    parts = [it | {"approval": omit(it["approval"], "requestReason")} if "approval" in it else it for it in parts]
    return {"id": first["id"], "role": "assistant", **message, "parts": parts}


def _without_item_ids(chunk: Chunk) -> Chunk:
    """OpenAI refuses a reference to an earlier item unless that item's reasoning comes with it."""
    if not (providers := chunk.get("providerMetadata")):
        return chunk
    metadata = {name: omit(fields, "id" if name == "pydantic_ai" else "itemId") for name, fields in providers.items()}
    return chunk | {"providerMetadata": metadata}


def _chunks_of(job: Job, messages: Sequence[Event]) -> Iterator[Chunk]:
    """With the values that are in files, but without the files that the model has made."""
    for message in messages:
        for chunk in read_chunks(message.get("parts", "")):
            if chunk["type"] == "file":
                continue
            if "attachment" not in chunk:
                yield chunk
            # An interrupted message can name a file that it does not have.
            elif chunk["attachment"] in range(len(message.get("attachments", []))):
                yield from read_chunks(_download(job, message, chunk["attachment"]).decode() + "\n")
        yield from decisions_of(message)


def _files_of(job: Job, question: Event) -> dict[int, Part]:
    """As data URLs, because a provider may be unable to reach the bucket."""
    parts = {}
    for index, file in enumerate(question.get("attachments", [])):
        if file["content_type"] in _MODEL_FILES and file["size_bytes"] <= _MODEL_FILE_BYTES:
            url = f"data:{file['content_type']};base64,{base64.b64encode(_download(job, question, index)).decode()}"
            parts[index] = {"type": "file", "mediaType": file["content_type"], "filename": file["name"], "url": url}
    return parts


def _download(job: Job, message: Event, index: int) -> bytes:
    link = job.chat.attachment_link(job.conversation_id, message["seq"], index)
    return job.chat._transport.request("GET", link["url"], {}, None)
