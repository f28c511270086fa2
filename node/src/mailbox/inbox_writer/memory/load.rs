//! Loads the parts of mailboxes that a round needs. Each kind is one statement for all users.

use std::collections::BTreeSet;

use futures_util::future::try_join_all;
use tertulia_shard_map::{ConversationId, Slot, UserId};

use super::{Memory, block_key};
use crate::{
    mailbox::inbox_writer::{
        changes::Rows,
        mailbox::Mailbox,
        queue::{FoldEntry, PersonJob, PersonWork, Round},
        reads::{Part, ReadJob},
    },
    store::{BlockKey, InboxKey, NEWEST_ROWS, ServedUser, Store, StoreError, StoredInboxRow},
};

type User = (Slot, UserId);

#[derive(Default)]
struct Missing {
    heads: BTreeSet<User>,
    profiles: BTreeSet<User>,
    indexes: BTreeSet<User>,
    unread: BTreeSet<User>,
    block_lists: BTreeSet<User>,
    rows: BTreeSet<InboxKey>,
    blocks: BTreeSet<BlockKey>,
}

impl Memory {
    pub async fn load(&mut self, store: &Store, round: &Round) -> Result<(), StoreError> {
        let mut missing = Missing::default();
        for fold in &round.folds {
            for item in &fold.items {
                let conversation = match &*item.entry {
                    FoldEntry::Event(event) => event.conversation,
                    FoldEntry::Standing(update) => update.conversation,
                };
                self.want_head((fold.slot, item.user), &mut missing);
                self.want_row((fold.slot, item.user), conversation, &mut missing);
                missing.blocks.extend(block_key(fold.slot, item).filter(|key| self.block(key).is_none()));
            }
        }
        round.people.iter().for_each(|person| self.want_for_person(person, &mut missing));
        round.reads.iter().for_each(|read| self.want_for_read(read, &mut missing));
        self.load_missing(store, missing).await
    }

    /// Rows get their revs from their mailboxes' heads, which can have been evicted while the rows were unwritten.
    pub async fn load_heads(&mut self, store: &Store, rows: &Rows) -> Result<(), StoreError> {
        let mut missing = Missing::default();
        rows.iter().for_each(|((user, _), (slot, _))| self.want_head((*slot, *user), &mut missing));
        if missing.heads.is_empty() { Ok(()) } else { self.load_missing(store, missing).await }
    }

    fn want_for_person(&mut self, person: &PersonJob, missing: &mut Missing) {
        let user = (person.slot, person.user);
        self.want_head(user, missing);
        missing.profiles.extend(self.profile(person.user).is_none().then_some(user));
        match &person.what {
            PersonWork::Keep(keep) => {
                // The mute was first stored beside the row, and applies even if there is no row yet.
                if keep.change.get().is_some_and(|it| it.muted_until_ms.is_some()) {
                    self.change(person.slot, person.user, |mailbox| mailbox.unread = None);
                }
                self.want_row(user, keep.conversation, missing);
            }
            PersonWork::Rewind(rows) => rows.iter().for_each(|it| self.want_row(user, it.conversation, missing)),
            _ => {}
        }
    }

    fn want_for_read(&mut self, read: &ReadJob, missing: &mut Missing) {
        for &ServedUser { slot, user, .. } in &read.users {
            let mailbox = self.touch(user).map(|it| &*it);
            let (lacks, of_kind) = match read.part {
                None => continue,
                Some(Part::List) => (!mailbox.is_some_and(Mailbox::has_index), &mut missing.indexes),
                Some(Part::Unread) => (mailbox.is_none_or(|it| it.unread.is_none()), &mut missing.unread),
                Some(Part::Blocks) => (mailbox.is_none_or(Mailbox::lacks_block_list), &mut missing.block_lists),
                Some(Part::Head) => (mailbox.is_none_or(|it| it.head.is_none()), &mut missing.heads),
            };
            of_kind.extend(lacks.then_some((slot, user)));
            if read.part == Some(Part::List) {
                self.want_head((slot, user), missing);
            }
        }
    }

    fn want_head(&mut self, user: User, missing: &mut Missing) {
        missing.heads.extend(self.touch(user.1).is_none_or(|it| it.head.is_none()).then_some(user));
    }

    fn want_row(&self, (slot, user): User, conversation: ConversationId, missing: &mut Missing) {
        missing.rows.extend(self.row(&(user, conversation)).is_none().then_some(InboxKey { slot, user, conversation }));
    }

    async fn load_missing(&mut self, store: &Store, missing: Missing) -> Result<(), StoreError> {
        let [heads, profiles, indexes, unread, block_lists] =
            [missing.heads, missing.profiles, missing.indexes, missing.unread, missing.block_lists].map(Vec::from_iter);
        let (rows, blocks) = (Vec::from_iter(missing.rows), Vec::from_iter(missing.blocks));
        let found = tokio::try_join!(
            store.load_mailboxes(&heads),
            store.load_profiles(&profiles),
            store.load_unread_rows(&unread),
            store.load_inbox_rows(&rows),
            store.load_blocks(&blocks),
            store.load_block_lists(&block_lists),
            store.load_newest_rows(&indexes),
        )?;
        let (found_heads, found_profiles, found_unread, found_rows, found_blocks, found_lists, newest) = found;
        self.fill(heads, found_heads, |mailbox, head| mailbox.head = Some(head));
        self.fill(profiles, found_profiles, |mailbox, profile| mailbox.profile = Some(profile));
        self.fill(unread, found_unread, |mailbox, rows| mailbox.unread = Some(rows));
        for (key, row) in rows.into_iter().zip(found_rows) {
            self.change(key.slot, key.user, |mailbox| mailbox.set_row(key.conversation, row));
        }
        for (key, block) in blocks.into_iter().zip(found_blocks) {
            self.change(key.slot, key.user, |mailbox| mailbox.set_block(key.other, block));
        }
        self.fill(block_lists, found_lists, Mailbox::set_block_list);
        self.load_indexes(store, indexes, newest).await
    }

    /// Most mailboxes have no more than their `newest` rows. Of the others, it loads a summary of each row.
    async fn load_indexes(
        &mut self,
        store: &Store,
        users: Vec<User>,
        newest: Vec<Vec<StoredInboxRow>>,
    ) -> Result<(), StoreError> {
        let mut summaries = Vec::with_capacity(users.len());
        for (&(slot, user), rows) in users.iter().zip(&newest) {
            summaries.push(async move {
                if rows.len() < NEWEST_ROWS {
                    return Ok(rows.iter().filter_map(|it| Some((it.row.conversation, it.summary()?))).collect());
                }
                store.load_row_summaries(slot, user).await
            });
        }
        let found = Vec::from_iter(try_join_all(summaries).await?.into_iter().zip(newest));
        self.fill(users, found, |mailbox, (summaries, newest)| {
            mailbox.set_index(summaries);
            newest.into_iter().for_each(|it| mailbox.set_row(it.row.conversation, Some(it)));
        });
        Ok(())
    }

    fn fill<T>(&mut self, users: Vec<User>, found: Vec<T>, set: impl Fn(&mut Mailbox, T)) {
        for ((slot, user), part) in users.into_iter().zip(found) {
            self.change(slot, user, |mailbox| set(mailbox, part));
        }
    }
}
