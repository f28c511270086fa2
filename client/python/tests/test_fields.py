"""Settings, threads, kept state, scheduled messages and search, against a real cluster."""

import json
import time

import pytest

import tertulia
from conftest import eventually

FAR_MS = 4_102_444_800_000


def said(client, conversation):
    return [it for it in client.messages(conversation) if it.kind == tertulia.MessageKind.MESSAGE and it.seq]


def shown(client, conversation, is_so):
    return eventually("a conversation", lambda: (it := client.conversation(conversation)) and is_so(it) and it)


def test_who_joins_by_invitation_has_the_settings_and_replies_in_a_thread(phone):
    ana, bea = phone("py-fields-ana"), phone("py-fields-bea")
    for client in (ana, bea):
        client.foreground()
    group = ana.create_group("Libros", [])
    code = ana.invite(group, FAR_MS)
    ana.update_conversation(group, tertulia.ConversationChange(name="Novelas", description="long ones"))
    assert shown(ana, group, lambda it: it.settings.description == "long ones").title == "Novelas"
    bea.join_group(group, code)
    shown(bea, group, lambda it: it.settings.description == "long ones")

    first = ana.send_message(group, tertulia.MessageDraft(text="which?", custom='{"poll": [1, 2]}'))
    [question] = eventually("the question", lambda: said(bea, group))
    assert json.loads(question.custom) == {"poll": [1, 2]}
    bea.send_message(group, tertulia.MessageDraft(text="this", thread=question.event_id))
    assert eventually("the reply", lambda: ana.message(first).replies).count == 1
    assert [it.text for it in ana.replies(first)] == ["this"]
    assert [it.unread for it in ana.threads(group)] == [1]
    ana.see_thread(first)
    eventually("it to be read", lambda: [it.unread for it in ana.threads(group)] == [0])

    direct = bea.direct(ana.user_id())
    bea.forward(question.id, direct)
    [forwarded] = eventually("the forward", lambda: said(ana, direct))
    assert (forwarded.text, forwarded.first_sender_id) == ("which?", bea.user_id())
    with pytest.raises(tertulia.TertuliaError.Refused, match="custom"):
        ana.send_message(group, tertulia.MessageDraft(text="x", custom="[1]"))


def test_a_draft_survives_a_restart_and_reaches_the_other_device(phone, tmp_path):
    tablet = phone("py-fields-caro", tmp_path / "tablet.db")
    tablet.foreground()
    offline = phone("py-fields-caro")
    offline.network_changed(False)
    group = offline.create_group("Notas", [])
    offline.keep(group, tertulia.KeptChange(draft="d", archived=True))
    offline.keep(group, tertulia.KeptChange(draft="dear"))
    offline.close()

    again = phone("py-fields-caro")
    assert again.conversation(group).kept.draft == "dear"
    again.foreground()
    assert shown(tablet, group, lambda it: it.kept.draft == "dear").kept.archived


def test_a_scheduled_message_is_changed_or_cancelled_and_comes_back_as_one_of_ones_own(phone):
    dora = phone("py-fields-dora")
    dora.foreground()
    notes = dora.direct(dora.user_id())
    dora.send(notes, "first")
    eventually("a connection", lambda: said(dora, notes))
    now_ms = int(time.time() * 1000)
    never, _ = (dora.schedule(notes, tertulia.MessageDraft(text=it), now_ms + 3_600_000) for it in ("never", "soon"))
    dora.cancel_scheduled(notes, never)
    [waiting] = dora.scheduled(notes)
    dora.schedule(notes, waiting.draft, now_ms, waiting.temp_id)
    eventually("it to be sent", lambda: [it.text for it in said(dora, notes)] == ["first", "soon"])


def test_the_server_finds_messages_and_people(phone):
    eva = phone("py-fields-eva")
    eva.foreground()
    notes = eva.direct(eva.user_id())
    eva.send(notes, "buy saffron")
    eventually("it to be sent", lambda: any(it.seq for it in said(eva, notes)))
    [hit] = eventually("a hit", lambda: eva.search_messages("affr", notes).hits)
    assert [(it.text, it.found) for it in hit.excerpt] == [("buy ", False), ("saffron", True)]
    [user] = eventually("a user", lambda: eva.search_people("fields ev"))
    assert user.user_id == eva.user_id()


def test_a_message_a_user_and_a_conversation_are_reported(phone):
    gil, hal = phone("py-fields-gil"), phone("py-fields-hal")
    gil.foreground()
    hal.foreground()
    direct = gil.direct(hal.user_id())
    gil.send(direct, "buy now")
    eventually("it to arrive", lambda: said(hal, direct))
    [hit] = eventually("a hit", lambda: hal.search_messages("buy now").hits)
    spam = tertulia.ReportReason.SPAM
    ids = {
        hal.report_message(direct, hit.event_id, spam, "again"),
        hal.report_user(gil.user_id(), spam),
        hal.report_conversation(direct, spam),
    }
    assert len(ids) == 3
    with pytest.raises(tertulia.TertuliaError.Refused):
        gil.report_message(direct, hit.event_id, spam)


def test_a_client_lists_its_session_and_stays_offline_after_signing_out(phone):
    fay = phone("py-fields-fay")
    fay.foreground()
    notes = fay.direct(fay.user_id())
    fay.send(notes, "online")
    eventually("it to be sent", lambda: said(fay, notes))
    [own] = fay.sessions()
    assert (own.platform, own.version, own.connected, own.current) == ("python", "1.0", True, True)
    fay.sign_out_others()
    assert fay.sessions() == [own]
    fay.sign_out_everywhere()
    with pytest.raises(tertulia.TertuliaError.Offline):
        fay.sessions()
