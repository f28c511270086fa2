//! Delta sync: fetches the conversations that changed since the last sync.

use std::collections::{BTreeSet, VecDeque};

use tertulia_shard_map::{ConversationId, Rev};
use tertulia_wire::{
    client::{Command, ConversationRow, ErrorReply, Event, PreviewQuery, Receipt, Reply, ResyncReason, SyncQuery},
    limits::{HISTORY_PAGE_DEFAULT, PREVIEWS_DEFAULT, SYNC_PAGE_MAX},
};

use crate::{
    Change, Loaded, Moment, Notice, Rng,
    engine::{Engine, InFlight, Step, retry_delay_ms},
    window::Window,
};

/// The delay from an event to the sync that it triggers. The server writes the conversation's row after the event.
const SYNC_DELAY_MS: u64 = 100;
/// The most retries of a sync that waits for a missing row.
const ROW_ATTEMPTS_MAX: u32 = 6;
const ROW_FIRST_MS: u64 = 400;
const ROW_MAX_MS: u64 = 5_000;
/// Spreads the syncs after an owner change, which all users of a slot learn of at once.
const OWNER_CHANGED_MS: u64 = 2_000;
/// How often a page's size is halved at most.
const HALVINGS_MAX: u32 = 5;
const EARLY_RECEIPTS_MAX: usize = 200;
/// The most requests in a row for previews that the server keeps leaving out.
const RECOUNT_ATTEMPTS_MAX: u32 = 12;
const RECOUNT_FIRST_MS: u64 = 500;
const RECOUNT_MAX_MS: u64 = 60_000;

/// The progress of loading the newest conversations first. A full sync returns them last, so it starts only after the
/// top of the list has been loaded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum TopOfList {
    Wanted,
    AwaitingRows,
    AwaitingNamesAndMessages,
    Done,
}

#[derive(Debug, Clone)]
pub struct Inbox {
    rev: Rev,
    /// Whether all changes from before this connection have been synced.
    is_current: bool,
    due: Option<Moment>,
    is_in_flight: bool,
    top: TopOfList,
    attempt: u32,
    /// How many pages of this sync were lost with their connection. Later pages are smaller, because a slow link would
    /// lose one of the same size again.
    lost_pages: u32,
    /// Conversations whose events have arrived before their row.
    rowless: BTreeSet<ConversationId>,
    row_attempt: u32,
    /// The newest receipts of unknown conversations. A row that is on its way may be older than they are.
    early_receipts: VecDeque<Receipt>,
    /// Conversations whose unread count needs a preview that the server has left out.
    uncounted: BTreeSet<ConversationId>,
    recount_at: Option<Moment>,
    recount_attempt: u32,
    /// The blocks have changed since the previews in flight were requested.
    awaits_outdated: bool,
    /// See [`Loaded::rereads`].
    rereads: bool,
}

impl Inbox {
    pub const fn load(loaded: &Loaded) -> Self {
        Self {
            rev: loaded.rev,
            rereads: loaded.rereads,
            is_current: false,
            due: None,
            is_in_flight: false,
            top: TopOfList::Done,
            attempt: 0,
            lost_pages: 0,
            rowless: BTreeSet::new(),
            row_attempt: 0,
            early_receipts: VecDeque::new(),
            uncounted: BTreeSet::new(),
            recount_at: None,
            recount_attempt: 0,
            awaits_outdated: false,
        }
    }

    pub const fn is_settled(&self) -> bool {
        self.due.is_none() && !self.is_in_flight
    }

    pub const fn is_current(&self) -> bool {
        self.is_current
    }

    /// Whether a page is in flight. The most recent changes arrive last.
    pub const fn is_in_flight(&self) -> bool {
        self.is_in_flight
    }

    pub const fn due_at(&self) -> Option<Moment> {
        if self.is_in_flight || !matches!(self.top, TopOfList::Done) { None } else { self.due }
    }

    /// A recount never overlaps a sync, so that an older row cannot replace a newer one.
    pub fn recount_due_at(&self) -> Option<Moment> {
        self.recount_at.filter(|_| self.is_settled())
    }

    /// Takes note of rows that were requested with previews. The newest page of history counts a few unread messages.
    fn note_uncounted(&mut self, rows: &[ConversationRow]) {
        for row in rows {
            let is_long = row.last_seq.get().saturating_sub(row.read_seq.get()) > u64::from(HISTORY_PAGE_DEFAULT);
            if row.preview.is_none() && row.left_seq.is_none() && row.unread > 0 && is_long {
                self.uncounted.insert(row.conversation_id);
            } else {
                self.uncounted.remove(&row.conversation_id);
            }
        }
    }

    fn schedule_recount(&mut self, now: Moment, rng: &mut Rng) {
        if self.uncounted.is_empty() || self.recount_attempt >= RECOUNT_ATTEMPTS_MAX {
            (self.recount_at, self.recount_attempt) = (None, 0);
        } else {
            let wait = RECOUNT_FIRST_MS + rng.backoff(RECOUNT_FIRST_MS, RECOUNT_MAX_MS, self.recount_attempt);
            self.recount_attempt += 1;
            self.recount_at = Some(now + wait);
        }
    }

    pub fn rev_for_hello(&self) -> Option<Rev> {
        (self.rev > Rev::ZERO).then_some(self.rev)
    }

    /// Handles `welcome`. Its `rev` is only compared, not stored, because those rows have not been received yet.
    pub fn welcomed(&mut self, rev: Rev, is_in_large_group: bool, now: Moment) {
        self.is_current = rev == self.rev && !is_in_large_group;
        if !self.is_current {
            self.due = Some(now);
        }
        self.top = if self.rev == Rev::ZERO && !self.is_current { TopOfList::Wanted } else { TopOfList::Done };
    }

    pub fn sync_soon(&mut self, now: Moment) {
        self.sync_at(now + SYNC_DELAY_MS);
    }

    /// Schedules a sync for a conversation without a row. It is delayed, because the row may not exist yet.
    pub fn misses_row(&mut self, conversation: ConversationId, now: Moment) {
        self.rowless.insert(conversation);
        self.row_attempt = 0;
        self.sync_soon(now);
    }

    /// Keeps a receipt until its conversation's row arrives.
    pub fn hold_receipt(&mut self, receipt: Receipt) {
        if self.early_receipts.len() == EARLY_RECEIPTS_MAX {
            self.early_receipts.pop_front();
        }
        self.early_receipts.push_back(receipt);
    }

    /// After the last page of a sync, schedules another sync if rows are still missing.
    fn wait_for_rows(&mut self, now: Moment, rng: &mut Rng) {
        if self.row_attempt >= ROW_ATTEMPTS_MAX {
            self.rowless.clear();
        }
        if self.rowless.is_empty() {
            self.row_attempt = 0;
        } else {
            let wait = ROW_FIRST_MS / 4 + rng.backoff(ROW_FIRST_MS, ROW_MAX_MS, self.row_attempt);
            self.row_attempt += 1;
            self.sync_at(now + wait);
        }
    }

    fn sync_at(&mut self, at: Moment) {
        self.due = Some(self.due.map_or(at, |due| due.min(at)));
    }

    /// Forgets the request in flight, which is repeated after the next `welcome`.
    pub fn reset_in_flight(&mut self) {
        let top = std::mem::replace(&mut self.top, TopOfList::Done);
        let awaits_top = matches!(top, TopOfList::AwaitingRows | TopOfList::AwaitingNamesAndMessages);
        if std::mem::take(&mut self.is_in_flight) || awaits_top {
            self.due = Some(Moment::default());
            self.lost_pages = HALVINGS_MAX.min(self.lost_pages + 1);
        }
    }
}

impl Engine {
    pub(crate) fn sync_if_due(&mut self, step: &mut Step<'_>) {
        self.load_top_of_list(step);
        // Refetch all rows only after a sync from the stored `rev`, because that sync detects a restored server.
        if self.inbox.rereads && self.inbox.is_settled() {
            (self.inbox.rev, self.inbox.due) = (Rev::ZERO, Some(step.now));
        }
        if self.inbox.due_at().is_some_and(|due| due <= step.now) {
            (self.inbox.due, self.inbox.is_in_flight) = (None, true);
            // Previews are needed only to catch up. Afterwards, pushes bring the messages.
            let previews = !self.inbox.is_current;
            let query =
                SyncQuery { rev: self.inbox.rev, limit: Some(SYNC_PAGE_MAX >> self.inbox.lost_pages), previews };
            self.send_command(Command::Sync(query), InFlight::Sync, step);
        }
        if self.inbox.recount_due_at().is_some_and(|due| due <= step.now) {
            self.inbox.is_in_flight = true;
            let ids: Vec<_> = self.inbox.uncounted.iter().copied().take(PREVIEWS_DEFAULT as usize).collect();
            self.send_command(Command::Previews(PreviewQuery::of(ids.clone())), InFlight::Recount(ids), step);
        }
    }

    pub(crate) fn recounted(&mut self, asked: &[ConversationId], reply: Reply, step: &mut Step<'_>) {
        self.inbox.is_in_flight = false;
        if let Reply::PreviewPage(page) = reply {
            let before = self.inbox.uncounted.len();
            // A complete page leaves out only conversations that the user no longer has.
            self.inbox.uncounted.retain(|id| page.has_more || !asked.contains(id));
            self.inbox.note_uncounted(&page.conversations);
            if self.inbox.uncounted.len() < before {
                self.inbox.recount_attempt = 0;
            }
            self.take_previewed_rows(page.conversations, step);
        }
        self.inbox.schedule_recount(step.now, &mut self.rng);
    }

    /// Fetches new previews of the groups with unread messages, because the stored ones were counted with other blocks.
    pub(crate) fn recount_groups(&mut self, step: &Step<'_>) {
        let unread = self.windows.values().filter(|it| it.is_member && it.has_unread() && !it.conversation.is_direct());
        self.inbox.uncounted.extend(unread.map(|it| it.conversation));
        self.inbox.recount_attempt = 0;
        self.inbox.awaits_outdated = self.inbox.is_in_flight || self.inbox.top == TopOfList::AwaitingRows;
        self.inbox.schedule_recount(step.now, &mut self.rng);
    }

    fn load_top_of_list(&mut self, step: &mut Step<'_>) {
        self.inbox.top = match self.inbox.top {
            TopOfList::Wanted => {
                let query = PreviewQuery::newest((PREVIEWS_DEFAULT >> self.inbox.lost_pages).max(1));
                self.send_command(Command::Previews(query), InFlight::TopRows, step);
                TopOfList::AwaitingRows
            }
            TopOfList::AwaitingNamesAndMessages if self.people.is_settled() && !self.repair.is_fetching() => {
                TopOfList::Done
            }
            unchanged => unchanged,
        };
    }

    /// A refusal is not retried, because the sync brings these rows too.
    pub(crate) fn on_top_rows(&mut self, reply: Reply, step: &mut Step<'_>) {
        self.inbox.top = TopOfList::AwaitingNamesAndMessages;
        if let Reply::PreviewPage(page) = reply {
            self.take_previewed_rows(page.conversations, step);
        }
    }

    fn take_previewed_rows(&mut self, mut rows: Vec<ConversationRow>, step: &mut Step<'_>) {
        // The previews' messages are shortened, so they must not be stored as history.
        rows.iter_mut().filter_map(|row| row.preview.as_mut()).for_each(|preview| preview.last_message = None);
        self.take_rows(rows, self.inbox.rev, step);
    }

    pub(crate) fn synced(&mut self, reply: Reply, step: &mut Step<'_>) {
        self.inbox.is_in_flight = false;
        let page = match reply {
            Reply::SyncPage(page) => page,
            Reply::Error(error) => return self.sync_failed(&error, step),
            _ => return self.inbox.sync_at(step.now + OWNER_CHANGED_MS),
        };
        if page.reset {
            // A reset makes no sense at `rev` 0. If the server sends one anyway, wait, to avoid a busy loop.
            let pause = if self.inbox.rev == Rev::ZERO { OWNER_CHANGED_MS } else { 0 };
            self.mark_unconfirmed(step);
            return self.inbox.sync_at(step.now + pause);
        }
        self.inbox.attempt = 0;
        if self.inbox.rev == Rev::ZERO && std::mem::take(&mut self.inbox.rereads) {
            self.refresh.forget();
            step.changes.push(Change::Rereading);
        }
        if !self.inbox.is_current {
            self.inbox.note_uncounted(&page.conversations);
        }
        self.take_rows(page.conversations, page.rev, step);
        if page.has_more {
            self.inbox.sync_at(step.now);
        } else {
            (self.inbox.is_current, self.inbox.lost_pages) = (true, 0);
            self.drop_unconfirmed_windows(step);
            self.inbox.wait_for_rows(step.now, &mut self.rng);
            self.inbox.schedule_recount(step.now, &mut self.rng);
        }
    }

    fn take_rows(&mut self, mut rows: Vec<ConversationRow>, rev: Rev, step: &mut Step<'_>) {
        rows.retain(|row| self.outlives_deletion(row, step));
        let mut previewed = Vec::new();
        for row in &rows {
            let id = row.conversation_id;
            let window = self.windows.entry(id).or_insert_with(|| Window::new(id));
            window.take_row(row, &mut step.changes);
            self.inbox.rowless.remove(&id);
            self.repair.consider(window);
            self.marks.consider(window);
            self.people.need_member_profile(row.peer_id);
            self.refresh.consider(row);
            self.blocks.are_needed |= row.unread > 0 && !id.is_direct();
            self.clear(id, row.kept.as_ref().map(|it| it.cleared_seq).unwrap_or_default(), step);
            previewed.extend(self.only_missing(row).cloned());
        }
        self.inbox.rev = rev;
        step.changes.push(Change::Rows { rows, rev });
        previewed.iter().for_each(|message| self.take(message, step));
        std::mem::take(&mut self.inbox.early_receipts).into_iter().for_each(|it| self.receipt(it, step));
        if self.inbox.awaits_outdated {
            self.recount_groups(step);
        }
    }

    /// The preview's message, if it is the only event that the window lacks. A message with edits, reactions or replies
    /// is skipped: it may include changes that are newer than the row, and those would be applied twice.
    fn only_missing<'a>(&self, row: &'a ConversationRow) -> Option<&'a Event> {
        let it = row.preview.as_ref()?.last_message.as_ref()?;
        let is_next = it.seq == row.last_seq && it.seq == self.windows.get(&row.conversation_id)?.end().next();
        let is_changed =
            it.edited_at_ms.or(it.deleted_at_ms).is_some() || !it.reactions.is_empty() || it.replies.is_some();
        (is_next && !is_changed).then_some(it)
    }

    /// After a full sync, discards the windows that no row has confirmed: the server has lost their events.
    /// Conversations that the user has left are kept, because they could not be fetched again.
    fn drop_unconfirmed_windows(&mut self, step: &mut Step<'_>) {
        for window in self.windows.values_mut().filter(|window| window.is_unconfirmed && window.is_member) {
            window.reset_if_unconfirmed(&mut step.changes);
            self.marks.consider(window);
        }
    }

    /// Handles a possible change of the node that owns the user's mailbox. A sync detects a restored server by the
    /// `rev` that it sends. Without a `rev` it cannot, so stored events are unconfirmed until their row arrives.
    pub(crate) fn owner_may_have_changed(&mut self, step: &mut Step<'_>) {
        if self.inbox.rev == Rev::ZERO && self.windows.values().any(|window| !window.is_empty()) {
            self.mark_unconfirmed(step);
        }
    }

    /// Handles a server that was restored to an earlier state. History requests in flight are abandoned, because they
    /// continue from events that the server may have lost.
    fn mark_unconfirmed(&mut self, step: &mut Step<'_>) {
        self.inbox.rev = Rev::ZERO;
        self.inbox.early_receipts.clear();
        step.changes.push(Change::ForgetRows);
        self.refresh.forget();
        self.in_flight.retain(|_, in_flight| !matches!(in_flight, InFlight::History(..) | InFlight::HistoryBatch(_)));
        self.windows.values_mut().for_each(Window::mark_unconfirmed);
        self.repair.reset_in_flight(&self.windows);
        for window in self.windows.values() {
            self.repair.consider(window);
        }
    }

    fn sync_failed(&mut self, error: &ErrorReply, step: &mut Step<'_>) {
        let pause = retry_delay_ms(error, &mut self.rng, self.inbox.attempt);
        self.inbox.attempt += 1;
        self.inbox.sync_at(step.now + pause);
    }

    pub(crate) fn resync(&mut self, reason: ResyncReason, step: &mut Step<'_>) {
        let is_moved = reason == ResyncReason::OwnerChanged;
        if is_moved {
            self.owner_may_have_changed(step);
        }
        let wait = self.rng.up_to(if is_moved { OWNER_CHANGED_MS } else { 0 });
        self.inbox.sync_at(step.now + wait);
        self.refresh_people(step);
        self.blocks.refetch();
        self.want_shown_streams();
        step.notify(Notice::Resync);
    }
}
