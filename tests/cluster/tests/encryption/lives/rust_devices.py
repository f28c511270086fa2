"""Devices with the Rust client, for `rust-device.mjs`. A line `[DATABASE, NAME, VALUES]` calls a function here, or
else a method of that device's client. The answer is a line `{"ok": RESULT}` or `{"error": TEXT}`."""

import json
import sys

import tertulia

PAGE = 200

clients = {}


class Token(tertulia.TokenProvider):
    def __init__(self, value):
        self.value = value

    def token(self, renew):
        return self.value


def open_client(database, url, user_id, token, always):
    options = tertulia.ClientOptions(
        database=database, user_id=user_id, routers=[url], platform="python", version="1.0", always_encrypt=always
    )
    client = clients[database] = tertulia.TertuliaClient.open(options, Token(token))
    client.foreground()
    return client.device_id()


def is_published(database):
    try:
        clients[database].keys_published()
    except tertulia.TertuliaError:
        return False
    return True


def events(database, conversation_id):
    client = clients[database]
    if client.conversation(conversation_id) is None:
        return []
    client.show(conversation_id)
    return [
        {
            "seq": it.seq,
            "text": it.text,
            "isMessage": it.kind.name == "MESSAGE" and it.deleted_at_ms is None,
            "isRead": it.status.name == "READ",
            "unreadableBy": client.unreadable_by(it.id) if it.sender_id == client.user_id() else [],
        }
        for it in client.messages(conversation_id, None, PAGE)
        if it.seq is not None
    ]


FUNCTIONS = {
    "open": open_client,
    "close": lambda database: clients.pop(database).close(),
    "is_published": is_published,
    "events": events,
    "supply_secret": lambda database, secret: clients[database].supply_secret(bytes.fromhex(secret), []),
    "replacement_id": lambda database: getattr(clients[database].backup_replacement(), "id", None),
    "list_devices": lambda database: len(clients[database].key_devices(clients[database].user_id())),
    "verification_name": lambda database, user_id: clients[database].verification(user_id).name.lower(),
}

for line in sys.stdin:
    database, name, values = json.loads(line)
    try:
        if name in FUNCTIONS:
            answer = {"ok": FUNCTIONS[name](database, *values)}
        else:
            answer = {"ok": getattr(clients[database], name)(*values)}
    except tertulia.TertuliaError as error:
        answer = {"error": repr(error)}
    print(json.dumps(answer), flush=True)

for client in clients.values():
    client.close()
