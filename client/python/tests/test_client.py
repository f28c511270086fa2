"""The Python package against a real cluster."""

import pytest

import tertulia
from conftest import eventually, published_devices


def texts(client, conversation):
    return [message.text for message in client.messages(conversation) if message.kind == tertulia.MessageKind.MESSAGE]


def test_two_clients_chat_edit_and_react(phone):
    ana, bea = phone("py-ana"), phone("py-bea")
    changes = bea.changes()
    for client in (ana, bea):
        client.foreground()
    conversation = ana.direct(bea.user_id())
    assert conversation == bea.direct(ana.user_id())
    message = ana.send_to(bea.user_id(), "¿Qué tal?")
    eventually("the message", lambda: texts(bea, conversation) == ["¿Qué tal?"])
    kinds = set()
    while (change := changes.next(200)) is not None:
        kinds.add(type(change))
    event = tertulia.ChangeEvent
    assert {event.CONVERSATION, event.CONVERSATION_LIST, event.CONNECTION} <= kinds

    eventually("it to be delivered", lambda: ana.message(message).status == tertulia.MessageStatus.DELIVERED)
    shown = bea.messages(conversation)[0]
    assert bea.unread() == 1
    bea.see(conversation, shown.seq)
    assert bea.unread() == 0
    bea.react(shown.id, "👍")
    eventually("a reaction", lambda: [r.emoji for r in ana.message(message).reactions] == ["👍"])
    ana.edit(message, "¿Qué tal, Bea?")
    eventually("the edit", lambda: texts(bea, conversation) == ["¿Qué tal, Bea?"])
    assert [hit.message.text for hit in bea.search("que bea")] == ["¿Qué tal, Bea?"]
    eventually("it to be read", lambda: ana.message(message).status == tertulia.MessageStatus.READ)


def test_a_message_has_files_mentions_and_an_answer(phone):
    ana, bea = phone("py-gala"), phone("py-hugo")
    for client in (ana, bea):
        client.foreground()
    conversation = ana.direct(bea.user_id())
    ana.send_to(bea.user_id(), "a photo?")
    question = eventually("the question", lambda: bea.messages(conversation))[0]
    photo = tertulia.Attachment(key="cat", name="cat.jpg", content_type="image/jpeg", size_bytes=9, width=4, height=3)
    draft = tertulia.MessageDraft(reply_to=question.event_id, attachments=[photo], mentions=[ana.user_id()])
    bea.send_message(conversation, draft)
    answer = eventually("the answer", lambda: ana.messages(conversation)[1:])[0]
    assert (answer.text, answer.reply_to, answer.mentions) == (None, question.event_id, [ana.user_id()])
    assert answer.attachments == [photo]

    assert ana.set_profile(name="Gala").name == "Gala"
    ana.block(bea.user_id())
    eventually("the block", lambda: ana.blocked() == [bea.user_id()])


def test_what_is_said_offline_is_sent_later_also_by_another_start(phone, tmp_path):
    ana, bea = phone("py-caro"), phone("py-dani")
    group = ana.create_group("we", [bea.user_id()])
    for number in range(3):
        ana.send(group, str(number))
    assert ana.waiting() == 4
    ana.close()
    with pytest.raises(tertulia.TertuliaError.Closed):
        ana.send(group, "too late")

    again = phone("py-caro")
    assert texts(again, group) == ["0", "1", "2"]
    changes = again.changes()
    again.background(20_000)
    bea.foreground()
    eventually("all of it, in order", lambda: texts(bea, group) == ["0", "1", "2"])
    flushed = eventually(
        "to be told that all is sent",
        lambda: next((c for c in iter(lambda: changes.next(100), None) if isinstance(c, tertulia.ChangeEvent.FLUSHED)), None),
    )
    assert flushed.settled and again.waiting() == 0
    members = eventually("members", lambda: bea.members(group))
    role = tertulia.MemberRole
    assert {member.user_id: member.role for member in members} == {again.user_id(): role.OWNER, bea.user_id(): role.MEMBER}
    again.foreground()
    again.set_role(group, bea.user_id(), role.ADMIN)
    eventually("the role", lambda: all(member.role != role.MEMBER for member in bea.members(group)))


def test_what_is_encrypted_is_read_by_both_and_numbers_are_compared(phone, tmp_path):
    ana, bea = phone("py-eva"), phone("py-fito")
    for client in (ana, bea):
        client.foreground()
    # A client that looks too soon remembers for minutes that there are none.
    eventually("bea's keys to be published", lambda: published_devices("py-fito"))
    eventually("bea's device", lambda: ana.key_devices(bea.user_id()))
    conversation = ana.set_encrypted_with(bea.user_id(), True)
    ana.send_to(bea.user_id(), "solo para ti")
    eventually("the message", lambda: texts(bea, conversation) == ["solo para ti"])

    assert ana.verification(bea.user_id()) == tertulia.Verification.UNVERIFIED
    with pytest.raises(tertulia.TertuliaError.Refused, match="mismatch"):
        ana.verify(bea.user_id(), "1" * 60)
    ana.verify(bea.user_id(), bea.safety_number(ana.user_id()))
    assert ana.verification(bea.user_id()) == tertulia.Verification.VERIFIED
    ana.unverify(bea.user_id())
    assert ana.verification(bea.user_id()) == tertulia.Verification.UNVERIFIED

    assert not bea.has_backup() and bea.not_in_backup() is None
    recovery_key = bea.create_backup()
    eventually("its keys to be there", lambda: bea.has_backup() and bea.not_in_backup() == 0)
    tablet = phone("py-fito", tmp_path / "tablet.db")
    tablet.foreground()
    eventually("the list", lambda: texts(tablet, conversation))
    assert eventually("keys", lambda: tablet.restore_backup(recovery_key)) >= 1
    eventually("what was said before it came", lambda: texts(tablet, conversation) == ["solo para ti"])


def test_who_has_lost_the_key_keeps_the_messages_and_is_another_device(phone, tmp_path):
    ana = phone("py-iris")
    ana.send_to(ana.user_id(), "kept")
    ana.close()
    (tmp_path / "py-iris.db.key").unlink()
    with pytest.raises(tertulia.TertuliaError.KeysLost):
        phone("py-iris")
    tertulia.forget_keys(str(tmp_path / "py-iris.db"), ana.user_id())
    again = phone("py-iris")
    assert texts(again, again.direct(again.user_id())) == ["kept"]
    assert again.waiting() == 1


def test_errors_are_exceptions_with_a_reason(phone):
    ana = phone("py-ana")
    with pytest.raises(tertulia.TertuliaError.NotHere):
        ana.send("nonsense", "hola")
    with pytest.raises(tertulia.TertuliaError.Refused) as refused:
        ana.send_to(ana.user_id(), "")
    assert refused.value.code == "bad_request"
    with pytest.raises(tertulia.TertuliaError.Offline):
        ana.members(ana.direct(ana.user_id()))
    with pytest.raises(tertulia.TertuliaError.NotHere, match="certificate"):
        phone("py-nadie", trusted_pem="no certificate")
