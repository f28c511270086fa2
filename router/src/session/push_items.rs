//! Turns what nodes send into pushes for clients. An item is decoded once and encoded once per format.

use bytes::Bytes;
use tertulia_shard_map::{UserId, with_missing_texts};
use tertulia_wire::{
    EventKind, EventRecord, Trace,
    client::{
        BlockChanged, Event, EventPush, Format, KeptConversation, KeysWaiting, NewMessage, Push, Receipt, Resync,
        ResyncReason, TypingState,
    },
    cluster::{BlockChange, LivePush, PushItem},
    limits::TYPING_EXPIRES_MS,
};

use super::encoding::encoded_push;
use crate::{
    attachments::Receipts,
    commands::{presence_state, profile},
    metrics::PUSHES_UNREADABLE,
    moderation::Pictures,
};

/// An item that is decoded and encoded when first needed.
pub(super) struct LazyPush<'a> {
    pub item: &'a PushItem,
    pub trace: Option<Trace>,
    receipts: Option<&'a Receipts>,
    pictures: &'a Pictures,
    push: Option<Push>,
    json: Option<Bytes>,
    message_pack: Option<Bytes>,
    /// The user ids that were encoded as stand-ins, because their texts are missing.
    pub missing: Vec<UserId>,
    /// Set once the missing texts were requested, after which waiting would not help.
    accepts_stand_ins: bool,
}

impl<'a> LazyPush<'a> {
    pub fn new(
        item: &'a PushItem,
        trace: Option<Trace>,
        receipts: Option<&'a Receipts>,
        pictures: &'a Pictures,
    ) -> Self {
        Self {
            item,
            trace,
            receipts,
            pictures,
            push: None,
            json: None,
            message_pack: None,
            missing: Vec::new(),
            accepts_stand_ins: false,
        }
    }

    /// The envelope, for one of several sessions.
    pub fn shared(&mut self, format: Format) -> Bytes {
        let envelope = self.take(format);
        self.kept(format).insert(envelope).clone()
    }

    /// Takes the envelope for the last session, which saves the allocation needed to share it.
    pub fn take(&mut self, format: Format) -> Bytes {
        self.kept(format).take().unwrap_or_else(|| {
            let push = self.push.get_or_insert_with(|| push_of(self.item, self.receipts));
            self.pictures.hide_in_push(push);
            let (envelope, missing) = with_missing_texts(|| encoded_push(format, push));
            if !self.accepts_stand_ins {
                self.missing.extend(missing);
            }
            envelope
        })
    }

    /// Discards encodings that have stand-ins, now that the missing texts were fetched.
    pub fn texts_fetched(&mut self) {
        if !std::mem::take(&mut self.missing).is_empty() {
            (self.json, self.message_pack, self.accepts_stand_ins) = (None, None, true);
        }
    }

    const fn kept(&mut self, format: Format) -> &mut Option<Bytes> {
        match format {
            Format::Json => &mut self.json,
            Format::MessagePack => &mut self.message_pack,
        }
    }
}

/// The push that clients receive for an item.
fn push_of(item: &PushItem, receipts: Option<&Receipts>) -> Push {
    match item {
        PushItem::Event(record) => event_push(record, receipts),
        PushItem::Receipt { conversation, standing } => Push::Receipt(Receipt {
            conversation_id: *conversation,
            user_id: standing.user,
            delivered_seq: standing.delivered_seq,
            read_seq: standing.read_seq,
            read_message_no: standing.read_message_no,
        }),
        PushItem::Blocked { user, change } => {
            Push::BlockChanged(BlockChanged { user_id: *user, blocked: *change == BlockChange::Block })
        }
        PushItem::Kept { conversation, kept } => {
            Push::Kept(KeptConversation { conversation_id: *conversation, kept: kept.value() })
        }
        // Only ever sent to the user's own sessions.
        PushItem::Profile(record) => Push::ProfileChanged(profile(record.clone(), record.user)),
        PushItem::Typing(typing) => Push::Typing(TypingState {
            conversation_id: typing.conversation,
            user_id: typing.user,
            typing: typing.typing,
            expires_in_ms: if typing.typing { TYPING_EXPIRES_MS } else { 0 },
        }),
        PushItem::Presence(presence) => Push::Presence(presence_state(*presence)),
        PushItem::Live(push) => match &**push {
            LivePush::Signal(signal) => Push::Signal(signal.clone()),
            LivePush::Delta(delta) | LivePush::NamedDelta(delta) => Push::StreamDelta(delta.clone()),
        },
        PushItem::Following => Push::Resync(Resync { reason: ResyncReason::Following }),
        PushItem::KeysWaiting(device) => Push::KeysWaiting(KeysWaiting { device_id: *device }),
    }
}

fn event_push(record: &EventRecord, receipts: Option<&Receipts>) -> Push {
    let (mut event, unreadable) = Event::of_record(record);
    if let Some(error) = unreadable {
        metrics::counter!(PUSHES_UNREADABLE).increment(1);
        tracing::warn!(event = %record.id, %error, "failed to decode an event");
    }
    if let Some(receipts) = receipts {
        receipts.add_to(&mut event);
    }
    match record.kind {
        EventKind::Message => Push::New(NewMessage { message: event }),
        EventKind::Edit => Push::Edited(EventPush { event }),
        EventKind::Delete => Push::Deleted(EventPush { event }),
        EventKind::Reaction => Push::Reacted(EventPush { event }),
        EventKind::Created
        | EventKind::Renamed
        | EventKind::Joined
        | EventKind::Left
        | EventKind::RoleChanged
        | EventKind::Updated
        | EventKind::Later(_) => Push::ConversationChanged(EventPush { event }),
    }
}
