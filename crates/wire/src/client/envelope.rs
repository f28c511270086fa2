//! Cuts a frame into its envelopes and an envelope into `id`, `type`, `trace` and payload, without looking into the
//! payload.
//!
//! Both formats do it without recursion and without trusting a declared length, so that no frame can exhaust the stack
//! or the memory. The parts borrow from the frame.

use std::borrow::Cow;

use serde::Deserialize;
use serde_json::value::RawValue;
use smallvec::SmallVec;

use super::{CommandId, Format, FrameError};
use crate::{
    Trace,
    limits::CLIENT_FRAME_ENVELOPES,
    msgpack::token::{Token, TokenError, take_token, take_value},
};

/// One envelope, its payloads still encoded.
pub(super) struct Envelope<'a> {
    pub id: Option<CommandId>,
    /// An invalid trace id is ignored, as are unknown fields.
    pub trace: Option<Trace>,
    /// Any value other than `true` is ignored.
    pub no_reply: bool,
    pub kind: Cow<'a, str>,
    pub data: Option<&'a [u8]>,
    pub error: Option<&'a [u8]>,
}

type Envelopes<'a> = SmallVec<Envelope<'a>, 1>;

/// The envelopes of a frame: one, or the items of a list.
pub(super) fn split(format: Format, frame: &[u8]) -> Result<Envelopes<'_>, FrameError> {
    match format {
        Format::Json => split_json(frame),
        Format::MessagePack => split_message_pack(frame),
    }
}

/// Whether an encoded value is a map. A payload must be one, although serde would also accept a list for a struct.
pub(super) fn is_map(format: Format, value: &[u8]) -> bool {
    match format {
        Format::Json => value.first() == Some(&b'{'),
        Format::MessagePack => matches!(value.first(), Some(0x80..=0x8f | 0xde | 0xdf)),
    }
}

#[derive(Deserialize)]
struct JsonEnvelope<'a> {
    #[serde(default)]
    id: Option<CommandId>,
    #[serde(borrow, default)]
    trace: Option<&'a RawValue>,
    #[serde(borrow, default)]
    no_reply: Option<&'a RawValue>,
    #[serde(borrow, rename = "type")]
    kind: Cow<'a, str>,
    #[serde(borrow, default)]
    data: Option<&'a RawValue>,
    #[serde(borrow, default)]
    error: Option<&'a RawValue>,
}

fn split_json(frame: &[u8]) -> Result<Envelopes<'_>, FrameError> {
    let text = std::str::from_utf8(frame).map_err(|_| FrameError::Malformed("not UTF-8".into()))?;
    if !text.trim_ascii_start().starts_with('[') {
        return Ok([json_envelope(text)?].into());
    }
    let items: Vec<&RawValue> = serde_json::from_str(text).map_err(FrameError::malformed)?;
    check_count(items.len() as u64)?;
    items.into_iter().map(|item| json_envelope(item.get())).collect()
}

fn json_envelope(text: &str) -> Result<Envelope<'_>, FrameError> {
    if !is_map(Format::Json, text.trim_ascii_start().as_bytes()) {
        return Err(FrameError::NotAnEnvelope("expected a map"));
    }
    let envelope: JsonEnvelope<'_> = serde_json::from_str(text).map_err(FrameError::malformed)?;
    let (data, error) = (envelope.data.map(RawValue::get), envelope.error.map(RawValue::get));
    // A valid trace id has no JSON escapes, so stripping the quotes is enough.
    let text = |value: &'_ RawValue| value.get().strip_circumfix('"', '"')?.parse().ok();
    Ok(Envelope {
        id: envelope.id,
        trace: envelope.trace.and_then(text),
        no_reply: envelope.no_reply.is_some_and(|value| value.get() == "true"),
        kind: envelope.kind,
        data: data.map(str::as_bytes),
        error: error.map(str::as_bytes),
    })
}

fn split_message_pack(frame: &[u8]) -> Result<Envelopes<'_>, FrameError> {
    let mut rest = frame;
    let count = match take_token(&mut rest)? {
        Token::Array(count) => {
            check_count(count.into())?;
            count
        }
        Token::Map(_) => {
            rest = frame;
            1
        }
        _ => return Err(FrameError::NotAnEnvelope("expected a map or a list of maps")),
    };
    let envelopes = (0..count).map(|_| message_pack_envelope(&mut rest)).collect::<Result<_, _>>()?;
    if rest.is_empty() { Ok(envelopes) } else { Err(FrameError::TrailingBytes) }
}

fn message_pack_envelope<'a>(rest: &mut &'a [u8]) -> Result<Envelope<'a>, FrameError> {
    let Token::Map(entries) = take_token(rest)? else {
        return Err(FrameError::NotAnEnvelope("expected a map"));
    };
    let [mut id, mut trace, mut no_reply, mut kind, mut data, mut error] = [None; 6];
    for _ in 0..entries {
        let key = take_value(rest)?;
        let value = take_value(rest)?;
        let part = match text_of(key) {
            Some("id") => &mut id,
            Some("trace") => &mut trace,
            Some("no_reply") => &mut no_reply,
            Some("type") => &mut kind,
            Some("data") => &mut data,
            Some("error") => &mut error,
            Some(_) => continue,
            None => return Err(FrameError::NotAnEnvelope("every key must be a string")),
        };
        if part.replace(value).is_some() {
            return Err(FrameError::NotAnEnvelope("a field occurs twice"));
        }
    }
    let id = match id.filter(|value| !is_nil(value)) {
        None => None,
        Some(mut value) => {
            let number = rmp::decode::read_int(&mut value);
            Some(number.map_err(|_| FrameError::NotAnEnvelope("`id` must be an unsigned integer"))?)
        }
    };
    let kind = kind.and_then(text_of).ok_or(FrameError::NotAnEnvelope("`type` is required and must be a string"))?;
    let present = |value: Option<&'a [u8]>| value.filter(|value| !is_nil(value));
    let trace = trace.and_then(text_of).and_then(|text| text.parse().ok());
    let no_reply = no_reply.is_some_and(|value| value == [rmp::Marker::True.to_u8()]);
    Ok(Envelope { id, trace, no_reply, kind: kind.into(), data: present(data), error: present(error) })
}

fn check_count(count: u64) -> Result<(), FrameError> {
    match count {
        0 => Err(FrameError::NotAnEnvelope("the list is empty")),
        count if count > CLIENT_FRAME_ENVELOPES as u64 => Err(FrameError::TooManyEnvelopes),
        _ => Ok(()),
    }
}

fn is_nil(value: &[u8]) -> bool {
    value == [0xc0]
}

fn text_of(value: &[u8]) -> Option<&str> {
    rmp::decode::read_str_from_slice(value).ok().map(|(text, _)| text)
}

impl From<TokenError> for FrameError {
    fn from(error: TokenError) -> Self {
        match error {
            TokenError::Truncated => Self::Truncated,
            TokenError::ReservedMarker => Self::Malformed("invalid MessagePack marker 0xc1".into()),
        }
    }
}
