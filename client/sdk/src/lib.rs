//! Tertulia's offline-first client. An app reads from and writes to a local database, and this library keeps that in
//! sync with the cluster whenever there is a connection.
//!
//! ```no_run
//! use tertulia_client::{Client, Options, Stage};
//!
//! # fn main() -> Result<(), tertulia_client::ClientError> {
//! # let (user, friend) = (tertulia_client::UserId::from_u128(1), tertulia_client::UserId::from_u128(2));
//! let options = Options::new("chat.db".into(), user, vec!["wss://chat.example/v1/ws".into()]);
//! let client = Client::open(options, |_renew| Some("a token from the app's own back end".to_owned()))?;
//! client.set_stage(Stage::Foreground);
//! let conversation = client.direct(friend);
//! client.send(conversation, "¿Qué tal?")?; // Stored at once, even offline.
//! for message in client.messages(conversation, None, 50)? {
//!     println!("{:?} {:?}", message.status, message.content.text);
//! }
//! # Ok(())
//! # }
//! ```
//!
//! All calls are synchronous and short: a read is one query, and a write is one transaction. Calls that need the
//! server, such as [`Client::members`], wait for at most [`ASK_LIMIT`]. The client's own thread does the rest.
//!
//! Left to the app: showing files and making their thumbnails, showing notifications, and user accounts.

mod address;
mod app_state;
mod backoff;
mod changes;
mod client;
mod clock;
mod driver;
mod encryption;
mod fault;
mod keys;
mod live;
mod location;
mod recovery;
mod removal;
mod socket;
#[cfg(test)]
mod tests;
mod tls;
mod trust;

pub use changes::{Changes, ClientEvent};
pub use client::{ASK_LIMIT, Client, ClientError, GroupMember, Options, TokenSource};
pub use client::{DeviceRegistration, FILE_BYTES_MAX, MessageFile, StreamWriter, THUMBNAIL_BYTES_MAX, Upload};
pub use live::Signals;
pub use location::LocationNotErased;
pub use recovery::BackupReplacement;
pub use removal::DeviceRemoval;
pub use tertulia_client_encryption::{
    Authorship, DeviceAddress, DeviceState, EncryptionError, FilePart, KnownDevice, NewFile, NewThumbnail, NotTheSame,
    PickleKey, RecoveryKey, RecoveryKeyError, SafetyNumber, Tampered, Verification,
};
pub use tertulia_client_engine::{Connection, Order, Permissions, Reachability, Stage, StopReason, StreamedMessage};
pub use tertulia_client_store::{
    Content, ConversationSummary, DecryptState, FailedCommand, Hit, Message, MessageId, MessageStatus,
    OUTBOX_FILE_BYTES_MAX, PushStatus, StoreError,
};
pub use tertulia_shard_map::{ConversationId, EventId, KeyDeviceId, MessageNo, ReportId, Seq, UserId};
pub use tertulia_wire::{
    Custom, ReactionChange, client as protocol,
    client::{
        AnswerInfo, AnswerStatus, Approval, BlockChanged, ClientEventKind, Continuation, ConversationChange,
        ConversationKind, ConversationSettings, EncryptionPolicy, ErrorCode, ErrorReply, FileAttachment, ForwardedFrom,
        HasContent, HistoryAccess, Invitation, Kept, KeptChange, Link, Media, MessageContent, Notify, Pin,
        PresenceState, Profile, ProfileChange, ReactionPage, Reactions, Replies, ReportReason, ReportTarget, RoleName,
        ScheduledMessage, SendMessage, SendSignal, SettingsChange, Signal, ThreadMark, ThreadSummary, Timer,
        TimerStart, UserReactions, WhoAddsMe,
    },
    cluster::{Platform as DevicePlatform, PushProvider},
};
pub use tls::Trust;
