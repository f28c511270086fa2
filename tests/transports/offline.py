"""An app on the Python package of the offline-first client, without a screen, for tests. Commands come in as lines of JSON,
`{"id", "do", …}`; each is answered by `{"id", "ok"}` or `{"id", "error": {code, message}}`.

  open     url (of the WebSocket), user_id, token, database
  group    name, user_ids                          → conversation_id
  encrypt  conversation_id
  send     conversation_id, content
  edit     conversation_id, content: of its newest own message that is sent → temp_id, content: what it was; null where there is none
  log      conversation_id                         → the events that are held
  status   → waiting: how many commands are not acknowledged
"""

import json
import sys

import tertulia

PAGE = 200

client = None


class Token(tertulia.TokenProvider):
    def __init__(self, value):
        self.value = value

    def token(self, renew):
        return self.value


def open_client(url, user_id, token, database):
    global client
    options = tertulia.ClientOptions(
        database=database, user_id=user_id, routers=[url], platform="python", version="1.0"
    )
    client = tertulia.TertuliaClient.open(options, Token(token))
    client.foreground()


def messages(conversation_id):
    """All that are held, ascending; what is not sent yet at the end."""
    found = client.messages(conversation_id, None, PAGE)
    while sent := [message.seq for message in found if message.seq is not None]:
        older = client.messages(conversation_id, min(sent), PAGE)
        if not older:
            break
        found = older + found
    return found


def edit(conversation_id, content):
    own = [it for it in messages(conversation_id) if it.sender_id == client.user_id() and it.seq is not None]
    own = [it for it in own if it.kind == tertulia.MessageKind.MESSAGE]
    if not own:
        return None
    client.edit(own[-1].id, content)
    return {"temp_id": own[-1].temp_id, "content": own[-1].text}


def log(conversation_id):
    return [
        {
            "kind": it.kind.name.lower(),
            "seq": it.seq,
            "id": it.event_id,
            "sender_id": it.sender_id,
            "temp_id": it.temp_id,
            "content": it.text,
        }
        for it in messages(conversation_id)
        if it.seq is not None
    ]


COMMANDS = {
    "open": open_client,
    "group": lambda name, user_ids: {"conversation_id": client.create_group(name, user_ids)},
    "encrypt": lambda conversation_id: client.set_encrypted(conversation_id, True),
    "send": lambda conversation_id, content: client.send(conversation_id, content) and None,
    "edit": edit,
    "log": log,
    "status": lambda: {"waiting": client.waiting()},
}

for line in sys.stdin:
    command = json.loads(line)
    number, do = command.pop("id"), command.pop("do")
    try:
        answer = {"ok": COMMANDS[do](**command)}
    except tertulia.TertuliaError as error:
        answer = {"error": {"code": type(error).__name__, "message": str(error)}}
    print(json.dumps({"id": number, **answer}), flush=True)

client.close()
