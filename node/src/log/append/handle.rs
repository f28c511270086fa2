//! The bounded queue into a lane: the task that commits the writes of some of a node's slots.

use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering},
};

use tertulia_runtime::{rpc::Responder, telemetry::traces::Step};
use tertulia_shard_map::{ConversationId, Epoch, EventId, Seq, Slot, UserId};
use tertulia_wire::cluster::{
    Append, Block, CallReply, FollowChange, Import, ImportEntry, LiveCall, Mark, Refusal, Typing,
    call::notify::{Choose, SkipUnread},
};
use tokio::sync::mpsc;

use crate::store::{Consumer, TakenSlot};

/// The capacity of a lane's channel. Above this or the byte limit, commands are refused as `Overloaded`.
const CHANNEL_COMMANDS: usize = 16 * 1024;
/// Typing indicators are dropped while more commands than this are queued.
const TYPING_COMMANDS_MAX: usize = 256;
/// The most cursor updates that may wait in a lane's control channel.
const CURSORS_WAITING_MAX: usize = 64 * 1024;
/// The retry delay that an overloaded lane suggests to senders.
pub(super) const RETRY_AFTER_MS: u64 = 250;
/// What a queued command costs beyond its content, in bytes.
const COMMAND_BYTES: usize = 256;
/// The queue cost of each user that a command lists, for the member row and the inbox row that it causes.
const USER_BYTES: usize = 256;

/// What a lane is asked to do.
#[derive(Debug)]
pub enum Request {
    Append(Box<Append>),
    Mark(Mark),
    Block(Block),
    Follow(Box<FollowChange>),
    Choose(Choose),
    SkipUnread(SkipUnread),
    /// A typing indicator. It writes nothing, but goes through the lane because the lane has the member list.
    Typing(Typing),
    /// A signal or a part of a streamed message. Writes nothing.
    Live(Box<LiveCall>),
    /// Has at least one entry.
    Import(Box<Import>),
}

impl Request {
    /// For logs and traces.
    pub const fn as_str(&self) -> &'static str {
        match self {
            Self::Append(_) => "append",
            Self::Mark(_) => "mark",
            Self::Block(_) => "block",
            Self::Follow(_) => "follow",
            Self::Choose(_) => "choose",
            Self::SkipUnread(_) => "skip_unread",
            Self::Typing(_) => "typing",
            Self::Live(_) => "live",
            Self::Import(_) => "import",
        }
    }

    /// The request's conversation. For an import, that of the first entry.
    pub fn conversation(&self) -> ConversationId {
        match self {
            Self::Append(append) => append.conversation,
            Self::Mark(mark) => mark.conversation,
            Self::Block(block) => block.conversation,
            Self::Follow(change) => change.room,
            Self::Choose(choice) => choice.conversation,
            Self::SkipUnread(skip) => skip.conversation,
            Self::Typing(typing) => typing.conversation,
            Self::Live(live) => live.conversation,
            Self::Import(import) => import.entries[0].conversation,
        }
    }

    /// The user who makes the request. For an import, that of the first entry.
    pub fn user(&self) -> UserId {
        match self {
            Self::Append(append) => append.sender,
            Self::Mark(mark) => mark.user,
            Self::Block(block) => block.user,
            Self::Follow(change) => change.people.first().map_or(super::APP, |it| it.id),
            Self::Choose(choice) => choice.user,
            Self::SkipUnread(skip) => skip.user,
            Self::Typing(typing) => typing.user,
            Self::Live(live) => live.user,
            Self::Import(import) => import.entries[0].user,
        }
    }

    /// Whether this is a read or delivery receipt that clears no history. Such receipts may be delayed, and overtaken
    /// by other commands.
    pub(super) fn is_plain_mark(&self) -> bool {
        matches!(self, Self::Mark(mark) if mark.cleared == Seq::ZERO)
    }

    pub(super) fn cost(&self) -> usize {
        if let Self::Import(import) = self {
            return import.entries.iter().map(ImportEntry::weight).sum();
        }
        if let Self::Live(live) = self {
            return COMMAND_BYTES + live.action.content_bytes() + USER_BYTES * live.action.users().len();
        }
        if let Self::Follow(change) = self {
            return COMMAND_BYTES + USER_BYTES * change.people.len();
        }
        let Self::Append(append) = self else { return COMMAND_BYTES };
        let content = append.action.payload_bytes() + USER_BYTES * append.action.users().len();
        COMMAND_BYTES + append.temp_id.len() + content
    }
}

pub(super) struct Queued {
    pub slot: Slot,
    pub request: Request,
    /// The trace step, which lasts until the command is answered.
    pub step: Step,
    pub reply: Responder,
}

/// The node's own messages to a lane. They have a separate channel, so that they never wait behind clients' commands
/// while the store is down. Map changes and [`CURSORS_WAITING_MAX`] bound its length.
pub(super) enum Control {
    Open { taken: TakenSlot, new_consumers: Vec<Consumer> },
    Close(Slot),
    Cursor { slot: Slot, epoch: Epoch, consumer: Consumer, event: EventId },
}

/// Sends requests to a lane. Cheap to clone.
#[derive(Clone)]
pub struct LaneHandle {
    queue: mpsc::Sender<Queued>,
    control: mpsc::UnboundedSender<Control>,
    cursors_waiting: Arc<AtomicUsize>,
    queued_bytes: Arc<AtomicUsize>,
    max_bytes: usize,
}

/// The other end of a [`LaneHandle`], for [`run`](super::run).
pub struct LaneInputs {
    pub(super) queue: mpsc::Receiver<Queued>,
    pub(super) control: mpsc::UnboundedReceiver<Control>,
    pub(super) cursors_waiting: Arc<AtomicUsize>,
    pub(super) queued_bytes: Arc<AtomicUsize>,
    pub(super) max_bytes: usize,
}

impl LaneHandle {
    pub fn new(max_bytes: usize) -> (Self, LaneInputs) {
        let (sender, queue) = mpsc::channel(CHANNEL_COMMANDS);
        let (control, control_rx) = mpsc::unbounded_channel();
        let (queued_bytes, cursors_waiting) = (Arc::new(AtomicUsize::new(0)), Arc::new(AtomicUsize::new(0)));
        let inputs = LaneInputs {
            queue,
            control: control_rx,
            cursors_waiting: cursors_waiting.clone(),
            queued_bytes: queued_bytes.clone(),
            max_bytes,
        };
        (Self { queue: sender, control, cursors_waiting, queued_bytes, max_bytes }, inputs)
    }

    /// Queues a request. If the queue is full, the request is refused, or dropped silently if it is a typing indicator.
    pub fn request(&self, slot: Slot, request: Request, mut step: Step, reply: Responder) {
        if matches!(request, Request::Typing(_)) && self.waiting() > TYPING_COMMANDS_MAX {
            return reply.send(CallReply::Typing);
        }
        // Imports, signals and streams leave most of the queue to messages.
        if matches!(request, Request::Import(_) | Request::Live(_))
            && (self.queued_bytes() > self.max_bytes / 4 || self.waiting() > CHANNEL_COMMANDS / 2)
        {
            step.fail("overloaded");
            return reply.refuse(Refusal::Overloaded { retry_after_ms: RETRY_AFTER_MS });
        }
        let bytes = request.cost();
        if self.queued_bytes.fetch_add(bytes, Ordering::Relaxed) + bytes > self.max_bytes {
            self.queued_bytes.fetch_sub(bytes, Ordering::Relaxed);
            step.fail("overloaded");
            return reply.refuse(Refusal::Overloaded { retry_after_ms: RETRY_AFTER_MS });
        }
        if let Err(error) = self.queue.try_send(Queued { slot, request, step, reply }) {
            self.queued_bytes.fetch_sub(bytes, Ordering::Relaxed);
            match error {
                mpsc::error::TrySendError::Full(mut queued) => {
                    queued.step.fail("overloaded");
                    queued.reply.refuse(Refusal::Overloaded { retry_after_ms: RETRY_AFTER_MS });
                }
                mpsc::error::TrySendError::Closed(queued) => queued.reply.refuse(Refusal::NotServing),
            }
        }
    }

    /// The bytes of the commands that are queued or being committed.
    pub fn queued_bytes(&self) -> usize {
        self.queued_bytes.load(Ordering::Relaxed)
    }

    fn waiting(&self) -> usize {
        self.queue.max_capacity() - self.queue.capacity()
    }

    /// Makes the lane accept writes for a slot that this node has taken over. `new_consumers` are readers of the slot's
    /// log (such as webhooks) that have no cursor yet. The next commit stores the log's current end as their cursor.
    pub fn open(&self, taken: TakenSlot, new_consumers: Vec<Consumer>) {
        // The receiver is gone only during shutdown.
        let _ = self.control.send(Control::Open { taken, new_consumers });
    }

    pub fn close(&self, slot: Slot) {
        let _ = self.control.send(Control::Close(slot));
    }

    /// Records that a consumer has handled the slot's log up to `event`. The update is dropped if too many are queued,
    /// which is safe because the next update supersedes it.
    pub fn advance_cursor(&self, slot: Slot, epoch: Epoch, consumer: Consumer, event: EventId) {
        if self.cursors_waiting.fetch_add(1, Ordering::Relaxed) >= CURSORS_WAITING_MAX
            || self.control.send(Control::Cursor { slot, epoch, consumer, event }).is_err()
        {
            self.cursors_waiting.fetch_sub(1, Ordering::Relaxed);
        }
    }
}
