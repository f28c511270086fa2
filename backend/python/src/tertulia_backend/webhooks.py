"""Verifies webhooks, as the Standard Webhooks specification describes."""

import base64
import hmac
import json
import re
import time
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any, Protocol, TypedDict

from .errors import InvalidWebhookError


class Headers(Protocol):
    """A dict, or the headers of a request in Flask, Django, Starlette or `http.server`."""

    def items(self) -> Iterable[tuple[str, str]]: ...


class UnreadMessage(TypedDict):
    """The `data` of `message.unread`. `message` is the first of a run of unread messages."""

    user_id: str
    conversation_id: str
    unread: int
    message: dict[str, Any]


class _ByUser(TypedDict):
    user_id: str


class ProfileCheck(_ByUser, total=False):
    """The `data` of `profile.check`: the fields that the user sets."""

    name: str
    avatar_url: str
    custom: dict[str, Any]


class _InConversation(_ByUser):
    conversation_id: str


class ConversationCheck(_InConversation, total=False):
    """The `data` of `conversation.check`: the fields that the user sets."""

    name: str
    description: str
    picture_url: str
    custom: dict[str, Any]


@dataclass(frozen=True)
class Webhook:
    id: str
    """The same in every retry: skip ids that you have handled."""
    type: str
    """One of the receiver's `events`, such as `message.edited` or `member.left`. Later versions may add others."""
    timestamp_ms: int
    data: dict[str, Any]
    """For a change in a conversation, its event as in the history. For `message.unread`, an `UnreadMessage`.

    For `user.updated`, a `Profile`. For the moderation hook, also a `ProfileCheck` or a `ConversationCheck`.
    """
    team: str | None = None
    """The team of the conversation, or else of the user."""


class WebhookVerifier:
    """Accepts what was signed with any of `secrets` (`whsec_…`), at most `tolerance_s` before or after now."""

    def __init__(self, secrets: str | Iterable[str], *, tolerance_s: float = 300) -> None:
        self._keys = [_key(secret) for secret in ([secrets] if isinstance(secrets, str) else secrets)]
        if not self._keys:
            raise ValueError("pass at least one webhook secret")
        self._tolerance_s = tolerance_s

    def verify(self, body: bytes | str, headers: Headers) -> Webhook:
        """The webhook in a request, or `InvalidWebhookError`. `body` is the raw body, not parsed JSON."""
        if not isinstance(body, bytes | bytearray | str):
            raise TypeError("pass the raw body of the request: the signature does not cover parsed JSON")
        raw = body.encode() if isinstance(body, str) else body
        named = {name.lower(): value for name, value in headers.items()}
        webhook_id, seconds, signatures = (named.get(f"webhook-{it}", "") for it in ("id", "timestamp", "signature"))
        if not (webhook_id and signatures and re.fullmatch("[0-9]{1,12}", seconds)):
            raise InvalidWebhookError("webhook-id, webhook-timestamp or webhook-signature is missing or malformed")
        if abs(time.time() - int(seconds)) > self._tolerance_s:
            raise InvalidWebhookError(f"webhook-timestamp is more than {self._tolerance_s} s from now")
        signed = f"{webhook_id}.{seconds}.".encode(errors="replace") + raw
        expected = [b"v1," + base64.b64encode(hmac.digest(key, signed, "sha256")) for key in self._keys]
        given = signatures.encode(errors="replace").split()
        if not any(hmac.compare_digest(ours, theirs) for ours in expected for theirs in given):
            raise InvalidWebhookError("no signature matches")
        try:
            event = json.loads(raw)
            return Webhook(webhook_id, event["type"], event["timestamp"], event["data"], event.get("team"))
        except (ValueError, KeyError, TypeError) as cause:
            raise InvalidWebhookError("the body is not a Tertulia event") from cause

    def verify_check(self, body: bytes | str, headers: Headers) -> dict[str, Any]:
        """The message in a request to the moderation hook, or `InvalidWebhookError`.

        Answer with JSON whose `action` is `allow`, `mask` (with `content`), `hold` or `refuse` (with a `reason`).
        With `moderation.hook.names`, call `verify` instead, which also returns the other types of checks.
        """
        request = self.verify(body, headers)
        if request.type != "message.check":
            raise InvalidWebhookError("the body is a webhook, not a message to check")
        return request.data


def _key(secret: str) -> bytes:
    encoded = secret.strip().removeprefix("whsec_").rstrip("=")
    if not re.fullmatch("[0-9A-Za-z+/]{2,}", encoded):
        raise ValueError("a webhook secret must be whsec_ followed by base64")
    return base64.b64decode(encoded + "==")
