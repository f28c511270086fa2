//! The trace id that links one message's log lines and spans across processes.

use std::{
    fmt,
    num::{NonZeroI64, NonZeroU64, NonZeroU128},
    str::FromStr,
};

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

/// A W3C trace id: 16 bytes, not all zero, written as 32 lowercase hex digits.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct TraceId(NonZeroU128);

/// Names one recorded step: 8 bytes, not all zero, written as 16 lowercase hex digits.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct SpanId(NonZeroU64);

/// The trace of a command and everything that it causes. It is displayed as its id.
///
/// On the wire it is the id's 16 bytes, followed by the span's 8 and the time's 6, each if there is one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Trace {
    pub id: TraceId,
    /// The parent of the next step. It is present only if the trace is sampled.
    pub span: Option<SpanId>,
    /// The Unix time at which a router received the command. Delivery latency counts from it.
    pub received_at_ms: Option<NonZeroI64>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("invalid trace: expected 32 hex digits, not all zero, or a W3C traceparent")]
pub struct InvalidTrace;

impl TraceId {
    /// `None` for zero, which W3C reserves for "no trace".
    pub const fn new(value: u128) -> Option<Self> {
        match NonZeroU128::new(value) {
            Some(value) => Some(Self(value)),
            None => None,
        }
    }

    pub const fn get(self) -> u128 {
        self.0.get()
    }
}

impl SpanId {
    /// `None` for zero, which W3C reserves for "no span".
    pub const fn new(value: u64) -> Option<Self> {
        match NonZeroU64::new(value) {
            Some(value) => Some(Self(value)),
            None => None,
        }
    }

    pub const fn get(self) -> u64 {
        self.0.get()
    }
}

impl From<TraceId> for Trace {
    fn from(id: TraceId) -> Self {
        Self { id, span: None, received_at_ms: None }
    }
}

impl Trace {
    /// Formats the trace as a W3C `traceparent`. That requires a span id, so an unsampled trace derives one from its
    /// own id.
    pub fn traceparent(&self) -> String {
        let (id, sampled) = (self.id.get(), u8::from(self.span.is_some()));
        let span = self.span.map_or((id as u64).max(1), SpanId::get);
        format!("00-{id:032x}-{span:016x}-{sampled:02x}")
    }
}

impl fmt::Display for TraceId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.0)
    }
}

impl fmt::Debug for TraceId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "TraceId({self})")
    }
}

impl fmt::Display for SpanId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

impl fmt::Debug for SpanId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "SpanId({self})")
    }
}

impl fmt::Display for Trace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.id.fmt(f)
    }
}

impl FromStr for TraceId {
    type Err = InvalidTrace;

    fn from_str(text: &str) -> Result<Self, InvalidTrace> {
        let digits = hex(text, 32).ok_or(InvalidTrace)?;
        u128::from_str_radix(digits, 16).ok().and_then(Self::new).ok_or(InvalidTrace)
    }
}

/// Parses a trace id or a `traceparent`. An unsampled `traceparent` yields only its trace id.
impl FromStr for Trace {
    type Err = InvalidTrace;

    fn from_str(text: &str) -> Result<Self, InvalidTrace> {
        if text.len() == 32 {
            return text.parse::<TraceId>().map(Self::from);
        }
        let mut fields = text.split('-');
        let mut next = |digits| fields.next().and_then(|field| hex(field, digits)).ok_or(InvalidTrace);
        let (version, id, span, flags) = (next(2)?, next(32)?, next(16)?, next(2)?);
        // Versions after 00 may have more fields. Version ff is invalid.
        if version.eq_ignore_ascii_case("ff") || (version == "00" && fields.next().is_some()) {
            return Err(InvalidTrace);
        }
        let span = u64::from_str_radix(span, 16).ok().and_then(SpanId::new).ok_or(InvalidTrace)?;
        let flags = u8::from_str_radix(flags, 16).map_err(|_| InvalidTrace)?;
        Ok(Self { id: id.parse()?, span: (flags & SAMPLED != 0).then_some(span), received_at_ms: None })
    }
}

/// The flag of a `traceparent` whose steps are recorded.
const SAMPLED: u8 = 1;

fn hex(text: &str, digits: usize) -> Option<&str> {
    (text.len() == digits && text.bytes().all(|byte| byte.is_ascii_hexdigit())).then_some(text)
}

impl Serialize for Trace {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let (mut bytes, mut length) = ([0; ID_BYTES + SPAN_BYTES + TIME_BYTES], 0);
        let mut append = |part: &[u8]| {
            bytes[length..length + part.len()].copy_from_slice(part);
            length += part.len();
        };
        append(&self.id.get().to_be_bytes());
        if let Some(span) = self.span {
            append(&span.get().to_be_bytes());
        }
        if let Some(time) = self.received_at_ms {
            append(&time.get().to_be_bytes()[size_of::<i64>() - TIME_BYTES..]);
        }
        serializer.serialize_bytes(&bytes[..length])
    }
}

impl<'de> Deserialize<'de> for Trace {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_bytes(Bytes)
    }
}

const ID_BYTES: usize = size_of::<u128>();
const SPAN_BYTES: usize = size_of::<u64>();
const TIME_BYTES: usize = 6;

struct Bytes;

impl de::Visitor<'_> for Bytes {
    type Value = Trace;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{ID_BYTES} bytes, with {SPAN_BYTES} more for a span and {TIME_BYTES} for a time")
    }

    fn visit_bytes<E: de::Error>(self, bytes: &[u8]) -> Result<Trace, E> {
        let trace = || {
            let (id, rest) = bytes.split_first_chunk::<ID_BYTES>()?;
            let id = TraceId::new(u128::from_be_bytes(*id))?;
            let (span, rest) = match rest.split_first_chunk::<SPAN_BYTES>() {
                Some((span, rest)) => (Some(SpanId::new(u64::from_be_bytes(*span))?), rest),
                None => (None, rest),
            };
            let received_at_ms = match *rest {
                [] => None,
                [a, b, c, d, e, f] => NonZeroI64::new(i64::from_be_bytes([0, 0, a, b, c, d, e, f])),
                _ => return None,
            };
            Some(Trace { id, span, received_at_ms })
        };
        trace().ok_or_else(|| E::invalid_value(de::Unexpected::Bytes(bytes), &self))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: &str = "4bf92f3577b34da6a3ce929d0e0e4736";

    #[test]
    fn a_traceparent_says_whether_the_trace_is_sampled() {
        let read = |text: &str| text.parse::<Trace>().ok().map(|trace| (trace.to_string(), trace.span));
        let span = SpanId::new(0x00f0_67aa_0ba9_02b7);
        assert_eq!(read(&format!("00-{ID}-00f067aa0ba902b7-01")), Some((ID.to_owned(), span)));
        assert_eq!(read(&format!("00-{ID}-00f067aa0ba902b7-00")), Some((ID.to_owned(), None)));
        assert_eq!(read(&format!("01-{ID}-00f067aa0ba902b7-03-more")), Some((ID.to_owned(), span)));
        assert_eq!(read(ID), Some((ID.to_owned(), None)));
        for wrong in [
            "",
            "00",
            &ID[1..],
            &format!("00-{ID}"),
            &format!("ff-{ID}-00f067aa0ba902b7-01"),
            &format!("00-{ID}-00f067aa0ba902b7-01-more"),
            &format!("00-{ID}-0000000000000000-01"),
            &format!("00-{}-00f067aa0ba902b7-01", "0".repeat(32)),
            &format!("00-{ID}-+0f067aa0ba902b7-01"),
        ] {
            assert_eq!(read(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn a_trace_round_trips_through_its_traceparent() {
        for id in [ID, "10000000000000000000000000000000"] {
            let id: TraceId = id.parse().unwrap();
            for trace in [Trace { span: SpanId::new(7), ..Trace::from(id) }, Trace::from(id)] {
                assert_eq!(trace.traceparent().parse(), Ok(trace));
            }
        }
    }

    #[test]
    fn a_trace_is_encoded_as_its_id_with_an_optional_span_and_time() {
        let id: TraceId = ID.parse().unwrap();
        let timed = Trace { received_at_ms: NonZeroI64::new(1_800_000_000_000), ..Trace::from(id) };
        let sampled = Trace { span: SpanId::new(9), ..timed };
        let untimed = |trace| Trace { received_at_ms: None, ..trace };
        for (trace, bytes) in [(untimed(timed), 16_u8), (timed, 22), (untimed(sampled), 24), (sampled, 30)] {
            let encoded = rmp_serde::to_vec(&trace).unwrap();
            assert_eq!((encoded[0], encoded[1], encoded.len()), (0xc4, bytes, usize::from(bytes) + 2));
            assert_eq!(rmp_serde::from_slice::<Trace>(&encoded).unwrap(), trace);
            // A truncated trace and an all-zero one are both rejected.
            assert!(rmp_serde::from_slice::<Trace>(&[&[0xc4, 15][..], &encoded[2..17]].concat()).is_err());
            assert!(rmp_serde::from_slice::<Trace>(&[&[0xc4, bytes][..], &vec![0; bytes.into()]].concat()).is_err());
        }
    }
}
