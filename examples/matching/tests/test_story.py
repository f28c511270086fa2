"""The app's story against a real cluster. tests/cluster/tests/clients/backend.rs runs this file."""

import queue
import sqlite3
import subprocess
import sys
import time
import uuid
from contextlib import ExitStack, closing, suppress
from os import environ
from pathlib import Path

import jwt
import pytest
import urllib3
from aiosmtpd.controller import Controller
from tertulia_backend import APP

APP_URL = f"http://127.0.0.1:{environ['WEBHOOK_PORT']}"
SECRET = "the secret of the app's own sign-in"


def eventually(holds):
    deadline = time.monotonic() + 90
    while time.monotonic() < deadline:
        with suppress(urllib3.exceptions.HTTPError):
            if holds():
                return
        time.sleep(0.05)
    raise TimeoutError


def ask(method, url, token, body=None):
    response = urllib3.request(method, url, headers={"authorization": f"Bearer {token}"}, json=body, timeout=60)
    return response.json() if response.data else None


class Person:
    def __init__(self, name):
        self.sign_in = jwt.encode({"sub": name, "name": name, "email": f"{name}@example.org"}, SECRET)
        self.token = self.app("POST", "/chat/token")["token"]

    def app(self, method, path):
        return ask(method, APP_URL + path, self.sign_in)

    def read(self, path):
        return self.chat("GET", path)

    def write(self, method, path, **body):
        return self.chat(method, path, {"temp_id": uuid.uuid4().hex, **body})

    def chat(self, method, path, body=None):
        return ask(method, f"{environ['TERTULIA_URL']}/v1{path}", self.token, body)

    def messages(self, conversation):
        events = self.read(f"{conversation}/messages")["events"]
        return [(event["sender_id"], event.get("content")) for event in events if event["kind"] == "message"]


class Mailbox(queue.SimpleQueue):
    async def handle_DATA(self, _server, _session, envelope):
        self.put(envelope.rcpt_tos[0])
        return "250 OK"


@pytest.fixture
def mailbox(tmp_path):
    """Runs a mail server, the back end, and its copy of the messages."""
    mail = Controller(Mailbox(), hostname="127.0.0.1", port=int(environ["SMTP_PORT"]))
    own = {"JWT_SECRET_KEY": SECRET, "DATABASE": tmp_path / "app.db", "SMTP_SERVER": f"127.0.0.1:{mail.port}"}
    flask = [sys.executable, "-m", "flask", "--app", Path(__file__).parents[1] / "app.py"]
    with ExitStack() as running:
        mail.start()
        running.callback(mail.stop)
        for command in (["run", "--port", environ["WEBHOOK_PORT"]], ["copy"]):
            running.callback(running.enter_context(subprocess.Popen(flask + command, env={**environ, **own})).kill)
        eventually(lambda: urllib3.request("GET", APP_URL, retries=False))
        yield mail.handler


def test_two_people_match_chat_and_part(mailbox, tmp_path):
    def copied():
        with closing(sqlite3.connect(tmp_path / "app.db", timeout=30)) as database:
            return [text for (text,) in database.execute("SELECT content FROM message ORDER BY seq")]

    ana, bea, eve = Person("ana"), Person("bea"), Person("eve")

    # The app owns names and pictures.
    for change in ({"name": "Support"}, {"avatar_url": "https://eve.example/a.png"}):
        assert eve.chat("PATCH", "/profile", change)["code"] == "forbidden"
    assert eve.read("/profile")["name"] == "eve"

    # Only matched people may write.
    assert eve.app("PUT", "/likes/ana") == {}
    assert eve.write("POST", "/users/ana/messages", content="Hi")["code"] == "forbidden"
    assert eve.write("POST", "/conversations", name="Write me", user_ids=["ana"])["code"] == "forbidden"
    assert eve.read("/users?user_ids=ana")["users"] == []
    assert ana.read("/conversations")["conversations"] == []

    # "You matched" comes from the app, once.
    ana.app("PUT", "/likes/bea")
    match = bea.app("PUT", "/likes/ana")
    assert bea.app("PUT", "/likes/ana") == match
    direct = f"/conversations/{match['conversation_id']}"
    assert ana.messages(direct) == [(APP, "You matched!")]
    eventually(lambda: bea.read("/users?user_ids=ana")["users"])

    # Neither has marked it as read, so both get an e-mail.
    assert {mailbox.get(timeout=90), mailbox.get(timeout=90)} == {"ana@example.org", "bea@example.org"}

    # The copy follows edits and deletions.
    hello, number = (ana.write("POST", f"{direct}/messages", content=it)["message"]["id"] for it in ["Helo", "600"])
    eventually(lambda: copied() == ["You matched!", "Helo", "600"])
    ana.write("PUT", f"{direct}/messages/{hello}", content="Hello")
    ana.chat("DELETE", f"{direct}/messages/{number}?temp_id=regret")
    eventually(lambda: copied() == ["You matched!", "Hello", None])

    # Unmatching ends the chat, until they match again.
    ana.app("DELETE", "/likes/bea")
    assert bea.app("PUT", "/likes/ana") == {}
    attempts = [
        bea.write("POST", f"{direct}/messages", content="Why?"),
        bea.write("POST", f"{direct}/messages/{hello}/reactions", emoji="👍"),
        bea.write("PATCH", f"{direct}/settings", change={"pin": hello}),
        bea.write("PATCH", f"{direct}/settings", change={"settings": {"disappear_after_s": 5}}),
        bea.write("PATCH", f"{direct}/settings", change={"settings": {"closed": False}}),
    ]
    assert [attempt["code"] for attempt in attempts] == ["forbidden"] * 5
    assert bea.read(direct)["settings"]["closed_reason"] == "This match has ended."
    assert ana.app("PUT", "/likes/bea") == match
    bea.write("POST", f"{direct}/messages", content="Again")
    assert bea.messages(direct)[1:] == [("ana", "Hello"), ("ana", None), (APP, "You matched!"), ("bea", "Again")]

    # A newcomer to a group sees its past.
    event = ana.app("PUT", "/events/7/attendance")
    group = f"/conversations/{event['conversation_id']}"
    ana.write("POST", f"{group}/messages", content="Who comes?")
    assert eve.app("PUT", "/events/7/attendance") == event
    assert eve.messages(group) == [("ana", "Who comes?")]

    # No guest owns the group, not even the first.
    assert [it["role"] for it in eve.read(f"{group}/members")["members"]] == ["member", "member"]
