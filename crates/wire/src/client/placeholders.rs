//! Placeholders: the blurred previews that clients show while an image loads.
//!
//! A placeholder is stored with its attachment, but travels in a list beside `attachments`, because Rust clients
//! cannot decode an attachment that has an unknown field.

use super::ErrorReply;
use crate::{
    MessageBody,
    checks::{bad, check_bytes},
    limits::{ATTACHMENTS_MAX, PLACEHOLDER_BYTES},
};

/// One entry for each attachment, or none at all if no attachment has a placeholder.
pub(super) fn listed(body: &MessageBody) -> Vec<Option<String>> {
    if !body.has_placeholders() {
        return Vec::new();
    }
    body.attachments.iter().map(|file| file.placeholder.clone()).collect()
}

/// Checks the placeholders and gives each to its attachment. An encrypted message keeps none: they would show its images.
pub(super) fn assign(body: &mut MessageBody, placeholders: Vec<Option<String>>) -> Result<(), ErrorReply> {
    let count = placeholders.len();
    if count > ATTACHMENTS_MAX {
        return Err(bad(format!("`data.placeholders`: {count} entries, at most {ATTACHMENTS_MAX} are allowed")));
    }
    for placeholder in placeholders.iter().flatten() {
        check_bytes("placeholders", placeholder, PLACEHOLDER_BYTES)?;
        if !placeholder.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+/=".contains(&byte)) {
            return Err(bad("`data.placeholders`: expected a ThumbHash in standard base64"));
        }
    }
    if body.encrypted.is_none() {
        body.attachments.iter_mut().zip(placeholders).for_each(|(file, placeholder)| file.placeholder = placeholder);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};
    use tertulia_shard_map::Level;

    use super::*;
    use crate::{client::SendMessage, encode_message, level::OLDEST, without_hints};

    fn message(placeholders: Value) -> SendMessage {
        let file = json!({ "key": "k", "name": "¡p", "content_type": "t/t", "size_bytes": 9 });
        let to = "01JBBBBBBBBBBBBBBBBBBBBBBB";
        let message = json!({ "to": to, "temp_id": "t", "attachments": [file, file], "placeholders": placeholders });
        serde_json::from_value(message).unwrap()
    }

    #[test]
    fn a_placeholder_is_stored_with_its_file_and_listed_beside_it() {
        let [with, bare] =
            [json!([null, "a+/=", "more"]), json!([null])].map(|it| message(it).validate().unwrap().body);
        assert_eq!((with.level(), bare.level()), (OLDEST, Level::ZERO));
        assert_eq!((listed(&with), listed(&bare)), (vec![None, Some("a+/=".to_owned())], vec![]));
        let (with, bare) = (encode_message(&with), encode_message(&bare));
        assert!(with.ends_with(b"\xa1b\x09\xa1p\xa4a+/="));
        assert_eq!(without_hints(&bare), None, "though the name has the bytes of the key");
        assert_eq!(without_hints(&with), Some(bare));
    }

    #[test]
    fn placeholders_must_be_short_base64_and_limited_in_number() {
        for wrong in [json!([""]), json!(["a".repeat(65)]), json!(["data:image/png,"]), json!(vec!["a"; 11])] {
            assert!(message(wrong).validate().unwrap_err().message.starts_with("`data.placeholders`"));
        }
    }

    #[test]
    fn an_encrypted_message_keeps_no_placeholders() {
        let with = message(json!(["abcd"]));
        let [ciphertext, nonce, tag, key_version, algorithm] = ["e"; 5].map(|it| Some(it.to_owned()));
        let encrypted = SendMessage { ciphertext, nonce, tag, key_version, algorithm, ..with };
        assert!(!encrypted.validate().unwrap().body.has_placeholders());
    }
}
