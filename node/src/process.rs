//! Assembles a node and runs it.

use std::{sync::Arc, time::Duration};

use anyhow::Context;
use tertulia_connect::{Dsn, StoreUse, check_store, redis_client};
use tertulia_queue::{BestEffort, QueueName, WebhookQueues};
use tertulia_runtime::{
    PeerName,
    cli::{Role, Start},
    config::{Config, Unusable},
    reload,
    report::keep_reporting,
    roles::Part,
    rpc::{Class, NoInbox, PeerAddress},
    setup::Setup,
    tasks::{ExitReason, TaskSpec},
};
use tertulia_shard_map::{Incarnation, NodeId};
use tertulia_wire::cluster::{Check, LEVEL, ProcessReport};
use tokio::{net::TcpListener, sync::mpsc};

use crate::{
    admin::{
        console::{Console, ConsoleParts},
        disk_usage,
        gauges::Gauges,
        port::{self, Admin},
    },
    cluster::{
        announce::Announcement,
        arrival::Arrival,
        controller::{Controller, Levels},
        directory::Directory,
        identity::{self, IdentityWatch, RaftGate},
        lease::LeasedStart,
        losses::{self, Losses},
        moves::{Mover, Progresses},
        peer_versions::PeerVersions,
        peers::Peers,
        raft::{Raft, RaftConfig},
        slots::SlotTable,
        store_catalog::StoreCatalog,
        store_probe::StoreProbe,
        stored_level,
        upgrade::{self, UpgradeGate},
        upkeep,
    },
    fanout::{self, Backlog, COMMITTED_CHANNEL, Fanout, FanoutHandle, LIVE_CHANNEL, TYPING_CHANNEL},
    features::{
        audit, backfill, external_ids, keys,
        monitor::{Alerts, Monitor},
        personal, personal_webhooks, reports,
        retention::{self, RetentionParts},
        schedule, search,
    },
    jobs::{
        bulletins::{self, BulletinParts},
        notify::{self, NotifyParts, PendingSettings},
        webhooks::{self, RowWebhooks, WebhookParts},
    },
    log::{append::LaneOutputs, expiring::Expiring, lanes::Lanes, load::Meter},
    mailbox::{self, InboxWriterSettings, MailboxParts},
    metrics,
    ownership::{self, Ownership},
    service::{Load, NodeService, Parts, begin_cluster, inspect_store},
    store::{Store, Stores, UnsetKeys, Writer, cache},
};

/// The most pending notifications on one node. Further ones are read from the stores later.
const NOTIFICATIONS_MAX: usize = 200_000;

/// The node's role, for a program to run.
pub fn part() -> Part {
    let part = Part::new(Role::Node, |start| run(start, None));
    part.inspecting(inspect_store).with_dry_run(|config, _| Box::pin(dry_run(config)))
}

/// The node's role in a container that has taken its store's lease.
pub fn part_in_container(leased_start: LeasedStart) -> Part {
    Part::new(Role::Node, |start| run(start, Some(leased_start)))
}

async fn dry_run(config: &Config) -> anyhow::Result<Vec<Check>> {
    Alerts::new(&config.monitor)?;
    let mut checks = vec![redis_client(&config.redis)?.check_presence().await];
    for (id, store) in &config.stores {
        let unusable = |error| Unusable::value(format!("stores.{id}.dsn"), error);
        let dsn = Dsn::parse(store.dsn.expose()).map_err(unusable)?;
        checks.extend(check_store(&format!("store {id}"), &dsn, StoreUse::Sole, config.cluster.slots).await);
        let nobody = Writer { node: NodeId::new(0), incarnation: Incarnation::ZERO };
        let store = Store::configured(*id, store, nobody, 1).map_err(unusable)?.with_unset_keys(UnsetKeys::of(config));
        let unread = |error| {
            vec![Check::problem("upgrade", format!("store {id} cannot be read: {error}"), "run this check again")]
        };
        match store.missing_keys().await {
            // The check of the store has reported that.
            Err(_) if checks.iter().any(Check::has_failed) => {}
            found => checks.extend(found.unwrap_or_else(unread)),
        }
    }
    Ok(checks)
}

/// Runs the node until a shutdown signal, or until an essential task fails.
async fn run(start: Start, leased_start: Option<LeasedStart>) -> anyhow::Result<ExitReason> {
    let Start { name, joined, config, metrics: rendered, traces, supervisor, neighbours } = start;
    let PeerName::Node(node) = name else { anyhow::bail!("{name} is not a node") };
    let config = Arc::new(config);
    let tuning = &config.node;
    metrics::describe();

    // Check the whole configuration first, so that an error appears before the process contacts peers or logs anything
    // else.
    let setup = joined.map_or_else(|| Setup::configured(name, &config), Ok)?;
    let (Some(listen), Some(admin_address)) = (&setup.address, &setup.admin_address) else {
        anyhow::bail!("{name} has no address")
    };
    let address = setup.report.address.clone().unwrap_or_else(|| listen.to_string());
    let redis = redis_client(&config.redis)?;
    redis.follow(&config, &supervisor);
    let dir = setup.folder.clone();
    let monitor = Monitor::new(&config, &dir, &supervisor)?;
    let of_folder = identity::claim(&setup, node, &address).await?;
    let incarnation = leased_start.as_ref().map_or(of_folder, |it| it.incarnation);
    let writer = Writer { node, incarnation };
    let stores = Stores::new(&supervisor);
    let catalog = StoreCatalog::new(stores.clone(), &config, writer)?;

    let endpoint = setup.bind(&config, &supervisor)?.beside(neighbours);
    tracing::info!(%node, %incarnation, "starting");
    let admin_listener = TcpListener::bind(admin_address.resolve()?)
        .await
        .with_context(|| format!("cannot listen on {admin_address}"))?;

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
    if let Some(LeasedStart { cluster, inherited, raft: shared, .. }) = &leased_start {
        begin_cluster(&raft, &config, *cluster, inherited.clone()).await?;
        shared.get_or_init(|| raft.clone());
    }
    let gate = RaftGate::default();
    let watch = IdentityWatch {
        setup: setup.clone(),
        writer,
        address: address.clone(),
        endpoint: endpoint.clone(),
        raft: raft.clone(),
        gate: gate.clone(),
    };
    supervisor.spawn(TaskSpec::fatal("identity").abort_last(), watch.run());
    let peers = Peers::new(endpoint.clone(), raft.map());
    catalog.start(raft.map(), &config, &supervisor);
    supervisor.spawn(TaskSpec::fatal("reports").abort_last(), report_to(peers.clone(), setup.report.clone()));

    let audit = audit::start(&stores, &peers, &supervisor);
    let auditor = audit.auditor.clone();

    let token = supervisor.token();
    let (committed, committed_receiver) = mpsc::channel(COMMITTED_CHANNEL);
    let (typing, typing_receiver) = mpsc::channel(TYPING_CHANNEL);
    let (live, live_receiver) = mpsc::channel(LIVE_CHANNEL);
    let (losses, found) = Losses::new();
    supervisor.spawn(TaskSpec::fatal("losses"), losses::run(raft.clone(), found, token.clone()));
    let meter = Meter::default();
    supervisor.spawn(TaskSpec::fatal("load"), meter.clone().run(token.clone()));
    let expiring = Expiring::default();
    let outputs = LaneOutputs {
        committed,
        typing,
        live,
        meter: meter.clone(),
        losses: losses.clone(),
        expiring: expiring.clone(),
    };
    let lanes = Lanes::start(&config, &stores, outputs, peers.clone());
    let settings = InboxWriterSettings {
        interval: Duration::from_millis(tuning.fold_interval_ms),
        delay: Duration::from_millis(tuning.write_behind_ms),
    };
    let backlog = Backlog::new(settings.interval + settings.delay);
    let load = Load { meter, lanes: lanes.clone(), backlog: backlog.clone() };
    let (flushes, flush_requests) = notify::flush_channel();
    let notify = notify::start(
        NotifyParts {
            stores: stores.clone(),
            peers: peers.clone(),
            redis: redis.clone(),
            tracker: is_notifying(&config).then(|| pending_settings(&config)),
            flushes,
        },
        &supervisor,
    );
    let interval_ms = config.push.large_group_interval_ms as i64;
    let parts = BulletinParts { stores: stores.clone(), peers: peers.clone(), interval_ms };
    let bulletins = if is_notifying(&config) { bulletins::start(parts, &supervisor) } else { Default::default() };
    let webhook_queues = WebhookQueues::new(&config, &redis);
    let row_webhooks = RowWebhooks::new(webhook_queues.clone(), Duration::from_millis(config.queue.resweep_ms));
    let webhooks = webhooks::start(
        &config,
        WebhookParts {
            stores: stores.clone(),
            lanes: lanes.clone(),
            redis: redis.clone(),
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
        presence_watches_max: tuning.presence_watches_max,
        presence_redis: tuning.presence_in_redis.then(|| redis.clone()),
        notify: notify.clone(),
        webhooks: webhooks.clone(),
        losses: losses.clone(),
        traces: traces.clone(),
        flush_requests,
        settings,
    };
    let mailboxes = mailbox::start(parts, &supervisor);
    let keys = keys::start(&stores, &mailboxes);

    let (fanout, fanout_inputs) = FanoutHandle::new();
    let parts = Fanout {
        node,
        stores: stores.clone(),
        lanes: lanes.clone(),
        mailboxes: mailboxes.clone(),
        webhooks: webhooks.clone(),
        bulletins: bulletins.clone(),
        peers: peers.clone(),
        traces: traces.clone(),
        map: raft.map(),
        backlog,
    };
    let task = fanout::run(parts, fanout_inputs, committed_receiver, typing_receiver, live_receiver, token.clone());
    supervisor.spawn(TaskSpec::fatal("fan-out"), task);

    let table = SlotTable::default();
    let peer_versions = PeerVersions::default();
    // A container's lease raises the level.
    let max = leased_start.as_ref().map(|it| it.level).or(config.cluster.level_max).unwrap_or(LEVEL);
    let levels = Levels { peer_versions: peer_versions.clone(), max };
    let ownership = Ownership {
        teams: config.conversations.teams,
        writer,
        stores: stores.clone(),
        catalog: catalog.clone(),
        lanes: lanes.clone(),
        fanout: fanout.clone(),
        mailboxes: mailboxes.clone(),
        webhooks,
        table: table.clone(),
    };
    let upgrade_gate = UpgradeGate::default();
    let opening = upgrade_gate.clone().run(writer, raft.map(), stores.clone(), peer_versions.clone());
    supervisor.spawn(TaskSpec::fatal("upgrade").abort_last(), opening);
    upgrade::start_conversions(&stores, raft.map());
    let slots = ownership::run(ownership, raft.map(), token.clone());
    supervisor.spawn(TaskSpec::fatal("slots"), upgrade_gate.clone().then(token.clone(), slots));

    let store_probe = StoreProbe::start(&stores, raft.map(), table.clone(), losses.clone());
    stored_level::start(&stores, raft.map());
    backfill::start(&stores, table.clone());
    let arrival = Arrival::new(node, raft.clone(), stores.clone());
    supervisor
        .spawn(TaskSpec::fatal("arrival").abort_last(), arrival.clone().watch(peers.clone(), peer_versions.clone()));
    let node_timeout = Duration::from_millis(tuning.node_timeout_ms);
    let controller = Controller::new(node, raft.clone(), node_timeout, levels, store_probe.clone(), arrival.clone());
    supervisor.spawn(TaskSpec::fatal("upkeep").abort_last(), upkeep::run(raft.clone(), controller.absent()));
    let heartbeats = controller.heartbeats();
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
    };
    supervisor.spawn(TaskSpec::fatal("moves"), upgrade_gate.clone().then(token.clone(), mover.run(token.clone())));

    let retention = RetentionParts {
        stores: stores.clone(),
        table: table.clone(),
        map: raft.map(),
        expiring,
        bulletins,
        peers: peers.clone(),
    };
    let reports = reports::start(&stores, &table, &peers, &row_webhooks);
    let personal_webhooks = personal_webhooks::start(&stores, &table, row_webhooks);
    let parts = Parts {
        node,
        setup: setup.clone(),
        is_container: leased_start.is_some(),
        config: config.clone(),
        endpoint: endpoint.clone(),
        queues: queues_in_use(&config),
        redis,
        gate,
        catalog,
        directory: Directory::default(),
        raft: raft.clone(),
        audit,
        table: table.clone(),
        lanes,
        mailboxes,
        fanout,
        notify,
        keys,
        monitor,
        losses,
        retention: retention::start(&config, retention),
        personal: personal::start(&stores, &reports, &personal_webhooks),
        reports,
        schedule: schedule::start(&stores, &table, &peers),
        external_ids: external_ids::start(&stores),
        search: search::start(config.search, &stores, &raft),
        cache,
        peers: peers.clone(),
        stores,
        store_probe: store_probe.clone(),
        heartbeats,
        peer_versions,
        load,
        moves: progresses,
        traces,
    };
    let service = NodeService::new(parts);
    supervisor.spawn(TaskSpec::fatal("map watchers").abort_last(), service.push_maps());
    supervisor.spawn(TaskSpec::log_and_end("routine checks"), service.own().monitor(token.clone()));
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

    let announcement = Announcement { writer, address, zone: setup.zone.clone() };
    supervisor.spawn(TaskSpec::fatal("announce"), announcement.run(raft.clone(), token.clone()));

    let is_stopping = controller.is_stopping();
    let has_joined = setup.secret.is_some() && !setup.known_nodes().is_empty();
    let admin = Admin {
        writer,
        has_joined,
        raft: raft.clone(),
        table,
        store_probe,
        arrival,
        upgrade_gate,
        is_stopping,
        metrics: rendered,
    };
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

async fn report_to(peers: Peers, report: ProcessReport) -> anyhow::Result<()> {
    let map = || peers.map().borrow().clone();
    keep_reporting(report, || map().map(|map| peers.others(&map)).unwrap_or_default(), peers.map()).await;
    Ok(())
}

const fn is_notifying(config: &Config) -> bool {
    config.queue.enabled && config.push.enabled
}

fn queues_in_use(config: &Config) -> Vec<QueueName> {
    let of_webhooks = config.webhook_receivers().map(|receiver| QueueName::of_receiver(receiver.name));
    is_notifying(config).then_some(QueueName::Push).into_iter().chain(of_webhooks).collect()
}

fn pending_settings(config: &Config) -> PendingSettings {
    let ms = |value: u64| i64::try_from(value).unwrap_or(i64::MAX);
    PendingSettings {
        push_after_ms: ms(config.push.push_after_ms),
        // After a take-over, sessions re-attach well within `push_after_ms`.
        grace_ms: ms(config.push.push_after_ms),
        offer_every_ms: ms(config.queue.resweep_ms),
        expires_ms: ms(config.push.expires_ms),
        items_max: NOTIFICATIONS_MAX,
    }
}
