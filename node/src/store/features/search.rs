//! The search index. Any node reads and writes it without a fence, because it is derived from what the same store has
//! committed.

use std::collections::BTreeMap;
use tertulia_connect::sql;

use deadpool_postgres::{Object, PoolError, TimeoutType};
use tertulia_runtime::config::SearchConfig;
use tertulia_shard_map::{ConversationId, Epoch, Seq, Slot, UserId};
use tertulia_wire::{
    EventRecord, client::ProfileFields, client::SearchRank, cluster::ProfileRecord, limits::SEARCH_CONVERSATIONS_MAX,
    words::FOLDING,
};
use tokio::{
    task::spawn_blocking,
    time::{Instant, timeout},
};
use tokio_postgres::{Row, types::ToSql};
use uuid::Uuid;

use crate::metrics::SEARCH_SECONDS;
use crate::store::{
    POOL_TIMEOUT, REPLY_TIMEOUT, Store, StoreError, column,
    connections::meter::Query,
    conversation::history::{owned, owner},
    conversation::record::open,
    conversation::record::{record, record_columns},
    conversation_column, conversation_from, counter, event_column, slot_column, slot_from_column,
    user::profiles::{self, profile_columns},
    user_column,
};

/// The most names that one transaction indexes. Other writers of the index wait for it.
const STEP_NAMES: i32 = 1000;

/// Uses the primary key's prefix (slot, user_id). Large groups come first, because their inbox rows do not track the
/// newest message.
const CONVERSATIONS: &str = concat!(
    "SELECT ",
    owner!(),
    ", ARRAY(SELECT i.conversation_id FROM inbox i WHERE i.slot = $1 AND i.user_id = $5 AND i.left_seq IS NULL \
             ORDER BY i.large DESC, i.last_event_id DESC LIMIT $6)"
);
const SCOPE: &str = "SELECT slot, id, first_seq, is_indexed FROM search_scope($1, $2, $3, $4)";
const UNINDEXED: &str =
    "SELECT conversation, message, message_seq, message_body FROM search_unindexed($1, $2, $3, $4, $5)";
const INDEX: &str = "INSERT INTO search_message (conversation_id, seq, id, folded, terms) \
     SELECT * FROM unnest($1::uuid[], $2::bigint[], $3::uuid[], $4::text[], $5::text[]::tsvector[]) \
     ON CONFLICT (conversation_id, seq) DO UPDATE SET id = excluded.id, folded = excluded.folded, terms = excluded.terms";
const MESSAGES: &str = sql!(concat!(
    "SELECT score, ",
    record_columns!(of_message),
    " FROM (SELECT score, (found_event).* FROM search_messages($1, $2, $3, $4, $5::text::tsquery, $6, $7, $8, $9, $10)) e"
));
const NAMES_ARE_INDEXED: &str = "SELECT NOT EXISTS (SELECT 1 FROM search_slots_due($1))";
const UNINDEXED_NAMES: &str = "SELECT slot, user_id, name FROM search_unindexed_names($1, $2)";
/// Uses the primary key. It is a statement of its own, so that it sees profiles no older than their names.
const FIELDS: &str = "SELECT (SELECT p.fields FROM profile p WHERE p.slot = n.slot AND p.user_id = n.id) \
     FROM unnest($1::int[], $2::uuid[]) WITH ORDINALITY AS n (slot, id, place) ORDER BY n.place";
const INDEX_NAMES: &str =
    "INSERT INTO search_name (slot, user_id, ending) SELECT * FROM unnest($1::int[], $2::uuid[], $3::text[])";
const PEOPLE: &str = concat!(
    "SELECT ending, ",
    profile_columns!(),
    " FROM (SELECT ending, (found_profile).* FROM search_people($1, $2)) p"
);
/// Reads by the tables' indexes on (slot).
const TO_TIDY: &str = "SELECT f.slot FROM slot_fence f WHERE f.node IN (0, $1) AND EXISTS (\
         SELECT 1 FROM search_conversation WHERE slot = f.slot UNION ALL SELECT 1 FROM search_name WHERE slot = f.slot \
         UNION ALL SELECT 1 FROM search_name_due WHERE slot = f.slot)";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Located {
    pub slot: Slot,
    pub id: ConversationId,
}

/// A conversation in which a user may search.
#[derive(Debug, Clone, Copy)]
pub struct Searchable {
    pub conversation: Located,
    /// The first event that the user may read. `None` while the slot changes its store.
    pub first_seq: Option<Seq>,
    pub is_indexed: bool,
}

/// What the index keeps of a message.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct IndexedText {
    pub folded: String,
    /// A `tsvector`.
    pub terms: String,
}

#[derive(Debug)]
pub struct MessageQuery {
    /// A `tsquery`.
    pub terms: String,
    /// `LIKE` patterns: those that must match, and those that raise the score.
    pub parts: Vec<String>,
    pub ranking_patterns: Vec<String>,
    pub below: Option<SearchRank>,
    pub limit: u32,
}

impl Store {
    /// The user's conversations, the most recent first.
    pub async fn conversations_to_search(
        &self,
        slot: Slot,
        epoch: Epoch,
        user: UserId,
    ) -> Result<Vec<ConversationId>, StoreError> {
        let (claim, id, limit) = (self.claim(slot, epoch), user_column(user), i64::from(SEARCH_CONVERSATIONS_MAX));
        let rows = self.ask_for(Some(user), Query::Inbox, CONVERSATIONS, &claim.and(&[&id, &limit])).await?;
        Ok(owned(&rows)?.try_get::<_, Vec<Uuid>>(1)?.into_iter().map(conversation_from).collect())
    }

    /// Looks up the conversations to search, omitting those of which the user is not a member.
    pub async fn searchable(&self, user: UserId, conversations: &[Located]) -> Result<Vec<Searchable>, StoreError> {
        let (slots, ids) = columns(conversations.iter().copied());
        let read = |row: &Row| {
            let conversation =
                Located { slot: slot_from_column(row.try_get(0)?)?, id: conversation_from(row.try_get(1)?) };
            let first_seq = row.try_get::<_, Option<i64>>(2)?.map(|seq| Seq::new(counter(seq)));
            Ok(Searchable { conversation, first_seq, is_indexed: row.try_get(3)? })
        };
        let rows = self.search_rows(Some(user), SCOPE, &[&user_column(user), &slots, &ids, &FOLDING]).await?;
        rows.iter().map(read).collect()
    }

    /// Indexes a batch of messages that the user may read, extracting their terms with `text`. Removes fully indexed
    /// conversations from `behind`.
    pub async fn index_messages(
        &self,
        user: UserId,
        behind: &mut Vec<Searchable>,
        text: fn(ConversationId, &[u8]) -> IndexedText,
    ) -> Result<(), StoreError> {
        let (slots, ids) = columns(behind.iter().map(|it| it.conversation));
        let firsts = first_seqs(behind);
        let step = |mut client: Object| async move {
            let transaction = client.transaction().await?;
            let bytes = self.search_step.bytes();
            let rows = transaction.query(UNINDEXED, &[&slots, &ids, &firsts, &bytes, &FOLDING]).await?;
            let began = Instant::now();
            let (all, done) =
                spawn_blocking(move || entries(&rows, text)).await.map_err(|_| StoreError::Unavailable(None))??;
            self.search_step.adjust(bytes, began.elapsed());
            transaction.execute(INDEX, &[&all.0, &all.1, &all.2, &all.3, &all.4]).await?;
            transaction.commit().await?;
            Ok(done)
        };
        let done = self.in_search_turn(Some(user), "index", step).await?;
        behind.drain(..done);
        Ok(())
    }

    /// Searches the index, and returns the matching messages' current content, highest rank first.
    pub async fn find_messages(
        &self,
        user: UserId,
        scope: &[Searchable],
        query: &MessageQuery,
    ) -> Result<Vec<(SearchRank, EventRecord)>, StoreError> {
        let MessageQuery { terms, parts, ranking_patterns, below, limit } = query;
        let (slots, ids) = columns(scope.iter().map(|it| it.conversation));
        let firsts = first_seqs(scope);
        let (score, id) = below.map(|rank| (rank.score, event_column(rank.message))).unzip();
        let params: [&(dyn ToSql + Sync); 10] =
            [&user_column(user), &slots, &ids, &firsts, terms, parts, ranking_patterns, &score, &id, &(*limit as i32)];
        let read = |row: &Row| {
            let event = record(row, 1)?;
            Ok((SearchRank { score: row.try_get(0)?, message: event.id }, event))
        };
        self.search_rows(Some(user), MESSAGES, &params).await?.iter().map(read).collect()
    }

    /// Indexes a batch of new or changed names under the suffixes from `endings`. Returns whether none are left.
    pub async fn index_names(
        &self,
        user: Option<UserId>,
        endings: fn(&str) -> Vec<String>,
    ) -> Result<bool, StoreError> {
        let step = |mut client: Object| async move {
            if client.query_one(NAMES_ARE_INDEXED, &[&FOLDING]).await?.try_get(0)? {
                return Ok(true);
            }
            let transaction = client.transaction().await?;
            let mut all: (Vec<i32>, Vec<Uuid>, Vec<String>) = Default::default();
            let names = transaction.query(UNINDEXED_NAMES, &[&STEP_NAMES, &FOLDING]).await?;
            let key = |row: &Row| Ok::<_, StoreError>((row.try_get::<_, i32>(0)?, row.try_get::<_, Uuid>(1)?));
            let (slots, users): (Vec<_>, Vec<_>) = names.iter().map(key).collect::<Result<_, _>>()?;
            for (row, fields) in names.iter().zip(transaction.query(FIELDS, &[&slots, &users]).await?) {
                let ((slot, user), team) = (key(row)?, open::<ProfileFields>(&fields, 0)?.value().team);
                for ending in endings(row.try_get(2)?) {
                    all.extend((!team.is_empty()).then(|| (slot, user, in_team(&team, &ending))));
                    all.extend([(slot, user, ending)]);
                }
            }
            transaction.execute(INDEX_NAMES, &[&all.0, &all.1, &all.2]).await?;
            transaction.commit().await?;
            Ok(client.query_one(NAMES_ARE_INDEXED, &[&FOLDING]).await?.try_get(0)?)
        };
        self.in_search_turn(user, "index", step).await
    }

    /// Finds users with a name suffix that starts with `beginning`. Returns each with that suffix, sorted by it.
    pub async fn find_people(
        &self,
        user: UserId,
        team: Option<&str>,
        beginning: &str,
        limit: u32,
    ) -> Result<Vec<(String, ProfileRecord)>, StoreError> {
        let beginning = team.map_or_else(|| beginning.to_owned(), |team| in_team(team, beginning));
        let rows = self.search_rows(Some(user), PEOPLE, &[&beginning, &(limit as i32)]).await?;
        rows.iter().map(|row| Ok((row.try_get(0)?, profiles::record(row, 1)?))).collect()
    }

    /// Removes what is obsolete from the index, for this node's slots and for those that have left the store.
    pub async fn tidy_search(&self, config: &SearchConfig) -> Result<(), StoreError> {
        let days = if config.messages { config.keep_days as i32 } else { 0 };
        for row in self.search_rows(None, TO_TIDY, &[&self.writer_columns().0]).await? {
            let params: [&(dyn ToSql + Sync); 3] = [&row.try_get::<_, i32>(0)?, &days, &config.people];
            while self.search_rows(None, "SELECT WHERE tidy_search($1, $2, $3)", &params).await?.is_empty() {}
        }
        Ok(())
    }

    async fn search_rows(
        &self,
        user: Option<UserId>,
        sql: &str,
        params: &[&(dyn ToSql + Sync)],
    ) -> Result<Vec<Row>, StoreError> {
        let what = if user.is_some() { "find" } else { "tidy" };
        self.in_search_turn(user, what, |client| async move { Ok(client.query(sql, params).await?) }).await
    }

    async fn in_search_turn<T, F>(
        &self,
        user: Option<UserId>,
        what: &'static str,
        work: impl FnOnce(Object) -> F,
    ) -> Result<T, StoreError>
    where
        F: Future<Output = Result<T, StoreError>>,
    {
        let began = Instant::now();
        let search_turn = timeout(POOL_TIMEOUT, self.search_turns.take(user)).await.ok().flatten();
        let _turns = (search_turn.ok_or(PoolError::Timeout(TimeoutType::Wait))?, self.turn(user).await?);
        let done = timeout(REPLY_TIMEOUT, work(self.reader().await?)).await;
        metrics::histogram!(SEARCH_SECONDS, "store" => self.id.to_string(), "step" => what).record(began.elapsed());
        done.map_err(|_| StoreError::Unavailable(None))?
    }
}

/// A team's names are indexed a second time, with a prefix that no word starts with.
fn in_team(team: &str, ending: &str) -> String {
    format!("\u{1}{team}\u{1}{ending}")
}

/// The parameters of [`INDEX`].
type Entries = (Vec<Uuid>, Vec<i64>, Vec<Uuid>, Vec<String>, Vec<String>);

/// Builds index entries from the rows of [`UNINDEXED`], and counts the finished conversations.
fn entries(rows: &[Row], text: impl Fn(ConversationId, &[u8]) -> IndexedText) -> Result<(Entries, usize), StoreError> {
    // The rows repeat a message for each of its edits, so deduplicate them.
    let (mut messages, mut done) = (BTreeMap::new(), 0);
    for row in rows {
        let Some(id) = row.try_get::<_, Option<Uuid>>(1)? else {
            done += 1;
            continue;
        };
        let (conversation, seq): (Uuid, i64) = (row.try_get(0)?, row.try_get(2)?);
        let IndexedText { folded, terms } = text(conversation_from(conversation), row.try_get(3)?);
        messages.insert((conversation, seq), (conversation, seq, id, folded, terms));
    }
    Ok((messages.into_values().collect(), done))
}

fn first_seqs(scope: &[Searchable]) -> Vec<Option<i64>> {
    scope.iter().map(|it| it.first_seq.map(|seq| column(seq.get()))).collect()
}

fn columns(conversations: impl Iterator<Item = Located>) -> (Vec<i32>, Vec<Uuid>) {
    conversations.map(|it| (slot_column(it.slot), conversation_column(it.id))).unzip()
}
