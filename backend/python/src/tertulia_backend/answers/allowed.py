"""The fields of each chunk that readers get. Any other field, and any other type, is for the model alone. Pure."""

from typing import Any

from .chunks import Chunk, pick

_CALL = ("toolCallId", "toolName", "dynamic", "title", "toolMetadata", "providerExecuted")
_FIELDS: dict[str, tuple[str, ...]] = {
    "start": ("messageId", "messageMetadata"),
    "finish": ("finishReason", "messageMetadata"),
    "message-metadata": ("messageMetadata",),
    "abort": (),
    "error": ("errorText",),
    "start-step": (),
    "finish-step": (),
    "reset-step": (),
    "text-start": ("id",),
    "text-delta": ("id", "delta"),
    "text-end": ("id", "citations"),
    "tool-input-start": (*_CALL, "inputEncoding"),
    "tool-input-delta": ("toolCallId", "inputTextDelta"),
    "tool-input-available": (*_CALL, "input", "inputEncoding"),
    "tool-input-error": (*_CALL, "input"),
    "tool-approval-request": ("toolCallId", "approvalId", "approvalDescriptor", "reason", "isAutomatic"),
    "tool-approval-response": ("approvalId", "approved", "reason", "providerExecuted"),
    "tool-output-available": (*_CALL, "output", "preliminary"),
    "tool-output-error": _CALL,
    "tool-output-denied": ("toolCallId",),
    "source-url": ("sourceId", "url", "title"),
    "source-document": ("sourceId", "mediaType", "title", "filename"),
    "file": ("url", "mediaType", "filename"),
    "steering-message": ("id", "parts"),
    "data-": ("id", "data", "transient"),
    "reasoning-start": ("id",),
    "reasoning-delta": ("id", "delta"),
    "reasoning-end": ("id",),
    "reasoning-file": ("url", "mediaType"),
}
# These fields hold the SDK's own objects, or lists of them. Readers get only these fields of each.
_NESTED = {
    "citations": ("source", "startIndex", "endIndex", "citedText"),
    "source": ("type", "sourceType", "id", "url", "title", "mediaType", "filename"),
    "parts": ("type", "text", "url", "mediaType", "filename", "providerReference"),
}
# The SDK requires an `errorText` in these.
_TOOL_ERRORS = ("tool-input-error", "tool-output-error")
_TOOL_FAILED = "The tool has failed."
# Data is the app's, for its readers. But Pydantic AI sends these itself, only to get them back with the next request.
_MODEL_DATA = ("data-compaction", "data-enqueued-messages", "data-model-settings-delta")


def allowed_of(chunk: Chunk, *, reasoning: bool, tool_errors: bool) -> Chunk | None:
    kind = chunk["type"]
    fields = _FIELDS.get("data-" if kind.startswith("data-") else kind)
    if fields is None or kind in _MODEL_DATA or (kind.startswith("reasoning") and not reasoning):
        return None
    allowed: Chunk = _only(chunk, ("type", *fields))
    if kind in _TOOL_ERRORS:
        allowed["errorText"] = chunk.get("errorText", "") if tool_errors else _TOOL_FAILED
    return allowed


def _only(value: Any, fields: tuple[str, ...] | None) -> Any:
    """Without `fields`, the value is allowed whole."""
    if fields is None or value is None:
        return value
    if isinstance(value, list):
        return [_only(it, fields) for it in value]
    given = pick(value, *fields) if isinstance(value, dict) else {}
    return {name: _only(it, _NESTED.get(name)) for name, it in given.items()}


def private_fields_of(chunk: Chunk, allowed: Chunk) -> dict[str, Any]:
    """The fields of a chunk that its allowed version lacks, or has with another value."""
    return {name: it for name, it in chunk.items() if name not in allowed or it != allowed[name]}
