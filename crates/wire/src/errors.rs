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
    /// With `unauthorized`, if the `installation` of a `hello` is signed out. No token helps: stop, and make a new
    /// installation for the next sign-in.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub installation_ended: bool,
}

impl ErrorReply {
    /// Creates an error whose `retryable` follows from the code.
    pub fn new(code: ErrorCode, message: impl Into<String>) -> Self {
        Self {
            code,
            message: message.into(),
            retryable: code.retryable(),
            retry_after_ms: None,
            moderation: None,
            installation_ended: false,
        }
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
    /// The frame is not JSON or MessagePack, is not an envelope, or has more than 64. Nothing in it was executed, and
    /// the error has no `id`.
    BadFrame,
    /// A field is missing, unknown, of the wrong type or out of range; `message` names it. The frame's other envelopes
    /// are executed.
    BadRequest,
    /// No such command.
    UnknownType,
    /// A command came before `hello`, or `hello` came twice.
    NotExpected,
    /// The token is missing, malformed, wrongly signed or signed out, or has another issuer or audience. Close code
    /// 4401 follows.
    Unauthorized,
    /// The token has expired: get a new one. Close code 4401 follows.
    TokenExpired,
    /// The client's version is unreadable, or below the cluster's minimum for its platform. Close code 4426 follows.
    ClientOutdated,
    /// The message or conversation does not exist, or the user is not a member. All get the same error.
    NotFound,
    /// The user has used this `temp_id` in this conversation with another payload, the id of a new group is taken, or
    /// `if_last_message_no` does not match.
    Conflict,
    /// One of the two users of this direct conversation has blocked the other.
    Blocked,
    /// The user's role or the kind of conversation does not allow this, or moderation stopped it. A disabled user gets
    /// it too, followed by close code 4401.
    Forbidden,
    /// The state is already as requested. Nothing was written.
    NoChange,
    /// The command would exceed a limit of the conversation, the message or the session.
    LimitReached,
    /// The user exceeded a rate limit, or the group is in slow mode. The command was not executed.
    RateLimited,
    /// Too many commands or bytes are in flight, the user has too many sessions, or a queue is full. The command was
    /// not executed.
    Overloaded,
    /// The slot's owner was not reached within 5 s, or the feature needs a cluster upgrade that is incomplete. The
    /// outcome of a write is unknown.
    Unavailable,
    /// A server fault; the session continues. The outcome of a write is unknown. Clients treat unknown codes as this
    /// one, and follow `retryable`.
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
    /// The router is stopping. Reconnect.
    GoingAway = 1001,
    /// The client sent an invalid WebSocket frame, or frames in an order that RFC 6455 forbids.
    ProtocolError = 1002,
    /// The client sent a binary frame in a JSON session, or a text frame in a MessagePack session.
    WrongFrameType = 1003,
    /// The client sent a text frame that is not UTF-8.
    NotUtf8 = 1007,
    /// The client sent a frame above `client_frame_bytes`.
    TooBig = 1009,
    /// The token is invalid, has expired or is signed out: get a new one and reconnect. After `forbidden` the user is
    /// disabled: do not reconnect automatically.
    Unauthorized = 4401,
    /// No `hello` arrived in time. Reconnect.
    HelloTimeout = 4408,
    /// The client was silent for two ping intervals. Reconnect.
    PingTimeout = 4409,
    /// The client read nothing for one ping interval. Reconnect. The connection just ends, so this code appears only in
    /// the cluster's metrics.
    TooSlow = 4410,
    /// The client is too old. Do not reconnect; ask the user to update the app.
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
