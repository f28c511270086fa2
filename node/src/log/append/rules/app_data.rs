//! Protects what the back end has set on a message, `app_data` and `locked`: every edit replaces the whole stored body.

use bytes::Bytes;
use tertulia_shard_map::UserId;
use tertulia_wire::{
    Custom, MessageBody,
    cluster::{Append, Authority, Refusal},
    decode_message, encode_message,
};

pub fn is_locked(append: &Append, body: &[u8]) -> bool {
    append.authority == Authority::App && decode_message(body).is_ok_and(|it| it.locked)
}

/// Refuses a user's edit or deletion of a message that the back end has locked.
pub fn require_unlocked(current: &[u8], append: &Append) -> Result<(), Refusal> {
    if append.authority == Authority::Member && decode_message(current).is_ok_and(|it| it.locked) {
        return Err(Refusal::NotAllowed("the app has locked the message".into()));
    }
    Ok(())
}

/// The body to store for an edit. It keeps the message's lock, and its `app_data` unless the edit sets its own.
pub fn edited(current: &[u8], append: &Append, edit: &Bytes) -> Result<Bytes, Refusal> {
    require_unlocked(current, append)?;
    let current = decode_message(current).ok().filter(|it| it.locked || it.app_data.is_some());
    let Some((current, body)) = current.and_then(|it| Some((it, decode_message(edit).ok()?))) else {
        return Ok(edit.clone());
    };
    // The back end could no longer change the data.
    if current.app_data.is_some() && body.app_data.is_none() && current.encrypted.is_none() && body.encrypted.is_some()
    {
        return Err(Refusal::NotAllowed("a message with `app_data` cannot become encrypted".into()));
    }
    let (app_data, locked) = (body.app_data.or(current.app_data), body.locked || current.locked);
    Ok(encode_message(&MessageBody { app_data, locked, ..body }))
}

/// The body of an edit by the app that changes only `app_data` in a message of `sender`.
pub fn replaced(current: &[u8], sender: UserId, app_data: &Custom) -> Result<Bytes, Refusal> {
    // The body is empty if the message expired after it was first looked up.
    let mut body = decode_message(current).map_err(|_| Refusal::NotFound)?;
    // Recipients would reject the ciphertext as forged if it were copied into another event.
    if body.encrypted.is_some() {
        return Err(Refusal::NotAllowed("the `app_data` of an encrypted message cannot be changed".into()));
    }
    body.app_data = Some(app_data.clone());
    body.prove_files_of(sender);
    Ok(encode_message(&body))
}
