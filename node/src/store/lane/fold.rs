//! The commit of the mailbox path.

use tertulia_shard_map::{Epoch, Slot, UserId};
use tertulia_wire::cluster::GroupSize;
use tokio_postgres::types::ToSql;

use super::{LaneConnection, collect, fence_columns};
use crate::store::{
    BlockKey, NameFrom, StoreError, StoredBlock, StoredInboxRow, StoredProfile, column, conversation_column,
    event_column, slot_column, user_column,
};

pub(super) const STATEMENT: &str = "SELECT commit_mailboxes($1,$2,$3,$4,$5,$6, \
     $7,$8,$9,$10,$11,$12,$13,$14,$15,$16,$17,$18,$19,$20,$21,$22,$23, $24,$25,$26,$27,$28, $29,$30,$31,$32,$33,$34,$35, $36,$37)";

/// Updates only the positions of existing inbox rows, by primary key. Not for partitioned tables, where it would lock
/// every partition.
const ADVANCE: &str = "UPDATE inbox i SET last_event_id = n.last_event_id, last_seq = n.last_seq, last_message_no = n.last_message_no, \
         last_at_ms = n.last_at_ms, read_seq = n.read_seq, read_message_no = n.read_message_no, \
         others_delivered_seq = n.others_delivered_seq, others_read_seq = n.others_read_seq, rev = n.rev \
     FROM check_fence($1, $2, $3, $4, $5, $6) fence, \
         unnest($7::int[], $8::uuid[], $9::uuid[], $10::uuid[], $11::bigint[], $12::bigint[], $13::bigint[], $14::bigint[], \
             $15::bigint[], $16::bigint[], $17::bigint[], $18::bigint[]) \
         AS n (slot, user_id, conversation_id, last_event_id, last_seq, last_message_no, last_at_ms, read_seq, read_message_no, \
             others_delivered_seq, others_read_seq, rev) \
     WHERE i.slot = n.slot AND i.user_id = n.user_id AND i.conversation_id = n.conversation_id";
/// [`ADVANCE`] is planned each time, because a plan that was made for a small table might scan it for each row. The
/// planning cost pays off only for at least this many rows.
const ADVANCED_ROWS_MIN: usize = 100;

/// One commit of folded mailboxes. At most one row of each key.
#[derive(Debug, Default)]
pub struct FoldBatch {
    /// The distinct slots that the batch touches, each with the epoch that the fence must have.
    pub slots: Vec<(Slot, Epoch)>,
    pub rows: Vec<(Slot, UserId, StoredInboxRow)>,
    pub blocks: Vec<(BlockKey, StoredBlock)>,
    pub profiles: Vec<(Slot, StoredProfile)>,
    /// Whether all rows exist, and only their positions have changed.
    pub rows_only_advance: bool,
}

impl LaneConnection {
    pub async fn fold(&mut self, batch: &FoldBatch) -> Result<(), StoreError> {
        if batch.rows.is_empty() && batch.blocks.is_empty() && batch.profiles.is_empty() {
            return self.confirm(&batch.slots).await;
        }
        let is_narrow = batch.rows_only_advance
            && batch.rows.len() >= ADVANCED_ROWS_MIN
            && batch.blocks.is_empty()
            && batch.profiles.is_empty();
        // If the store has lost rows, fewer are updated. The full write below then recreates them.
        if is_narrow && self.advance_rows(batch).await? == batch.rows.len() as u64 {
            return Ok(());
        }
        self.write_mailboxes(batch).await
    }

    async fn advance_rows(&self, batch: &FoldBatch) -> Result<u64, StoreError> {
        let (slots, epochs) = fence_columns(&batch.slots);
        let (node, incarnation) = self.store.writer_columns();
        let rows = &batch.rows;
        let params: [&(dyn ToSql + Sync); 18] = [
            &node,
            &self.id.0,
            &incarnation,
            &self.token,
            &slots,
            &epochs,
            &collect(rows, |r| slot_column(r.0)),
            &collect(rows, |r| user_column(r.1)),
            &collect(rows, |r| conversation_column(r.2.row.conversation)),
            &collect(rows, |r| event_column(r.2.row.last_event_id)),
            &collect(rows, |r| column(r.2.row.last_seq.get())),
            &collect(rows, |r| column(r.2.row.last_message_no.get())),
            &collect(rows, |r| r.2.row.last_at_ms),
            &collect(rows, |r| column(r.2.row.read_seq.get())),
            &collect(rows, |r| column(r.2.row.read_message_no.get())),
            &collect(rows, |r| column(r.2.row.others_delivered_seq.get())),
            &collect(rows, |r| column(r.2.row.others_read_seq.get())),
            &collect(rows, |r| column(r.2.rev.get())),
        ];
        self.execute(ADVANCE, &params).await
    }

    async fn write_mailboxes(&self, batch: &FoldBatch) -> Result<(), StoreError> {
        let (slots, epochs) = fence_columns(&batch.slots);
        let (rows, blocks, profiles) = (&batch.rows, &batch.blocks, &batch.profiles);
        let (node, incarnation) = self.store.writer_columns();
        let params: [&(dyn ToSql + Sync); 37] = [
            &node,
            &self.id.0,
            &incarnation,
            &self.token,
            &slots,
            &epochs,
            &collect(rows, |r| slot_column(r.0)),
            &collect(rows, |r| user_column(r.1)),
            &collect(rows, |r| conversation_column(r.2.row.conversation)),
            &collect(rows, |r| r.2.row.peer.map(user_column)),
            &collect(rows, |r| r.2.row.name.as_deref()),
            &collect(rows, |r| r.2.row.size == GroupSize::Large),
            &collect(rows, |r| column(r.2.row.joined_seq.get())),
            &collect(rows, |r| r.2.row.left_seq.map(|left| column(left.get()))),
            &collect(rows, |r| event_column(r.2.row.last_event_id)),
            &collect(rows, |r| column(r.2.row.last_seq.get())),
            &collect(rows, |r| column(r.2.row.last_message_no.get())),
            &collect(rows, |r| r.2.row.last_at_ms),
            &collect(rows, |r| column(r.2.row.read_seq.get())),
            &collect(rows, |r| column(r.2.row.read_message_no.get())),
            &collect(rows, |r| column(r.2.row.others_delivered_seq.get())),
            &collect(rows, |r| column(r.2.row.others_read_seq.get())),
            &collect(rows, |r| column(r.2.rev.get())),
            &collect(blocks, |b| slot_column(b.0.slot)),
            &collect(blocks, |b| user_column(b.0.user)),
            &collect(blocks, |b| user_column(b.0.other)),
            &collect(blocks, |b| b.1.by_user),
            &collect(blocks, |b| b.1.by_other),
            &collect(profiles, |p| slot_column(p.0)),
            &collect(profiles, |p| user_column(p.1.record.user)),
            &collect(profiles, |p| p.1.record.name.as_deref()),
            &collect(profiles, |p| p.1.name_from == NameFrom::Own),
            &collect(profiles, |p| p.1.record.avatar_url.as_deref()),
            &collect(profiles, |p| p.1.record.shares_presence),
            &collect(profiles, |p| p.1.record.disabled),
            &collect(rows, |r| r.2.row.fields.bytes()),
            &collect(profiles, |p| p.1.record.fields.bytes()),
        ];
        let open = self.open.as_ref().ok_or(StoreError::Unavailable(None))?;
        self.run("fold", &open.fold, &params).await
    }
}
