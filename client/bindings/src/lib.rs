//! The API of the Kotlin, Swift and Python packages. It wraps `tertulia-client`, with ids as text, errors as
//! exceptions, and events that the app polls for.
//!
//! Calls are thread-safe, but must stay off the UI thread, because they read or write the database.

mod answers;
mod client;
mod content;
mod conversations;
mod files;
mod keys;
mod live;
mod push;
mod recovery;
mod reports;
mod rooms;
mod schedule;
mod search;
mod sessions;
mod trust;
mod types;

pub use answers::{Answer, AnswerStatus, Approval};
pub use client::{Changes, TertuliaClient, TokenProvider};
pub use content::{LinkCard, Media};
pub use conversations::{Permissions, ReactionPage, UserReactions};
pub use files::{MessageFile, NewFile, NewThumbnail, Upload};
pub use keys::{KeyDevice, KeyDeviceState, Verification, forget_keys};
pub use live::{Signal, Signals, StreamWriter, StreamedMessage};
pub use push::{DevicePlatform, DeviceRegistration, PushProvider, PushStatus};
pub use recovery::{BackupReplacement, DeviceRemoval};
pub use reports::ReportReason;
pub use schedule::ScheduledMessage;
pub use search::*;
pub use sessions::Session;
pub use trust::Authorship;
pub use types::{
    Attachment, ChangeEvent, ClientOptions, ConnectionState, Conversation, ConversationChange, ConversationSettings,
    FailedCommand, Invitation, Kept, KeptChange, Member, MemberRole, Message, MessageDraft, MessageKind, MessageStatus,
    Notify, PinnedMessage, Profile, ReactionCount, Replies, SearchHit, TertuliaError, ThreadSummary, WhoAddsMe,
};

uniffi::setup_scaffolding!("tertulia");
