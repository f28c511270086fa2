"""Keeps an SQLite copy of a cluster's conversations, members, messages and reactions: see README.md."""

import argparse
import os
import sqlite3
import sys
import time
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from tertulia_backend import NotFoundError, Tertulia, TertuliaError, internal_user_id

CONTENT = {"content", "ciphertext", "attachments", "custom"}


class Copy:
    def __init__(self, chat: Tertulia, file: str) -> None:
        self.chat = chat
        self.db = sqlite3.connect(file)
        self.db.executescript(Path(__file__).with_name("schema.sql").read_text())

    def sql(self, statement: str, *values: object) -> sqlite3.Cursor:
        return self.db.execute(statement, values)

    def follow(self) -> None:
        self.db.rollback()
        (cursor,) = self.sql("SELECT max(cursor) FROM position").fetchone()
        for record in self.chat.feed(cursor, save=self.save):
            self.apply(record["type"], record["data"])

    def save(self, cursor: str) -> None:
        """Commits the cursor together with its records' changes, so each record takes effect once."""
        self.sql("REPLACE INTO position VALUES (1, ?)", cursor)
        self.db.commit()

    def apply(self, kind: str, data: Mapping[str, Any]) -> None:
        conversation, message = data.get("conversation_id", ""), data.get("message_id")
        if "seq" in data and not self.advance(kind, conversation, data["seq"]):
            return
        match kind:
            case "message.created" if CONTENT & data.keys():
                row = (data["seq"], self.person(data["sender_id"]), data["created_at_ms"], data.get("content"))
                self.sql("INSERT INTO message VALUES (?, ?, ?, ?, ?, ?)", data["id"], conversation, *row)
            case "message.edited":
                self.sql("UPDATE message SET content = ? WHERE id = ?", data.get("content"), message)
            case "message.deleted" | "message.expired":
                self.sql("DELETE FROM message WHERE id = ?", message)
            case "conversation.trimmed" | "conversation.deleted":
                up_to = data.get("floor_seq") or data["seq"]
                self.sql("DELETE FROM message WHERE conversation_id = ? AND seq <= ?", conversation, up_to)
            case "reaction.changed":
                if data.get("change") == "add":
                    statement = "REPLACE INTO reaction SELECT id, ?, ? FROM message WHERE id = ?"
                else:
                    # Without an emoji, all of this person's reactions to the message are gone.
                    statement = "DELETE FROM reaction WHERE (person_id, emoji, message_id) = (?, coalesce(?, emoji), ?)"
                self.sql(statement, self.person(data["sender_id"]), data.get("emoji"), message)
            case "member.joined" | "member.role_changed":
                self.put_members(conversation, data.get("members", []))
            case "member.left":
                for member in data.get("members", []):
                    if member["role"] == "owner":  # The successor of an owner who has left.
                        self.put_members(conversation, [member])
                        continue
                    person = self.person(member["user_id"])
                    self.sql("DELETE FROM member WHERE conversation_id = ? AND person_id = ?", conversation, person)
            case "user.erased":
                pseudonym = data["pseudonym"]
                self.sql("UPDATE person SET user_id = ? WHERE id = ?", pseudonym, self.person(pseudonym))
            case "user.merged":
                merged, heir = self.person(data["user_id"]), self.person(data["into"])
                self.sql("UPDATE person SET merged_into = ? WHERE id = ?", heir, merged)
            case "reset":
                print("the feed was reset: copying everything again", file=sys.stderr)
                self.sql("DELETE FROM conversation")
                self.sql("DELETE FROM person")

    def advance(self, kind: str, conversation: str, seq: int) -> bool:
        """Notes an event's position. Returns False if its conversation is deleted."""
        step = self.sql(
            "UPDATE conversation SET last_seq = ? WHERE id = ? AND last_seq = ?", seq, conversation, seq - 1
        )
        if step.rowcount == 1 and not kind.startswith("conversation."):
            return True
        # The events that gave it its name and members may have expired, so the cluster is asked for those.
        try:
            name, members = self.chat.get_conversation(conversation).get("name"), list(self.chat.members(conversation))
        except NotFoundError:
            self.sql("DELETE FROM conversation WHERE id = ?", conversation)
            return False
        self.sql("INSERT OR IGNORE INTO conversation VALUES (?, NULL, 0)", conversation)
        self.sql("UPDATE conversation SET name = ?, last_seq = ? WHERE id = ?", name, seq, conversation)
        self.sql("DELETE FROM member WHERE conversation_id = ?", conversation)
        self.put_members(conversation, members)
        return True

    def put_members(self, conversation: str, members: Iterable[Mapping[str, Any]]) -> None:
        for it in members:
            self.sql("REPLACE INTO member VALUES (?, ?, ?)", conversation, self.person(it["user_id"]), it["role"])

    def person(self, user_id: str) -> str:
        """The internal id, which a user and their pseudonym share."""
        person = internal_user_id(user_id)
        self.sql("INSERT OR IGNORE INTO person VALUES (?, ?, NULL)", person, user_id)
        return person


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("file", help="the SQLite database; created if it is missing")
    file = parser.parse_args().file
    copy = Copy(Tertulia(os.environ["TERTULIA_URL"], os.environ["TERTULIA_API_KEY"]), file)
    while True:
        try:
            copy.follow()
        except TertuliaError as error:
            if not error.retryable:
                raise
            print(f"{error}; trying again", file=sys.stderr)
            time.sleep(1)


if __name__ == "__main__":
    main()
