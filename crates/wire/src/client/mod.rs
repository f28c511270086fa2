//! The client protocol, version 1: what `docs/reference/protocol.md` describes, as types.
//!
//! A client sends [`Command`]s, each answered by one [`Reply`] with the same `id`, and receives [`Push`]es without one.
//! The same names and payloads are spoken as JSON text frames and as MessagePack binary frames (maps with the same
//! field names; ids are strings in both).

mod answers;
mod codec;
mod conversation;
mod envelope;
mod event;
mod following;
mod frame;
mod kept;
mod kinds;
mod lenient;
mod lists;
mod live;
mod mailbox;
mod message;
mod open_groups;
mod people;
mod placeholders;
mod relayed;
mod report;
mod rooms;
mod schedule;
mod search;
mod session;
mod sign_ins;
#[cfg(test)]
mod tests;
mod threads;
mod unreadable;
mod validate;
mod version;

pub use answers::*;
pub use codec::{
    DecodedCommand, Format, FrameError, Outbound, decode_commands, decode_outbound, encode_commands, encode_outbound,
    encode_push, encode_reply, encode_without_reply,
};
pub use conversation::*;
pub use event::*;
pub use following::*;
pub use frame::FrameBuilder;
pub use kept::*;
#[cfg(feature = "openapi")]
pub use kinds::PayloadVisitor;
pub use kinds::{Command, Push, Relayed, Reply, ReplyData};
pub use lenient::settle;
pub use lists::*;
pub use live::*;
pub use mailbox::*;
pub use message::*;
pub use open_groups::*;
pub use people::*;
pub use relayed::*;
pub use report::*;
pub use rooms::*;
pub use schedule::*;
pub use search::*;
pub use session::*;
pub use sign_ins::*;
pub use threads::*;
pub use unreadable::*;
pub use validate::{
    HistoryPosition, Page, SendTarget, ValidHistory, ValidSend, ValidSync, check_app_data, check_sanction_texts,
    check_told_reason,
};
pub use version::{ClientVersion, InvalidVersion};

pub use crate::{
    audience::{AudienceRight, RoomAudience},
    checks::is_blank,
    content::{
        AnswerInfo, AnswerStatus, Approval, ApprovalDecision, FileAttachment, ForwardedFrom, HasContent, Link, Media,
        MessageContent, answer_temp_id,
    },
    errors::*,
    event::{PollState, Replies},
    notify::Notify,
    reactions::AllowedReactions,
    role::RoleName,
    settings::*,
    timer::{Timer, TimerStart},
    unix_ms::{MILLISECONDS_MIN, UnixMs},
};
