//! Everything that crosses a process boundary, as types: the client protocol (`docs/reference/protocol.md`) and the cluster
//! protocol between routers, nodes, workers and the operator's command.
//!
//! Pure: bytes in, values out. No socket, no clock. Every decoder has a hard size limit and refuses trailing bytes.

pub mod audit;
pub mod client;
pub mod cluster;
mod custom;
pub mod device_owners;
mod event;
pub mod franking;
mod invariant;
mod jobs;
pub mod limits;
mod open;
pub mod reports;
pub mod sanctions;
mod shadow;
mod sign_outs;
mod trace;
pub mod words;

pub use custom::Custom;
pub use event::{
    Attachment, BodyError, Encrypted, EventKind, EventRecord, GroupBody, GroupMember, LaterKind, MessageBody,
    ReactionBody, ReactionChange, ReactionCount, Role, Since, Succession, Target, decode_group, decode_message,
    decode_reaction, encode_group, encode_message, encode_reaction,
};
pub use invariant::Invariant;
pub use jobs::{JobError, PushJob, ScreenedMessage, WebhookEvent, WebhookJob, decode_job, encode_job};
pub use open::Open;
pub use sign_outs::{Renewal, SignIn, SignOuts};
pub use trace::{InvalidTrace, SpanId, Trace, TraceId};
