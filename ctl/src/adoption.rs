//! Finds all stores of a cluster that has lost its nodes, from the copies of the topology in them.
//!
//! Anyone with write access to a store could have changed its copy. So the operator confirms each address in it before
//! a node sends a password there.

use std::collections::BTreeMap;

use anyhow::{Context as _, bail, ensure};
use tertulia_shard_map::{NewStore, SlotCount, StoreId, StoreLocation, Topology, TopologyCopy, Weight};
use tertulia_wire::cluster::Founding;

use crate::{found::FirstSeed, location::LocationArgs, membership::confirm, stores::default_name};

/// `first` names any one store, and `others` stores by their numbers.
pub async fn find_stores(
    seed: &FirstSeed,
    first: &LocationArgs,
    others: &[(StoreId, String)],
    is_confirmed: bool,
) -> anyhow::Result<Founding> {
    let record = seed.inspect(StoreId::new(1), Some(&first.over(None)?.context("give --dsn")?)).await?;
    let record =
        record.context("that database is empty: name a store of the former cluster, or run init without --adopt")?;
    let first_id = StoreId::new(record.store.try_into()?);
    let slots = SlotCount::try_from(u32::try_from(record.slots)?)?;
    let mut copies = Vec::from_iter(record.topology);
    let known = |copies: &[TopologyCopy], id| TopologyCopy::newest(copies)?.locations.get(&id).cloned();

    // The operator is not asked to confirm the stores that they named, so take no address or secret for those from the
    // copy.
    let kept =
        known(&copies, first_id).map(|before| StoreLocation { password_secret: None, replication_dsn: None, ..before });
    let mut locations = BTreeMap::from([(first_id, first.over(kept.as_ref())?.context("give --dsn")?)]);
    let mut next = BTreeMap::new();
    for (id, dsn) in others {
        ensure!(*id != first_id, "the database at --dsn is store {id}");
        let before = known(&copies, *id).map(|before| StoreLocation { replication_dsn: None, ..before });
        next.extend(first.for_other(dsn, before.as_ref()).over(before.as_ref())?.map(|location| (*id, location)));
    }
    loop {
        for (id, location) in next {
            copies.extend(seed.inspect(id, Some(&location)).await?.and_then(|record| record.topology));
            locations.insert(id, location);
        }
        next = unnamed_stores(TopologyCopy::newest(&copies), &locations)?;
        if next.is_empty() {
            return Ok(founding(slots, TopologyCopy::newest(&copies), locations));
        }
        eprintln!("the former cluster also had these stores; --store N=DSN gives one another address:");
        for (id, StoreLocation { dsn, password_secret, replication_dsn, .. }) in &next {
            let password =
                password_secret.as_ref().map(|name| format!(", with the password in {name}")).unwrap_or_default();
            let moves = replication_dsn.as_ref().map(|dsn| format!("; for moves {dsn:?}")).unwrap_or_default();
            eprintln!("store {id}: {dsn:?}{password}{moves}");
        }
        if !is_confirmed {
            confirm("The node will connect to these addresses, and send the passwords.")?;
        }
    }
}

fn unnamed_stores(
    copy: Option<&TopologyCopy>,
    named: &BTreeMap<StoreId, StoreLocation>,
) -> anyhow::Result<BTreeMap<StoreId, StoreLocation>> {
    let mut unnamed = BTreeMap::new();
    let Some(copy) = copy else { return Ok(unnamed) };
    for NewStore { id, name, .. } in copy.stores.iter().filter(|store| !named.contains_key(&store.id)) {
        let Some(location) = copy.locations.get(id) else {
            bail!("only the former configuration had the address of store {id} ({name}): give it with --store {id}=DSN")
        };
        unnamed.insert(*id, location.clone());
    }
    Ok(unnamed)
}

/// No join token is carried over.
fn founding(slots: SlotCount, copy: Option<&TopologyCopy>, locations: BTreeMap<StoreId, StoreLocation>) -> Founding {
    let store = |&id: &StoreId| {
        let known = copy.and_then(|copy| copy.stores.iter().find(|store| store.id == id));
        known.cloned().unwrap_or_else(|| NewStore { id, name: default_name(id), weight: Weight::ONE })
    };
    let (stores, auto_rebalance) = (locations.keys().map(store).collect(), copy.and_then(|copy| copy.auto_rebalance));
    Founding { slots, stores, topology: Topology { locations, auto_rebalance, ..Topology::default() }, adopts: true }
}
