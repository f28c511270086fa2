//! The bodies of events, and their stored form.

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use tertulia_shard_map::{MessageNo, Seq, UserId};

use crate::{
    MessageBody, Open, Role,
    encoding::{BodyError, decode, encode},
    notify::Notify,
    settings::ConversationSettings,
};

/// An added or removed reaction.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReactionBody {
    #[serde(rename = "x")]
    pub emoji: String,
    #[serde(rename = "o")]
    pub change: ReactionChange,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum ReactionChange {
    Add,
    Remove,
}

/// A change of a group: of its name, of some members, or of its settings.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupBody {
    #[serde(rename = "n", default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    #[serde(rename = "u", default, skip_serializing_if = "Vec::is_empty")]
    pub members: Vec<GroupMember>,
    /// With this event the group has become larger than `fanout_limit`, for good.
    #[serde(rename = "l", default, skip_serializing_if = "std::ops::Not::not")]
    pub became_large: bool,
    /// For an update, and a creation with settings: all settings. `changed` names those that changed.
    #[serde(rename = "s", default, skip_serializing_if = "Open::is_empty")]
    pub settings: Open<ConversationSettings>,
    #[serde(rename = "c", default, skip_serializing_if = "Vec::is_empty")]
    pub changed: Vec<String>,
    /// For joining members: the last update before this event.
    #[serde(rename = "q", default, skip_serializing_if = "Option::is_none")]
    pub settings_seq: Option<Seq>,
    /// Set if a merge of two accounts has made this change.
    #[serde(rename = "m", default, skip_serializing_if = "Option::is_none")]
    pub replacement: Option<Replacement>,
    /// For joining members who may read the past: their first event.
    #[serde(rename = "f", default, skip_serializing_if = "Option::is_none")]
    pub first_seq: Option<Seq>,
    /// With this `Left` the conversation is deleted, and all memberships end.
    #[serde(rename = "d", default, skip_serializing_if = "std::ops::Not::not")]
    pub deleted: bool,
    /// The group's setting `notify`, for members' inbox rows: in an update that changes it, and for joining members unless it is unset.
    #[serde(rename = "o", default, skip_serializing_if = "Option::is_none")]
    pub notify: Option<Notify>,
    /// From this index on, the joining members exceed [`GROUP_LISTENERS_MAX`](crate::limits::GROUP_LISTENERS_MAX).
    #[serde(rename = "x", default, skip_serializing_if = "Option::is_none")]
    pub over_limit_from: Option<usize>,
}

/// Records that the user `into` takes the place of `from` in a conversation. The positions apply to `into` from now on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Replacement {
    #[serde(rename = "f")]
    pub from: UserId,
    #[serde(rename = "i")]
    pub into: UserId,
    #[serde(rename = "j")]
    pub joined_seq: Seq,
    #[serde(rename = "r")]
    pub read_seq: Seq,
    #[serde(rename = "n")]
    pub read_message_no: MessageNo,
    /// The other members' highest watermarks, where `from` could see them.
    #[serde(rename = "d", default, skip_serializing_if = "crate::content::is_default")]
    pub others_delivered_seq: Seq,
    #[serde(rename = "o", default, skip_serializing_if = "crate::content::is_default")]
    pub others_read_seq: Seq,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupMember {
    #[serde(rename = "u")]
    pub user: UserId,
    #[serde(rename = "r")]
    pub role: Role,
}

pub fn encode_message(body: &MessageBody) -> Bytes {
    encode(body, 16 + body.content.as_ref().map_or(0, String::len))
}

pub fn decode_message(bytes: &[u8]) -> Result<MessageBody, BodyError> {
    decode(bytes)
}

/// The encoded message without its hints: `placeholders`, `media`, `link` and `markdown`. `None` if it has none.
pub fn without_hints(bytes: &[u8]) -> Option<Bytes> {
    // Skip decoding unless the bytes contain one of these fields' MessagePack keys, which few bodies do.
    if !bytes.windows(2).any(|pair| matches!(pair, [0xa1, b'p' | b'v' | b'u' | b'w'])) {
        return None;
    }
    let mut body = decode_message(bytes).ok().filter(MessageBody::has_hints)?;
    body.attachments.iter_mut().for_each(|file| file.placeholder = None);
    (body.media, body.link, body.markdown) = (Vec::new(), None, false);
    Some(encode_message(&body))
}

/// Whether an encoded message has ciphertext.
pub fn has_ciphertext(bytes: &[u8]) -> bool {
    // Skip decoding unless the bytes contain the ciphertext's MessagePack key, which few plain bodies do.
    bytes.windows(2).any(|pair| matches!(pair, [0xa1, b'e']))
        && decode_message(bytes).is_ok_and(|body| body.encrypted.is_some())
}

/// The files of an encoded message, if it is forwarded.
pub fn forwarded_files(bytes: &[u8]) -> Vec<crate::Attachment> {
    // Skip decoding unless the bytes contain the MessagePack key of `forwarded_from`, which few other bodies do.
    let body = bytes.windows(2).any(|pair| matches!(pair, [0xa1, b'f'])).then(|| decode_message(bytes).ok()).flatten();
    body.filter(|it| it.forwarded_from.is_some()).map(|it| it.attachments).unwrap_or_default()
}

/// The files of an encoded message.
pub fn attached_files(bytes: &[u8]) -> Vec<crate::Attachment> {
    // Skip decoding unless the bytes contain the MessagePack key of an attachment's `key`.
    let body = bytes.windows(2).any(|pair| matches!(pair, [0xa1, b'k'])).then(|| decode_message(bytes).ok()).flatten();
    body.map(|it| it.attachments).unwrap_or_default()
}

pub fn encode_reaction(body: &ReactionBody) -> Bytes {
    encode(body, 16 + body.emoji.len())
}

pub fn decode_reaction(bytes: &[u8]) -> Result<ReactionBody, BodyError> {
    decode(bytes)
}

pub fn encode_group(body: &GroupBody) -> Bytes {
    encode(body, 32 + 24 * body.members.len())
}

pub fn decode_group(bytes: &[u8]) -> Result<GroupBody, BodyError> {
    decode(bytes)
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use tertulia_shard_map::EventId;

    use super::*;
    use crate::{Attachment, Encrypted};

    /// Stores hold these bytes and hashes of them, so the encoding must never change.
    fn is_stored_as(body: &MessageBody, golden: &[u8]) {
        assert_eq!(encode_message(body).escape_ascii().to_string(), golden.escape_ascii().to_string());
        assert_eq!(decode_message(golden).unwrap(), *body);
    }

    #[test]
    fn plain_reply_and_encrypted_bodies_match_their_golden_bytes() {
        let plain = MessageBody { content: Some("¿Qué?".to_owned()), ..MessageBody::default() };
        is_stored_as(&plain, b"\x01\x81\xa1c\xa7\xc2\xbfQu\xc3\xa9?");

        let reply = MessageBody { reply_to: Some(EventId::from_u128(0x0102)), ..plain };
        is_stored_as(&reply, b"\x01\x82\xa1c\xa7\xc2\xbfQu\xc3\xa9?\xa1r\xc4\x10\0\0\0\0\0\0\0\0\0\0\0\0\0\0\x01\x02");

        let encrypted = Encrypted {
            ciphertext: "c2VjcmV0".to_owned(),
            nonce: "bm9uY2U=".to_owned(),
            tag: "dGFn".to_owned(),
            key_version: "k1".to_owned(),
            algorithm: "aes-256-gcm".to_owned(),
        };
        let encrypted = MessageBody { encrypted: Some(encrypted), ..MessageBody::default() };
        is_stored_as(
            &encrypted,
            b"\x01\x81\xa1e\x85\xa1c\xa8c2VjcmV0\xa1n\xa8bm9uY2U=\xa1t\xa4dGFn\xa1k\xa2k1\xa1a\xabaes-256-gcm",
        );
    }

    #[test]
    fn attachments_mentions_reactions_and_group_changes_match_their_golden_bytes() {
        let attachment = Attachment {
            key: "k".into(),
            name: "n".into(),
            content_type: "t/t".into(),
            size_bytes: 9,
            width: Some(4),
            height: None,
            duration_ms: None,
            receipt: None,
            placeholder: None,
        };
        let user = UserId::from_u128(3);
        let body = MessageBody { attachments: vec![attachment], mentions: vec![user], ..MessageBody::default() };
        is_stored_as(
            &body,
            b"\x01\x82\xa1a\x91\x85\xa1k\xa1k\xa1n\xa1n\xa1t\xa3t/t\xa1b\x09\xa1w\x04\xa1m\x91\xc4\x10\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\x03",
        );

        let reaction = ReactionBody { emoji: "!".into(), change: ReactionChange::Remove };
        let golden = b"\x01\x82\xa1x\xa1!\xa1o\xa6remove";
        assert_eq!(encode_reaction(&reaction).escape_ascii().to_string(), golden.escape_ascii().to_string());
        assert_eq!(decode_reaction(golden).unwrap(), reaction);

        let members = vec![GroupMember { user, role: Role::Owner }];
        let group = GroupBody { name: Some("us".into()), members, became_large: true, ..GroupBody::default() };
        let golden =
            b"\x01\x83\xa1n\xa2us\xa1u\x91\x82\xa1u\xc4\x10\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\x03\xa1r\x02\xa1l\xc3";
        assert_eq!(encode_group(&group).escape_ascii().to_string(), golden.escape_ascii().to_string());
        assert_eq!(decode_group(golden).unwrap(), group);
    }

    #[test]
    fn a_body_of_another_format_or_of_none_is_refused() {
        assert_matches!(decode_message(b""), Err(BodyError::Empty));
        assert_matches!(decode_message(b"\x02\x81\xa1c\xa2hi"), Err(BodyError::UnknownFormat(2)));
        assert_matches!(decode_message(b"\x01"), Err(BodyError::Malformed(_)));
        assert_matches!(decode_message(b"\x01\x81\xa1c\xa2h"), Err(BodyError::Malformed(_)));
    }

    #[test]
    fn deleted_first_seq_and_purged_group_bodies_match_their_golden_bytes() {
        let body = GroupBody { first_seq: Some(Seq::new(1)), deleted: true, ..GroupBody::default() };
        assert_eq!(&encode_group(&body)[..], b"\x01\x82\xa1f\x01\xa1d\xc3");
        assert_eq!(decode_group(b"\x01\x80").unwrap(), GroupBody::default());
    }

    #[test]
    fn a_member_replacement_matches_its_golden_bytes() {
        let (from, into) = (UserId::from_bytes([b'f'; 16]), UserId::from_bytes([b'i'; 16]));
        let (joined_seq, read_seq, read_message_no) = (Seq::new(2), Seq::new(9), MessageNo::new(7));
        let (others_delivered_seq, others_read_seq) = (Seq::ZERO, Seq::ZERO);
        let replacement = Some(Replacement {
            from,
            into,
            joined_seq,
            read_seq,
            read_message_no,
            others_delivered_seq,
            others_read_seq,
        });
        let body = GroupBody { replacement, ..GroupBody::default() };
        let golden =
            b"\x01\x81\xa1m\x85\xa1f\xc4\x10ffffffffffffffff\xa1i\xc4\x10iiiiiiiiiiiiiiii\xa1j\x02\xa1r\x09\xa1n\x07";
        assert_eq!(encode_group(&body).escape_ascii().to_string(), golden.escape_ascii().to_string());
        assert_eq!(decode_group(golden).unwrap(), body);
    }

    #[test]
    fn a_body_with_fields_of_a_later_release_can_be_read() {
        let with_more = b"\x01\x82\xa1c\xa2hi\xa1z\x82\xa1a\x01\xa1b\x90";
        assert_eq!(decode_message(with_more).unwrap().content.as_deref(), Some("hi"));
    }
}
