"""The client, with its calls about answers, users, teams, moderation and files."""

import copy
import uuid
from collections.abc import Iterable, Iterator, Mapping, Sequence
from types import EllipsisType
from typing import Any, cast

from .answers.answer import answer
from .answers.job import FILE_TYPES, Approvers, Filter, Job, Overlap, Respond, Speaker, Summarize
from .api import acting, conversation_path, texts, user_path
from .conversations import ConversationCalls
from .ids import TeamId, UserId, segment, team_segment, team_text, user_segment, user_text
from .reports import Removal, ReportDetails, ReportOutcome, ReportSummary
from .sanctions import Sanction, SanctionKind
from .teams import TeamErasure, TeamRecord, erase_team, export_team
from .types import (
    Attachment,
    AttachmentLink,
    AuditPage,
    ConversationRow,
    Device,
    Erasure,
    Event,
    Profile,
    Session,
    User,
    UserExport,
    UserMerge,
)

# Longer than the ten minutes that the cluster may wait before it retries an erasure.
_PATIENCE_S = 900
_SECRET_LENGTH_MIN = 16
_WAIT_BURST_S = 1


class Tertulia(ConversationCalls):
    """A cluster, as the app's back end sees it. Create one and share it between threads.

    A call makes up to `attempts` requests of up to `timeout_s` each, and gives up after `deadline_s`. Pass a `pool`
    for a proxy or a private certificate authority.

    Every change to a conversation returns its event. The app acts, or `as_user` if given. Calls with the same `temp_id`
    make one change; without one, the call makes up a `temp_id` for its own retries.
    """

    async def answer(
        self,
        event: Mapping[str, Any],
        respond: Respond,
        *,
        as_user: UserId | None = None,
        filter: Filter | None = None,
        reasoning: bool = False,
        tool_errors: bool = False,
        approvers: Approvers = (),
        approval_timeout_s: float = 86_400,
        idle_timeout_s: float = 600,
        history: int = 50,
        keep_filtered: bool = False,
        stop_timeout_s: float = 60,
        overlap: Overlap = "replace",
        burst_s: float | None = None,
        context_tokens: int = 100_000,
        summarize: Summarize | None = None,
        whole_history: bool = False,
        speaker: Speaker | None = None,
        file_types: Sequence[str] = FILE_TYPES,
        file_bytes: int = 5 * 1024 * 1024,
        memory_secrets: Sequence[str] = (),
        delta_interval_s: float = 0.05,
    ) -> Event | None:
        """Answers a question with a model's UI message stream. Returns the answer's last message, or `None`.

        `event` is the `data` of a `message.created` or `message.edited` webhook. `respond` runs only if an answer is
        due and nobody else is writing it, and gets up to `history` earlier messages. A stop cancels its task. If it
        raises, or yields nothing for `idle_timeout_s`, the answer is stored as failed and this call raises.

        `filter(chunk, tool_name)` returns what readers get: a chunk, `True` for this one, or `None` for nothing. They
        get the model's reasoning only with `reasoning`, and the texts of tools' errors only with `tool_errors`.
        `approvers` may decide on the tool calls that need approval. The reference has the other options.
        """
        if not callable(respond):
            raise TypeError("pass a function that starts the model, not its stream")
        if not isinstance(event, Mapping) or "data" in event:
            raise TypeError("pass the webhook's `data`")
        if overlap not in ("replace", "wait", "parallel"):
            raise ValueError("overlap: expected replace, wait or parallel")
        if not context_tokens > 0:
            raise ValueError("context_tokens: expected a number above 0")
        if not all(len(it) >= _SECRET_LENGTH_MIN for it in memory_secrets):
            raise ValueError(
                f"memory_secrets: expected a list of texts with at least {_SECRET_LENGTH_MIN} characters each"
            )
        live = copy.copy(self)
        live._transport = self._transport.for_deltas()
        job = Job(
            chat=self,
            live=live,
            conversation_id=event.get("conversation_id", ""),
            respond=respond,
            as_user=as_user,
            filter=filter,
            reasoning=reasoning,
            tool_errors=tool_errors,
            approvers=approvers if callable(approvers) else texts(approvers),
            approval_timeout_s=approval_timeout_s,
            idle_timeout_s=idle_timeout_s,
            history=history,
            keep_filtered=keep_filtered,
            stop_timeout_s=stop_timeout_s,
            overlap=overlap,
            burst_s=(_WAIT_BURST_S if overlap == "wait" else 0) if burst_s is None else burst_s,
            context_tokens=context_tokens,
            summarize=summarize,
            whole_history=whole_history,
            speaker=speaker,
            file_types=file_types,
            file_bytes=file_bytes,
            secrets=[*memory_secrets, self._key],
            delta_interval_s=delta_interval_s,
        )
        return await answer(job, cast(Event, event))

    def stop_answer(self, conversation_id: str, question_id: str) -> None:
        """Stops the answers to a question that are being written, in any process."""
        self._call("POST", f"{conversation_path(conversation_id)}/answers/stop", body={"question_id": question_id})

    def decide(
        self,
        conversation_id: str,
        message_id: str,
        *,
        approval_id: str,
        approved: bool,
        as_user: UserId,
        temp_id: str | None = None,
    ) -> None:
        """Approves or denies a tool call for one of its approvers. Raises `ConflictError` if it is already decided."""
        path = f"{conversation_path(conversation_id)}/answers/{segment(message_id)}/decisions"
        once = uuid.uuid4().hex if temp_id is None else temp_id
        self._call("POST", path, acting(as_user), {"approval_id": approval_id, "approved": approved, "temp_id": once})

    def get_user(self, user: UserId) -> User:
        return cast(User, self._call("GET", user_path(user)))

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
        app_data: dict[str, Any] | None = None,
        team: TeamId | None = None,
        teamless: bool | None = None,
        bot: bool | None = None,
    ) -> User:
        """Changes the fields that are given. The user need not have signed in before."""
        profile = {"name": name, "avatar_url": avatar_url, "custom": custom, "app_data": app_data}
        rules = {"disabled": disabled, "shares_presence": shares_presence, "who_adds_me": who_adds_me}
        membership = {"team": None if team is None else team_text(team), "teamless": teamless, "bot": bot}
        return cast(User, self._call("PATCH", user_path(user), body={**profile, **rules, **membership}))

    def get_users(self, users: Iterable[UserId]) -> list[Profile]:
        """The names and pictures of up to 100 users, in any order. Unknown users are left out."""
        ids = [text.replace("\\", "\\\\").replace(",", "\\,") for text in texts(users)]
        return cast(list[Profile], self._call("GET", "/users", {"user_ids": ",".join(ids)})["users"]) if ids else []

    def all_users(self, *, team: TeamId | EllipsisType = ..., page_size: int = 500) -> Iterator[User]:
        """All users, or those of one team, in no useful order. Pages are fetched as you iterate."""
        return self._directory("users", {"limit": page_size}, team)

    def update_team(self, team: TeamId, *, admits_new_users: bool) -> None:
        """Sets whether a token can bring a new account into the team."""
        self._call("PUT", f"/teams/{team_segment(team)}", body={"admits_new_users": admits_new_users})

    def export_team(self, team: TeamId, *, patience_s: float = _PATIENCE_S) -> Iterator[TeamRecord]:
        """The team's users, then each conversation with its members, bans, events and files.

        Pages are fetched as you iterate. Each request is retried for `patience_s`.
        """
        return export_team(self._retrying_for(patience_s), team_text(team))

    def erase_team(self, team: TeamId, *, patience_s: float = _PATIENCE_S) -> TeamErasure:
        """Refuses the team's tokens, deletes its conversations and erases its users. This cannot be undone.

        Returns when the team's lists are empty and this call's erasures are done. Each request and each user's erasure
        gets `patience_s`. It is safe to repeat.
        """
        return erase_team(self._retrying_for(patience_s), team_text(team), patience_s)

    def _retrying_for(self, deadline_s: float) -> "Tertulia":
        chat = copy.copy(self)
        chat._transport = self._transport.retrying_for(deadline_s)
        return chat

    def block(self, user: UserId, other: UserId) -> None:
        """Makes `user` block `other`."""
        self._call("PUT", f"{user_path(user)}/blocks/{user_segment(other)}")

    def unblock(self, user: UserId, other: UserId) -> None:
        self._call("DELETE", f"{user_path(user)}/blocks/{user_segment(other)}")

    def blocks(self, user: UserId) -> Iterator[str]:
        """The users whom this user blocks. Pages are fetched as you iterate."""
        return self._pages(f"{user_path(user)}/blocks", {}, "user_ids", lambda last: {"after": last})

    def badge(self, user: UserId) -> int:
        """The user's unread messages, without those that are muted, deleted or expired."""
        return cast(int, self._call("GET", f"{user_path(user)}/badge")["count"])

    def devices(self, user: UserId) -> list[Device]:
        """The user's devices that receive push notifications."""
        return cast(list[Device], self._call("GET", f"{user_path(user)}/devices")["devices"])

    def conversations(self, user: UserId, *, page_size: int = 100, previews: bool = False) -> Iterator[ConversationRow]:
        """The user's conversations, newest first. Pages are fetched as you iterate."""
        cursor, query = None, {"limit": page_size, "previews": "true" if previews else None}
        while True:
            page = self._call("GET", f"{user_path(user)}/conversations", {"cursor": cursor, **query})
            yield from page["conversations"]
            if not (cursor := page["pagination"].get("next_cursor")):
                return

    def sessions(self, user: UserId) -> list[Session]:
        """The user's sign-ins that are connected or receive push notifications."""
        return cast(list[Session], self._call("GET", f"{user_path(user)}/sessions")["sessions"])

    def sign_out(self, user: UserId, *, sign_in_id: str | None = None) -> None:
        """Ends one of the user's sessions, or else all. To keep the user out, also stop signing new tokens."""
        self._call("POST", f"{user_path(user)}/sign-out", body={"sign_in_id": sign_in_id})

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
        return cast(UserExport, self._call("POST", f"{user_path(user)}/exports"))

    def get_export(self, user: UserId) -> UserExport:
        """The progress of the user's latest export. Once it is `done`, it has URLs that last five minutes."""
        return cast(UserExport, self._call("GET", f"{user_path(user)}/exports/latest"))

    def erase_user(self, user: UserId) -> Erasure:
        """Starts to erase the user in the background. This cannot be undone."""
        return cast(Erasure, self._call("POST", f"{user_path(user)}/erasure"))

    def get_erasure(self, user: UserId) -> Erasure:
        """The progress of the user's erasure, or its report."""
        return cast(Erasure, self._call("GET", f"{user_path(user)}/erasure"))

    def merge_user(self, user: UserId, *, into: UserId) -> UserMerge:
        """Starts to merge the user into another in the background. This cannot be undone."""
        return cast(UserMerge, self._call("POST", f"{user_path(user)}/merge", body={"into": user_text(into)}))

    def get_merge(self, user: UserId) -> UserMerge:
        """The progress or the result of the user's merge into another."""
        return cast(UserMerge, self._call("GET", f"{user_path(user)}/merge"))

    def reports(
        self, *, state: str = "open", user: UserId | None = None, order: str = "oldest"
    ) -> Iterator[ReportSummary]:
        """Reports and held messages without their text. `user` is the reported user."""
        query = {"state": state, "user_id": None if user is None else user_text(user), "order": order}
        yield from self._cursor_pages("/reports", query, "reports")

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
        return cast(Removal, self._call("POST", f"{user_path(user)}/removals", body=body))

    def removals(self, user: UserId) -> list[Removal]:
        """The user's newest removals, with their progress."""
        return cast(list[Removal], self._call("GET", f"{user_path(user)}/removals")["removals"])

    def sanctions(self, user: UserId) -> list[Sanction]:
        """The user's sanctions in force and the latest that have ended, newest first."""
        return cast(list[Sanction], self._call("GET", f"{user_path(user)}/sanctions")["sanctions"])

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
        """Sanctions a user until `until_ms`, or until it is lifted. The user sees the `reason`, unless shadowed."""
        once = uuid.uuid4().hex if temp_id is None else temp_id
        body = {"kind": kind, "reason": reason, "conversation_id": conversation_id, "until_ms": until_ms}
        return cast(Sanction, self._call("POST", f"{user_path(user)}/sanctions", body={**body, "temp_id": once}))

    def lift_sanction(self, user: UserId, sanction_id: str) -> Sanction:
        return cast(Sanction, self._call("DELETE", f"{user_path(user)}/sanctions/{segment(sanction_id)}"))

    def upload(self, data: bytes, *, filename: str, content_type: str, as_user: UserId | None = None) -> Attachment:
        """Stores a file. The result goes into the `attachments` of a message from the same sender."""
        file = {"filename": filename, "content_type": content_type, "size_bytes": len(data)}
        upload = self._call("POST", "/attachments", acting(as_user), file)
        self._transport.request("PUT", upload["upload_url"], upload["headers"], data)
        path = f"/attachments/{segment(upload['attachment_id'])}/complete"
        proof = {"filename": filename, "ticket": upload["ticket"]}
        return cast(Attachment, self._call("POST", path, acting(as_user), proof))

    def attachment_link(self, conversation_id: str, seq: int, index: int = 0) -> AttachmentLink:
        """Where to download a file of the message with this `seq`."""
        path = f"{conversation_path(conversation_id)}/messages/{segment(seq)}/attachments/{segment(index)}"
        return cast(AttachmentLink, self._call("GET", path))
