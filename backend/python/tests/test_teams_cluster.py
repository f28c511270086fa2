"""Teams against a real cluster. tests/cluster/tests/clients/backend.rs runs this file."""

import io
import json
import queue
import re
import time
from collections import Counter
from os import environ
from pathlib import Path
from typing import Any

import pytest
import urllib3
from conftest import Request, Response, Serve, forward, listening

from tertulia_backend import NotFoundError, Tertulia, TertuliaError, TokenSigner, Webhook, WebhookVerifier

if "TERTULIA_TEST_CLUSTER" not in environ:
    pytest.skip("needs the cluster of tests/cluster/tests/clients/backend.rs", allow_module_level=True)

URL, TEAM = environ["TERTULIA_URL"], "Añil & Co/../a+b %2F?#"
GUIDE = Path(__file__).parents[3] / "docs/build/teams.md"

chat = Tertulia(URL, environ["TERTULIA_API_KEY"])
tokens = TokenSigner(private_key=environ["TERTULIA_PRIVATE_KEY"], issuer=environ["TERTULIA_ISSUER"])


def status(user: str, team: str | int | None, method: str = "GET", path: str = "/profile") -> int:
    headers = {"authorization": f"Bearer {tokens.sign(user, team=team)}"}
    return urllib3.request(method, f"{URL}/v1{path}", headers=headers, timeout=60).status


def test_a_teams_data_can_be_exported_and_erased_and_its_webhooks_name_the_team(serve: Serve) -> None:
    webhooks: queue.SimpleQueue[Webhook] = queue.SimpleQueue()

    def receive(request: Request) -> Response:
        webhooks.put(WebhookVerifier(environ["TERTULIA_WEBHOOK_SECRET"]).verify(request.body, request.headers))
        return Response(200)

    with listening(receive, int(environ["WEBHOOK_PORT"])):
        chat.update_user("ana", team=TEAM)
        chat.update_user("ana", name="Ana", app_data={"verified": True})
        webhook = webhooks.get(timeout=90)
        assert (webhook.type, webhook.team, webhook.data["app_data"]) == ("user.updated", TEAM, {"verified": True})
        group = fill()
        export()
        erase(serve, group)


def fill() -> str:
    for user in ("back", "bea", "guest"):
        chat.update_user(user, name=user, team=TEAM)
    chat.update_user("zoe", name="Zoe", team=7)
    assert chat.update_user("bot", name="Bot", teamless=True)["teamless"]
    assert [status("ana", TEAM), status("ana", 7)] == [200, 401]
    chat.erase_user("back")
    chat.merge_user("guest", into="ana")
    chat.send("Stays", to="zoe", as_user="bot")
    chat.send("Goes", to="bea", as_user="ana")

    group = chat.create_group("General", settings={"team": TEAM, "app_owned": True})["conversation_id"]
    chat.add_members(group, ["ana", "bot", "zoe"])
    chat.ban(group, ["bea"], locked=True)
    file = chat.upload(b"plan", filename="plan.txt", content_type="text/plain", as_user="ana")
    sent = chat.send("Plan", conversation_id=group, as_user="ana", attachments=[file], locked=True)
    edited = chat.send("Draft", conversation_id=group, as_user="ana")
    chat.edit_message(group, edited["id"], "Final", locked=True)
    for message in (sent, edited):
        assert status("ana", TEAM, "DELETE", f"/conversations/{group}/messages/{message['id']}?temp_id=d") == 403
    for number in range(200):
        chat.send(str(number), conversation_id=group)
    assert {it["team"] for it in chat.feed(types=["message.created"], follow=False)} == {TEAM, "7"}

    deadline = time.monotonic() + 90
    while chat.get_merge("guest")["state"] != "done" or chat.get_erasure("back")["state"] != "done":
        assert time.monotonic() < deadline
        time.sleep(0.2)
    chat.update_user("back", name="Back", disabled=False)
    return group


def export() -> None:
    archive, links = io.StringIO(), dict[str, str]()
    [program] = re.findall(r"```python\n(.*?)```", GUIDE.read_text(encoding="utf-8"), re.DOTALL)
    exporter = Tertulia(URL, "tertulia_export")
    exec(program, {"chat": exporter, "team": TEAM, "json": json, "archive": archive, "download": links.__setitem__})
    assert [urllib3.request("GET", url).data for url in links.values()] == [b"plan"]

    def exported(kind: str) -> list[Any]:
        return [it["data"] for it in map(json.loads, archive.getvalue().splitlines()) if it["type"] == kind]

    assert sorted(it["user_id"] for it in exported("user")) == ["ana", "back", "bea", "guest"]
    assert [it["settings"]["team"] for it in exported("conversation")] == [TEAM, TEAM]
    assert sorted(it["user_id"] for it in exported("member")) == ["ana", "ana", "bea", "bot", "zoe"]
    assert [(it["user_id"], it["locked"]) for it in exported("ban")] == [("bea", True)]
    assert sum(it["kind"] == "message" for it in exported("event")) == 203


def erase(serve: Serve, group: str) -> None:
    others = list(chat.export_team(7)), chat.get_user("bot")
    seen: Counter[str] = Counter()

    def disturb(request: Request) -> Response:
        seen[request.method] += 1
        response = forward(request)
        match request.method, seen[request.method]:
            case "PATCH", 1:
                return Response(429)
            case "DELETE", 1:
                return Response(503)
            case "DELETE", 3:
                return Response(400, b"crash")
            case "POST", 2:
                chat.update_user("late", name="Late", team=TEAM)
                chat.create_group("Late", ["late"], settings={"team": TEAM})
        return response

    eraser = Tertulia(serve(disturb), "tertulia_erase", attempts=1)
    with pytest.raises(TertuliaError, match="crash"):
        eraser.erase_team(TEAM)
    report = eraser.erase_team(TEAM)
    assert report["users"] >= 4
    assert report["conversations"] == 1

    assert {chat.get_erasure(user)["state"] for user in ("ana", "bea", "guest", "late")} == {"done"}
    assert list(chat.export_team(TEAM)) == []
    assert "name" not in chat.get_user("back")
    assert eraser.erase_team(TEAM) == {"users": 0, "conversations": 0}
    with pytest.raises(NotFoundError):
        chat.get_conversation(group)
    assert [status("ana", TEAM), status("new", TEAM), status("zoe", 7), status("bot", None)] == [403, 403, 200, 200]
    assert (list(chat.export_team(7)), chat.get_user("bot")) == others
