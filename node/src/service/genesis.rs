//! Builds a cluster's first map, from empty stores or from the stores of a cluster that lost its nodes.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use futures_util::future::join_all;
use tertulia_connect::StoreUse;
use tertulia_runtime::{
    clock,
    config::{Config, StoreConfig},
};
use tertulia_shard_map::{
    Change, ChangeRefused, ClusterId, HeldSlot, Inherited, JoinedNode, Level, NewNode, NewStore, Rev, Slot, SlotCount,
    StoreId, Topology, TopologyCopy, last_token_after_loss,
};
use tertulia_wire::cluster::{Check, Founding, Refusal, Severity, join::StoreRecord};
use tokio::time::timeout;
use xxhash_rust::xxh3::xxh3_64;

use super::{Shared, processes::refuse_password_in};
use crate::{
    cluster::{lease::new_cluster_id, losses, raft::Raft, stored_level},
    errors,
    store::{Holdings, Stamp, Store, StoreError},
};

type OpenStores = BTreeMap<StoreId, Arc<Store>>;

/// The timeout for reading a store's cluster id.
const READ_TIMEOUT: Duration = Duration::from_secs(2);
const NAME_ALL_STORES: &str = "Nothing was changed: name every store, with init --adopt --store N=DSN, \
     or for configured nodes with a section [stores.N]. A store that has lost its data must be restored first";

/// Makes a cluster of the configured nodes and stores.
pub async fn initialise(shared: Arc<Shared>) -> Result<ClusterId, Refusal> {
    let stores = configured_stores(&shared).await?;
    let (cluster, inherited) = new_cluster(&shared, &stores).await?;
    begin(&shared.raft, &shared.config, cluster, inherited).await
}

/// Makes a cluster from the stores of one that lost all its nodes.
pub async fn adopt(shared: Arc<Shared>) -> Result<ClusterId, Refusal> {
    let (cluster, mut inherited) =
        take_over(&shared, &configured_stores(&shared).await?, shared.config.cluster.slots).await?;
    inherited.topology = Some(Box::new(void_unknown_tokens(Topology::default())));
    begin(&shared.raft, &shared.config, cluster, inherited).await
}

/// Makes a cluster of this node alone, which has joined by address.
pub async fn found(shared: Arc<Shared>, founding: Founding) -> Result<ClusterId, Refusal> {
    require_uninitialised(&shared)?;
    let Founding { slots, stores, mut topology, adopts } = founding;
    let (Some(secret), Some(address), Some(home)) =
        (shared.setup.secret, shared.setup.report.address.clone(), stores.first())
    else {
        return Err(Refusal::Invalid("expected a store, and a node that was started with --join".to_owned()));
    };
    for NewStore { id, .. } in &stores {
        let location = topology.locations.get(id);
        location.map(refuse_password_in).transpose()?;
        shared
            .catalog
            .open_for_founding(*id, location)
            .map_err(|it| Refusal::Invalid(errors::chain(&it).to_string()))?;
    }
    let open = stores.iter().filter_map(|store| Some((store.id, shared.stores.get(&store.id)?))).collect();
    let (cluster, inherited) = match adopts {
        true => take_over(&shared, &open, slots).await?,
        false => new_cluster(&shared, &open).await?,
    };
    if adopts {
        topology = void_unknown_tokens(topology);
    }
    topology.joined = [(shared.node, JoinedNode { secret, token: None })].into();
    let inherited = Some(Inherited { topology: Some(Box::new(topology)), ..inherited });
    let join = &shared.config.join;
    let node =
        NewNode { id: shared.node, address, home_store: join.home_store.unwrap_or(home.id), weight: join.weight };
    create(&shared.raft, Change::Genesis { cluster, slots, stores, nodes: vec![node], inherited }).await
}

/// Skips ahead in token ids, because processes may hold certificates from the former cluster's tokens.
fn void_unknown_tokens(topology: Topology) -> Topology {
    Topology { last_token: last_token_after_loss(topology.last_token, clock::unix_time().as_secs()), ..topology }
}

/// Refused, with every cause and its fix, if a store cannot serve.
async fn configured_stores(shared: &Shared) -> Result<OpenStores, Refusal> {
    require_uninitialised(shared)?;
    let stores: OpenStores = shared.config.stores.keys().filter_map(|id| Some((*id, shared.stores.get(id)?))).collect();
    let checks = join_all(stores.values().map(|store| store.check(StoreUse::Sole, shared.config.cluster.slots))).await;
    let problems: Vec<String> = checks
        .into_iter()
        .flatten()
        .filter(|check| check.severity == Severity::Problem)
        .map(|Check { subject, text, fix, .. }| format!("{subject}: {text}\nfix: {}", fix.unwrap_or_default()))
        .collect();
    match problems.is_empty() {
        true => Ok(stores),
        false => Err(Refusal::Invalid(format!("nothing was changed\n{}", problems.join("\n")))),
    }
}

/// Returns a new cluster's id and first state. Refused if a store already belongs to a cluster, or does not say whether it does.
async fn new_cluster(shared: &Shared, stores: &OpenStores) -> Result<(ClusterId, Inherited), Refusal> {
    for (id, store) in stores {
        let reason = match timeout(READ_TIMEOUT, store.former()).await.unwrap_or(Err(StoreError::Unavailable(None))) {
            Ok(None) => continue,
            Ok(Some(StoreRecord { cluster, .. })) => {
                format!("store {id} belongs to cluster {cluster}: run init --adopt to keep its data in a new cluster")
            }
            Err(error) => {
                format!("cannot read whether store {id} has a cluster ({}): run init again", errors::chain(&error))
            }
        };
        return Err(Refusal::Invalid(reason));
    }
    let level = Some(first_level(shared, None)?);
    Ok((new_cluster_id(), Inherited { slots: Vec::new(), revs_from: Rev::ZERO, level, topology: None }))
}

fn first_level(shared: &Shared, recorded: Option<Level>) -> Result<Level, Refusal> {
    let connected = shared.peer_versions.processes().into_iter().map(|process| process.level);
    stored_level::first(recorded, connected.chain(shared.config.cluster.level_max)).map_err(Refusal::Invalid)
}

/// Transfers the stores to their cluster's successor. Safe to repeat after an interruption.
async fn take_over(shared: &Shared, stores: &OpenStores, slots: SlotCount) -> Result<(ClusterId, Inherited), Refusal> {
    let refuse =
        |id: StoreId| move |error: StoreError| Refusal::Invalid(format!("store {id}: {}", errors::chain(&error)));
    let mut formers = BTreeMap::new();
    for (id, store) in stores {
        if let Some(former) = store.former().await.map_err(refuse(*id))? {
            formers.insert(*id, former);
        }
    }
    // Two restores of one backup, such as a staging copy, must not be able to take each other's stores.
    let step = xxh3_64(shared.setup.report.address.as_deref().unwrap_or_default().as_bytes()) as u32;
    let (from, cluster) = former_and_next_id(&formers, slots, step).map_err(Refusal::Invalid)?;
    let level = first_level(shared, formers.values().filter_map(|former| former.level).max())?;
    let mut holdings = Vec::new();
    for id in formers.keys() {
        holdings.push(stores[id].holdings().await.map_err(refuse(*id))?);
    }
    let copy = TopologyCopy::newest(formers.values().filter_map(|former| former.topology.as_ref()));
    let listed: Option<Vec<StoreId>> = copy.map(|copy| copy.stores.iter().map(|store| store.id).collect());
    if let Some(id) = listed.iter().flatten().find(|id| !stores.contains_key(id)) {
        let at = copy.and_then(|copy| copy.locations.get(id)).map(|it| format!(", at {}", it.dsn)).unwrap_or_default();
        return Err(Refusal::Invalid(format!("the former cluster also had store {id}{at}. {NAME_ALL_STORES}")));
    }
    let has_all_stores = listed.is_some_and(|ids| ids.iter().all(|id| formers.contains_key(id)));
    match missing_slots(&holdings, slots, has_all_stores) {
        0 => {}
        missing => {
            let reason = format!("{missing} of {} slots are in none of these stores. {NAME_ALL_STORES}", slots.get());
            return Err(Refusal::Invalid(reason));
        }
    }
    let mut held: BTreeMap<Slot, HeldSlot> = BTreeMap::new();
    // If a move left an unowned slot in both stores, the copies are identical, so either will do.
    let mut unowned: BTreeMap<Slot, HeldSlot> = BTreeMap::new();
    let mut left_over: BTreeMap<StoreId, Vec<Slot>> = BTreeMap::new();
    for id in formers.keys() {
        let stored = stores[id].take_over(from, Stamp { cluster, slots }).await.map_err(refuse(*id))?;
        for (slot, epoch) in stored.unowned {
            let found = unowned.entry(slot).or_insert(HeldSlot { slot, store: *id, epoch });
            found.epoch = found.epoch.max(epoch);
        }
        for (slot, epoch) in stored.owned {
            let here = HeldSlot { slot, store: *id, epoch };
            // If a move left the slot in two stores, the copy with the higher epoch wins.
            let older = match held.insert(slot, here) {
                Some(other) if other.epoch > epoch => held.insert(slot, other),
                other => other,
            };
            if let Some(older) = older {
                left_over.entry(older.store).or_default().push(slot);
            }
        }
    }
    for (id, slots) in left_over {
        stores[&id].disown(&slots).await.map_err(refuse(id))?;
    }
    for (slot, found) in unowned {
        held.entry(slot).or_insert(found);
    }
    // Start a new range of revs, because the stores may have been restored to an earlier state.
    let inherited = Inherited {
        slots: held.into_values().collect(),
        revs_from: losses::new_revs(),
        level: Some(level),
        topology: None,
    };
    Ok((cluster, inherited))
}

/// Counts the slots whose data is in none of these stores. A slot that no store has a record of counts as unused if all
/// stores are present, or all are empty.
fn missing_slots(holdings: &[Holdings], slots: SlotCount, has_all_stores: bool) -> usize {
    let may_be_new = has_all_stores || holdings.iter().all(|store| store.is_empty);
    let elsewhere =
        (0..slots.get()).map(Slot::new).filter(|slot| holdings.iter().all(|store| !store.here.contains(slot)));
    elsewhere.filter(|slot| !may_be_new || holdings.iter().any(|store| store.gone.contains(slot))).count()
}

/// Fails if the cluster is already initialised. Call it before changing any store.
fn require_uninitialised(shared: &Shared) -> Result<(), Refusal> {
    match &*shared.map.borrow() {
        Some(map) => Err(Refusal::Invalid(ChangeRefused::AlreadyInitialised(map.cluster()).to_string())),
        None => Ok(()),
    }
}

/// Returns the stores' former cluster id and its successor's, which is greater by `step`. If an interrupted adoption
/// has already assigned the successor's id to some stores, that id is reused.
fn former_and_next_id(
    formers: &BTreeMap<StoreId, StoreRecord>,
    slots: SlotCount,
    step: u32,
) -> Result<(ClusterId, ClusterId), String> {
    let (number, step) = (|former: &StoreRecord| former.cluster.to_u128(), u128::from(step.max(1)));
    let numbers = || formers.values().map(number);
    let (oldest, newest) = numbers()
        .min()
        .zip(numbers().max())
        .ok_or("the stores are empty: run init without --adopt to create a cluster")?;
    let used = formers.values().filter(|former| !former.is_unused).map(number).min();
    let first = used.unwrap_or(if oldest < newest { oldest } else { newest.wrapping_sub(step) });
    let follows = |it: &u128| (1..=u128::from(u32::MAX)).contains(&it.wrapping_sub(first));
    let next = numbers().find(follows).unwrap_or(first.wrapping_add(step));
    let (first, next) = (ClusterId::from_u128(first), ClusterId::from_u128(next));
    for (id, former) in formers {
        if former.cluster != first && former.cluster != next {
            return Err(format!(
                "store {id} belongs to cluster {}, but other stores belong to {first}",
                former.cluster
            ));
        }
        if former.store != i64::from(id.get()) {
            return Err(format!("store {id} was store {} of its cluster: configure it with that id", former.store));
        }
        if former.slots != i32::from(slots.get()) {
            return Err(format!("store {id} was created with {} slots: set cluster.slots to match", former.slots));
        }
        if let Some(writer) = former.writers.first() {
            return Err(format!("{writer} still writes to store {id}: stop every process of the former cluster"));
        }
    }
    Ok((first, next))
}

/// Makes the first map, of the configured nodes and stores.
pub async fn begin(
    raft: &Raft,
    config: &Config,
    cluster: ClusterId,
    inherited: Inherited,
) -> Result<ClusterId, Refusal> {
    let store =
        |(&id, store): (&StoreId, &StoreConfig)| NewStore { id, name: store.name.clone(), weight: store.weight };
    let stores = config.stores.iter().map(store).collect();
    let mut nodes = Vec::new();
    for (&id, node) in &config.nodes {
        let address = node.cluster_address.to_string();
        nodes.push(NewNode { id, address, home_store: node.home_store, weight: node.weight });
    }
    create(raft, Change::Genesis { cluster, slots: config.cluster.slots, stores, nodes, inherited: Some(inherited) })
        .await
}

async fn create(raft: &Raft, genesis: Change) -> Result<ClusterId, Refusal> {
    let Change::Genesis { nodes, .. } = &genesis else { return Err(Refusal::Internal) };
    let members = nodes.iter().map(|node| (node.id, node.address.clone())).collect();
    Ok(raft.initialise(members, genesis).await?)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn former(cluster: u128, store: i64) -> (StoreId, StoreRecord) {
        let former = StoreRecord {
            cluster: ClusterId::from_u128(cluster),
            store,
            slots: 8,
            level: None,
            is_unused: false,
            writers: Vec::new(),
            topology: None,
        };
        (StoreId::new(store as u32), former)
    }

    #[test]
    fn adoption_counts_a_slot_absent_from_all_stores_as_missing_unless_it_cannot_have_had_data() {
        let store = |here: &[u16], gone: &[u16], is_empty| {
            let slots = |slots: &[u16]| slots.iter().copied().map(Slot::new).collect();
            Holdings { here: slots(here), gone: slots(gone), is_empty }
        };
        let missing = |stores: &[Holdings], has_all| missing_slots(stores, SlotCount::try_from(4).unwrap(), has_all);
        assert_eq!(missing(&[store(&[0, 1], &[2, 3], false), store(&[2, 3], &[], false)], false), 0);
        assert_eq!(missing(&[store(&[0, 1], &[2], false)], false), 2);
        assert_eq!(missing(&[store(&[0, 1], &[2], false)], true), 1);
        assert_eq!(missing(&[store(&[0], &[], true)], false), 0);
    }

    #[test]
    fn adoption_resumes_after_an_interruption_and_rejects_mismatched_stores() {
        let eight = SlotCount::try_from(8).unwrap();
        let next = |formers: [(StoreId, StoreRecord); 2]| {
            former_and_next_id(&formers.into(), eight, 1)
                .map(|(from, to)| [from, to].map(|id| u128::from_be_bytes(id.to_bytes())))
        };
        assert_eq!(next([former(7, 1), former(7, 2)]), Ok([7, 8]));
        let unused = |cluster, store| {
            let (id, former) = former(cluster, store);
            (id, StoreRecord { is_unused: true, ..former })
        };
        assert_eq!(next([unused(8, 1), former(7, 2)]), Ok([7, 8]), "it broke off between the two");
        assert_eq!(next([unused(8, 1), unused(8, 2)]), Ok([7, 8]), "it broke off before there was a map");
        assert_eq!(next([former(7, 1), unused(7, 2)]), Ok([7, 8]), "a store that had no slots yet");
        assert_eq!(next([unused(900, 1), former(7, 2)]), Ok([7, 900]), "another node had begun it");
        assert_ne!(
            former_and_next_id(&[former(7, 1)].into(), eight, 1),
            former_and_next_id(&[former(7, 1)].into(), eight, 2)
        );
        assert!(next([former(1 << 80, 1), former(7, 2)]).unwrap_err().contains("other stores belong to"));
        let (_, misplaced) = former(7, 2);
        assert!(next([(StoreId::new(1), misplaced), former(7, 2)]).unwrap_err().contains("was store 2"));
        let (id, mut written) = former(7, 1);
        written.writers.push("tertulia node-3 i1 lane 0".to_owned());
        assert!(next([(id, written), former(7, 2)]).unwrap_err().contains("node-3"));
        assert!(former_and_next_id(&BTreeMap::new(), eight, 1).is_err());
        assert!(former_and_next_id(&[former(7, 1)].into(), SlotCount::DEFAULT, 1).unwrap_err().contains("8 slots"));
    }
}
