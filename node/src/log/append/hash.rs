//! Hashes a payload to recognise retries, and detects content that a store cannot hold.

use bytes::Bytes;
use tertulia_shard_map::{DirectPair, is_reserved_group_id, own_group_id};
use tertulia_wire::{
    EventKind,
    cluster::{Action, Append, Authority, Refusal},
    limits::{GROUP_CHANGE_USERS_MAX, TEMP_ID_BYTES},
    without_hints,
};
use xxhash_rust::xxh3::Xxh3;

/// The hash that distinguishes a retry from a reused `temp_id`. It is stored with the event, so it must never change.
pub fn payload_hash(append: &Append) -> i64 {
    let mut hash = Xxh3::new();
    let as_written = bare_body(append).or_else(|| append.written().cloned()).map(|body| match append.action {
        Action::Edit { message, .. } => Action::Edit { message, body },
        _ => Action::Message { body },
    });
    let action = as_written.as_ref().unwrap_or(&append.action);
    hash.update(&[u8::from(action.kind())]);
    action.payload(|piece| hash.update(piece));
    if let Some(thread) = append.thread() {
        hash.update(&thread.to_bytes());
    }
    if let Some(settings) = append.facts.get().and_then(|facts| facts.settings.bytes()) {
        hash.update(settings);
    }
    if append.is_silent() {
        hash.update(b"silent");
    }
    if append.locks_ban() {
        hash.update(b"locked");
    }
    hash.digest() as i64
}

/// A message's body without [hints](without_hints), if it has any. The stored hashes leave them out.
pub fn bare_body(append: &Append) -> Option<Bytes> {
    match &append.action {
        // A message with hints always has `facts`, so others need no decoding.
        Action::Message { body } | Action::Edit { body, .. } if append.facts.get().is_some() => {
            without_hints(append.written().unwrap_or(body))
        }
        _ => None,
    }
}

/// Refuses a command that is malformed or that the store cannot hold, before it can fail a whole batch.
pub fn check(append: &Append) -> Result<(), Refusal> {
    let invalid = |what: &str| Err(Refusal::Invalid(what.to_owned()));
    if append.temp_id.is_empty() || append.temp_id.len() > TEMP_ID_BYTES {
        return invalid("temp_id must have 1 to 64 bytes");
    }
    if append.temp_id.contains('\0') {
        return invalid("temp_id must not contain a NUL character");
    }
    if let Some(peer) = append.direct_peer {
        if append.action.kind() != EventKind::Message {
            return invalid("a direct conversation must start with a message");
        }
        if DirectPair::new(append.sender, peer).conversation_id() != append.conversation {
            return invalid("the id does not match the direct conversation of these two users");
        }
    }
    match &append.action {
        Action::Create { .. } if append.conversation.is_direct() => {
            invalid("a group cannot use a direct conversation's id")
        }
        Action::Create { .. }
            if append.authority == Authority::Member
                && is_reserved_group_id(append.conversation)
                && append.conversation != own_group_id(append.sender, &append.temp_id) =>
        {
            invalid("this id is reserved; choose a new ULID, or leave it out")
        }
        Action::Create { name, .. } | Action::Rename { name } if name.contains('\0') => {
            invalid("a name must not contain a NUL character")
        }
        Action::React { emoji, .. } if emoji.contains('\0') => invalid("an emoji must not contain a NUL character"),
        action if action.users().len() > GROUP_CHANGE_USERS_MAX => {
            invalid(&format!("expected at most {GROUP_CHANGE_USERS_MAX} users, got {}", action.users().len()))
        }
        Action::Add { users } | Action::Remove { users } | Action::Ban { users } | Action::Unban { users }
            if users.is_empty() =>
        {
            invalid("expected at least one user")
        }
        Action::HandOver(it) if it.from == it.into || append.authority != Authority::App => {
            invalid("only the app can merge users, and the two users must differ")
        }
        Action::SetAppData { .. } if append.authority != Authority::App => invalid("only the app can set `app_data`"),
        Action::OpenDirect(it)
            if append.authority != Authority::App || !it.pair.owns(append.conversation, it.key.as_deref()) =>
        {
            invalid("only the app can open a direct conversation, under the id of its users and key")
        }
        Action::OpenDirect(it) => it.validate().map_err(|error| Refusal::Invalid(error.message)),
        Action::Update(change) => change.value().validate().map_err(|error| Refusal::Invalid(error.message)),
        _ => Ok(()),
    }
}
