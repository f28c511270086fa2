"""Opens databases that an earlier release's Python package has left (client-database.tar.gz), holds what is in them against what an app saw
there, and sends what waits in Ana's.

    databases.py FOLDER ROUTER TOKEN     of the unpacked archive; ws://…/v1/ws; Ana's
"""

import json
import pathlib
import sys
import time

import tertulia

FOLDER, ROUTER, TOKEN = sys.argv[1:]
# The user's id, and what the app has to remember.
USERS = {
    "ana": {"user_id": "1M1N7HJNN9N7RN5VXPSF3KYTQC", "pickle_key": bytes(range(32))},
    "bruno": {"user_id": "1Q8QHD6PRD8DYT97P6P986J8B0"},
}
PAGE = 200
PATIENCE_S = 20


class Token(tertulia.TokenProvider):
    def token(self, renew):
        return TOKEN


def open_client(name):
    database = str(pathlib.Path(FOLDER, f"{name}.db"))
    options = tertulia.ClientOptions(
        database=database, routers=[ROUTER], platform="python", version="1.0", **USERS[name]
    )
    return tertulia.TertuliaClient.open(options, Token())


def shown(message):
    reactions = [[it.emoji, it.count] for it in message.reactions]
    state = [message.is_encrypted, message.is_unreadable, reactions]
    return [message.kind.name, message.status.name, message.seq, message.text, *state]


def contents(client, searches):
    """As expected.json has it."""
    conversations = {
        it.id: {
            "title": it.title,
            "unread": it.unread,
            "encrypts": it.encrypts,
            "is_direct": it.is_direct,
            "messages": [shown(message) for message in client.messages(it.id, None, PAGE)],
        }
        for it in client.conversations(None, PAGE)
    }
    found = {words: [hit.message.text for hit in client.search(words)] for words in searches}
    return {"conversations": conversations, "waiting": client.waiting(), "search": found}


expected = json.loads(pathlib.Path(FOLDER, "expected.json").read_text())
clients = {name: open_client(name) for name in USERS}
for name, client in clients.items():
    held = contents(client, expected[name]["search"])
    for part, value in held.items():
        assert value == expected[name][part], f"{name}'s {part}: {value}, and not {expected[name][part]}"

ana = clients["ana"]
ana.foreground()
deadline = time.monotonic() + PATIENCE_S
while ana.waiting() > 0:
    assert time.monotonic() < deadline, f"{ana.waiting()} messages of ana's still wait"
    time.sleep(0.02)
for client in clients.values():
    client.close()
