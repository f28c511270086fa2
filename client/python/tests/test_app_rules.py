"""What the app's back end decides, as devices see it, against a real cluster. API_KEY is the back end's."""

import json
import os
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import tertulia
from conftest import PATIENCE_S, eventually, published_devices

Phone = Callable[..., tertulia.TertuliaClient]


def back_end(method: str, path: str, **body: object) -> dict[str, Any]:
    url = os.environ["LOGIN"].replace("/dev/login", f"/app/{path}")
    headers = {"Authorization": f"Bearer {os.environ['API_KEY']}", "Content-Type": "application/json"}
    request = urllib.request.Request(url, json.dumps(body).encode() if body else None, headers, method=method)
    with urllib.request.urlopen(request, timeout=PATIENCE_S) as response:
        return dict(json.loads(response.read() or "{}"))


def online(phone: Phone, *names: str) -> list[tertulia.TertuliaClient]:
    clients = [phone(name) for name in names]
    for client in clients:
        client.foreground()
    eventually("published keys", lambda: all(published_devices(name) for name in names))
    return clients


def reads(client: tertulia.TertuliaClient, conversation: str, *texts: str) -> list[tertulia.Message]:
    def sent() -> list[tertulia.Message]:
        return [it for it in client.messages(conversation) if it.kind == tertulia.MessageKind.MESSAGE and it.seq]

    eventually(f"the messages {texts}", lambda: tuple(it.text for it in sent()) == texts)
    return sent()


def test_a_keyed_conversation_stays_encrypted_after_it_is_deleted_and_reopened(phone: Phone) -> None:
    ana, bea = online(phone, "py-rules-ana", "py-rules-bea")
    assert ana.permissions().users_open_direct
    pair = f"direct/{ana.user_id()}/{bea.user_id()}"
    order = back_end("PUT", pair, key="order-17", settings={"type": "order"})["conversation_id"]
    back_end("POST", f"conversations/{order}/messages", temp_id="paid", content="Paid", silent=True)
    [paid] = reads(ana, order, "Paid")
    it = ana.conversation(order)
    assert (paid.from_app, paid.silent, it.unread) == (True, True, 0)
    assert (it.settings.key, it.settings.conversation_type) == ("order-17", "order")
    ana.set_encrypted(order, True)
    ana.send(order, "saffron")
    assert reads(bea, order, "Paid", "saffron")[1].is_encrypted

    back_end("PUT", pair, key="order-17", settings={"closed": True, "closed_reason": "Delivered"})
    eventually("it to close", lambda: ana.conversation(order).settings.closed_reason == "Delivered")
    ana.send(order, "too late")
    assert [it.code for it in eventually("a refusal", ana.failed)] == ["forbidden"]

    bea.close()
    back_end("DELETE", f"conversations/{order}")
    eventually("it to go", lambda: ana.conversation(order) is None)
    assert (ana.conversations(), ana.messages(order), ana.search("saffron"), ana.failed()) == ([], [], [], [])
    back_end("PUT", pair, key="order-17")
    eventually("it to return", lambda: ana.conversation(order))
    ana.send(order, "again")
    [bea] = online(phone, "py-rules-bea")
    assert reads(bea, order, "again")[0].is_encrypted
    assert (bea.search("saffron"), bea.badge(), bea.conversation(order).settings.closed) == ([], 1, False)


def test_a_new_member_can_read_and_clear_old_history_and_slow_mode_delays_sends(phone: Phone, tmp_path: Path) -> None:
    caro, dora = online(phone, "py-rules-caro", "py-rules-dora")
    group = caro.create_group_with("Club", [], tertulia.ConversationChange(history_all=True, slow_mode_s=3600))
    first = caro.send(group, "before")
    caro.add_members(group, [dora.user_id()])
    caro.send_message(group, tertulia.MessageDraft(text="welcome", mentions=[dora.user_id()]))
    before, _ = reads(dora, group, "before", "welcome")
    assert (before.before_joining, dora.badge(), dora.conversation(group).unread_mentions) == (True, 1, 1)
    dora.react(before.id, "👍")
    [who] = eventually("a reaction", lambda: caro.reactions(first).users)
    assert (who.user_id, who.emojis) == (dora.user_id(), ["👍"])
    assert set(caro.online_members(group)) == {caro.user_id(), dora.user_id()}

    tablet = phone("py-rules-dora", tmp_path / "tablet.db")
    tablet.foreground()
    reads(tablet, group, "before", "welcome")
    dora.clear_history(group)
    assert dora.search("welcome") == []
    dora.send(group, "one")
    reads(tablet, group, "one")
    second = dora.send(group, "two")
    eventually("slow mode", lambda: dora.message(second).error)
    dora.send_to(caro.user_id(), "meanwhile")
    reads(caro, caro.direct(dora.user_id()), "meanwhile")
    assert dora.message(second).status == tertulia.MessageStatus.PENDING


def test_a_bots_signals_and_streams_arrive_and_its_outdated_reply_is_refused(phone: Phone, tmp_path: Path) -> None:
    eva, bot = online(phone, "py-rules-eva", "py-rules-bot")
    back_end("PATCH", f"users/{bot.user_id()}", bot=True)
    chat, signals = eva.direct(bot.user_id()), eva.signals()
    eva.send(chat, "why?")
    [question] = reads(bot, chat, "why?")
    bot.send_signal(chat, "thinking", '{"step": 1}')
    signal = signals.next(PATIENCE_S * 1000)
    assert (signal.sender_id, signal.name, json.loads(signal.data)) == (bot.user_id(), "thinking", {"step": 1})

    answer = bot.stream(chat, tertulia.MessageDraft(if_last_message_no=question.message_no))
    answer.append("🙂 be")
    answer.append("cause")
    answer.flush()
    late = phone("py-rules-eva", tmp_path / "late.db")
    late.show(chat)
    late.foreground()
    eventually(
        "the text so far", lambda: [it.text for it in eva.streams(chat) + late.streams(chat)] == ["🙂 because"] * 2
    )
    answer.finish()
    reads(eva, chat, "why?", "🙂 because")
    assert eva.streams(chat) == []
    with pytest.raises(tertulia.TertuliaError.NotHere):
        answer.append("more")

    condition = tertulia.MessageDraft(if_last_message_no=2)
    answer = bot.stream(chat, condition)
    answer.append("also")
    eventually("the stream", lambda: eva.streams(chat))
    eva.send(chat, "stop")
    reads(bot, chat, "why?", "🙂 because", "stop")
    answer.finish()
    assert [it.code for it in eventually("a refusal", bot.failed)] == ["conflict"]
    eventually("the stream to end", lambda: not eva.streams(chat))
    with pytest.raises(tertulia.TertuliaError.Refused, match="conflict"):
        bot.stream(chat, condition).append("and")

    bot.set_encrypted(chat, True)
    answer = bot.stream(chat)
    answer.append("secret")
    bot.send_signal(chat, "written")
    assert (signals.next(PATIENCE_S * 1000).name, eva.streams(chat)) == ("written", [])
    answer.finish()
    assert reads(eva, chat, "why?", "🙂 because", "stop", "secret")[3].is_encrypted
