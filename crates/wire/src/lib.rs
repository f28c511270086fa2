//! Everything that crosses a process boundary, as types: the client protocol (`docs/reference/protocol.md`) and the cluster
//! protocol between routers, nodes, workers and the operator's command.
//!
//! Pure: bytes in, values out. No socket, no clock. Every decoder has a hard size limit and refuses trailing bytes.

mod append;
pub mod audience;
pub mod audit;
mod checks;
pub mod client;
pub mod cluster;
mod content;
mod custom;
pub mod device_owners;
mod encoding;
mod errors;
mod event;
mod fields;
pub mod franking;
mod invariant;
mod jobs;
mod level;
pub mod limits;
pub mod markup;
pub mod msgpack;
mod notify;
mod open;
pub mod poll;
mod provider_data;
pub mod reactions;
pub mod reports;
mod role;
pub mod sanctions;
pub mod setting_access;
mod settings;
mod shadow;
mod sign_outs;
pub mod teams;
mod timer;
mod topics;
mod trace;
mod unix_ms;
pub mod words;

pub use content::{Attachment, ENCRYPTED_FILE_TYPE, Encrypted, MessageBody};
pub use custom::Custom;
pub use encoding::BodyError;
pub use event::{
    EventKind, EventRecord, GroupBody, GroupMember, LaterKind, ReactionBody, ReactionChange, ReactionCount,
    Replacement, Since, Target, attached_files, decode_group, decode_message, decode_reaction, encode_group,
    encode_message, encode_reaction, forwarded_files, has_ciphertext, without_hints,
};
pub use invariant::Invariant;
pub use jobs::{
    DeviceJob, JobError, PushJob, ScreenedMessage, WebhookEvent, WebhookJob, WithdrawalJob, decode_job, encode_job,
};
pub use open::Open;
pub use role::Role;
pub use sign_outs::{Renewal, SignIn, SignOuts};
pub use topics::Topic;
pub use trace::{InvalidTrace, SpanId, Trace, TraceId};
