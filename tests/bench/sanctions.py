#!/usr/bin/env python3
"""sanctions.py API_KEY USER_TOKEN [ROUNDS]: how long a user can still write after a sanction, on the cluster of scripts/up.

The sanction is imposed on router 1, while the user sends one message after the other on router 2. A delay runs from the answer to the
moderator until the last accepted message was sent. It is 0 if none was sent after that answer.
"""

import asyncio
import json
import random
import statistics
import sys
import time
import urllib.error
import urllib.request
import uuid
from collections.abc import Awaitable, Callable
from typing import Any

import websockets

MODERATORS_ROUTER = "127.0.0.1:8001"
USERS_ROUTER = "127.0.0.1:8002"
DEADLINE_S = 30

# Sends a message, and returns whether it was accepted.
Send = Callable[[], Awaitable[bool]]


async def ask(method: str, url: str, token: str, body: Any = None) -> Any:
    headers = {"authorization": f"Bearer {token}", "content-type": "application/json"}
    request = urllib.request.Request(f"http://{url}", json.dumps(body).encode() if body else None, headers, method=method)
    try:
        return json.load(await asyncio.to_thread(urllib.request.urlopen, request, timeout=DEADLINE_S))
    except urllib.error.HTTPError as refusal:
        return json.load(refusal)


def is_accepted(answer: dict[str, Any]) -> bool:
    if "code" in answer and answer.get("moderation", {}).get("kind") != "sanctioned":
        sys.exit(f"refused for another reason: {answer}")
    return "code" not in answer


async def last_accepted(send: Send) -> float:
    last = 0.0
    while True:
        began = time.monotonic()
        if not await send():
            return last
        last = began


async def delay_s(send: Send, key: str, user: str) -> float:
    sanctions = f"{MODERATORS_ROUTER}/v1/app/users/{user}/sanctions"
    while not await send():
        await asyncio.sleep(0.05)
    sending = asyncio.create_task(last_accepted(send))
    # At any age of what the router remembers.
    await asyncio.sleep(random.random())
    imposed = await ask("POST", sanctions, key, {"temp_id": str(uuid.uuid4()), "kind": "write", "reason": "Measured."})
    answered = time.monotonic()
    if "sanction_id" not in imposed:
        sys.exit(f"no sanction: {imposed}")
    last = await sending
    await ask("DELETE", f"{sanctions}/{imposed['sanction_id']}", key)
    return max(0.0, last - answered)


async def main(key: str, token: str, rounds: str = "30") -> None:
    async with websockets.connect(f"ws://{USERS_ROUTER}/v1/ws", subprotocols=["tertulia.v1.json"], max_queue=None) as socket:

        async def call(kind: str, data: dict[str, Any]) -> Any:
            await socket.send(json.dumps({"id": 1, "type": kind, "data": data}))
            while True:
                frame = json.loads(await socket.recv())
                for envelope in frame if isinstance(frame, list) else [frame]:
                    if envelope.get("id") == 1:
                        return envelope.get("error") or envelope["data"]

        def message() -> dict[str, str]:
            return {"temp_id": str(uuid.uuid4()), "content": "Hello"}

        async def by_socket() -> bool:
            return is_accepted(await call("dm:send", {"to": user, **message()}))

        async def by_rest() -> bool:
            return is_accepted(await ask("POST", f"{USERS_ROUTER}/v1/users/{user}/messages", token, message()))

        user = (await call("hello", {"token": token, "client": {"platform": "bot", "version": "1.0"}}))["user"]["user_id"]
        print("| way in | delay, p50 / max, ms |\n|---|---|")
        for name, send in [("an open socket", by_socket), ("REST", by_rest)]:
            delays = [await asyncio.wait_for(delay_s(send, key, user), DEADLINE_S) * 1000 for _ in range(int(rounds))]
            print(f"| {name} | {statistics.median(delays):.0f} / {max(delays):.0f} |")


if len(sys.argv) not in (3, 4):
    sys.exit(__doc__)
asyncio.run(main(*sys.argv[1:]))
