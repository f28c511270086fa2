//! Assembles a node and runs it.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use anyhow::Context;
use tertulia_connect::redis_client;
use tertulia_queue::{BestEffort, WebhookQueues};
use tertulia_runtime::{
    PeerName,
    cli::Start,
    config::{Config, Unusable},
    reload,
    rpc::{Class, Endpoint, EndpointConfig, NoInbox, PeerAddress},
    tasks::{ExitReason, Supervisor, TaskSpec},
    tls::Identity,
};
use tertulia_shard_map::{Change, StoreId};
use tertulia_wire::cluster::LEVEL;
use tokio::{net::TcpListener, sync::mpsc};

use crate::{
    admin::{
        console::{Console, ConsoleParts},
        disk_usage,
        gauges::Gauges,
        port::{self, Admin},
    },
    cluster::{
        controller::{Controller, Levels},
        losses::{self, Losses},
        moves::{Mover, Progresses},
        peer_versions::PeerVersions,
        peers::Peers,
        raft::{self, Raft, RaftConfig},
        slots::SlotTable,
        store_probe::StoreProbe,
        stored_level,
    },
    fanout::{self, Backlog, COMMITTED_CHANNEL, Fanout, FanoutHandle, LIVE_CHANNEL, TYPING_CHANNEL},
    features::{
        audit, external_ids, keys, personal, personal_webhooks, reports,
        retention::{self, RetentionParts},
        schedule, search,
    },
    jobs::{
        notify::{self, NotifyParts, PendingSettings},
        webhooks::{self, RowWebhooks, WebhookParts},
    },
    log::{
        append::{self, LaneHandle, LaneSettings, Outlets},
        expiring::Expiring,
        lanes::Lanes,
        load::Meter,
    },
    mailbox::{self, InboxWriterSettings, MailboxParts},
    metrics,
    ownership::{self, Ownership},
    service::{self, Load, NodeService, Parts},
    store::{Lane, LaneId, Store, Writer, cache},
};

/// The most pending notifications on one node. Further ones are read from the stores later.
const NOTIFICATIONS_MAX: usize = 200_000;

/// Lets each store take a new user and password. A store that refuses them does not hold up the others.
fn follow_logins(config: &Config, stores: Arc<BTreeMap<StoreId, Store>>, supervisor: &Supervisor) {
    let (runtime, mut in_use) = (tokio::runtime::Handle::current(), config.stores.clone());
    reload::follow(config, "stores", supervisor, move |config| {
        let mut outcome = Ok(false);
        for (id, store) in stores.iter() {
            let Some(wanted) = config.stores.get(id).filter(|wanted| in_use.get(id) != Some(wanted)) else { continue };
            match runtime.block_on(store.renew_logins(wanted)) {
                Ok(is_new) => {
                    in_use.insert(*id, wanted.clone());
                    outcome = outcome.map(|others| others || is_new);
                }
                Err(error) => outcome = Err(Unusable::value(format!("stores.{id}.dsn"), error)),
            }
        }
        outcome
    });
}

/// Runs until a signal, or until a part fails without which a node is of no use.
pub async fn run(start: Start) -> anyhow::Result<ExitReason> {
    let Start { name, config, metrics: rendered, traces, supervisor, neighbours } = start;
    let PeerName::Node(node) = name else { anyhow::bail!("{name} is not a node") };
    let config = Arc::new(config);
    let own = config.nodes.get(&node).context("this node has no [nodes] entry in the configuration")?.clone();
    let tuning = &config.node;
    metrics::describe();

    // All of the configuration first: where it is wrong, nobody has heard of this process, and nothing else is logged.
    let identity = Arc::new(Identity::load(name, &config.tls)?);
    let redis = redis_client(&config.redis)?;
    redis.follow(&config, &supervisor);
    let dir = config.cluster.data_dir.join(name.to_string());
    let incarnation = raft::next_incarnation(&dir)?;
    let writer = Writer { node, incarnation };
    let mut stores = BTreeMap::new();
    for (&id, store) in &config.stores {
        let opened = Store::new(id, store.dsn.expose(), writer, tuning.pool_size);
        let opened = opened.map_err(|error| Unusable::value(format!("stores.{id}.dsn"), error))?;
        let opened = if store.standby_reads { opened } else { opened.without_standbys() };
        stores.insert(
            id,
            match &store.replication_dsn {
                Some(dsn) => opened.with_replication_dsn(dsn.expose()),
                None => opened,
            },
        );
    }
    let stores = Arc::new(stores);
    follow_logins(&config, stores.clone(), &supervisor);

    let listen = own.cluster_address.resolve()?;
    let endpoint = Endpoint::bind(EndpointConfig { listen, identity }, &supervisor)?.beside(neighbours);
    tracing::info!(%node, %incarnation, "starting");
    let admin_listener = TcpListener::bind(own.admin_address.resolve()?)
        .await
        .with_context(|| format!("cannot listen on {}", own.admin_address))?;

    let raft_config = RaftConfig {
        node,
        dir: dir.clone(),
        heartbeat: Duration::from_millis(tuning.raft_heartbeat_ms),
        election_min: Duration::from_millis(tuning.raft_election_min_ms),
        election_max: Duration::from_millis(tuning.raft_election_max_ms),
    };
    let raft_endpoint = endpoint.clone();
    let make_client = move |node, address: &str| {
        let peer = PeerAddress { name: PeerName::Node(node), address: address.to_owned() };
        raft_endpoint.peer(peer, Class::Raft, Arc::new(NoInbox))
    };
    let raft = Raft::start(raft_config, Arc::new(make_client), &supervisor).await?;
    let peers = Peers::new(endpoint.clone(), raft.map());

    let audit = audit::start(&stores, &peers, &supervisor);
    let auditor = audit.auditor.clone();

    let token = supervisor.token();
    let (committed, committed_receiver) = mpsc::channel(COMMITTED_CHANNEL);
    let (typing, typing_receiver) = mpsc::channel(TYPING_CHANNEL);
    let (live, live_receiver) = mpsc::channel(LIVE_CHANNEL);
    let (losses, found) = Losses::new();
    supervisor.spawn(TaskSpec::fatal("losses"), losses::run(raft.clone(), found, token.clone()));
    let meter = Meter::new(stores.keys().copied());
    supervisor.spawn(TaskSpec::fatal("load"), meter.clone().run(token.clone()));
    let expiring = Expiring::default();
    let mut lanes = BTreeMap::new();
    for (&id, store) in stores.iter() {
        let of_store: Vec<LaneHandle> = (0..tuning.append_lanes_per_store)
            .map(|index| {
                let (handle, inputs) = LaneHandle::new(tuning.append_queue_bytes);
                let lane = Lane::new(store.clone(), LaneId::append(index as u8));
                let settings = LaneSettings {
                    batch_max: tuning.append_batch_max,
                    mark_interval: Duration::from_millis(tuning.mark_interval_ms),
                    fanout_limit: tuning.fanout_limit,
                    conversations: config.conversations,
                };
                let outlets = Outlets {
                    committed: committed.clone(),
                    typing: typing.clone(),
                    live: live.clone(),
                    meter: meter.clone(),
                    losses: losses.clone(),
                    expiring: expiring.clone(),
                };
                let task = append::run(lane, settings, inputs, outlets, token.clone());
                supervisor.spawn(TaskSpec::fatal(format!("append lane {index} of store {id}")), task);
                handle
            })
            .collect();
        lanes.insert(id, of_store);
    }
    drop((committed, typing, live));
    let backlog = Backlog::default();
    let load = Load { meter, lanes: lanes.clone(), backlog: backlog.clone() };
    let lanes = Lanes::new(lanes);
    let settings = InboxWriterSettings { interval: Duration::from_millis(tuning.fold_interval_ms) };
    let is_notifying = config.queue.enabled && config.push.enabled;
    let notify = notify::start(
        NotifyParts {
            stores: stores.clone(),
            peers: peers.clone(),
            redis: redis.clone(),
            tracker: is_notifying.then(|| pending_settings(&config)),
        },
        &supervisor,
    );
    let webhook_queues = WebhookQueues::new(&config, &redis);
    let row_webhooks = RowWebhooks::new(webhook_queues.clone(), Duration::from_millis(config.queue.resweep_ms));
    let webhooks = webhooks::start(
        &config,
        WebhookParts {
            stores: stores.clone(),
            lanes: lanes.clone(),
            redis: redis.clone(),
            map: raft.map(),
            best_effort: BestEffort::start(webhook_queues, &supervisor),
        },
        &supervisor,
    );
    let cache = cache::start(config.cache, redis.clone(), &supervisor);
    let console_redis = config.queue.enabled.then(|| redis.clone());
    let parts = MailboxParts {
        stores: stores.clone(),
        peers: peers.clone(),
        map: raft.map(),
        presence_redis: tuning.presence_in_redis.then_some(redis),
        notify: notify.clone(),
        webhooks: webhooks.clone(),
        cache: cache.clone(),
        losses: losses.clone(),
        traces: traces.clone(),
        settings,
    };
    let mailboxes = mailbox::start(parts, &supervisor);
    let keys = keys::start(&stores, &mailboxes, &supervisor);

    let (fanout, fanout_inputs) = FanoutHandle::new();
    let parts = Fanout {
        node,
        stores: stores.clone(),
        lanes: lanes.clone(),
        mailboxes: mailboxes.clone(),
        webhooks: webhooks.clone(),
        peers: peers.clone(),
        traces: traces.clone(),
        map: raft.map(),
        backlog,
    };
    let task = fanout::run(parts, fanout_inputs, committed_receiver, typing_receiver, live_receiver, token.clone());
    supervisor.spawn(TaskSpec::fatal("fan-out"), task);

    let table = SlotTable::default();
    let peer_versions = PeerVersions::default();
    let levels = Levels { peer_versions: peer_versions.clone(), max: config.cluster.level_max.unwrap_or(LEVEL) };
    let ownership = Ownership {
        writer,
        stores: stores.clone(),
        lanes: lanes.clone(),
        fanout: fanout.clone(),
        mailboxes: mailboxes.clone(),
        webhooks,
        table: table.clone(),
        levels: levels.clone(),
    };
    supervisor.spawn(TaskSpec::fatal("slots"), ownership::run(ownership, raft.map(), token.clone()));

    let store_probe = StoreProbe::start(&stores, &config.stores, &raft.map(), table.clone(), losses, &supervisor);
    stored_level::start(&stores, &raft.map(), &supervisor);
    let node_timeout = Duration::from_millis(tuning.node_timeout_ms);
    let controller = Controller::new(node, raft.clone(), node_timeout, levels.clone(), store_probe.clone());
    let pulses = controller.pulses();
    supervisor.spawn(TaskSpec::fatal("heartbeats"), controller.clone().beat(token.clone()));
    supervisor.spawn(TaskSpec::fatal("controller"), controller.clone().run(token.clone()));

    let gauges = Gauges {
        map: raft.map(),
        leadership: raft.leadership(),
        table: table.clone(),
        stores: stores.clone(),
        load: load.clone(),
    };
    rendered.before_scrape(move || gauges.record());
    disk_usage::start(dir, &stores, &raft.leadership(), &supervisor);

    let progresses = Progresses::default();
    let mover = Mover {
        raft: raft.clone(),
        stores: stores.clone(),
        bytes_per_second: tuning.move_bytes_per_second,
        sealed_max: Duration::from_millis(tuning.move_sealed_ms),
        progresses: progresses.clone(),
        levels,
    };
    supervisor.spawn(TaskSpec::fatal("moves"), mover.run(token.clone()));

    let retention = RetentionParts { stores: stores.clone(), table: table.clone(), map: raft.map(), expiring };
    let reports = reports::start(&stores, &table, &peers, &row_webhooks, &supervisor);
    let personal_webhooks = personal_webhooks::start(&stores, &table, row_webhooks, &supervisor);
    let parts = Parts {
        node,
        config: config.clone(),
        raft: raft.clone(),
        audit,
        table: table.clone(),
        lanes,
        mailboxes,
        fanout,
        notify,
        keys,
        retention: retention::start(&config, retention, &supervisor),
        personal: personal::start(&stores, &reports, &personal_webhooks, &supervisor),
        reports,
        schedule: schedule::start(&stores, &table, &peers, &supervisor),
        external_ids: external_ids::start(&stores, &supervisor),
        search: search::start(config.search, &stores, &raft, &supervisor),
        cache,
        peers: peers.clone(),
        stores,
        store_probe: store_probe.clone(),
        pulses,
        peer_versions,
        load,
        moves: progresses,
        traces,
    };
    let service = NodeService::new(parts);
    supervisor.spawn(TaskSpec::fatal("map watchers").abort_last(), service.push_maps());
    let console = Console::new(ConsoleParts {
        node,
        raft: raft.clone(),
        own: service.own(),
        auditor,
        peers,
        redis: console_redis,
        config: config.clone(),
        metrics: rendered.clone(),
    })
    .context("cannot create the console's HTTP client")?;
    let guarded = console.clone();
    reload::follow(&config, "node", &supervisor, move |config| {
        Ok(guarded.renew_token(config.node.operator_token.clone()))
    });
    supervisor.spawn(TaskSpec::log_and_end("console history"), console.clone().sample(token.clone()));
    endpoint.serve(Arc::new(service));

    let started = Change::NodeStarted { node, incarnation, address: own.cluster_address.to_string() };
    let is_announced =
        move |map: &tertulia_shard_map::ShardMap| map.node(node).is_some_and(|n| n.incarnation == incarnation);
    supervisor
        .spawn(TaskSpec::fatal("announce"), service::announce(raft.clone(), started, is_announced, token.clone()));

    let is_stopping = controller.is_stopping();
    let admin = Admin { writer, raft: raft.clone(), table, store_probe, is_stopping, metrics: rendered };
    supervisor.spawn(TaskSpec::fatal("admin"), port::run(admin, console, admin_listener, token));

    let reason = supervisor.wait_for_end().await?;
    if matches!(reason, ExitReason::Signal(_)) {
        controller.hand_over().await;
    }
    supervisor.drain(Duration::from_millis(tuning.drain_ms)).await;
    let reason = supervisor.outcome(reason);
    raft.shutdown().await;
    endpoint.close().await;
    Ok(reason)
}

fn pending_settings(config: &Config) -> PendingSettings {
    let ms = |value: u64| i64::try_from(value).unwrap_or(i64::MAX);
    PendingSettings {
        push_after_ms: ms(config.push.push_after_ms),
        // Sessions attach again well within that time.
        grace_ms: ms(config.push.push_after_ms),
        offer_every_ms: ms(config.queue.resweep_ms),
        expires_ms: ms(config.push.expires_ms),
        items_max: NOTIFICATIONS_MAX,
    }
}
