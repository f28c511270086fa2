"""The steps of tests/cluster/tests/app/feed.rs, which starts the cluster and the copy and causes the faults."""

import os
import sqlite3
import sys
import time
from collections import Counter, defaultdict

from tertulia_backend import NotFoundError, Tertulia, direct_conversation_id, internal_user_id

chat = Tertulia(os.environ["TERTULIA_URL"], os.environ["TERTULIA_API_KEY"], attempts=12)
PEOPLE = ["ana", "bea", "eve@example.org", "guest"]
ANA, BEA, EVE, GUEST = PEOPLE


def rows(query):
    return set(sqlite3.connect("copy.db").execute(query))


def until_empty(look):
    deadline = time.monotonic() + 60
    while found := look():
        assert time.monotonic() < deadline, found
        time.sleep(0.3)


def conversations():
    return {row["conversation_id"]: row.get("name") for row in chat.conversations(ANA)}


def group(name):
    return next(id for id, its_name in conversations().items() if its_name == name)


def begin():
    for user in PEOPLE:
        chat.update_user(user, name="Somebody")
    for name in ("plain", "timed", "brief", "doomed"):
        chat.create_group(name, [ANA, BEA, GUEST], as_user=EVE)
    for user in PEOPLE[1:]:
        chat.send("hello", to=ANA, as_user=user)
    until_empty(lambda: len(conversations()) - 7)
    talk()


def talk():
    for id, name in conversations().items():
        users = [it["user_id"] for it in chat.members(id)]
        for user in users:
            sent = chat.send(f"said in {name}", conversation_id=id, as_user=user)["id"]
            chat.react(id, sent, "👍", as_user=users[0])
            if user == ANA:
                chat.edit_message(id, sent, "edited", as_user=user)
                chat.react(id, sent, "🎉", as_user=EVE if EVE in users else ANA)
            elif user == BEA and name:
                chat.delete_message(id, sent, as_user=user)


def start_timer():
    """The older messages stay, so no floor passes this one."""
    timed = group("timed")
    chat.update_conversation(timed, {"settings": {"disappear_after_s": 8}})
    chat.send("fleeting", conversation_id=timed, as_user=ANA)
    until_empty(lambda: {("fleeting",)} - rows("SELECT content FROM message"))


def remove():
    """Every way in which something goes, while the copy is away."""
    chat.update_conversation(group("brief"), {"settings": {"retention_messages": 2}})
    chat.delete_conversation(group("doomed"))
    chat.delete_conversation(direct_conversation_id(ANA, BEA))
    chat.send("we meet again", to=ANA, as_user=BEA)
    chat.set_role(group("plain"), BEA, "admin")
    chat.update_user("heir", name="Somebody")
    chat.merge_user(GUEST, into="heir")
    chat.erase_user(EVE)
    until_empty(lambda: {chat.get_merge(GUEST)["state"], chat.get_erasure(EVE)["state"]} - {"done"})
    until_empty(lambda: [it for it in chat.history(group("timed")) if it.get("content") == "fleeting"])
    until_empty(lambda: sum(it["kind"] == "message" for it in chat.history(group("brief"))) > 2)


def in_cluster():
    for id in conversations():
        try:
            found = chat.get_conversation(id)
        except NotFoundError:
            continue
        yield id, found.get("name"), found["last_seq"]
        yield from ((id, internal_user_id(it["user_id"]), it["role"]) for it in chat.members(id))
        for it in chat.history(id):
            if it["kind"] == "message" and "content" in it:
                yield it["id"], id, it["seq"], internal_user_id(it["sender_id"]), it["created_at_ms"], it["content"]
                yield from ((it["id"], each["emoji"], each["count"]) for each in it.get("reactions", []))


def in_copy():
    reactions = rows("SELECT message_id, emoji, count(*) FROM reaction GROUP BY 1, 2")
    return reactions.union(*(rows(f"SELECT * FROM {table}") for table in ("conversation", "member", "message")))


def compare():
    until_empty(lambda: not rows("SELECT 1 FROM sqlite_master WHERE name = 'reaction'"))
    until_empty(lambda: set(in_cluster()) ^ in_copy())
    assert {("edited",), ("said in plain",)} <= rows("SELECT content FROM message")


def check_removals():
    people = {(GUEST, internal_user_id("heir")), (f"tertulia:{internal_user_id(EVE)}", None)}
    until_empty(lambda: people - rows("SELECT user_id, merged_into FROM person"))
    records = list(chat.feed(follow=False))
    for gone in ("fleeting", "doomed", EVE):
        assert gone not in str(records) + "".join(sqlite3.connect("copy.db").iterdump()), gone
    seqs = defaultdict(list)
    for event in (it["data"] for it in records if "seq" in it["data"]):
        seqs[event["conversation_id"]].append(event["seq"])
    assert all(it == list(range(1, len(it) + 1)) for it in seqs.values()), seqs
    counts = {"user.erased": 1, "user.merged": 1, "message.expired": 1, "conversation.deleted": 2}
    assert Counter(it["type"] for it in chat.feed(types=counts, follow=False)) == counts


for step in sys.argv[1:]:
    globals()[step]()
