//! The table of calls between processes, and a [`Request`] type for each call, which knows the type of its answer.
//!
//! `table.rs` has a row for each variant of [`Call`], and `families.rs` one for each call of a family such as
//! [`personal`]. A row looks like this, and does not compile with a part missing:
//!
//! ```text
//! Strangers(read: StrangersRead) -> CallReply::Strangers(Vec<UserId>) as "strangers"
//!     => { from: ROUTERS, rate: None, users: [] }
//! ```
//!
//! | part | meaning |
//! |---|---|
//! | `(read: StrangersRead)` | the payload, which is also the request type, without its `Box`. `(ids: Vec<Id> as Heads)` wraps it in a new type. A row with fields, or with none, defines a struct of its name |
//! | `-> CallReply::Strangers(..)` | the variant that answers it. The caller gets its content, without its `Box`; several fields are a tuple. An enum without a variant is passed on whole |
//! | `as "strangers"` | its name in metrics and logs. The calls of a family share one |
//! | `from` | the [`Callers`] that a node takes it from |
//! | `level` | optional, after `from`: [`LEVEL`](super::LEVEL) for what is new in this release. Routers and workers hold the call back below it. Nodes and `tertuliactl` check the level themselves |
//! | `rate` | the [rate limit](rate::Rate) that a router counts it against |
//! | `users` | the users whose ids it can bring into a store for the first time. If such an id is not a ULID, its text is stored first |

#[macro_use]
mod macros;
mod callers;
mod families;
pub mod rate;
mod table;

pub use self::{callers::Callers, families::*, table::*};
use super::CallReply;

/// A call, as a type that knows its answer.
pub trait Request: Sized + Send + 'static {
    /// The enum that has this call: [`Call`], or that of its family.
    type Enum: Into<Call>;
    type Reply: Send;

    fn into_enum(self) -> Self::Enum;

    fn into_call(self) -> Call {
        self.into_enum().into()
    }

    /// Packs the answer, for the side that handles the call.
    fn answer(answer: Self::Reply) -> CallReply;

    /// Unpacks the answer, for the side that made the call.
    fn read_answer(answer: CallReply) -> Result<Self::Reply, UnexpectedReply>;
}

/// The answer belongs to another kind of call, which is a bug in the peer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("unexpected response from a node")]
pub struct UnexpectedReply;

/// [`CallReply`], or the enum inside it that answers a family of calls.
trait ReplyFamily: Sized {
    fn pack(self) -> CallReply;
    fn unpack(answer: CallReply) -> Result<Self, UnexpectedReply>;
}

impl ReplyFamily for CallReply {
    fn pack(self) -> CallReply {
        self
    }

    fn unpack(answer: CallReply) -> Result<Self, UnexpectedReply> {
        Ok(answer)
    }
}

#[cfg(test)]
mod tests;
