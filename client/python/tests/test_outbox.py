"""Files in the outbox and the push registration, against a real cluster that has no bucket."""

from pathlib import Path

import tertulia
from conftest import eventually, login

LOCATED = Path(__file__).parents[2] / "vectors/located"


def test_a_queued_file_and_a_push_registration_survive_a_restart(phone):
    ana = phone("files-ana")
    direct = ana.direct(login("files-bea")["user"]["user_id"])
    photo = tertulia.NewFile(name="gato.jpg", content_type="image/jpeg", data=b"pixels", placeholder="ab+/")
    mistake, message = (ana.queue_files(direct, tertulia.MessageDraft(), [photo]) for _ in range(2))
    assert ana.withdraw(ana.order_of(mistake))
    ana.register_device(tertulia.DeviceRegistration(platform=tertulia.DevicePlatform.IOS, token="t", app_version="1"))
    ana.close()

    ana = phone("files-ana")
    assert ana.uploads(message) == [tertulia.Upload(index=0, size_bytes=6, sent_bytes=0)]
    assert ana.push_status() == tertulia.PushStatus.PENDING()
    ana.foreground()
    eventually("a refusal", lambda: ana.message(message).status == tertulia.MessageStatus.FAILED)
    assert ana.message(message).error == "attachments are not enabled on this cluster"
    assert (ana.download(message, 0), ana.placeholder(message, 0)) == (b"pixels", "ab+/")
    eventually("the registration", lambda: ana.push_status() == tertulia.PushStatus.REGISTERED())


def test_a_photo_loses_its_coordinates_unless_it_keeps_its_location(phone):
    ana = phone("located-ana")
    direct = ana.direct(login("located-bea")["user"]["user_id"])
    photo = (LOCATED / "photo.jpg").read_bytes()
    files = [
        tertulia.NewFile(name="a.jpg", content_type="image/jpeg", data=photo),
        tertulia.NewFile(name="b.jpg", content_type="image/jpeg", data=photo, keep_location=True),
    ]
    message = ana.queue_files(direct, tertulia.MessageDraft(), files)
    assert [ana.download(message, index) for index in (0, 1)] == [(LOCATED / "erased/photo.jpg").read_bytes(), photo]
