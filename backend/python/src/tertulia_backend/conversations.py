"""The calls of `Tertulia` about conversations and messages."""

import uuid
import warnings
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from functools import partial
from types import EllipsisType
from typing import Any, Literal, cast
from urllib.parse import quote

from .api import Api, Fields, acting, conversation_path, members_path, message_path, texts, user_path
from .errors import TertuliaError
from .feed import FeedRecord, read_feed
from .ids import TeamId, UserId, segment, team_segment, user_segment, user_text
from .streams import Stream, StreamWriter, temp_id_of
from .types import (
    Ban,
    Conversation,
    ConversationSummary,
    Event,
    HistoryPage,
    Member,
    Role,
    UserReactions,
)


class ConversationCalls(Api):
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
        """Sends `to` a user or in a conversation. `fields` are the other message fields: `attachments`, `locked`, …"""
        if to is not None and conversation_id is None:
            path = user_path(to)
        elif conversation_id is not None and to is None:
            path = conversation_path(conversation_id)
        else:
            raise ValueError("pass either to or conversation_id")
        body = {"content": content, "mentions": None if mentions is None else texts(mentions), **fields}
        return self._change("POST", f"{path}/messages", body, as_user, temp_id)

    def edit_message(
        self,
        conversation_id: str,
        message_id: str,
        content: str | None = None,
        *,
        as_user: UserId | None = None,
        temp_id: str | None = None,
        mentions: Iterable[UserId] | None = None,
        **fields: Any,
    ) -> Event:
        """Replaces the message's whole content. Its `app_data` stays, unless you give another. A lock stays."""
        body = {"content": content, "mentions": None if mentions is None else texts(mentions), **fields}
        return self._change("PUT", message_path(conversation_id, message_id), body, as_user, temp_id)

    def get_message(self, conversation_id: str, message_id: str) -> Event:
        """One message, as `history` returns it."""
        return cast(Event, self._call("GET", message_path(conversation_id, message_id)))

    def set_app_data(
        self, conversation_id: str, message_id: str, app_data: dict[str, Any], *, temp_id: str | None = None
    ) -> Event:
        """Replaces the message's `app_data`, which users cannot write, and leaves the rest. Returns the edit."""
        path = f"{message_path(conversation_id, message_id)}/app-data"
        return self._change("PUT", path, {"app_data": app_data}, None, temp_id)

    def react(
        self,
        conversation_id: str,
        message_id: str,
        emoji: str,
        *,
        change: Literal["add", "remove"] = "add",
        as_user: UserId | None = None,
        temp_id: str | None = None,
    ) -> Event:
        path = f"{message_path(conversation_id, message_id)}/reactions"
        return self._change("POST", path, {"emoji": emoji, "change": change}, as_user, temp_id)

    def reactions(self, conversation_id: str, message_id: str) -> Iterator[UserReactions]:
        """Who has reacted, and how. Pages are fetched as you iterate."""
        path = f"{message_path(conversation_id, message_id)}/reactions"
        return self._pages(path, {}, "users", lambda last: {"after": last["user_id"]})

    def thread(self, conversation_id: str, message_id: str) -> Iterator[Event]:
        """A message and its replies, oldest first. Pages are fetched as you iterate."""
        path = f"{conversation_path(conversation_id)}/threads/{segment(message_id)}"
        return self._pages(path, {"after_seq": 0}, "messages", lambda last: {"after_seq": last["seq"]})

    def mark_delivered(self, conversation_id: str, user: UserId, seq: int) -> None:
        self._call("PUT", f"{members_path(conversation_id)}/{user_segment(user)}/delivered", body={"seq": seq})

    def mark_read(self, conversation_id: str, user: UserId, seq: int) -> None:
        self._call("PUT", f"{members_path(conversation_id)}/{user_segment(user)}/read", body={"seq": seq})

    def keep(self, conversation_id: str, user: UserId, change: Fields) -> None:
        """Changes the user's own settings for a conversation: `archived`, `muted_until_ms`, `cleared_seq`, …"""
        self._call("PATCH", f"{members_path(conversation_id)}/{user_segment(user)}/kept", body={"change": dict(change)})

    def typing(self, conversation_id: str, *, as_user: UserId | None = None, typing: bool = True) -> None:
        """Sends a typing indicator, which lasts six seconds unless it is repeated."""
        self._call("PUT", f"{conversation_path(conversation_id)}/typing", acting(as_user), {"typing": typing})

    def signal(
        self,
        conversation_id: str,
        name: str,
        data: Fields | None = None,
        *,
        user_ids: Iterable[UserId] | None = None,
        as_user: UserId | None = None,
    ) -> None:
        """Sends a signal to the members who are online. It is not stored, and may be lost or arrive twice."""
        body = {"name": name, "data": data, "user_ids": None if user_ids is None else texts(user_ids)}
        self._call("POST", f"{conversation_path(conversation_id)}/signals", acting(as_user), body)

    def stream(
        self,
        conversation_id: str,
        chunks: Iterable[str | None],
        *,
        as_user: UserId | None = None,
        temp_id: str | None = None,
        markdown: bool = True,
        **fields: Any,
    ) -> Event | Any:
        """Shows `chunks` as they come, then sends and returns a message with `fields`. An error cancels the stream.

        Text beyond 16 KiB continues in further messages, which inherit only `thread`, `silent`, `custom` and
        `app_data` from `fields`. Without text or files, nothing is sent and the result is `None`. The return type uses
        `Any` for that case, so that callers whose streams always have text need no check.
        """
        path, sender = f"{conversation_path(conversation_id)}/streams", acting(as_user)
        first_id = uuid.uuid4().hex if temp_id is None else temp_id
        further = {name: value for name, value in fields.items() if name in ("thread", "silent", "custom", "app_data")}
        sent: list[Event] = []

        def current() -> dict[str, Any]:
            return {"temp_id": temp_id_of(first_id, writer.part), **(further if writer.part else fields)}

        def append(offset: int, text: str) -> None:
            head = {name: current().get(name) for name in ("temp_id", "thread", "if_last_message_no")}
            self._call("POST", path, sender, {**head, "markdown": markdown or None, "offset": offset, "text": text})

        def send(content: str | None) -> None:
            message = {"conversation_id": conversation_id, "as_user": as_user, **current()}
            sent.append(self.send(content, **message, markdown=markdown or None))

        def cancel() -> None:
            # A `temp_id` of only dots cannot be a path segment, so its stream is left to expire.
            if (current_id := temp_id_of(first_id, writer.part)).strip("."):
                with suppress(TertuliaError):
                    self._call("DELETE", f"{path}/{quote(current_id, safe='')}", sender)

        writer = StreamWriter(append, send)
        try:
            content = writer.write(chunks)
            if content.strip():
                send(content)
            elif current().get("attachments"):
                send(None)
            else:
                cancel()
        except Exception:
            cancel()
            raise
        return sent[0] if sent else None

    def streams(self, conversation_id: str) -> list[Stream]:
        """The text so far of each open stream."""
        return cast(list[Stream], self._call("GET", f"{conversation_path(conversation_id)}/streams")["streams"])

    def delete_message(
        self, conversation_id: str, message_id: str, *, as_user: UserId | None = None, temp_id: str | None = None
    ) -> Event:
        return self._change("DELETE", message_path(conversation_id, message_id), {}, as_user, temp_id)

    def history_page(
        self,
        conversation_id: str,
        *,
        after_seq: int | None = None,
        before_seq: int | None = None,
        limit: int | None = None,
        for_user: UserId | None = None,
    ) -> HistoryPage:
        """One page, oldest event first. Without `after_seq` and `before_seq`, it is the newest page.

        With `for_user`, it has only what that user can read.
        """
        reader = None if for_user is None else user_text(for_user)
        query = {"after_seq": after_seq, "before_seq": before_seq, "limit": limit, "for_user": reader}
        return cast(HistoryPage, self._call("GET", f"{conversation_path(conversation_id)}/messages", query))

    def history(self, conversation_id: str, *, after_seq: int = 0, page_size: int = 200) -> Iterator[Event]:
        """All events after `after_seq`, oldest first. Pages are fetched as you iterate."""
        while True:
            page = self.history_page(conversation_id, after_seq=after_seq, limit=page_size)
            yield from page["events"]
            if not (page["has_more"] and page["events"]):
                return
            after_seq = page["events"][-1]["seq"]

    def feed(
        self,
        cursor: str | None = None,
        *,
        save: Callable[[str], object] | None = None,
        types: Iterable[str] | None = None,
        since_ms: int | None = None,
        share: tuple[int, int] = (0, 1),
        follow: bool = True,
        wait_s: int = 10,
    ) -> Iterator[FeedRecord]:
        """Every event of every conversation. `save` gets a `cursor` whenever all records before it were handled.

        After a record of the type `reset`, drop what you have: the feed goes on from its start.
        """
        get = partial(self._call, "GET", "/feed")
        return read_feed(
            get, cursor, save=save, types=types, since_ms=since_ms, share=share, follow=follow, wait_s=wait_s
        )

    def create_group(
        self,
        name: str,
        users: Iterable[UserId] = (),
        *,
        settings: Fields | None = None,
        conversation_id: str | None = None,
        as_user: UserId | None = None,
        temp_id: str | None = None,
    ) -> Event:
        """`as_user` owns the group. Without it the app does, and the group needs no members.

        The event has its `conversation_id`.
        """
        body = {"name": name, "user_ids": texts(users), "conversation_id": conversation_id}
        return self._change("POST", "/conversations", {**body, "settings": settings}, as_user, temp_id)

    def open_direct(
        self, user: UserId, other: UserId, *, key: str | None = None, settings: Fields | None = None
    ) -> Conversation:
        """Creates the two users' conversation if necessary, and applies `settings`. Each `key` names a separate one."""
        path = f"/direct/{user_segment(user)}/{user_segment(other)}"
        return cast(Conversation, self._call("PUT", path, body={"key": key, "settings": settings}))

    def delete_conversation(self, conversation_id: str) -> None:
        """Ends all memberships, and removes the content from stores and devices. This cannot be undone."""
        self._call("DELETE", conversation_path(conversation_id))

    def online(self, conversation_id: str) -> list[str]:
        """The members who are online. Not for large groups."""
        return cast(list[str], self._call("GET", f"{conversation_path(conversation_id)}/online")["user_ids"])

    def get_conversation(self, conversation_id: str) -> Conversation:
        return cast(Conversation, self._call("GET", conversation_path(conversation_id)))

    def rename_group(
        self, conversation_id: str, name: str, *, as_user: UserId | None = None, temp_id: str | None = None
    ) -> Event:
        return self._change("PATCH", conversation_path(conversation_id), {"name": name}, as_user, temp_id)

    def update_conversation(
        self, conversation_id: str, change: Fields, *, as_user: UserId | None = None, temp_id: str | None = None
    ) -> Event:
        """`change` has any of `name`, `settings`, `pin`, `unpin`, `invite` and `withdraw`."""
        path = f"{conversation_path(conversation_id)}/settings"
        return self._change("PATCH", path, {"change": dict(change)}, as_user, temp_id)

    def members(self, conversation_id: str, *, page_size: int = 500) -> Iterator[Member]:
        """All members. Pages are fetched as you iterate."""
        query = {"limit": page_size}
        return self._pages(members_path(conversation_id), query, "members", lambda last: {"after": last["user_id"]})

    def add_members(
        self,
        conversation_id: str,
        users: Iterable[UserId],
        *,
        as_user: UserId | None = None,
        temp_id: str | None = None,
    ) -> Event:
        return self._change("POST", members_path(conversation_id), {"user_ids": texts(users)}, as_user, temp_id)

    def remove_members(
        self,
        conversation_id: str,
        users: Iterable[UserId],
        *,
        as_user: UserId | None = None,
        temp_id: str | None = None,
    ) -> Event:
        path = f"{members_path(conversation_id)}/remove"
        return self._change("POST", path, {"user_ids": texts(users)}, as_user, temp_id)

    def remove_member(
        self, conversation_id: str, user: UserId, *, as_user: UserId | None = None, temp_id: str | None = None
    ) -> Event:
        return self._change("DELETE", f"{members_path(conversation_id)}/{user_segment(user)}", {}, as_user, temp_id)

    def set_role(
        self,
        conversation_id: str,
        user: UserId,
        role: Role,
        *,
        as_user: UserId | None = None,
        temp_id: str | None = None,
    ) -> Event:
        path = f"{members_path(conversation_id)}/{user_segment(user)}"
        return self._change("PATCH", path, {"role": role}, as_user, temp_id)

    def ban(
        self,
        conversation_id: str,
        users: Iterable[UserId],
        *,
        as_user: UserId | None = None,
        temp_id: str | None = None,
        locked: bool = False,
    ) -> Event:
        """Bans users, and removes those who are members. Until `unban` they can neither join nor be added.

        The group's admins cannot lift a ban that is `locked`.
        """
        path = f"{conversation_path(conversation_id)}/bans"
        query = {"locked": "true" if locked else None}
        return self._change("POST", path, {"user_ids": texts(users)}, as_user, temp_id, query)

    def unban(
        self, conversation_id: str, user: UserId, *, as_user: UserId | None = None, temp_id: str | None = None
    ) -> Event:
        path = f"{conversation_path(conversation_id)}/bans/{user_segment(user)}"
        return self._change("DELETE", path, {}, as_user, temp_id)

    def bans(self, conversation_id: str, *, page_size: int = 500) -> Iterator[Ban]:
        """All bans. Pages are fetched as you iterate."""
        path = f"{conversation_path(conversation_id)}/bans"
        return self._pages(path, {"limit": page_size}, "bans", lambda last: {"after": last["user_id"]})

    def grant(
        self,
        conversation_id: str,
        user: UserId,
        *,
        expires_at_ms: int,
        on_displaced: Callable[[str], None] | None = None,
    ) -> None:
        """Lets the user watch a room until this time. It replaces an earlier grant.

        If the user had 100, the grant for another room ends: `on_displaced` gets its id, and by default warns.
        """
        self._give(f"{conversation_path(conversation_id)}/grants/{user_segment(user)}", expires_at_ms, on_displaced)

    def grant_set(
        self, room_set: str, user: UserId, *, expires_at_ms: int, on_displaced: Callable[[str], None] | None = None
    ) -> None:
        """Like `grant`, but for all rooms with this `room_set`."""
        self._give(f"/room-sets/{team_segment(room_set)}/grants/{user_segment(user)}", expires_at_ms, on_displaced)

    def _give(self, path: str, expires_at_ms: int, on_displaced: Callable[[str], None] | None) -> None:
        room = self._call("PUT", path, body={"expires_at_ms": expires_at_ms})
        if room and on_displaced:
            on_displaced(room)
        elif room:
            warnings.warn(f"a user has 100 grants, so the one for the room {room} has ended", stacklevel=3)

    def revoke_set_grant(self, room_set: str, user: UserId) -> None:
        self._call("DELETE", f"/room-sets/{team_segment(room_set)}/grants/{user_segment(user)}")

    def clear_for_former_member(self, conversation_id: str, user: UserId) -> None:
        """Makes a former member's devices delete the group's messages and remove the group from their list."""
        self._call("POST", f"{members_path(conversation_id)}/{user_segment(user)}/clear")

    def revoke_grant(self, conversation_id: str, user: UserId) -> None:
        self._call("DELETE", f"{conversation_path(conversation_id)}/grants/{user_segment(user)}")

    def add_followers(self, conversation_id: str, users: Iterable[UserId]) -> list[str]:
        """Makes users follow a room. Returns those who were left out because they have no access."""
        path = f"{conversation_path(conversation_id)}/followers"
        return list(self._call("POST", path, body={"user_ids": texts(users)})["left_out"])

    def remove_follower(self, conversation_id: str, user: UserId) -> None:
        self._call("DELETE", f"{conversation_path(conversation_id)}/followers/{user_segment(user)}")

    def followers(self, conversation_id: str, *, page_size: int = 500) -> Iterator[str]:
        """The ids of a room's followers. Pages are fetched as you iterate."""
        path = f"{conversation_path(conversation_id)}/followers"
        return self._pages(path, {"limit": page_size}, "user_ids", lambda last: {"after": last})

    def all_conversations(
        self, *, type: str | None = None, team: TeamId | EllipsisType = ..., page_size: int = 500
    ) -> Iterator[ConversationSummary]:
        """All conversations, or those of one type or team, in no useful order. Pages are fetched as you iterate."""
        return self._directory("conversations", {"type": type, "limit": page_size}, team)
