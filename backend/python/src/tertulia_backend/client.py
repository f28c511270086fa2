"""The routes under `/v1/app`."""

import json
import uuid
from collections.abc import Iterable, Iterator, Mapping
from typing import Any, cast
from urllib.parse import quote, urlencode, urlsplit

import urllib3

from .errors import TertuliaError
from .ids import UserId, segment, user_segment, user_text
from .reports import Removal, ReportDetails, ReportOutcome, ReportSummary
from .sanctions import Sanction, SanctionKind
from .transport import Transport
from .types import (
    Attachment,
    AttachmentLink,
    AuditPage,
    Conversation,
    ConversationRow,
    Device,
    Erasure,
    Event,
    HistoryPage,
    Member,
    Profile,
    Role,
    Session,
    User,
    UserExport,
    UserMerge,
)

_Fields = Mapping[str, Any]


class Tertulia:
    """A cluster, as the app's back end sees it. Create one and share it between threads.

    A call makes up to `attempts` requests of up to `timeout_s` each, and gives up after `deadline_s`. Pass a `pool`
    for a proxy or a private certificate authority.

    Every change to a conversation returns its event. The app acts, or else `as_user`. Calls with the same `temp_id`
    make one change; without one, the call makes up a `temp_id` for its own retries.
    """

    def __init__(
        self,
        url: str,
        api_key: str,
        *,
        attempts: int = 5,
        timeout_s: float = 20,
        deadline_s: float = 60,
        pool: urllib3.PoolManager | None = None,
    ) -> None:
        parts = urlsplit(url)
        if parts.scheme not in ("http", "https") or not parts.hostname or parts.query or parts.fragment:
            raise ValueError("url must be the address of a router or its balancer, such as https://chat.example.org")
        key = (api_key or "").strip()
        if not (key and key.isascii() and key.isprintable()):
            raise ValueError("api_key must be one line of ASCII, as `tertuliactl api-key` prints it")
        self._base = url.rstrip("/") + "/v1/app"
        self._headers = {"authorization": f"Bearer {key}", "content-type": "application/json"}
        self._transport = Transport(pool, attempts, timeout_s, deadline_s)

    def close(self) -> None:
        """Closes idle connections."""
        self._transport.pool.clear()

    def send(
        self,
        content: str | None = None,
        *,
        to: UserId | None = None,
        conversation_id: str | None = None,
        as_user: UserId | None = None,
        temp_id: str | None = None,
        mentions: Iterable[UserId] | None = None,
        **fields: Any,
    ) -> Event:
        """Sends `to` a user or in a conversation. `fields` are a message's others: `attachments`, `custom`, …"""
        if to is not None and conversation_id is None:
            path = _user(to)
        elif conversation_id is not None and to is None:
            path = _conversation(conversation_id)
        else:
            raise ValueError("pass either to or conversation_id")
        body = {"content": content, "mentions": None if mentions is None else _texts(mentions), **fields}
        return self._change("POST", f"{path}/messages", body, as_user, temp_id)

    def delete_message(
        self, conversation_id: str, message_id: str, *, as_user: UserId | None = None, temp_id: str | None = None
    ) -> Event:
        path = f"{_conversation(conversation_id)}/messages/{segment(message_id)}"
        return self._change("DELETE", path, {}, as_user, temp_id)

    def history_page(
        self,
        conversation_id: str,
        *,
        after_seq: int | None = None,
        before_seq: int | None = None,
        limit: int | None = None,
    ) -> HistoryPage:
        """One page, oldest event first. Without `after_seq` and `before_seq`, it is the newest page."""
        query = {"after_seq": after_seq, "before_seq": before_seq, "limit": limit}
        return cast(HistoryPage, self._call("GET", f"{_conversation(conversation_id)}/messages", query))

    def history(self, conversation_id: str, *, after_seq: int = 0, page_size: int = 200) -> Iterator[Event]:
        """All events after `after_seq`, oldest first. Pages are fetched as you iterate."""
        while True:
            page = self.history_page(conversation_id, after_seq=after_seq, limit=page_size)
            yield from page["events"]
            if not (page["has_more"] and page["events"]):
                return
            after_seq = page["events"][-1]["seq"]

    def create_group(
        self,
        name: str,
        users: Iterable[UserId] = (),
        *,
        conversation_id: str | None = None,
        as_user: UserId | None = None,
        temp_id: str | None = None,
    ) -> Event:
        """`as_user` owns the group, or else the first of `users`. The event has its `conversation_id`."""
        body = {"name": name, "user_ids": _texts(users), "conversation_id": conversation_id}
        return self._change("POST", "/conversations", body, as_user, temp_id)

    def get_conversation(self, conversation_id: str) -> Conversation:
        return cast(Conversation, self._call("GET", _conversation(conversation_id)))

    def rename_group(
        self, conversation_id: str, name: str, *, as_user: UserId | None = None, temp_id: str | None = None
    ) -> Event:
        return self._change("PATCH", _conversation(conversation_id), {"name": name}, as_user, temp_id)

    def update_conversation(
        self, conversation_id: str, change: _Fields, *, as_user: UserId | None = None, temp_id: str | None = None
    ) -> Event:
        """`change` has any of `name`, `settings`, `pin`, `unpin`, `invite` and `withdraw`."""
        path = f"{_conversation(conversation_id)}/settings"
        return self._change("PATCH", path, {"change": dict(change)}, as_user, temp_id)

    def members(self, conversation_id: str, *, page_size: int = 500) -> Iterator[Member]:
        """All members. Pages are fetched as you iterate."""
        after = None
        while True:
            page = self._call("GET", _members(conversation_id), {"after": after, "limit": page_size})
            yield from page["members"]
            if not (page["has_more"] and page["members"]):
                return
            after = page["members"][-1]["user_id"]

    def add_members(
        self,
        conversation_id: str,
        users: Iterable[UserId],
        *,
        as_user: UserId | None = None,
        temp_id: str | None = None,
    ) -> Event:
        return self._change("POST", _members(conversation_id), {"user_ids": _texts(users)}, as_user, temp_id)

    def remove_members(
        self,
        conversation_id: str,
        users: Iterable[UserId],
        *,
        as_user: UserId | None = None,
        temp_id: str | None = None,
    ) -> Event:
        path = f"{_members(conversation_id)}/remove"
        return self._change("POST", path, {"user_ids": _texts(users)}, as_user, temp_id)

    def remove_member(
        self, conversation_id: str, user: UserId, *, as_user: UserId | None = None, temp_id: str | None = None
    ) -> Event:
        return self._change("DELETE", f"{_members(conversation_id)}/{user_segment(user)}", {}, as_user, temp_id)

    def set_role(
        self,
        conversation_id: str,
        user: UserId,
        role: Role,
        *,
        as_user: UserId | None = None,
        temp_id: str | None = None,
    ) -> Event:
        path = f"{_members(conversation_id)}/{user_segment(user)}"
        return self._change("PATCH", path, {"role": role}, as_user, temp_id)

    def get_user(self, user: UserId) -> User:
        return cast(User, self._call("GET", _user(user)))

    def update_user(
        self,
        user: UserId,
        *,
        name: str | None = None,
        avatar_url: str | None = None,
        disabled: bool | None = None,
        shares_presence: bool | None = None,
        who_adds_me: str | None = None,
        custom: dict[str, Any] | None = None,
    ) -> User:
        """Changes the fields that are given. The user need not have signed in before."""
        profile = {"name": name, "avatar_url": avatar_url, "custom": custom}
        rules = {"disabled": disabled, "shares_presence": shares_presence, "who_adds_me": who_adds_me}
        return cast(User, self._call("PATCH", _user(user), body={**profile, **rules}))

    def get_users(self, users: Iterable[UserId]) -> list[Profile]:
        """The names and pictures of those of up to 100 users who are known, in any order."""
        ids = [text.replace("\\", "\\\\").replace(",", "\\,") for text in _texts(users)]
        return cast(list[Profile], self._call("GET", "/users", {"user_ids": ",".join(ids)})["users"]) if ids else []

    def devices(self, user: UserId) -> list[Device]:
        """The user's devices that receive push notifications."""
        return cast(list[Device], self._call("GET", f"{_user(user)}/devices")["devices"])

    def conversations(self, user: UserId, *, page_size: int = 100) -> Iterator[ConversationRow]:
        """The user's conversations, newest first. Pages are fetched as you iterate."""
        cursor = None
        while True:
            page = self._call("GET", f"{_user(user)}/conversations", {"cursor": cursor, "limit": page_size})
            yield from page["conversations"]
            if not (cursor := page["pagination"].get("next_cursor")):
                return

    def sessions(self, user: UserId) -> list[Session]:
        """The user's sign-ins that are connected or receive push notifications."""
        return cast(list[Session], self._call("GET", f"{_user(user)}/sessions")["sessions"])

    def sign_out(self, user: UserId, *, sign_in_id: str | None = None) -> None:
        """Ends one of the user's sessions, or else all. To keep the user out, also stop signing new tokens."""
        self._call("POST", f"{_user(user)}/sign-out", body={"sign_in_id": sign_in_id})

    def audit_log(
        self,
        *,
        actor: str | None = None,
        action: str | None = None,
        user: UserId | None = None,
        conversation_id: str | None = None,
        before_seq: int | None = None,
        limit: int | None = None,
    ) -> AuditPage:
        """A page of the audit log, the newest entries first. `next_before_seq` is the next page's `before_seq`."""
        about = {"user_id": None if user is None else user_text(user), "conversation_id": conversation_id}
        query = {"actor": actor, "action": action, **about, "before_seq": before_seq, "limit": limit}
        return cast(AuditPage, self._call("GET", "/audit", query))

    def export_user(self, user: UserId) -> UserExport:
        """Starts to export all of the user's data in the background. It replaces the previous export."""
        return cast(UserExport, self._call("POST", f"{_user(user)}/exports"))

    def get_export(self, user: UserId) -> UserExport:
        """The progress of the user's latest export. Once it is `done`, it has URLs that last five minutes."""
        return cast(UserExport, self._call("GET", f"{_user(user)}/exports/latest"))

    def erase_user(self, user: UserId) -> Erasure:
        """Starts to erase the user in the background. This cannot be undone."""
        return cast(Erasure, self._call("POST", f"{_user(user)}/erasure"))

    def get_erasure(self, user: UserId) -> Erasure:
        """The progress of the user's erasure, or its report."""
        return cast(Erasure, self._call("GET", f"{_user(user)}/erasure"))

    def merge_user(self, user: UserId, *, into: UserId) -> UserMerge:
        """Starts to merge the user into another in the background. This cannot be undone."""
        return cast(UserMerge, self._call("POST", f"{_user(user)}/merge", body={"into": user_text(into)}))

    def get_merge(self, user: UserId) -> UserMerge:
        """The progress or the result of the user's merge into another."""
        return cast(UserMerge, self._call("GET", f"{_user(user)}/merge"))

    def reports(
        self, *, state: str = "open", user: UserId | None = None, order: str = "oldest"
    ) -> Iterator[ReportSummary]:
        """Reports and held messages without their text. `user` is the reported user."""
        query = {"state": state, "user_id": None if user is None else user_text(user), "order": order}
        while True:
            page = self._call("GET", "/reports", query)
            yield from page["reports"]
            if "next_cursor" not in page:
                return
            query["cursor"] = page["next_cursor"]

    def get_report(self, report_id: str) -> ReportDetails:
        """A report with its evidence."""
        return cast(ReportDetails, self._call("GET", f"/reports/{segment(report_id)}"))

    def report_attachment_link(self, report_id: str, index: int = 0) -> AttachmentLink:
        """Where to download a file of the reported or held message."""
        return cast(AttachmentLink, self._call("GET", f"/reports/{segment(report_id)}/attachments/{segment(index)}"))

    def resolve_report(self, report_id: str, outcome: ReportOutcome, *, note: str | None = None) -> ReportSummary:
        """Closes a report, or releases or discards a held message. The first resolution stands."""
        path = f"/reports/{segment(report_id)}/resolution"
        return cast(ReportSummary, self._call("POST", path, body={"outcome": outcome, "note": note}))

    def remove_messages(
        self,
        user: UserId,
        *,
        conversation_id: str | None = None,
        since_ms: int | None = None,
        temp_id: str | None = None,
    ) -> Removal:
        """Begins to delete the user's messages: by default all, in every conversation."""
        once = uuid.uuid4().hex if temp_id is None else temp_id
        body = {"conversation_id": conversation_id, "since_ms": since_ms, "temp_id": once}
        return cast(Removal, self._call("POST", f"{_user(user)}/removals", body=body))

    def removals(self, user: UserId) -> list[Removal]:
        """The user's newest removals, with their progress."""
        return cast(list[Removal], self._call("GET", f"{_user(user)}/removals")["removals"])

    def sanctions(self, user: UserId) -> list[Sanction]:
        """The user's sanctions in force and the latest that have ended, newest first."""
        return cast(list[Sanction], self._call("GET", f"{_user(user)}/sanctions")["sanctions"])

    def impose_sanction(
        self,
        user: UserId,
        kind: SanctionKind,
        reason: str,
        *,
        conversation_id: str | None = None,
        until_ms: int | None = None,
        temp_id: str | None = None,
    ) -> Sanction:
        """The user is told the `reason`, unless shadowed. Without `until_ms`, it lasts until it is lifted."""
        once = uuid.uuid4().hex if temp_id is None else temp_id
        body = {"kind": kind, "reason": reason, "conversation_id": conversation_id, "until_ms": until_ms}
        return cast(Sanction, self._call("POST", f"{_user(user)}/sanctions", body={**body, "temp_id": once}))

    def lift_sanction(self, user: UserId, sanction_id: str) -> Sanction:
        return cast(Sanction, self._call("DELETE", f"{_user(user)}/sanctions/{segment(sanction_id)}"))

    def upload(self, data: bytes, *, filename: str, content_type: str, as_user: UserId | None = None) -> Attachment:
        """Stores a file. The result goes into the `attachments` of a message from the same sender."""
        file = {"filename": filename, "content_type": content_type, "size_bytes": len(data)}
        upload = self._call("POST", "/attachments", _acting(as_user), file)
        self._transport.request("PUT", upload["upload_url"], upload["headers"], data)
        path = f"/attachments/{segment(upload['attachment_id'])}/complete"
        proof = {"filename": filename, "ticket": upload["ticket"]}
        return cast(Attachment, self._call("POST", path, _acting(as_user), proof))

    def attachment_link(self, conversation_id: str, seq: int, index: int = 0) -> AttachmentLink:
        """Where to download a file of the message with this `seq`."""
        path = f"{_conversation(conversation_id)}/messages/{segment(seq)}/attachments/{segment(index)}"
        return cast(AttachmentLink, self._call("GET", path))

    def _change(self, method: str, path: str, body: _Fields, as_user: UserId | None, temp_id: str | None) -> Event:
        once = {"temp_id": uuid.uuid4().hex if temp_id is None else temp_id}
        try:
            if method == "DELETE":
                ack = self._call(method, path, {**_acting(as_user), **once})
            else:
                ack = self._call(method, path, _acting(as_user), {**body, **once})
        except TertuliaError as error:
            error.temp_id = once["temp_id"]
            raise
        return cast(Event, ack["message"])

    def _call(self, method: str, path: str, query: _Fields | None = None, body: _Fields | None = None) -> Any:
        parameters = urlencode(_given(query or {}), quote_via=quote)
        url = self._base + path + (f"?{parameters}" if parameters else "")
        encoded = None if body is None else json.dumps(_given(body), ensure_ascii=False, allow_nan=False).encode()
        response = self._transport.request(method, url, self._headers, encoded)
        try:
            return json.loads(response)
        except ValueError as cause:
            detail = "the response is not JSON: is url the address of a router?"
            raise TertuliaError(detail, code="unexpected_response", status=200) from cause


def _given(fields: _Fields) -> dict[str, Any]:
    return {name: value for name, value in fields.items() if value is not None}


def _acting(user: UserId | None) -> _Fields:
    return {} if user is None else {"as_user": user_text(user)}


def _texts(users: Iterable[UserId]) -> list[str]:
    if isinstance(users, str | bytes):
        raise TypeError("expected a list of user ids, not a string")
    return [user_text(user) for user in users]


def _user(user: UserId) -> str:
    return f"/users/{user_segment(user)}"


def _conversation(conversation_id: str) -> str:
    return f"/conversations/{segment(conversation_id)}"


def _members(conversation_id: str) -> str:
    return f"{_conversation(conversation_id)}/members"
