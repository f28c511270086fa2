//! The journal of marks on a real Postgres: readers see what is in it, and a change of owner loses nothing of it.

use std::time::Duration;

use tertulia_node::{
    log::append::{Journal, JournalSettings},
    store::{AppendBatch, ConversationKey, MemberKey, WrittenStanding},
};
use tertulia_shard_map::{Epoch, EventId, MessageNo, Seq, UserId};
use tertulia_test_support::Cluster;
use tertulia_wire::cluster::{DeliverEntry, MembersRead, Reader, Standing};
use tokio_postgres::Client;

use crate::store::{ANA, BEA, Owner, SLOT, member, pair, writer};

const DELAY: Duration = Duration::from_secs(3);

/// An owner of a conversation with three messages, whose ids are below 2,000.
struct Busy {
    owner: Owner,
    journal: Journal,
    sql: Client,
    now: Duration,
}

impl Busy {
    async fn start(cluster: &Cluster) -> Self {
        let mut owner = Owner::take(cluster, writer(1, 1), 1).await;
        owner.lane.append(&owner.batch(1..=3)).await.expect("a commit");
        let journal = Journal::new(JournalSettings::new(DELAY, 512), owner.store.unwritten_marks().clone());
        Self { owner, journal, sql: cluster.sql(1).await, now: Duration::ZERO }
    }

    async fn commit(&mut self, standings: Vec<WrittenStanding>) -> AppendBatch {
        let epoch = self.owner.epoch;
        let mut batch = AppendBatch { slots: vec![(SLOT, epoch)], standings, ..AppendBatch::default() };
        self.journal.go_with(&mut batch, self.now, |_| Some(epoch));
        self.owner.lane.append(&batch).await.expect("a commit");
        self.journal.confirm(&batch, self.now);
        batch
    }

    /// The sum of `read_seq` in `member`, and the number of journal rows.
    async fn stored(&self) -> (i64, i64) {
        let both = "SELECT (SELECT sum(read_seq)::bigint FROM member), (SELECT count(*) FROM mark_journal)";
        let row = self.sql.query_one(both, &[]).await.expect("the store answers");
        (row.get(0), row.get(1))
    }

    /// The id and `read_seq` of each standing in the log.
    async fn log(&self, after: u128, limit: u32) -> Vec<(u128, u64)> {
        let page = self.owner.store.log_page(SLOT, self.owner.epoch, EventId::from_u128(after), limit).await;
        let standings = page.expect("a page").into_iter().filter_map(|it| match it.entry {
            DeliverEntry::Standing(it) => Some((it.id.to_u128(), it.standing.read_seq.get())),
            DeliverEntry::Event(_) => None,
        });
        standings.collect()
    }
}

fn read(id: u128, user: UserId, seq: u64) -> WrittenStanding {
    let (read_seq, read_message_no) = (Seq::new(seq), MessageNo::new(seq));
    let standing = Standing { user, delivered_seq: read_seq, read_seq, read_message_no, blocks_peer: false };
    WrittenStanding { slot: SLOT, conversation: pair().conversation_id(), id: EventId::from_u128(id), standing }
}

#[tokio::test]
async fn readers_see_marks_that_are_only_in_the_journal() {
    let cluster = Cluster::builder().start_servers().await;
    let mut busy = Busy::start(&cluster).await;
    busy.commit(vec![read(2001, ANA, 1), read(2002, BEA, 2)]).await;
    busy.now = DELAY / 2;
    let repeated = busy.commit(vec![read(2003, ANA, 3)]).await;
    busy.owner.lane.append(&repeated).await.unwrap();
    assert_eq!(busy.stored().await, (0, 2));

    let (store, conversation) = (busy.owner.store.clone(), pair().conversation_id());
    let loaded = store.load_conversations(&[ConversationKey { slot: SLOT, id: conversation }]).await.unwrap();
    assert_eq!(Vec::from_iter(loaded[0].members.iter().map(|it| it.read_message_no.get())), [3, 2]);
    let one = store.load_members(&[MemberKey { slot: SLOT, conversation, user: BEA }]).await.unwrap();
    assert_eq!(one[0].unwrap().read_seq, Seq::new(2));
    let list = MembersRead { conversation, reader: Reader::App, after: None, limit: 10 };
    let listed = store.members(SLOT, busy.owner.epoch, &list).await.unwrap().unwrap();
    assert_eq!(Vec::from_iter(listed.members.iter().map(|it| it.delivered_seq.get())), [3, 2]);
    assert_eq!(store.log_ends(&[SLOT]).await.unwrap(), [(SLOT, EventId::from_u128(2003))]);
    assert_eq!(busy.log(0, 10).await, [(2001, 1), (2002, 2), (2003, 3)]);
    assert_eq!(busy.log(2001, 1).await, [(2002, 2)]);

    busy.now = DELAY * 5 / 4;
    busy.commit(Vec::new()).await;
    assert_eq!(busy.stored().await, (5, 1));
    assert_eq!(busy.log(0, 10).await, [(2002, 2), (2003, 3)], "what is in both comes once");
}

#[tokio::test]
async fn a_commit_of_many_marks_is_paged_in_order_and_not_toasted() {
    let cluster = Cluster::builder().start_servers().await;
    let mut busy = Busy::start(&cluster).await;
    let users = || (1..=250).map(UserId::from_u128);
    let joining = AppendBatch { members: users().map(member).collect(), ..busy.owner.batch([]) };
    busy.owner.lane.append(&joining).await.unwrap();
    busy.commit(users().map(|user| read(3000 - user.to_u128(), user, 1)).collect()).await;
    assert_eq!(busy.stored().await, (0, 3));
    assert_eq!(busy.log(2800, 180).await, Vec::from_iter((2801..=2980).map(|id| (id, 1))));
    let toasted = "SELECT pg_relation_size(reltoastrelid) FROM pg_class WHERE oid = 'mark_journal'::regclass";
    assert_eq!(busy.sql.query_one(toasted, &[]).await.unwrap().get::<_, i64>(0), 0);
}

#[tokio::test]
async fn the_journal_is_applied_on_takeover_on_seal_and_after_an_in_doubt_commit() {
    let cluster = Cluster::builder().start_servers().await;
    let mut busy = Busy::start(&cluster).await;
    let unknown = busy.commit(vec![read(2001, ANA, 1)]).await;
    busy.journal.doubt(&unknown);
    busy.commit(vec![read(2002, ANA, 2)]).await;
    assert_eq!(busy.stored().await, (1, 1));

    let taker = Owner::take(&cluster, writer(2, 1), 2).await;
    assert_eq!(busy.stored().await, (2, 0));
    assert_eq!(taker.store.log_ends(&[SLOT]).await.unwrap(), [(SLOT, EventId::from_u128(2002))]);

    busy.owner = taker;
    busy.commit(vec![read(2003, BEA, 3)]).await;
    assert_eq!(busy.stored().await, (2, 1));
    // Imitate `publish_move`, which itself would need logical replication.
    busy.sql.batch_execute("UPDATE slot_fence SET publications = '{move}'").await.unwrap();
    let seal = format!("SELECT seal_slots(1, '{{{SLOT}}}', '{{{}}}')", Epoch::new(3));
    busy.sql.batch_execute(&seal).await.unwrap();
    assert_eq!(busy.stored().await, (5, 0));
    let noted = busy.sql.query("SELECT 1 FROM changed_unit WHERE parent = 'member'", &[]).await.unwrap();
    assert_eq!(noted.len(), 1, "the move's last comparison covers it");
}

#[tokio::test]
async fn a_message_is_not_found_unread_while_its_read_is_only_in_the_journal() {
    let cluster = Cluster::builder().start_servers().await;
    let mut busy = Busy::start(&cluster).await;
    let (store, owned) = (busy.owner.store.clone(), (SLOT, busy.owner.epoch));
    let unread = async || store.unread_page(owned, EventId::from_u128(0), 10, i64::MAX).await.unwrap().items.len();
    assert_eq!(unread().await, 1);
    busy.commit(vec![read(2001, BEA, 3)]).await;
    assert_eq!((busy.stored().await, unread().await), ((0, 1), 0));
}
