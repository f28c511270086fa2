"""Decides from the log whether a question needs an answer, and what the model must know. Pure.

The webhook says only where to look. So one that is repeated, late or out of order does no harm.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from ..ids import APP
from ..types import Event
from .chunks import Chunk, Part, fold_chunks, omit

_ASKED_AGAIN = "It was approved before, and may have run."
_UNFINISHED = {
    "input-available": "The call was interrupted, and its result is unknown.",
    "approval-requested": "The call has not run, because nobody has approved it so far.",
    "approval-responded": "The call was decided, but its result is unknown.",
}


@dataclass(frozen=True)
class Plan:
    """One run of the model."""

    question: Event
    index: int
    """Of its first message."""
    asked_at_ms: int
    kept: Sequence[Event] = ()
    """The messages that it continues."""
    replaced: Sequence[Event] = ()
    """Those of earlier runs that continued the same."""
    is_retry: bool = False


def temp_id_of(question_id: str, index: int | str) -> str:
    return f"answer:{question_id}:{index}"


def is_question(event: Event, agent: str) -> bool:
    """An answer is never a question, so two agents cannot keep each other busy."""
    is_plain = _is_readable(event) and "answer" not in event and not event.get("silent")
    return is_plain and event["sender_id"] not in (agent, APP)


def _is_readable(event: Event) -> bool:
    return event.get("kind") == "message" and "ciphertext" not in event and "deleted_at_ms" not in event


def is_answer_by(event: Event, agent: str) -> bool:
    # An imported answer may have lost its question.
    return event["kind"] == "message" and "answer" in event and "reply_to" in event and event["sender_id"] == agent


def plan_of(events: Sequence[Event], agent: str) -> Plan | None:
    """`events` are the question and all that follow it. Returns `None` if nothing is due."""
    if not events:
        return None
    question, *later = events
    edits = [it for it in later if it["kind"] == "edit" and it.get("message_id") == question["id"]]
    versions = [it for it in (question, *edits) if it["sender_id"] == question["sender_id"]]
    answers = _answers_by_question(later, agent)[question["id"]]
    indexed = {it["answer"]["index"]: it for it in answers}
    # A deleted or edited message has lost its `answer`, but still has its key.
    for event in later:
        index = event["temp_id"].rpartition(":")[2]
        if event["sender_id"] == agent and index.isdecimal() and event["temp_id"] == temp_id_of(question["id"], index):
            indexed.setdefault(int(index), event)
    anew = Plan(question, max(indexed, default=-1) + 1, versions[-1]["created_at_ms"])
    if not indexed:
        return anew if is_question(question, agent) else None
    last, kept = indexed[max(indexed)], _current_attempt(answers)
    info = last.get("answer")
    # After an approval, an edit is only a correction: the model must not forget what was done.
    has_acted = any(decision["approved"] for it in kept for decision in decisions_of(it))
    is_edited = anew.asked_at_ms > (info["asked_at_ms"] if info else last["created_at_ms"])
    if is_edited and not has_acted and is_question(question, agent):
        return anew
    is_retry = any(
        "retried_by" in it["answer"] and (it is last or it.get("edited_at_ms", 0) > last["created_at_ms"])
        for it in kept[-1:]
    )
    if not is_retry and not (info and 0 < len(decisions_of(last)) == len(info["approvals"])):
        return None

    # A retry goes on from the last decision.
    while kept and not decisions_of(kept[-1]):
        kept.pop()
    replaced = [it for it in answers if kept and it["answer"]["index"] > kept[-1]["answer"]["index"]]
    return replace(anew, kept=kept, replaced=replaced, is_retry=is_retry)


def _answers_by_question(events: Sequence[Event], agent: str) -> defaultdict[str, list[Event]]:
    answers = defaultdict(list)
    for event in events:
        if is_answer_by(event, agent):
            answers[event["reply_to"]].append(event)
    return answers


def _current_attempt(answers: Sequence[Event]) -> list[Event]:
    """The newest message and those that it continues, oldest first."""
    attempt: list[Event] = []
    for message in sorted(answers, key=lambda it: -it["answer"]["index"]):
        if not attempt or attempt[0]["answer"].get("after") == message["answer"]["index"]:
            attempt.insert(0, message)
    return attempt


def decisions_of(message: Event) -> list[Chunk]:
    """The chunks that stand for the decisions in a message's `answer`."""
    return [
        {"type": "tool-approval-response", "approvalId": it["id"], "approved": it["decision"]["approved"]}
        for it in message["answer"].get("approvals", [])
        if "decision" in it
    ]


def carried_over(kept: Sequence[Chunk], replaced: Sequence[Chunk]) -> Iterator[Chunk]:
    """The chunks with which a retry begins.

    An approval permits one run: its call keeps the result of an earlier run, or else is put to the approvers again.
    An approval that has expired is denied.
    """
    results = [it for it in replaced if it["type"] == "tool-output-available" and not it.get("preliminary")]
    requests = [it for it in reversed(kept) if it["type"] == "tool-approval-request" and not it.get("isAutomatic")]
    candidates = results + [it | {"reason": _ASKED_AGAIN} for it in requests]
    for part in fold_chunks(kept)["parts"]:
        if part.get("state") == "approval-requested":
            denial = {"approved": False, "reason": "It has expired."}
            yield {"type": "tool-approval-response", "approvalId": part["approval"]["id"], **denial}
        elif part.get("state") == "approval-responded" and part["approval"].get("approved"):
            yield from [it for it in candidates if it.get("toolCallId") == part["toolCallId"]][:1]


def turns_before(events: Sequence[Event], question: Event, agent: str) -> Iterator[list[Event]]:
    """The messages before the question that belong to its context, oldest first.

    Each entry is a plain message, or the messages of one of the agent's answers, which follows its own question.
    """
    answers, thread = _answers_by_question(events, agent), question.get("thread")
    # A thread under an answer begins with that answer's question.
    root = next((it["reply_to"] for it in events if it["id"] == thread and is_answer_by(it, agent)), thread)
    for event in _without_shadowed(events):
        is_beside = event.get("thread") == thread or event["id"] == root
        if event["seq"] < question["seq"] and is_beside and _is_readable(event) and not is_answer_by(event, agent):
            yield [event]
            if attempt := _current_attempt(answers[event["id"]]):
                yield attempt


def _without_shadowed(events: Sequence[Event]) -> Iterator[Event]:
    """The back end also reads shadowed messages, which the model must not repeat. They take no `message_no`."""
    previous_no = 0 if events[0]["seq"] == 1 else events[0]["message_no"]
    for event in events:
        if event.get("silent") or event["message_no"] > previous_no:
            yield event
        previous_no = event["message_no"]


def settled(parts: Sequence[Part]) -> Iterator[Part]:
    """The parts of an earlier answer. Providers refuse empty text, and a tool call without a result."""
    for part in parts:
        state = part.get("state")
        if state == "input-streaming" or (part["type"] == "text" and not part["text"].strip()):
            continue
        if part.get("approval", {}).get("approved") is False:
            yield omit(part, "errorText") | {"state": "output-denied"}
        elif state in _UNFINISHED:
            yield omit(part, "approval") | {"state": "output-error", "errorText": _UNFINISHED[state]}
        else:
            yield part
