//! The closed sets of error codes and close codes.

mod moderation;

use serde::{Deserialize, Serialize};

pub use self::moderation::{Moderation, ModerationKind};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ErrorReply {
    pub code: ErrorCode,
    /// An English explanation for developers. Do not show it to users or parse it.
    pub message: String,
    /// Whether the same command may succeed later.
    pub retryable: bool,
    /// How long to wait before a retry. If absent, use backoff.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retry_after_ms: Option<u64>,
    /// With `forbidden`, if moderation stopped the command.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub moderation: Option<Box<Moderation>>,
}

impl ErrorReply {
    /// Creates an error whose `retryable` follows from the code.
    pub fn new(code: ErrorCode, message: impl Into<String>) -> Self {
        Self { code, message: message.into(), retryable: code.retryable(), retry_after_ms: None, moderation: None }
    }

    /// The error for a token that has been signed out.
    pub fn signed_out() -> Self {
        let message = "the token has been signed out: sign in again (with single sign-on, use `prompt=login`)";
        Self::new(ErrorCode::Unauthorized, message)
    }

    pub fn with_retry_after_ms(mut self, retry_after_ms: u64) -> Self {
        self.retry_after_ms = Some(retry_after_ms);
        self
    }
}

/// Closed set of error codes of version 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum ErrorCode {
    /// The frame is not valid JSON or MessagePack, or not an envelope.
    BadFrame,
    /// A field is missing, of the wrong type, unknown or outside its limits.
    BadRequest,
    /// No such command.
    UnknownType,
    /// A command came before `hello`, or `hello` came twice.
    NotExpected,
    /// The token is missing, malformed, wrongly signed, signed out, or meant for someone else.
    Unauthorized,
    TokenExpired,
    /// The client's version is below the cluster's minimum for its platform. The app must be updated.
    ClientOutdated,
    /// The conversation does not exist, or the user is not a member. Both get the same error.
    NotFound,
    /// The `temp_id` was already used with another payload, or the conversation id belongs to another group.
    Conflict,
    /// One of the two users of this direct conversation has blocked the other.
    Blocked,
    /// The user's role does not allow this, the user is disabled, or moderation stopped it.
    Forbidden,
    /// The command would change nothing: the reaction, membership or name is already as requested.
    NoChange,
    /// The command would exceed a limit of the conversation or the message.
    LimitReached,
    /// The user exceeded a rate limit, and the command was not carried out. Retry after `retry_after_ms`.
    RateLimited,
    /// A queue is full. Retry after `retry_after_ms`.
    Overloaded,
    /// The slot's owner could not be reached in time. Retry with the same `temp_id`.
    Unavailable,
    /// A server error; the session continues. Clients treat unknown codes as this one, and follow `retryable`.
    #[serde(other)]
    Internal,
}

impl ErrorCode {
    pub const ALL: [Self; 17] = [
        Self::BadFrame,
        Self::BadRequest,
        Self::UnknownType,
        Self::NotExpected,
        Self::Unauthorized,
        Self::TokenExpired,
        Self::ClientOutdated,
        Self::NotFound,
        Self::Conflict,
        Self::Blocked,
        Self::Forbidden,
        Self::NoChange,
        Self::LimitReached,
        Self::RateLimited,
        Self::Overloaded,
        Self::Unavailable,
        Self::Internal,
    ];

    /// The code as it appears on the wire.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::BadFrame => "bad_frame",
            Self::BadRequest => "bad_request",
            Self::UnknownType => "unknown_type",
            Self::NotExpected => "not_expected",
            Self::Unauthorized => "unauthorized",
            Self::TokenExpired => "token_expired",
            Self::ClientOutdated => "client_outdated",
            Self::NotFound => "not_found",
            Self::Conflict => "conflict",
            Self::Blocked => "blocked",
            Self::Forbidden => "forbidden",
            Self::NoChange => "no_change",
            Self::LimitReached => "limit_reached",
            Self::RateLimited => "rate_limited",
            Self::Overloaded => "overloaded",
            Self::Unavailable => "unavailable",
            Self::Internal => "internal",
        }
    }

    pub const fn retryable(self) -> bool {
        matches!(self, Self::RateLimited | Self::Overloaded | Self::Unavailable | Self::Internal)
    }
}

/// WebSocket close codes of version 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u16)]
pub enum CloseCode {
    /// The router is stopping; reconnect (1001).
    GoingAway = 1001,
    /// An invalid or unexpected WebSocket frame (1002).
    ProtocolError = 1002,
    /// A binary frame on a JSON session, or a text frame on a MessagePack one (1003).
    WrongFrameType = 1003,
    /// A text frame that is not UTF-8 (1007).
    NotUtf8 = 1007,
    /// A frame above `frame_bytes` (1009).
    TooBig = 1009,
    /// No valid token: get a new one first (4401).
    Unauthorized = 4401,
    /// No `hello` in time (4408).
    HelloTimeout = 4408,
    /// The client did not answer pings (4409).
    PingTimeout = 4409,
    /// The client reads too slowly to receive even a `resync` (4410).
    TooSlow = 4410,
    /// The client is too old: update it first (4426).
    ClientOutdated = 4426,
}

impl CloseCode {
    pub const ALL: [Self; 10] = [
        Self::GoingAway,
        Self::ProtocolError,
        Self::WrongFrameType,
        Self::NotUtf8,
        Self::TooBig,
        Self::Unauthorized,
        Self::HelloTimeout,
        Self::PingTimeout,
        Self::TooSlow,
        Self::ClientOutdated,
    ];

    pub const fn code(self) -> u16 {
        self as u16
    }
}
