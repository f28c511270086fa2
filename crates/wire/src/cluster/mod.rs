//! The cluster protocol, which routers, nodes, workers and `tertuliactl` speak over QUIC.
//!
//! Frames are MessagePack arrays, which are compact but positional. A new field goes at the end, and is omitted while
//! it is empty or the cluster's [level](LEVEL) lacks it.

mod answers;
pub mod call;
mod codec;
mod conversation;
mod delivery;
mod device_options;
mod direct;
mod external_ids;
mod feed;
mod import;
pub mod join;
mod keys;
mod lists;
mod live;
mod mailbox;
mod merge;
mod moves;
mod notifications;
mod notify;
mod personal;
mod processes;
mod refusal;
mod relay;
mod reports;
mod retention;
mod rooms;
mod rpc;
mod schedule;
mod version;
mod written_setting;

pub use answers::*;
pub use call::{
    Call, CallKind,
    audit::AuditCall,
    feed::FeedCall,
    keys::{KeysRead, KeysWrite},
    list::ListCall,
    notify::NotifyCall,
    personal::PersonalCall,
    processes::ProcessCall,
    reports::ReportCall,
    retention::RetentionCall,
    rooms::RoomCall,
};
pub use codec::{CodecError, UnknownFrame, decode_frame, encode_frame};
pub use conversation::*;
pub use delivery::*;
pub use device_options::*;
pub use direct::*;
pub use external_ids::EXTERNAL_IDS_MAX;
pub use feed::*;
pub use import::*;
pub use keys::*;
pub use lists::*;
pub use live::*;
pub use mailbox::*;
pub use merge::*;
pub use moves::*;
pub use notifications::*;
pub use notify::*;
pub use personal::*;
pub use processes::*;
pub use refusal::Refusal;
pub use relay::*;
pub use reports::*;
pub use retention::*;
pub use rooms::*;
pub use rpc::*;
pub use schedule::*;
pub use version::{ALPN, Dismissal, Introduction, Outdated};
pub use written_setting::*;

pub use crate::{
    append::{
        Action, AnswerResponse, Append, AppendFacts, Authority, HandOver, OPENED, OpenDirect, Person, Treatment,
        Withdrawal, erasure_temp_id, server_temp_id,
    },
    level::{LEVEL, OLDEST},
};
