//! Combines a message's content with its `app_data`, because every edit replaces the whole stored body.

use bytes::Bytes;
use tertulia_shard_map::UserId;
use tertulia_wire::{Custom, MessageBody, cluster::Refusal, decode_message, encode_message};

/// The body to store for an edit. It keeps the message's current `app_data` unless the edit sets its own.
pub(super) fn kept(current: &[u8], edit: &Bytes) -> Bytes {
    let Some(app_data) = decode_message(current).ok().and_then(|it| it.app_data) else { return edit.clone() };
    match decode_message(edit) {
        Ok(body) if body.app_data.is_none() => encode_message(&MessageBody { app_data: Some(app_data), ..body }),
        _ => edit.clone(),
    }
}

/// The body of an edit by the app that changes only `app_data` in a message of `sender`.
pub(super) fn replaced(current: &[u8], sender: UserId, app_data: &Custom) -> Result<Bytes, Refusal> {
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
