//! Damage that an operator has accepted as irreparable, so that it does not hide new findings.
//!
//! It is recorded in the affected store, with who accepted it, when and why.

use std::{
    collections::{BTreeMap, HashSet},
    env,
};

use anyhow::Context as _;
use tertulia_shard_map::{Slot, StoreId};
use tokio_postgres::Row;

use super::{
    check::{Check, Violation, ViolationKey},
    cluster::Cluster,
    store::{StoreAccess, conversation, is_missing, user, uuid},
};

const READ: &str = "SELECT check_name, slot, what, conversation_id, user_id FROM accepted_damage";
const ACCEPT: &str = "INSERT INTO accepted_damage (check_name, slot, conversation_id, user_id, what, why, accepted_by) \
     VALUES ($1, $2, $3, $4, $5, $6, $7)";

/// Reads the accepted damage from all reachable stores, because a slot may have moved since.
pub async fn read(cluster: &Cluster<'_>) -> anyhow::Result<HashSet<ViolationKey>> {
    let mut known = HashSet::new();
    for store in cluster.connected() {
        match store.lookup().query(READ, &[]).await {
            Ok(rows) => {
                for row in &rows {
                    known.extend(violation_key(row)?);
                }
            }
            // The table does not exist until a node of this release has migrated the store.
            Err(error) if is_missing(&error) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(known)
}

/// Returns `None` for a check that this release does not have.
fn violation_key(row: &Row) -> anyhow::Result<Option<ViolationKey>> {
    let name: &str = row.try_get(0)?;
    let Some(check) = Check::ALL.into_iter().find(|check| check.name() == name) else { return Ok(None) };
    let is_there = |column| Ok::<_, tokio_postgres::Error>(row.try_get::<_, Option<uuid::Uuid>>(column)?.is_some());
    Ok(Some(ViolationKey {
        check,
        slot: Slot::new(u16::try_from(row.try_get::<_, i32>(1)?)?),
        conversation: if is_there(3)? { Some(conversation(row, 3)?) } else { None },
        user: if is_there(4)? { Some(user(row, 4)?) } else { None },
        what: row.try_get(2)?,
    }))
}

pub async fn accept(
    accesses: &BTreeMap<StoreId, StoreAccess>,
    violations: &[Violation],
    why: &str,
) -> anyhow::Result<()> {
    let who = ["SUDO_USER", "USER"].into_iter().find_map(|name| env::var(name).ok());
    let who = who.unwrap_or_else(|| "somebody".to_owned());
    let mut by_store: BTreeMap<StoreId, Vec<&Violation>> = BTreeMap::new();
    violations.iter().for_each(|it| by_store.entry(it.store).or_default().push(it));
    for (store, violations) in by_store {
        let access = accesses.get(&store).with_context(|| format!("the configuration has no [stores.{store}]"))?;
        let mut client = access.primary.connect().await.with_context(|| format!("store {store} cannot be reached"))?;
        // Use one transaction, so that a store's violations are accepted all or none.
        let writing = client.transaction().await?;
        for Violation { check, slot, conversation, user, what, .. } in violations {
            let (conversation, user) = (conversation.map(|id| uuid(id.to_bytes())), user.map(|id| uuid(id.to_bytes())));
            let slot = i32::from(slot.get());
            writing.execute(ACCEPT, &[&check.name(), &slot, &conversation, &user, what, &why, &who]).await?;
        }
        writing.commit().await?;
    }
    Ok(())
}
