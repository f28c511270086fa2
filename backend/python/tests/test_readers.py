"""What readers get of an answer, and what only the model remembers, against a scripted server."""

import asyncio
import json
import re
from collections.abc import AsyncIterator, Callable
from dataclasses import dataclass
from typing import Any

import pytest
from conftest import Request, Response, Serve
from pydantic_ai import Agent, ModelRetry, RunContext, Tool
from pydantic_ai.messages import CompactionPart, ModelMessage, PartStartEvent
from pydantic_ai.models.function import AgentInfo, DeltaToolCall, FunctionModel
from pydantic_ai.ui.vercel_ai import VercelAIAdapter
from pydantic_ai.ui.vercel_ai.request_types import SubmitMessage, UIMessage

from tertulia_backend import AnswerRun, Chunk, Tertulia
from tertulia_backend.answers.chunks import read_chunks

SECRET = "order 7 belongs to bruno@example.org"
Respond = Callable[[AnswerRun], AsyncIterator[Any]]


@dataclass
class Turns:
    chunks: list[Chunk]
    """What readers get of the first answer."""
    sent: str
    """All that the server got unencrypted."""
    remembered: list[dict[str, Any]]
    """The first answer's parts, as the second run gets them."""

    @property
    def prompt(self) -> str:
        """What Pydantic AI makes of those parts."""
        message = UIMessage.model_validate({"id": "A", "role": "assistant", "parts": self.remembered})
        return repr(VercelAIAdapter.load_messages([message]))

    def first(self, kind: str) -> Chunk:
        return next(it for it in self.chunks if it["type"] == kind)


def two_turns(serve: Serve, respond: Respond, **options: Any) -> Turns:
    """Answers a question, and then a second one."""
    events: list[dict[str, Any]] = []
    requests: list[str] = []
    runs: list[AnswerRun] = []

    def append(**fields: Any) -> dict[str, Any]:
        seq = len(events) + 1
        place = {"id": f"M{seq}", "conversation_id": "C", "seq": seq, "message_no": seq, "created_at_ms": seq}
        events.append(place | {"kind": "message", "temp_id": place["id"]} | fields)
        return events[-1]

    def server(request: Request) -> Response:
        if request.method == "GET":
            return Response(200, json.dumps({"events": events, "has_more": False}).encode())
        requests.append(request.body.decode())
        if "/answers" in request.path:
            return Response(200, b'{"state": "writing"}')
        return Response(201, json.dumps({"message": append(**json.loads(request.body), sender_id="agent")}).encode())

    async def record(run: AnswerRun) -> AsyncIterator[Chunk]:
        runs.append(run)
        yield {"type": "finish"}

    chat = Tertulia(serve(server), "key")
    for model in (respond, record):
        asyncio.run(chat.answer(append(sender_id="ana", content="?"), model, as_user="agent", **options))
    sent = re.sub(r'sealed\\": ?\\"[\w+/=]*', "", "".join(requests))
    return Turns(read_chunks(events[1]["parts"]), sent, runs[0].messages[1]["parts"])


def calling(tool: Tool[None]) -> Respond:
    """An agent that calls the tool once."""

    async def model(messages: list[ModelMessage], _: AgentInfo) -> AsyncIterator[Any]:
        yield {0: DeltaToolCall(tool.name, '{"order": 7}', tool_call_id="call")} if len(messages) == 1 else "Sorry."

    agent = Agent(FunctionModel(stream_function=model), tools=[tool])
    return lambda run: VercelAIAdapter(agent, SubmitMessage(id="C", messages=run.messages), sdk_version=6).run_stream()


def refund(context: RunContext[None], order: int) -> None:
    pass


def refuse(context: RunContext[None], order: int) -> None:
    raise ModelRetry(SECRET)


@pytest.mark.parametrize(
    ("tool", "kind"), [(Tool(refund, args_validator=refuse), "tool-input-error"), (Tool(refuse), "tool-output-error")]
)
def test_a_tools_error_is_only_for_the_model_unless_tool_errors_is_set(
    serve: Serve, tool: Tool[None], kind: str
) -> None:
    for options in ({}, {"filter": lambda *_: True}, {"filter": lambda *_: True, "keep_filtered": True}):
        turns = two_turns(serve, calling(tool), **options)
        assert SECRET not in turns.sent
        assert turns.first(kind)["errorText"] == "The tool has failed."
        assert SECRET in turns.prompt
    assert SECRET in two_turns(serve, calling(tool), tool_errors=True).first(kind)["errorText"]


def test_the_model_remembers_the_error_of_an_input_that_the_filter_has_changed_but_not_that_input(serve: Serve) -> None:
    def redact(chunk: Chunk, _: str | None) -> Chunk:
        return chunk | {"input": {}} if "input" in chunk else chunk

    turns = two_turns(serve, calling(Tool(refund, args_validator=refuse)), filter=redact)
    [call] = [it for it in turns.remembered if "toolCallId" in it]
    assert (call["input"], SECRET in call["errorText"]) == ({}, True)


def test_a_message_that_a_tool_enqueues_is_only_for_the_model(serve: Serve) -> None:
    def look_up(context: RunContext[None], order: int) -> None:
        context.enqueue(SECRET)

    turns = two_turns(serve, calling(Tool(look_up)))
    assert (SECRET in turns.sent, SECRET in turns.prompt) == (False, True)


def test_a_providers_compaction_is_only_for_the_model(serve: Serve) -> None:
    async def events() -> AsyncIterator[PartStartEvent]:
        yield PartStartEvent(index=0, part=CompactionPart(content=SECRET, provider_name="anthropic"))

    def respond(run: AnswerRun) -> AsyncIterator[Any]:
        request = SubmitMessage(id="C", messages=run.messages)
        return VercelAIAdapter(Agent(), request, sdk_version=6).transform_stream(events())

    turns = two_turns(serve, respond)
    assert (SECRET in turns.sent, SECRET in turns.prompt) == (False, True)


def test_readers_get_no_unknown_type_of_chunk_and_no_unknown_field(serve: Serve) -> None:
    more = {"errorText": SECRET, "providerMetadata": {"mock": {"note": SECRET}}}
    source = {"type": "source", "sourceType": "url", "id": "s", "url": "https://example.org/"}
    citations = [{"source": source | more, "citedText": "Cited", **more}]

    async def respond(_: AnswerRun) -> AsyncIterator[Chunk]:
        yield {"type": "tool-input-available", "toolCallId": "c", "toolName": "refund", "input": {}, **more}
        yield {"type": "tool-retry-error", "toolCallId": "c", **more}
        yield {"type": "tool-output-available", "toolCallId": "c", "output": 1, "details": SECRET}
        yield {"type": "warning", **more}
        yield {"type": "text-delta", "id": "0", "delta": "Yes."}
        yield {"type": "text-end", "id": "0", "citations": citations}
        yield {"type": "finish", **more}

    turns = two_turns(serve, respond)
    assert SECRET not in turns.sent
    assert turns.first("text-end")["citations"] == [{"source": source, "citedText": "Cited"}]
    assert turns.remembered[-1]["citations"] == citations
