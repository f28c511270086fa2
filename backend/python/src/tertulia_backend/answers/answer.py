"""Answers a question with a model's UI message stream: claims it, runs the model, and stores how that has ended.

The model and the app's callbacks run in one task on the caller's event loop. Each answer has a thread for its blocking
requests, and another for its deltas. So neither a blocked loop nor a busy thread pool can make it lose its claim.
"""

import asyncio
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import ParamSpec, TypeVar

from .. import _generated as schemas
from ..api import texts
from ..errors import TertuliaError
from ..types import Event
from .chunks import Chunk
from .context import read_context, read_from_question
from .job import AnswerRun, ApprovalRequest, Chunks, Job, resolved
from .plan import Plan, is_question, plan_of
from .screen import ChunkScreen
from .writer import AnswerWriter, Ending

_P = ParamSpec("_P")
_T = TypeVar("_T")

_APPROVALS_MAX = 16
_APPROVERS_MAX = 50


class _RequestThread(ThreadPoolExecutor):
    def __init__(self) -> None:
        super().__init__(max_workers=1, thread_name_prefix="tertulia-answer")

    async def call(self, function: Callable[_P, _T], *args: _P.args, **kwargs: _P.kwargs) -> _T:
        """Calls run in order, even if their caller is cancelled. So a stop loses no chunk."""
        return await asyncio.shield(asyncio.wrap_future(self.submit(function, *args, **kwargs)))


async def answer(job: Job, event: Event) -> Event | None:
    thread, last = _RequestThread(), None
    try:
        # It looks again after each run, because the webhook of an edit meanwhile has found the question taken.
        while True:
            events = await thread.call(read_from_question, job, event)
            plan = plan_of(events, job.agent)
            if plan is None or (message := await _Attempt(job, plan, thread).run(events)) is None:
                return last
            last = message
    finally:
        thread.shutdown(wait=False)


class _Attempt:
    def __init__(self, job: Job, plan: Plan, thread: _RequestThread) -> None:
        self._job, self._plan, self._thread = job, plan, thread
        self._loop = asyncio.get_running_loop()
        self._result: asyncio.Future[Ending | Exception] = self._loop.create_future()
        self._writer = AnswerWriter(job, plan, self._abort)
        self._read_at = 0.0

    async def run(self, events: list[Event]) -> Event | None:
        try:
            if not await self._thread.call(self._writer.claim):
                return None
            # The question may have been deleted before a decision or a retry.
            is_asked = is_question(self._plan.question, self._job.agent)
            result = await self._supervise(events) if is_asked else Ending("stopped")
            if isinstance(result, Ending):
                return await self._thread.call(self._writer.finish, result)
            # If this fails too, the server stores the answer as interrupted.
            with suppress(TertuliaError):
                await self._thread.call(self._writer.finish, Ending("failed"))
            raise result
        finally:
            self._thread.submit(self._writer.close)

    def _abort(self, error: Exception | None) -> None:
        try:
            self._loop.call_soon_threadsafe(self._end, error or Ending("stopped"))
        except RuntimeError:
            # The loop is closed.
            self._writer.close()

    def _end(self, result: Ending | Exception) -> None:
        if not self._result.done():
            self._result.set_result(result)

    async def _supervise(self, events: list[Event]) -> Ending | Exception:
        """Does not wait for a cancelled model, whose tool may be in a thread that cannot be interrupted."""
        self._read_at, idle_s = time.monotonic(), self._job.idle_timeout_s
        model = asyncio.create_task(self._run_model(events), name="tertulia-model")
        try:
            while not self._result.done():
                if (left_s := self._read_at + idle_s - time.monotonic()) <= 0:
                    return TimeoutError(f"the model has sent nothing for {idle_s} s")
                await asyncio.wait([self._result], timeout=left_s)
            return self._result.result()
        finally:
            self._result.cancel()
            model.cancel()

    async def _run_model(self, events: list[Event]) -> None:
        job, question = self._job, self._plan.question
        try:
            context = await self._thread.call(read_context, job, self._plan, events)
            for chunk in context.carried:
                await self._write(chunk)
            screen = ChunkScreen(job, context.earlier, context.carried)
            if not screen.awaited:
                await self._copy(await resolved(job.respond(AnswerRun(question, context.messages, job.agent))), screen)
            screen.finish()
            self._end(await _ending_of(job, screen, question))
        except Exception as error:
            self._end(error)
        finally:
            # Without an earlier result, something else has cancelled this task.
            self._end(Ending("failed"))

    async def _copy(self, chunks: Chunks, screen: ChunkScreen) -> None:
        iterator = aiter(chunks)
        try:
            async for chunk in iterator:
                self._read_at = time.monotonic()
                await self._write(await screen.admit(chunk))
        finally:
            # A generator must leave its task groups in the task that has entered them.
            if close := getattr(iterator, "aclose", None):
                await close()

    async def _write(self, chunk: Chunk | None) -> None:
        # A model may swallow its cancellation.
        if self._result.done():
            raise asyncio.CancelledError
        await (self._thread.call(self._writer.write, chunk) if chunk else asyncio.sleep(0))


async def _ending_of(job: Job, screen: ChunkScreen, question: Event) -> Ending:
    if screen.status or not screen.awaited:
        return Ending(screen.status or "done")
    if len(screen.awaited) > _APPROVALS_MAX:
        raise ValueError(f"at most {_APPROVALS_MAX} calls can wait for approval at once")
    expires_at_ms = round(min((time.time() + job.approval_timeout_s) * 1000, 2**53 - 1))
    approvals: list[schemas.Approval] = []
    for approval_id, call in screen.awaited.items():
        request = ApprovalRequest(call.name, call.input, question)
        users = texts(await resolved(job.approvers(request)) if callable(job.approvers) else job.approvers)
        if not 1 <= len(users) <= _APPROVERS_MAX:
            raise ValueError(f"the tool {call.name} needs approval: name 1 to {_APPROVERS_MAX} users in `approvers`")
        approvals.append({"id": approval_id, "approvers": users, "expires_at_ms": expires_at_ms})
    return Ending("waiting", approvals)
