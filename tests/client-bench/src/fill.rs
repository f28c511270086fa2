//! A database as a client has it after some years: written by the store's own commits, in the order in which messages would have
//! come, so that a conversation's messages lie scattered over the file.

use std::{path::Path, time::SystemTime};

use anyhow::Context as _;
use tertulia_bench::body::Bodies;
use tertulia_client_engine::{Change, TakenEvents, WindowEnd};
use tertulia_client_store::Store;
use tertulia_shard_map::{ConversationId, DirectPair, EventId, MessageNo, Rev, Seq, UserId};
use tertulia_wire::client::{ClientEventKind, ConversationKind, ConversationRow, Event, EventHead, Profile};

/// Whose database it is.
pub const USER: UserId = UserId::from_u128(1);
/// The conversation that has a tenth of all messages.
pub const BIGGEST: ConversationId = ConversationId::from_u128(1);
/// A word that one message in [`RARE_EVERY`] has, and no other.
pub const RARE_WORD: &str = "hippopotamus";
pub const RARE_EVERY: u64 = 10_000;
/// A word that about one message in ten has.
pub const COMMON_WORD: &str = "tonight";

/// Messages that come in a row in one conversation.
const BURST: u64 = 10;
/// Every so many bursts, one is of the biggest conversation.
const BIGGEST_EVERY: u64 = 10;
/// Bursts, or conversations, in one commit.
const COMMIT_ITEMS: u64 = 500;
/// From one message to the next, in milliseconds.
const STEP_MS: i64 = 30_000;
/// Every so many messages, one is the user's own.
const OWN_EVERY: u64 = 4;

struct Conversation {
    id: ConversationId,
    /// Who writes in it, beside the user.
    other: UserId,
    /// The newest event so far.
    last: u64,
}

impl Conversation {
    fn new(number: u64) -> Self {
        let other = UserId::from_u128(u128::from(number) + 1_000);
        let id = match number {
            0 => BIGGEST,
            _ if number.is_multiple_of(2) => ConversationId::from_u128(rand::random::<u128>() >> 1),
            _ => DirectPair::new(USER, other).conversation_id(),
        };
        Self { id, other, last: 0 }
    }

    /// As the first sync has it: before any message.
    fn row(&self, number: u64) -> ConversationRow {
        let is_direct = self.id.is_direct();
        ConversationRow {
            preview: None,
            follows: false,
            conversation_id: self.id,
            kind: if is_direct { ConversationKind::Direct } else { ConversationKind::Group },
            peer_id: is_direct.then_some(self.other),
            name: (!is_direct).then(|| format!("Group {number}")),
            joined_seq: Seq::new(1),
            left_seq: None,
            last_seq: Seq::ZERO,
            last_event_id: EventId::from_u128(0),
            last_at_ms: 0,
            last_message_no: MessageNo::new(0),
            read_seq: Seq::ZERO,
            unread: 0,
            others_delivered_seq: Seq::ZERO,
            others_read_seq: Seq::ZERO,
            settings_seq: None,
            kept: None,
            deleted_seq: None,
        }
    }

    fn profile(&self, number: u64) -> Profile {
        let name = Some(format!("Person {number}"));
        Profile { name, ..Profile::bare(self.other) }
    }

    fn next_event(&mut self, number: u64, at_ms: i64, bodies: &Bodies) -> Event {
        self.last += 1;
        let id = EventId::from_u128((at_ms as u128) << 80 | rand::random::<u128>() >> 48);
        let mut content = bodies.text((number % 1_000_003) as u32, self.last as u32);
        if number.is_multiple_of(RARE_EVERY) {
            content = format!("{content} {RARE_WORD}");
        }
        let head = EventHead {
            id,
            conversation_id: self.id,
            seq: Seq::new(self.last),
            message_no: MessageNo::new(self.last),
            kind: ClientEventKind::Message,
            sender_id: if number.is_multiple_of(OWN_EVERY) { USER } else { self.other },
            created_at_ms: at_ms,
            temp_id: id.to_string(),
        };
        Event { content: Some(content), ..Event::new(head) }
    }
}

/// Makes the database: so many conversations, and messages in them, all of which the server knows to have arrived.
pub fn fill(database: &Path, conversations: u64, messages: u64) -> anyhow::Result<()> {
    let mut store = Store::open(database, USER)?;
    let mut all: Vec<Conversation> = (0..conversations).map(Conversation::new).collect();
    for (commit, some) in all.chunks(COMMIT_ITEMS as usize).enumerate() {
        let number = |place: usize| commit as u64 * COMMIT_ITEMS + place as u64;
        let rows = some.iter().enumerate().map(|(place, it)| it.row(number(place))).collect();
        let profiles = some.iter().enumerate().map(|(place, it)| it.profile(number(place))).collect();
        store.commit(&[Change::Rows { rows, rev: Rev::new(1) }, Change::Profiles(profiles)])?;
    }

    let bodies = Bodies::new(None);
    let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).context("the system clock is before 1970")?;
    let began_ms = i64::try_from(now.as_millis())? - i64::try_from(messages)? * STEP_MS;
    let (mut written, mut changes) = (0, Vec::new());
    for burst in 0..messages.div_ceil(BURST) {
        // The others take turns.
        let turn = 1 + (burst - burst / BIGGEST_EVERY) % (conversations - 1);
        let conversation = &mut all[if burst.is_multiple_of(BIGGEST_EVERY) { 0 } else { turn as usize }];
        let mut events = Vec::new();
        for _ in 0..BURST.min(messages - written) {
            events.push(conversation.next_event(written, began_ms + i64::try_from(written)? * STEP_MS, &bodies));
            written += 1;
        }
        changes.push(Change::Take(TakenEvents {
            conversation: conversation.id,
            events,
            as_of: Some(Seq::new(conversation.last)),
            place: WindowEnd::After,
        }));
        if changes.len() as u64 >= COMMIT_ITEMS {
            store.commit(&std::mem::take(&mut changes))?;
        }
    }
    changes.extend(all.iter().map(|it| {
        let last = Seq::new(it.last);
        Change::Marked { conversation: it.id, delivered: last, read: last }
    }));
    store.commit(&changes)?;
    Ok(())
}
