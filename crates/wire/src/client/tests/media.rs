//! Voice messages, thumbnails and link cards.

use serde_json::{Value, json};

use crate::{MessageBody, client::SendMessage, encode_message, level::OLDEST, without_hints};

/// A message with two files, and these fields.
fn message(mut fields: Value) -> SendMessage {
    let file = |name| json!({ "key": "k", "name": name, "content_type": "t/t", "size_bytes": 9 });
    fields["attachments"] = json!([file("first"), file("second")]);
    (fields["to"], fields["temp_id"]) = ("01JBBBBBBBBBBBBBBBBBBBBBBB".into(), "t".into());
    serde_json::from_value(fields).unwrap()
}

fn body(fields: Value) -> MessageBody {
    message(fields).validate().unwrap().body
}

#[test]
fn media_and_link_previews_keep_their_stored_format() {
    let link = json!({ "url": "Http://a", "title": "t", "picture": 1 });
    let stored = encode_message(&body(json!({ "app_data": {}, "media": [{ "waveform": "AP8=" }], "link": link })));
    let golden =
        b"\xa1d\xa2{}\xa1v\x92\x81\xa8waveform\xa4AP8=\xc0\xa1u\x83\xa3url\xa8Http://a\xa5title\xa1t\xa7picture\x01";
    assert!(stored.ends_with(golden), "{}", stored.escape_ascii());
    assert_eq!(body(json!({ "media": [null, {}, null] })), body(json!({})));
}

#[test]
fn an_invalid_media_or_link_field_is_rejected_by_name() {
    let link = |url: &str, title: &str| json!({ "link": { "url": url, "title": title } });
    for (fields, field) in [
        (json!({ "media": [null, null, { "waveform": "AA" }] }), "media"),
        (json!({ "media": [{ "waveform": "" }] }), "media.waveform"),
        (json!({ "media": [{ "waveform": "A".repeat(88) }] }), "media.waveform"),
        (json!({ "media": [{ "thumbnail_of": 2 }] }), "media.thumbnail_of"),
        (json!({ "media": [{ "thumbnail_of": 0 }] }), "media.thumbnail_of"),
        (json!({ "media": [{ "thumbnail_of": 1 }, { "thumbnail_of": 0 }] }), "media.thumbnail_of"),
        (link("javascript://a", "t"), "link.url"),
        (link("https://", "t"), "link.url"),
        (link("https://a b", "t"), "link.url"),
        (link("https://a", " "), "link.title"),
        (json!({ "link": { "url": "https://a", "title": "t", "picture": 2 } }), "link.picture"),
    ] {
        let error = message(fields).validate().unwrap_err().message;
        assert!(error.starts_with(&format!("`data.{field}`")), "{error}");
    }
    let [ciphertext, nonce, tag, key_version, algorithm] = ["e"; 5].map(|it| Some(it.to_owned()));
    let encrypted = SendMessage { ciphertext, nonce, tag, key_version, algorithm, ..message(link("https://a", "t")) };
    assert!(encrypted.validate().unwrap_err().message.contains("not allowed with `ciphertext`"));
}

#[test]
fn media_and_link_hints_are_left_out_when_a_retry_is_compared() {
    for fields in [
        json!({ "media": [{ "thumbnail_of": 1 }] }),
        json!({ "link": { "url": "https://a", "title": "t", "picture": 0 } }),
    ] {
        let rich = body(fields);
        assert_eq!(rich.level(), OLDEST, "so that its append has facts");
        assert_eq!(without_hints(&encode_message(&rich)), Some(encode_message(&body(json!({})))));
        assert_eq!(Vec::from_iter(rich.main_attachments().map(|file| file.name.as_str())), ["second"]);
    }
}
