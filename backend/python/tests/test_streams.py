"""The stream writer, against a scripted server."""

import itertools
import json
from collections.abc import Iterator
from queue import Queue
from typing import Any

import pytest
from conftest import Request, Response, Serve

from tertulia_backend import ConflictError, Tertulia, streams


class Server:
    """Refuses the appends with these numbers, counted from 1."""

    def __init__(self, refusals: dict[int, str]) -> None:
        self.refusals, self.numbers = refusals, itertools.count(1)
        self.appends: Queue[tuple[int, str]] = Queue()
        self.others: list[str] = []
        self.messages: list[dict[str, object]] = []

    def __call__(self, request: Request) -> Response:
        body = json.loads(request.body or "{}")
        if "offset" not in body:
            self.others.append(f"{request.method} {request.path.removeprefix('/v1/app/conversations/C')}")
            self.messages += [body] if body else []
            return Response(201, json.dumps({"message": body}).encode()) if body else Response(204)
        code = self.refusals.get(next(self.numbers))
        self.appends.put((body["offset"], body["text"]))
        return Response(409, json.dumps({"code": code}).encode()) if code else Response(204)

    def expect(self, *appends: tuple[int, str]) -> None:
        assert tuple(self.appends.get(timeout=60) for _ in appends) == appends


@pytest.fixture(autouse=True)
def quickly(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(streams, "_INTERVAL_S", 0.001)
    monkeypatch.setattr(streams, "_KEEP_ALIVE_S", 3600)


def test_a_stream_resends_its_text_after_a_gap_sends_keep_alives_and_ends_as_a_message(
    serve: Serve, monkeypatch: pytest.MonkeyPatch
) -> None:
    server = Server({3: "conflict"})

    def chunks() -> Iterator[str | None]:
        yield "a😀"
        server.expect((0, ""), (0, "a😀"))
        yield None
        yield "b"
        server.expect((2, "b"), (0, "a😀b"))
        monkeypatch.setattr(streams, "_KEEP_ALIVE_S", 0)
        server.expect((3, ""))

    message = Tertulia(serve(server), "key").stream("C", chunks(), as_user="bot", temp_id="t", custom={"a": 1})
    assert dict(message) == {"content": "a😀b", "temp_id": "t", "custom": {"a": 1}, "markdown": True}
    assert server.others == ["POST /messages?as_user=bot"]


def test_a_failed_send_condition_stops_reading_chunks_and_cancels_the_stream(serve: Serve) -> None:
    server, endless = Server({2: "conflict"}), itertools.chain("a", itertools.repeat(""))
    with pytest.raises(ConflictError):
        Tertulia(serve(server), "key").stream("C", endless, temp_id="a/b", if_last_message_no=4)
    assert server.others == ["DELETE /streams/a%2Fb"]


def test_a_temp_id_of_dots_does_not_delete_the_conversation(serve: Serve) -> None:
    server = Server({1: "conflict"})
    with pytest.raises(ConflictError):
        Tertulia(serve(server), "key").stream("C", "a", temp_id="..")
    assert server.others == []


def test_at_the_limit_of_streams_the_message_is_still_sent(serve: Serve) -> None:
    server = Server({1: "limit_reached"})
    assert Tertulia(serve(server), "key").stream("C", ["a", "b"])["content"] == "ab"
    assert server.others == ["POST /messages"]


def test_a_long_answer_continues_in_a_further_message_which_is_streamed_too(serve: Serve) -> None:
    server, first, second = Server({}), "я" * 8000, "ю" * 400

    def chunks() -> Iterator[str]:
        yield f"{first}\n\n{second}"
        server.expect((0, ""), (0, second))

    inherited: dict[str, Any] = {"custom": {"a": 1}, "app_data": {"b": 2}, "markdown": True}
    message = Tertulia(serve(server), "key").stream("C", chunks(), temp_id="t", if_last_message_no=4, **inherited)
    assert dict(message) == {"content": first, "temp_id": "t", "if_last_message_no": 4, **inherited}
    assert server.messages[1] == {"content": second, "temp_id": "e3b98a4da31a127d4bde6e43033f66ba:1", **inherited}


def test_splitting_keeps_characters_and_code_blocks_and_stops_an_endless_text(serve: Serve) -> None:
    server, long, short = Server({}), "x" * 16_000, "y" * 999
    chat = Tertulia(serve(server), "key")
    chat.stream("C", ["a", "😀" * 4096])
    chat.stream("C", [f"```js\n{long}\n{short}\n```"])
    parts = ["a" + "😀" * 4094, "😀😀", f"```js\n{long}\n```", f"```js\n{short}\n```"]
    assert [it["content"] for it in server.messages] == parts
    with pytest.raises(ValueError, match="64 messages"):
        chat.stream("C", itertools.repeat("ñ" * 4000))
    assert len(server.messages) == len(parts) + 64


def test_an_empty_stream_sends_only_its_files(serve: Serve) -> None:
    server = Server({})
    chat = Tertulia(serve(server), "key")
    assert (chat.stream("C", [" ", None], temp_id="t"), server.others) == (None, ["DELETE /streams/t"])
    chat.stream("C", [], temp_id="t", markdown=False, attachments=["file"])
    assert server.messages == [{"temp_id": "t", "attachments": ["file"]}]
