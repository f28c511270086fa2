//! Opens, moves and closes stores as the shard map and the configuration say. A location in the map overrides the
//! store's section in the configuration.

use std::{collections::BTreeMap, path::PathBuf, sync::Arc};

use parking_lot::Mutex;
use tertulia_connect::locate_store;
use tertulia_runtime::{
    config::{Config, StoreConfig, Unusable},
    reload,
    tasks::{Supervisor, TaskSpec},
};
use tertulia_shard_map::{ShardMap, StoreId, StoreLocation};
use tokio::sync::watch;

use crate::{
    errors,
    store::{Store, Stores, UnsetKeys, Writer},
};

type Maps = watch::Receiver<Option<Arc<ShardMap>>>;

/// Decides which stores are open, and where. Cheap to clone; clones share their state.
#[derive(Clone)]
pub struct StoreCatalog {
    stores: Stores,
    writer: Writer,
    pool_size: usize,
    unset_keys: UnsetKeys,
    secrets_dir: Arc<PathBuf>,
    state: Arc<Mutex<State>>,
}

#[derive(Default)]
struct State {
    configured: BTreeMap<StoreId, StoreConfig>,
    /// The newest map that was followed.
    map: Option<Arc<ShardMap>>,
    /// The location and configuration that each open store currently uses.
    in_use: BTreeMap<StoreId, (Option<StoreLocation>, StoreConfig)>,
    /// Why a store is not open, or not at its location.
    failures: BTreeMap<StoreId, String>,
}

impl StoreCatalog {
    /// Opens the configured stores. Fails if one of them is invalid.
    pub fn new(stores: Stores, config: &Config, writer: Writer) -> Result<Self, Unusable> {
        let (pool_size, secrets_dir) = (config.node.pool_size, Arc::new(config.cluster.secrets_dir.clone()));
        let catalog =
            Self { stores, writer, pool_size, unset_keys: UnsetKeys::of(config), secrets_dir, state: Arc::default() };
        let mut state = catalog.state.lock();
        state.configured = config.stores.clone();
        config.stores.keys().try_for_each(|id| catalog.open(&mut state, *id, None))?;
        drop(state);
        Ok(catalog)
    }

    /// Follows the map at once, and the configuration and the passwords' files within seconds.
    pub fn start(&self, mut maps: Maps, config: &Config, supervisor: &Supervisor) {
        let catalog = self.clone();
        supervisor.spawn(TaskSpec::fatal("store catalog").abort_last(), async move {
            loop {
                let map = maps.borrow_and_update().clone();
                map.iter().for_each(|map| catalog.follow(map));
                maps.changed().await?;
            }
        });
        let (catalog, runtime) = (self.clone(), tokio::runtime::Handle::current());
        reload::follow(config, "stores", supervisor, move |config| {
            let mut state = catalog.state.lock();
            state.configured.clone_from(&config.stores);
            catalog.open_all(&mut state);
            drop(state);
            runtime.block_on(catalog.renew_logins())
        });
    }

    /// Opens and moves the stores as in this map, unless a newer one was already applied.
    pub fn follow(&self, map: &Arc<ShardMap>) {
        let mut state = self.state.lock();
        if state.map.as_ref().is_none_or(|known| known.version() < map.version()) {
            state.map = Some(map.clone());
            self.open_all(&mut state);
        }
    }

    /// Opens a store before the cluster's first map exists.
    pub fn open_for_founding(&self, id: StoreId, location: Option<&StoreLocation>) -> Result<(), Unusable> {
        self.open(&mut self.state.lock(), id, location)
    }

    /// Why stores of the map are not in use.
    pub fn failures(&self) -> BTreeMap<StoreId, String> {
        self.state.lock().failures.clone()
    }

    /// A temporary handle for checking a proposed location. It is not added to the open stores.
    pub fn trial(&self, id: StoreId, location: &StoreLocation) -> Result<Store, Unusable> {
        self.connect(id, &locate_store(&id.to_string(), location, &self.secrets_dir)?)
    }

    fn open_all(&self, state: &mut State) {
        let map = state.map.clone();
        let in_map = map.iter().flat_map(|map| map.stores()).map(|(id, _)| id);
        let ids: Vec<StoreId> =
            in_map.chain(state.configured.keys().copied()).chain(state.in_use.keys().copied()).collect();
        for id in ids {
            let location = map.as_ref().and_then(|map| map.topology().locations.get(&id));
            if map.as_ref().is_some_and(|map| map.was_store_removed(id)) {
                state.failures.remove(&id);
                if state.in_use.remove(&id).is_some() {
                    self.stores.close(id);
                }
            } else if let Err(error) = self.open(state, id, location) {
                let error = errors::chain(&error).to_string();
                if state.failures.insert(id, error.clone()).is_none_or(|before| before != error) {
                    tracing::warn!(store = %id, error, "cannot open a store");
                }
            } else {
                state.failures.remove(&id);
            }
        }
    }

    /// Opens the store, or moves it to a new location.
    fn open(&self, state: &mut State, id: StoreId, location: Option<&StoreLocation>) -> Result<(), Unusable> {
        if state.in_use.get(&id).is_some_and(|(known, _)| location.is_none() || known.as_ref() == location) {
            return Ok(());
        }
        let config = self.wanted(state, id, location)?;
        match self.stores.get(&id) {
            Some(store) => {
                store.move_to(&config).map_err(|error| Unusable::value(format!("stores.{id}.dsn"), error))?;
                tracing::info!(store = %id, "connecting to the store at its location in the shard map");
            }
            None => self.stores.open(self.connect(id, &config)?),
        }
        state.in_use.insert(id, (location.cloned(), config));
        Ok(())
    }

    fn wanted(&self, state: &State, id: StoreId, location: Option<&StoreLocation>) -> Result<StoreConfig, Unusable> {
        let unknown =
            || Unusable::value(format!("stores.{id}"), "neither the shard map nor the configuration has its DSN");
        match location {
            Some(location) => locate_store(&id.to_string(), location, &self.secrets_dir),
            None => state.configured.get(&id).cloned().ok_or_else(unknown),
        }
    }

    fn connect(&self, id: StoreId, config: &StoreConfig) -> Result<Store, Unusable> {
        Store::configured(id, config, self.writer, self.pool_size)
            .map(|store| store.with_unset_keys(self.unset_keys))
            .map_err(|error| Unusable::value(format!("stores.{id}.dsn"), error))
    }

    /// Lets each store take a new user and password. A store that refuses them does not hold up the others.
    async fn renew_logins(&self) -> Result<bool, Unusable> {
        let mut outcome = Ok(false);
        for (id, store) in self.stores.all().iter() {
            let changed = {
                let state = self.state.lock();
                let Some((location, in_use)) = state.in_use.get(id) else { continue };
                self.wanted(&state, *id, location.as_ref())
                    .ok()
                    .filter(|it| it != in_use)
                    .map(|it| (location.clone(), it))
            };
            let Some((location, wanted)) = changed else { continue };
            match store.renew_logins(&wanted).await {
                Ok(is_new) => {
                    if let Some(in_use) = self.state.lock().in_use.get_mut(id).filter(|(now, _)| *now == location) {
                        in_use.1 = wanted;
                    }
                    outcome = outcome.map(|others| others || is_new);
                }
                Err(error) => outcome = Err(Unusable::value(format!("stores.{id}.dsn"), error)),
            }
        }
        outcome
    }
}
