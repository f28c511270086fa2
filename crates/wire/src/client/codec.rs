//! Encodes and decodes frames of the client protocol, in JSON and MessagePack.
//!
//! Decoding takes two passes. The first splits the frame into envelopes and reads only `id` and `type`; the second
//! reads each payload. So an invalid envelope gets an error under its own `id`, and the others in the frame are still
//! carried out.

use std::borrow::Cow;

use serde::{Deserialize, Serialize, de::DeserializeOwned};

use super::{
    Command, CommandId, ErrorCode, ErrorReply, Push, Reply,
    envelope::{self, Envelope},
    kinds::{ReadPayload, WritePayload},
    lenient::settle,
};
use crate::{
    Trace,
    limits::{CLIENT_FRAME_BYTES, CLIENT_FRAME_ENVELOPES, ERROR_MESSAGE_BYTES, SERVER_FRAME_BYTES},
    msgpack,
};

/// The encoding of frames, chosen by the WebSocket subprotocol.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Format {
    /// Text frames.
    Json,
    /// Binary frames: maps with the field names of the JSON form, ids as text.
    MessagePack,
}

impl Format {
    pub const ALL: [Self; 2] = [Self::Json, Self::MessagePack];

    pub const fn subprotocol(self) -> &'static str {
        match self {
            Self::Json => "tertulia.v1.json",
            Self::MessagePack => "tertulia.v1.msgpack",
        }
    }

    pub fn from_subprotocol(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|format| format.subprotocol() == name)
    }
}

/// Why a whole frame is refused. Nothing in it was carried out.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum FrameError {
    #[error("the frame is larger than {max_bytes} bytes")]
    TooBig { max_bytes: usize },
    #[error("the frame contains too many envelopes: at most {CLIENT_FRAME_ENVELOPES} are allowed")]
    TooManyEnvelopes,
    #[error("the frame ends in the middle of a value")]
    Truncated,
    #[error("the frame has trailing bytes")]
    TrailingBytes,
    #[error("invalid envelope: {0}")]
    NotAnEnvelope(&'static str),
    #[error("the frame is malformed: {0}")]
    Malformed(String),
}

impl FrameError {
    pub(super) fn malformed(error: serde_json::Error) -> Self {
        Self::Malformed(cut(error.to_string()))
    }

    /// The error for the client. It has no `id`, because none in the frame can be trusted.
    pub fn to_reply(&self) -> ErrorReply {
        ErrorReply::new(ErrorCode::BadFrame, self.to_string())
    }
}

/// One envelope from a client. If it holds an error, that is sent as its reply.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DecodedCommand {
    pub id: Option<CommandId>,
    /// The trace id that the client supplied for the cluster's logs and traces.
    pub trace: Option<Trace>,
    /// Whether the client wants no reply to a mark or to typing, unless it is an error.
    pub no_reply: bool,
    pub command: Result<Command, ErrorReply>,
}

/// One envelope to a client.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outbound {
    Reply { id: Option<CommandId>, reply: Reply },
    Push(Push),
}

/// Reads a client's frame: its commands in order, at least one.
pub fn decode_commands(format: Format, frame: &[u8]) -> Result<Vec<DecodedCommand>, FrameError> {
    if frame.len() > CLIENT_FRAME_BYTES {
        return Err(FrameError::TooBig { max_bytes: CLIENT_FRAME_BYTES });
    }
    let envelopes = envelope::split(format, frame)?;
    let decoded = |it: Envelope<'_>| DecodedCommand {
        id: it.id,
        trace: it.trace,
        no_reply: it.no_reply,
        command: command(format, &it),
    };
    Ok(envelopes.into_iter().map(decoded).collect())
}

fn command(format: Format, envelope: &Envelope<'_>) -> Result<Command, ErrorReply> {
    let kind = envelope.kind.as_ref();
    Command::read(kind, &mut FromClient { format, envelope })
        .unwrap_or_else(|| Err(ErrorReply::new(ErrorCode::UnknownType, cut(format!("unknown command `{kind}`")))))
}

struct FromClient<'a, 'e> {
    format: Format,
    envelope: &'a Envelope<'e>,
}

impl ReadPayload for FromClient<'_, '_> {
    type Error = ErrorReply;

    fn bare(&mut self) -> Result<(), ErrorReply> {
        if self.envelope.data.is_some() {
            payload::<NoFields>(self.format, self.envelope)?;
        }
        Ok(())
    }

    fn payload<T: DeserializeOwned>(&mut self) -> Result<T, ErrorReply> {
        payload(self.format, self.envelope)
    }
}

/// The `data` that a command without fields accepts.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NoFields {}

fn payload<T: DeserializeOwned>(format: Format, envelope: &Envelope<'_>) -> Result<T, ErrorReply> {
    let bad = |message: String| ErrorReply::new(ErrorCode::BadRequest, cut(message));
    let data = envelope.data.ok_or_else(|| bad(format!("`{}` needs `data`", envelope.kind)))?;
    if !envelope::is_map(format, data) {
        return Err(bad("`data` must be a map".into()));
    }
    decode_value(format, data).or_else(|()| {
        let json = in_json(format, data);
        decode_settled(&json).map_err(|()| bad(explain::<T>(&json)))
    })
}

/// Decodes a valid payload that is written in an unusual way, such as `7.0` for `7`.
fn decode_settled<T: DeserializeOwned>(json: &[u8]) -> Result<T, ()> {
    let mut value = decode_value(Format::Json, json)?;
    if settle(&mut value) { decode_value(Format::Json, value.to_string().as_bytes()) } else { Err(()) }
}

/// Converts a payload to JSON for the slow paths, because each input format compiles every type once more.
fn in_json(format: Format, bytes: &[u8]) -> Cow<'_, [u8]> {
    match format {
        Format::Json => bytes.into(),
        Format::MessagePack => {
            let mut json = Vec::with_capacity(2 * bytes.len());
            let mut reader = rmp_serde::Deserializer::from_read_ref(bytes);
            reader.set_max_depth(msgpack::CLIENT_DEPTH_MAX.into());
            // A value that JSON cannot represent truncates the output, which the caller then reports as invalid.
            let _cut = serde_transcode::transcode(&mut reader, &mut serde_json::Serializer::new(&mut json));
            json.into()
        }
    }
}

/// The fast path, which reports no error details.
fn decode_value<T: DeserializeOwned>(format: Format, bytes: &[u8]) -> Result<T, ()> {
    match format {
        Format::Json => serde_json::from_slice(bytes).map_err(|_| ()),
        Format::MessagePack => msgpack::read_payload(bytes).map(|it| it.value).map_err(|_| ()),
    }
}

/// Describes the error and its location in a payload that [`decode_value`] rejected.
fn explain<T: DeserializeOwned>(json: &[u8]) -> String {
    let Err(error) = serde_path_to_error::deserialize::<_, T>(&mut serde_json::Deserializer::from_slice(json)) else {
        return "`data` is malformed".into();
    };
    let (path, problem) = (error.path().to_string(), error.inner().to_string());
    // Positions are relative to `data`, not to the frame: they would mislead.
    let problem = problem.rsplit_once(" at line ").map_or(problem.as_str(), |(before, _)| before);
    if path == "." { format!("`data`: {problem}") } else { format!("`data.{path}`: {problem}") }
}

/// Appends one encoded envelope to `buffer`.
pub fn encode_outbound(format: Format, outbound: &Outbound, buffer: &mut Vec<u8>) {
    match outbound {
        Outbound::Reply { id, reply } => encode_reply(format, *id, reply, buffer),
        Outbound::Push(push) => encode_push(format, push, buffer),
    }
}

/// Appends one encoded reply to `buffer`.
pub fn encode_reply(format: Format, id: Option<CommandId>, reply: &Reply, buffer: &mut Vec<u8>) {
    reply.write(&mut EnvelopeWriter { format, id, buffer });
}

/// Appends one encoded push to `buffer`. The bytes are the same for every session of the format.
pub fn encode_push(format: Format, push: &Push, buffer: &mut Vec<u8>) {
    push.write(&mut EnvelopeWriter { format, id: None, buffer });
}

struct EnvelopeWriter<'a> {
    format: Format,
    id: Option<CommandId>,
    buffer: &'a mut Vec<u8>,
}

impl WritePayload for EnvelopeWriter<'_> {
    fn bare(&mut self, kind: &'static str) {
        write_bare(self.format, self.id, kind, self.buffer);
    }

    fn payload<T: Serialize>(&mut self, kind: &'static str, payload: &T) {
        write_envelope(self.format, self.id, kind, payload, self.buffer);
    }
}

/// The only type whose payload is not under `data`, so that no client mistakes an error for a result.
const ERROR: &str = "error";

/// Encodes a client's frame: one envelope, or a list of several. Used by the SDK, tests and load generators.
pub fn encode_commands(format: Format, commands: &[(CommandId, &Command)]) -> Vec<u8> {
    let mut frame = super::FrameBuilder::new(format, usize::MAX);
    let mut envelope = Vec::with_capacity(256);
    for (id, command) in commands {
        envelope.clear();
        command.write(&mut EnvelopeWriter { format, id: Some(*id), buffer: &mut envelope });
        frame.push(&envelope);
    }
    frame.finish().into()
}

/// Encodes a client's frame of one command that has `no_reply`, and no `id`.
pub fn encode_without_reply(format: Format, command: &Command) -> Vec<u8> {
    let mut buffer = Vec::with_capacity(256);
    command.write(&mut EnvelopeWriter { format, id: None, buffer: &mut buffer });
    match format {
        Format::Json => {
            buffer.pop();
            buffer.extend_from_slice(b",\"no_reply\":true}");
        }
        Format::MessagePack => {
            // A small map has its length in its first byte, so this adds one entry.
            buffer[0] += 1;
            rmp::encode::write_str(&mut buffer, "no_reply").expect(ENCODES);
            rmp::encode::write_bool(&mut buffer, true).expect(ENCODES);
        }
    }
    buffer
}

/// Decodes a frame from a router, on the client's side. Returns its envelopes in order, and skips those of unknown
/// types, as clients must.
pub fn decode_outbound(format: Format, frame: &[u8]) -> Result<Vec<Outbound>, FrameError> {
    if frame.len() > SERVER_FRAME_BYTES {
        return Err(FrameError::TooBig { max_bytes: SERVER_FRAME_BYTES });
    }
    let envelopes = envelope::split(format, frame)?;
    envelopes.iter().filter_map(|envelope| outbound(format, envelope).transpose()).collect()
}

fn outbound(format: Format, envelope: &Envelope<'_>) -> Result<Option<Outbound>, FrameError> {
    let (kind, mut reader) = (envelope.kind.as_ref(), FromRouter { format, envelope });
    if let Some(reply) = Reply::read(kind, &mut reader) {
        return Ok(Some(Outbound::Reply { id: envelope.id, reply: reply? }));
    }
    Push::read(kind, &mut reader).map(|push| Ok(Outbound::Push(push?))).transpose()
}

struct FromRouter<'a, 'e> {
    format: Format,
    envelope: &'a Envelope<'e>,
}

impl ReadPayload for FromRouter<'_, '_> {
    type Error = FrameError;

    fn bare(&mut self) -> Result<(), FrameError> {
        Ok(())
    }

    fn payload<T: DeserializeOwned>(&mut self) -> Result<T, FrameError> {
        let envelope = self.envelope;
        let bytes = if envelope.kind == ERROR { envelope.error } else { envelope.data };
        let bytes = bytes.ok_or(FrameError::NotAnEnvelope("the payload is missing"))?;
        decode_value(self.format, bytes)
            .map_err(|()| FrameError::Malformed(cut(explain::<T>(&in_json(self.format, bytes)))))
    }
}

/// Encoding into memory fails only for a value that is not a map of plain fields, and every payload is one.
const ENCODES: &str = "payloads always encode into memory";

fn write_envelope<T: Serialize>(format: Format, id: Option<CommandId>, kind: &str, payload: &T, buffer: &mut Vec<u8>) {
    let payload_key = if kind == ERROR { "error" } else { "data" };
    match format {
        Format::Json => {
            write_json_head(id, kind, buffer);
            buffer.extend_from_slice(b",\"");
            buffer.extend_from_slice(payload_key.as_bytes());
            buffer.extend_from_slice(b"\":");
            serde_json::to_writer(&mut *buffer, payload).expect(ENCODES);
            buffer.push(b'}');
        }
        Format::MessagePack => {
            write_message_pack_head(2, id, kind, buffer);
            rmp::encode::write_str(buffer, payload_key).expect(ENCODES);
            let mut serializer = rmp_serde::Serializer::new(&mut *buffer).with_struct_map().with_human_readable();
            payload.serialize(&mut serializer).expect(ENCODES);
        }
    }
}

fn write_bare(format: Format, id: Option<CommandId>, kind: &str, buffer: &mut Vec<u8>) {
    match format {
        Format::Json => {
            write_json_head(id, kind, buffer);
            buffer.push(b'}');
        }
        Format::MessagePack => write_message_pack_head(1, id, kind, buffer),
    }
}

/// Everything before the payload. Type names need no escape.
fn write_json_head(id: Option<CommandId>, kind: &str, buffer: &mut Vec<u8>) {
    buffer.extend_from_slice(b"{");
    if let Some(id) = id {
        buffer.extend_from_slice(b"\"id\":");
        serde_json::to_writer(&mut *buffer, &id).expect(ENCODES);
        buffer.push(b',');
    }
    buffer.extend_from_slice(b"\"type\":\"");
    buffer.extend_from_slice(kind.as_bytes());
    buffer.push(b'"');
}

fn write_message_pack_head(other_entries: u32, id: Option<CommandId>, kind: &str, buffer: &mut Vec<u8>) {
    rmp::encode::write_map_len(buffer, other_entries + u32::from(id.is_some())).expect(ENCODES);
    if let Some(id) = id {
        rmp::encode::write_str(buffer, "id").expect(ENCODES);
        rmp::encode::write_uint(buffer, id).expect(ENCODES);
    }
    rmp::encode::write_str(buffer, "type").expect(ENCODES);
    rmp::encode::write_str(buffer, kind).expect(ENCODES);
}

/// Shortens an error text, which may quote the client's input.
fn cut(mut message: String) -> String {
    if message.len() > ERROR_MESSAGE_BYTES {
        let end = (0..=ERROR_MESSAGE_BYTES).rev().find(|&end| message.is_char_boundary(end)).unwrap_or(0);
        message.truncate(end);
        message.push('…');
    }
    message
}
