"""The package and the Flask example against a real cluster. tests/cluster/tests/clients/backend.rs runs this file."""

import asyncio
import contextlib
import json
import re
import subprocess
import sys
import time
from collections.abc import AsyncIterator, Callable, Iterator
from os import environ
from pathlib import Path
from types import SimpleNamespace
from typing import Any, TypeVar

import pytest
import urllib3
from conftest import Request, Response, Serve, forward
from flask import Flask
from flask_jwt_extended import JWTManager, create_access_token

import tertulia_backend as tertulia
from tertulia_backend import APP, Tertulia, TokenSigner, direct_conversation_id

if "TERTULIA_TEST_CLUSTER" not in environ:
    pytest.skip("needs the cluster of tests/cluster/tests/clients/backend.rs", allow_module_level=True)

T = TypeVar("T")
PACKAGE = Path(__file__).parent.parent
URL, KEY, APP_URL = environ["TERTULIA_URL"], environ["TERTULIA_API_KEY"], f"http://127.0.0.1:{environ['WEBHOOK_PORT']}"
APP_SECRET = "the secret of the app's own sign-in"
ODD_IDS = [".", "..", "remove", "a/b", "../x", "100%", "%2F", "a b+c&d=e?f#g", "José Ñ/1,2", "a\\b", "é" * 64]

chat = Tertulia(URL, KEY)
tokens = TokenSigner(private_key=environ["TERTULIA_PRIVATE_KEY"], issuer=environ["TERTULIA_ISSUER"])


def ask(method: str, url: str, token: str, body: Any = None) -> urllib3.BaseHTTPResponse:
    return urllib3.request(method, url, headers={"authorization": f"Bearer {token}"}, json=body, timeout=60)


def eventually(find: Callable[[], T | None]) -> T:
    deadline = time.monotonic() + 90
    while time.monotonic() < deadline:
        with contextlib.suppress(tertulia.NotFoundError, urllib3.exceptions.HTTPError):
            if found := find():
                return found
        time.sleep(0.05)
    raise TimeoutError


@pytest.fixture(scope="module", autouse=True)
def example() -> Iterator[None]:
    """Runs the Flask example during all tests, since it receives all of the cluster's webhooks."""
    command = ["-m", "flask", "--app", "examples/flask_app.py", "run", "--port", environ["WEBHOOK_PORT"]]
    settings = {**environ, "JWT_SECRET_KEY": APP_SECRET, "PYTHONPATH": "src"}
    with subprocess.Popen([sys.executable, *command], cwd=PACKAGE, env=settings) as process:
        try:
            eventually(lambda: urllib3.request("GET", APP_URL, retries=False))
            yield
        finally:
            process.terminate()


def test_the_flask_example_signs_a_user_in_replies_to_messages_and_creates_a_group_once() -> None:
    app = Flask(__name__)
    app.config["JWT_SECRET_KEY"] = APP_SECRET
    JWTManager(app)
    with app.app_context():
        signed_in = create_access_token("7")
    token = ask("POST", f"{APP_URL}/chat/token", signed_in).json()["token"]
    assert ask("PATCH", f"{URL}/v1/profile", token, {"name": "Ana"}).json()["user_id"] == "7"

    support = direct_conversation_id(7)
    welcome = eventually(lambda: list(chat.history(support)))[0]
    assert (welcome["sender_id"], welcome["content"]) == (APP, "Welcome! Write here if you need help.")
    question = ask("POST", f"{URL}/v1/conversations/{support}/messages", token, {"temp_id": "q", "content": "Help?"})
    asked = question.json()["message"]
    assert eventually(lambda: list(chat.history(support, after_seq=asked["seq"])))[0]["reply_to"] == asked["id"]
    assert urllib3.request("POST", f"{APP_URL}/tertulia", json={"type": "user.first_seen"}).status == 401

    walk = {"name": "Sunday walk", "guests": [8, 9]}
    first, again = (ask("POST", f"{APP_URL}/walks/1/chat", signed_in, walk).json() for _ in range(2))
    assert first == again
    group = first["conversation_id"]
    assert {it["user_id"]: it["role"] for it in chat.members(group)} == {"7": "member", "8": "member", "9": "member"}
    assert [it["content"] for it in chat.history(group) if it["kind"] == "message"] == ["Say when you arrive!"]
    assert ask("POST", f"{APP_URL}/walks/2/chat", signed_in, walk | {"name": ""}).json() == {"error": "bad_request"}


def test_the_package_has_every_app_route_of_the_openapi_document(serve: Serve) -> None:
    succeeded = []

    def record(request: Request) -> Response:
        response = forward(request)
        if response.status < 300:
            succeeded.append(f"{request.method} {request.path.partition('?')[0]}")
        return response

    recorded = Tertulia(serve(record), KEY)
    export_and_erase(recorded)
    merge(recorded)
    recorded.update_team("acme", admits_new_users=True)
    manage_users(recorded)
    sign_out(recorded)
    read_the_audit_log(recorded)
    sent = recorded.send("for the feed", to="reader")
    assert dict(sent) in [it["data"] for it in recorded.feed(types=["message.created"], follow=False)]
    handle_a_report(recorded)
    stream(recorded)
    answer(recorded)
    sanction(recorded)
    act_for_a_pair(recorded)
    run_a_room(recorded)
    write_and_read(recorded, manage_a_group(recorded))

    paths = urllib3.request("GET", f"{URL}/v1/openapi.json").json()["paths"]
    routes = [f"{method.upper()} {path}" for path in paths if path.startswith("/v1/app/") for method in paths[path]]
    patterns = {route: re.compile(re.sub(r"\{\w+\}", "[^/]+", route)) for route in routes}
    assert len(routes) > 15
    assert [route for route in routes if not any(map(patterns[route].fullmatch, succeeded))] == []


def answer(chat: Tertulia) -> None:
    async def respond(_: tertulia.AnswerRun) -> AsyncIterator[tertulia.Chunk]:
        yield {"type": "tool-input-available", "toolCallId": "c", "toolName": "refund", "input": {}}
        yield {"type": "tool-approval-request", "toolCallId": "c", "approvalId": "a"}

    question = chat.send("Refund?", to="assistant", as_user="customer")
    waiting = asyncio.run(chat.answer(question, respond, as_user="assistant", approvers=["staff"]))
    assert waiting
    chat.decide(question["conversation_id"], waiting["id"], approval_id="a", approved=True, as_user="staff")
    chat.stop_answer(question["conversation_id"], question["id"])


def run_a_room(chat: Tertulia) -> None:
    settings = {"audience": "granted", "history": "all", "app_owned": True}
    room = chat.create_group("Task 7", settings=settings)["conversation_id"]

    def read(token: str) -> urllib3.BaseHTTPResponse:
        return urllib3.request("GET", f"{URL}/v1/conversations/{room}", headers={"authorization": f"Bearer {token}"})

    chat.grant(room, "viewer", expires_at_ms=int(time.time() + 600) * 1000)
    assert read(tokens.sign("viewer")).status == 200
    chat.grant(room, 7, expires_at_ms=int(time.time() + 600) * 1000)
    assert chat.add_followers(room, ["viewer", 7, "outsider"]) == ["outsider"]
    assert sorted(chat.followers(room, page_size=1)) == ["7", "viewer"]
    chat.remove_follower(room, 7)
    assert list(chat.followers(room)) == ["viewer"]
    chat.revoke_grant(room, "viewer")
    assert read(tokens.sign("viewer")).status == 404
    assert b"a visitor's token" in read(tokens.sign_visitor(room)).data

    displaced: list[str] = []
    chat.update_conversation(room, {"settings": {"room_set": "curso-ñ/0"}})
    for number in range(100):
        until_ms = int(time.time() + 600) * 1000
        chat.grant_set(f"curso-ñ/{number}", 7, expires_at_ms=until_ms, on_displaced=displaced.append)
    assert (displaced, read(tokens.sign(7)).status) == ([room], 200)
    chat.revoke_set_grant("curso-ñ/0", 7)
    assert read(tokens.sign(7)).status == 404
    chat.clear_for_former_member(room, 7)


def act_for_a_pair(chat: Tertulia) -> None:
    order = chat.open_direct("buyer", "seller", key="17", settings={"type": "order"})["conversation_id"]
    asked = chat.send("Wen?", conversation_id=order, as_user="buyer")
    chat.edit_message(order, asked["id"], "When?")
    chat.set_app_data(order, asked["id"], {"state": "open"})
    current = chat.get_message(order, asked["id"])
    assert (current["content"], current["app_data"]) == ("When?", {"state": "open"})
    chat.react(order, asked["id"], "👍", as_user="seller")
    chat.typing(order)
    note = chat.send("Shipped", conversation_id=order, thread=asked["id"], silent=True)
    assert (note["silent"], note["message_no"]) == (True, asked["message_no"])
    assert [message["content"] for message in chat.thread(order, asked["id"])] == ["When?", "Shipped"]
    assert list(chat.reactions(order, asked["id"])) == [{"user_id": "seller", "emojis": ["👍"]}]
    assert chat.online(order) == []

    [row] = eventually(
        lambda: [it for it in chat.conversations("seller", previews=True) if it["last_seq"] == note["seq"]]
    )
    assert (row["unread"], row["preview"]["type"], chat.badge("seller")) == (1, "order", 1)
    chat.keep(order, "seller", {"muted_until_ms": 4_102_444_800_000})
    assert chat.badge("seller") == 0
    chat.mark_delivered(order, "seller", note["seq"])
    chat.mark_read(order, "seller", asked["seq"])
    [seller] = [member for member in chat.members(order) if member["user_id"] == "seller"]
    assert (seller["delivered_seq"], seller["read_seq"]) == (note["seq"], asked["seq"])

    chat.block("seller", "buyer")
    eventually(lambda: list(chat.blocks("seller")) == ["buyer"])
    chat.unblock("seller", "buyer")
    eventually(lambda: not list(chat.blocks("seller")))
    chat.delete_conversation(order)
    with pytest.raises(tertulia.NotFoundError):
        chat.get_conversation(order)


def stream(chat: Tertulia) -> None:
    asked = chat.send("Well?", to="bot", as_user="asker")
    pair, last = asked["conversation_id"], asked["message_no"]
    chat.signal(pair, "thinking", {"step": 1}, user_ids=["asker"])
    writers = (it["sender_id"] for _ in range(2) for it in chat.streams(pair))
    assert chat.stream(pair, writers, as_user="bot", if_last_message_no=last)["content"] == "botbot"
    with pytest.raises(tertulia.ConflictError):
        chat.stream(pair, ["Late"], as_user="bot", if_last_message_no=last)
    assert chat.streams(pair) == []


def manage_users(chat: Tertulia) -> None:
    chat.update_user(1, name="Bea", custom={"dog": "Rex"})
    assert chat.update_user("1", disabled=True)["disabled"]
    assert not chat.update_user(1, disabled=False)["disabled"]
    assert (chat.get_user(1)["name"], chat.get_user(1)["custom"]) == ("Bea", {"dog": "Rex"})
    assert chat.send("hello", to=1, as_user=0)["sender_id"] == "0"


def export_and_erase(chat: Tertulia) -> None:
    chat.update_user("mover", name="Mover")
    chat.export_user("mover")
    eventually(lambda: chat.get_export("mover")["state"] == "done")
    assert b'"name":"Mover"' in urllib3.request("GET", chat.get_export("mover")["parts"][0]["url"]).data
    pseudonym = chat.erase_user("mover")["pseudonym"]
    eventually(lambda: "profile" in chat.get_erasure("mover")["removed"])
    assert "name" not in chat.get_user(pseudonym)


def merge(chat: Tertulia) -> None:
    for user in ("guest", "member"):
        chat.update_user(user, name=user)
    assert chat.merge_user("guest", into="member")["into"] == "member"
    eventually(lambda: chat.get_merge("guest")["committed"] and "merged_into" in chat.get_user("guest"))


def handle_a_report(chat: Tertulia) -> None:
    file = chat.upload(b"buy", filename="a.txt", content_type="text/plain", as_user="spammer")
    sent = chat.send("buy now", to="reporter", attachments=[file], as_user="spammer")
    about = {"conversation_id": sent["conversation_id"], "message_id": sent["id"]}
    ask("POST", f"{URL}/v1/report/create", tokens.sign("reporter"), {"temp_id": "r", "reason": "spam", **about})
    [report_id] = (it["report_id"] for it in chat.reports(user="spammer"))
    assert urllib3.request("GET", chat.report_attachment_link(report_id)["url"]).data == b"buy"
    chat.remove_messages("spammer", conversation_id=sent["conversation_id"])
    eventually(lambda: chat.removals("spammer")[0]["removed"] == 1)
    evidence: Any = chat.get_report(report_id)["evidence"]
    assert evidence["message"]["content"] == "buy now"
    assert chat.resolve_report(report_id, "actioned", note="removed")["state"] == "resolved"


def sanction(chat: Tertulia) -> None:
    imposed = chat.impose_sanction("spammer", "sign_in", "Spam.", temp_id="ban")
    assert [chat.impose_sanction("spammer", "sign_in", "Spam.", temp_id="ban")] == chat.sanctions("spammer")
    assert ask("GET", f"{URL}/v1/profile", tokens.sign("spammer")).json()["moderation"]["reason"] == "Spam."
    assert (imposed["active"], chat.lift_sanction("spammer", imposed["sanction_id"])["active"]) == (True, False)


def sign_out(chat: Tertulia) -> None:
    phone, tablet = (tokens.sign("leaver", sid=device) for device in ("phone", "tablet"))
    ask("POST", f"{URL}/v1/devices/register", phone, {"token": "t", "platform": "android", "app_version": "4.2.0"})
    [session] = chat.sessions("leaver")
    assert (session["platform"], session["connected"]) == ("android", False)
    assert [device["app_version"] for device in chat.devices("leaver")] == ["4.2.0"]
    chat.update_user("cn=a,dc=b", name="Comma")
    assert [user["name"] for user in chat.get_users(["cn=a,dc=b", "never-seen"])] == ["Comma"]
    for sender in (1, 2):
        chat.send("hello", to="cn=a,dc=b", as_user=sender)
    # The example's welcome may be there too.
    eventually(lambda: {row["peer_id"] for row in chat.conversations("cn=a,dc=b", page_size=1)} >= {"1", "2"})
    chat.sign_out("leaver", sign_in_id=session["sign_in_id"])
    eventually(lambda: ask("GET", f"{URL}/v1/profile", phone).status == 401)
    assert ask("GET", f"{URL}/v1/profile", tablet).status == 200
    chat.sign_out("leaver")
    eventually(lambda: ask("GET", f"{URL}/v1/profile", tablet).status == 401)


def read_the_audit_log(chat: Tertulia) -> None:
    eventually(lambda: chat.audit_log(user="leaver", action="POST")["entries"] != [])
    [entry] = chat.audit_log(user="leaver", action="POST", limit=1)["entries"]
    assert (entry["user_id"], entry["action"]) == ("leaver", "POST /v1/app/users/{user_id}/sign-out")


def manage_a_group(chat: Tertulia) -> str:
    group = chat.create_group("Dogs", [2], as_user=1)["conversation_id"]
    chat.rename_group(group, "Big dogs", as_user=1)
    chat.update_conversation(group, {"settings": {"description": "Over 30 kg"}})
    conversation = chat.get_conversation(group)
    assert (conversation["name"], conversation["settings"]["description"]) == ("Big dogs", "Over 30 kg")
    chat.add_members(group, range(3, 7))
    chat.remove_members(group, [3, 4])
    chat.remove_member(group, 5)
    chat.set_role(group, 2, "admin")
    roles = sorted((member["user_id"], member["role"]) for member in chat.members(group, page_size=2))
    assert roles == [("1", "owner"), ("2", "admin"), ("6", "member")]

    chat.ban(group, [3, 4, 5])
    chat.unban(group, 4)
    assert sorted(ban["user_id"] for ban in chat.bans(group, page_size=1)) == ["3", "5"]
    chat.update_conversation(group, {"settings": {"type": f"of {group}"}})
    assert [it["name"] for it in chat.all_conversations(type=f"of {group}", page_size=1)] == ["Big dogs"]
    chat.update_user("listed", name="Lis")
    assert "listed" in [user["user_id"] for user in chat.all_users(page_size=2)]
    return group


def write_and_read(chat: Tertulia, group: str) -> None:
    file = chat.upload("ñandú".encode(), filename="list.txt", content_type="text/plain", as_user=2)
    sent = chat.send("look", conversation_id=group, as_user=2, attachments=[file], mentions=[1])
    assert (sent["sender_id"], sent["mentions"]) == ("2", ["1"])
    assert urllib3.request("GET", chat.attachment_link(group, sent["seq"])["url"]).data.decode() == "ñandú"
    last = chat.delete_message(group, sent["id"])["seq"]
    assert [event["seq"] for event in chat.history(group, page_size=3)] == list(range(1, last + 1))
    assert "deleted_at_ms" in chat.history_page(group, before_seq=last, limit=1)["events"][0]


def test_routers_accept_tokens_of_each_algorithm() -> None:
    signers = [tokens, TokenSigner(secret=environ["TERTULIA_TOKEN_SECRET"], issuer="my-app")]
    for kid in ("rsa", "ed25519"):
        signers.append(
            TokenSigner(private_key=Path(environ["KEYS"], f"{kid}.key").read_bytes(), kid=kid, issuer="my-app")
        )
    assert [ask("GET", f"{URL}/v1/profile", it.sign(42)).json().get("user_id") for it in signers] == ["42"] * 4


def test_any_text_is_a_user_id_in_paths_queries_and_tokens() -> None:
    group = chat.create_group("Odd", ["owner", *ODD_IDS])["conversation_id"]
    assert sorted(member["user_id"] for member in chat.members(group, page_size=1)) == sorted(["owner", *ODD_IDS])
    for number, user in enumerate(ODD_IDS):
        assert chat.update_user(user, name=f"No. {number}")["user_id"] == user
        profile = ask("GET", f"{URL}/v1/profile", tokens.sign(user)).json()
        assert (profile["user_id"], profile["name"]) == (user, f"No. {number}")
        sent = chat.send("hello", to="owner", as_user=user)
        assert (sent["sender_id"], sent["conversation_id"]) == (user, direct_conversation_id(user, "owner"))
        assert chat.remove_member(group, user)["members"][0]["user_id"] == user


def test_a_message_whose_response_is_lost_is_sent_once(serve: Serve) -> None:
    responses = []

    def lose_the_first(request: Request) -> Response | None:
        responses.append(forward(request))
        return responses[-1] if len(responses) > 1 else None

    sent = Tertulia(serve(lose_the_first), KEY).send("once", to="lost", as_user="bot")
    assert json.loads(responses[0].body)["message"] == sent
    assert [event["content"] for event in chat.history(sent["conversation_id"])] == ["once"]


def test_each_refusal_raises_its_own_error_class() -> None:
    group = chat.create_group("Errors", [1], temp_id="errors")["conversation_id"]
    chat.send("one", conversation_id=group, temp_id="taken")
    cases: list[tuple[type[tertulia.TertuliaError], Callable[[], object]]] = [
        (tertulia.UnauthorizedError, lambda: Tertulia(URL, "wrong").get_user(1)),
        (tertulia.NotFoundError, lambda: chat.get_user("nobody")),
        (tertulia.ConflictError, lambda: chat.send("two", conversation_id=group, temp_id="taken")),
        (tertulia.NoChangeError, lambda: chat.add_members(group, [1])),
        (tertulia.BadRequestError, lambda: chat.send("hello", conversation_id=group, colour="red")),
    ]
    for kind, call in cases:
        with pytest.raises(kind) as raised:
            call()
        assert raised.value.detail
        assert raised.value.trace_id


def run_example(page: str, containing: str, **names: Any) -> dict[str, Any]:
    """Runs the page's one Python block that contains the text, and returns its variables."""
    blocks = re.findall(r"```python\n(.*?)```", (PACKAGE / "../../docs/build" / page).read_text(), re.DOTALL)
    [code] = (block for block in blocks if containing in block)
    names = {"chat": chat, "contextlib": contextlib, "ConflictError": tertulia.ConflictError, **names}
    exec(code, names)
    return names


def test_the_examples_close_a_conversation_and_send_silently() -> None:
    order = chat.send("When?", to="shop", as_user="shopper")["conversation_id"]
    run_example("conversations.md", "closed", conversation=order)
    late = {"temp_id": "late", "content": "Hello?"}
    assert ask("POST", f"{URL}/v1/conversations/{order}/messages", tokens.sign("shopper"), late).status == 403
    assert chat.get_conversation(order)["settings"]["closed_reason"] == "This order is complete."
    run_example("conversations.md", "silent", conversation=order)
    *_, note = chat.history(order)
    assert (note["content"], note["silent"], note["message_no"]) == ("The order has shipped.", True, 1)


def test_the_example_bot_streams_unless_somebody_has_written() -> None:
    question = chat.send("Why?", to="help-bot", as_user="curious")
    ticket, model = question["conversation_id"], SimpleNamespace(answer=lambda _: iter(["Be", "cause"]))
    message = run_example("bots.md", "message =", conversation_id=ticket, model=model, question=question)["message"]
    assert (message["sender_id"], message["content"]) == ("help-bot", "Because")
    newest = chat.send("But why?", to="help-bot", as_user="curious")
    for asked, last in ((question, "But why?"), (newest, "Because")):
        run_example("bots.md", "suppress", ticket=ticket, model=model, question=asked)
        assert list(chat.history(ticket))[-1]["content"] == last


def test_the_bots_guide_example_gives_a_job_only_to_the_first_driver_who_accepts() -> None:
    job = chat.create_group("Job", ["quick", "slow"])["conversation_id"]
    offer = chat.send("Who takes it?", conversation_id=job)
    late: list[str] = []
    for driver in ("quick", "slow"):
        run_example("bots.md", "show_too_late", job=job, offer=offer, driver=driver, show_too_late=late.append)
    assert ([it["sender_id"] for it in chat.history(job, after_seq=offer["seq"])], late) == (["quick"], ["slow"])


def test_the_example_follows_the_feed_from_its_cursor(capsys: pytest.CaptureFixture[str]) -> None:
    old = chat.send("old", to="follower")
    cursors: list[str] = []
    list(chat.feed(save=cursors.append, follow=False))
    new = chat.send("new", to="follower")

    def stop_after_the_new_one(_cursor: str) -> None:
        printed = capsys.readouterr().out
        assert old["id"] not in printed
        if re.search(f"message.created .*{new['id']}", printed):
            raise InterruptedError

    with pytest.raises(InterruptedError):
        run_example("feed.md", "chat.feed", load_cursor=cursors.pop, store_cursor=stop_after_the_new_one)


def test_the_bots_guide_example_delivers_a_signal_to_the_customer() -> None:
    order = chat.send("Where?", to="courier", as_user="customer")["conversation_id"]
    token = tokens.sign("customer")
    session = f"{URL}/v1/poll?sid={ask('POST', f'{URL}/v1/poll', token).json()['sid']}"
    hello = {"id": 1, "type": "hello", "data": {"client": {"platform": "test", "version": "1"}}}
    ask("POST", f"{session}&seq=1", token, hello)
    polled = ask("GET", f"{session}&ack=0", token).json()

    def signal_and_poll() -> list[Any]:
        run_example("bots.md", "chat.signal", conversation_id=order, customer_id="customer")
        polled.update(ask("GET", f"{session}&ack={polled['ack']}", token).json())
        envelopes = [it for frame in polled["frames"] for it in (frame if isinstance(frame, list) else [frame])]
        return [it["data"] for it in envelopes if it["type"] == "signal"]

    heard = eventually(signal_and_poll)[0]
    assert (heard["sender_id"], heard["name"], heard["data"]) == (APP, "order.status", {"minutes_left": 4})
    ask("DELETE", session, token)
