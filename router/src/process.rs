//! Assembles the router, and shuts it down in order: it refuses new sessions, drains the existing ones, then
//! disconnects from the nodes.

use std::{
    io,
    net::SocketAddr,
    sync::Arc,
    time::{Duration, Instant},
};

use anyhow::{Context as _, bail};
use tertulia_cluster_client::{MapSubscriber, Offers, Routes};
use tertulia_connect::redis_client;
use tertulia_runtime::{
    PeerName,
    cli::{Role, Start},
    config::{Address, Config, RouterTuning},
    reload,
    roles::Part,
    rpc::{Endpoint, Neighbours},
    setup::Setup,
    tasks::{ExitReason, Supervisor, TaskSpec},
    telemetry::{Metrics, traces::Traces},
};
use tertulia_shard_map::SlotCount;
use tertulia_wire::{client::PublicField, cluster::Check};
use tokio::{
    net::{TcpListener, TcpSocket},
    time::{sleep, timeout},
};
use tokio_util::{sync::CancellationToken, task::TaskTracker};

use crate::{
    admission::{self, Admission, AdmissionLimits},
    attachments::{Attachments, GoneFiles, list_on_request},
    auth::{ClaimRules, Loader, dev::DevSigner, staff::StaffAuth},
    background::spawn,
    checks::Checks,
    device_owners::DeviceOwners,
    edge::{self, ClientTls, Closing, Cors, Port, Web},
    limits::Limits,
    metrics, moderation, personal,
    polling::{Hops, Lifetime, Polling},
    session::{
        self, DelayPolicy, Detacher, Drain, Gathering, HeldBytes, Meter, Now, Policy, Registry, RouterInbox, Sessions,
        Shared,
    },
};

/// The limit on the bytes of unanswered commands, across all sessions of a router.
const HELD_BYTES_MAX: usize = 128 * 1024 * 1024;
const BACKLOG: u32 = 1024;
/// The size of each socket's kernel send and receive buffer, which would otherwise grow to megabytes. Linux doubles it
/// for bookkeeping.
const SOCKET_BYTES: u32 = 128 * 1024;
/// The time that shutdown may take beyond the sessions' drain time.
const DRAIN_MARGIN: Duration = Duration::from_secs(5);
/// After the last session: how long polling clients get to fetch what was left for them.
const LAST_POLL: Duration = Duration::from_secs(1);
const DRAIN_POLL: Duration = Duration::from_millis(50);

/// A router that accepts clients.
pub struct Listening {
    pub address: SocketAddr,
    pub endpoint: Endpoint,
    pub sessions: Sessions,
    pub drain: Duration,
}

/// The router's role, for a program to run.
pub fn part() -> Part {
    Part::new(Role::Router, run).with_dry_run(|config, supervisor| Box::pin(dry_run(config, supervisor)))
}

async fn dry_run(config: &Config, supervisor: &Supervisor) -> anyhow::Result<Vec<Check>> {
    let redis = redis_client(&config.redis)?;
    Loader::new(&config.auth, supervisor)?;
    for router in config.routers.values() {
        DevSigner::configured(&config.auth, &router.client_address)?;
    }
    StaffAuth::start(config, supervisor)?;
    ClientTls::start(config, supervisor)?;
    moderation::start(config, redis.clone(), None, supervisor)?;
    Attachments::new(&config.attachments, supervisor)?;
    Ok(vec![redis.check_presence().await])
}

/// Runs a router until it is asked to stop.
async fn run(start: Start) -> anyhow::Result<ExitReason> {
    let Start { name, joined, config, metrics, traces, supervisor, neighbours } = start;
    let setup = joined.map_or_else(|| Setup::configured(name, &config), Ok)?;
    let listening = self::start(&setup, &config, Some(metrics), traces, (&supervisor, neighbours)).await?;
    personal::start(&config, &listening.sessions, &supervisor)?;
    tracing::info!(address = %listening.address, "router listening");
    let reason = supervisor.run_until_shutdown(listening.drain + DRAIN_MARGIN).await?;
    listening.endpoint.close().await;
    Ok(reason)
}

/// Starts all tasks of a router under the supervisor.
pub async fn start(
    setup: &Setup,
    config: &Config,
    telemetry: Option<Metrics>,
    traces: Traces,
    (supervisor, neighbours): (&Supervisor, Neighbours),
) -> anyhow::Result<Listening> {
    metrics::describe();
    admission::count_from_zero();
    let mut auth = Loader::new(&config.auth, supervisor)?;
    let rules = ClaimRules {
        teams: config.conversations.teams,
        has_locked_names: config.profiles.is_locked(PublicField::Name),
    };
    let (verifier, api_keys) = (auth.verifier().with_rules(rules), auth.api_keys());
    let (PeerName::Router(id), Some(configured)) = (setup.name(), &setup.address) else {
        bail!("{} is not a router", setup.name())
    };
    let dev = DevSigner::configured(&config.auth, configured)?;
    let desk = StaffAuth::start(config, supervisor)?;
    let client_tls = ClientTls::start(config, supervisor)?;
    let endpoint = setup.bind(config, supervisor)?.beside(neighbours);

    let tuning = &config.router;
    let policy = policy(tuning, setup.slots);
    let drain = Duration::from_millis(tuning.drain_ms);
    let routes = Routes::new();
    routes.set_encryption_policy(config.conversation_rules().encryption);
    let registry = Registry::new();
    let (detacher, ended) = Detacher::new(tuning.sessions_max);
    let redis = redis_client(&config.redis)?;
    redis.follow(config, supervisor);
    let attachments = Attachments::new(&config.attachments, supervisor)?;
    let gone_files = attachments.clone().map(|it| GoneFiles::new(it, config.retention.file_grace_ms));
    let moderation = moderation::start(config, redis.clone(), gone_files, supervisor)?;
    let (limits, device_owners) = (Limits::new(config.limits, redis.clone()), Some(DeviceOwners::new(redis.clone())));
    let (held, meter) = (HeldBytes::new(HELD_BYTES_MAX), Meter::new());
    let shared = Arc::new(Shared {
        policy,
        verifier,
        limits: limits.clone(),
        attachments: attachments.clone(),
        device_owners,
        push: config.push.clone(),
        moderation,
        stored_texts: routes.stored_texts().clone(),
        routes: routes.clone(),
        rooms: session::Rooms::default(),
        visitors: admission::Visitors::new(
            tuning.sessions_max * tuning.visitors_percent / 100,
            tuning.visitors_per_address,
        ),
        held,
        meter,
        delay_policy: DelayPolicy::new(Duration::from_millis(tuning.receipt_delay_ms), Instant::now()),
        gathering: Gathering::new(tuning.gather_ms, Now::read()),
        traces: traces.clone(),
    });
    let sessions = Sessions { shared, routes: routes.clone(), registry: registry.clone(), detacher: detacher.clone() };

    let listener = listen(configured, sessions.shared.policy.ping_interval)
        .await
        .with_context(|| format!("cannot listen on {configured}"))?;
    let address = listener.local_addr()?;
    if dev.is_some() {
        tracing::warn!(%address, "the development sign-in is on: whoever reaches this address can sign in as anybody");
    }
    if config.desk.dev_sign_in {
        tracing::warn!(%address, "desk.dev_sign_in is on: whoever reaches this address can read every conversation");
    }
    if config.auth.public_key_file.is_none() && config.auth.issuers.is_empty() {
        tracing::warn!("no user can sign in: configure [auth.issuers.NAME] or auth.public_key_file");
    }
    reload::follow(config, "auth", supervisor, move |config| auth.load(&config.auth));

    let auditor = routes.auditor(supervisor);
    let offers = Offers::new();
    let receipts = attachments.as_ref().map(|attachments| attachments.receipts().clone());
    let (listings, asked_listings) = tokio::sync::mpsc::channel(1);
    spawn(supervisor, "listings of the bucket", list_on_request(attachments.clone(), routes.clone(), asked_listings));
    let (inbox, deferred, crowds) = RouterInbox::new(
        registry.clone(),
        offers.clone(),
        traces,
        receipts,
        sessions.shared.moderation.pictures().clone(),
        sessions.shared.rooms.clone(),
        listings,
    );
    let inbox = Arc::new(inbox);
    spawn(supervisor, "deferred pushes", deferred.run(routes.clone(), inbox.clone()));
    spawn(supervisor, "pushes to crowds", crowds.run(routes.clone(), inbox.clone()));
    spawn(supervisor, "rooms", session::Rooms::run(sessions.shared.clone()));
    let checks = Checks {
        setup: setup.clone(),
        config: config.clone(),
        endpoint: endpoint.clone(),
        registry: registry.clone(),
        verifier: sessions.shared.verifier.clone(),
        redis,
        client_tls: client_tls.clone(),
        attachments: attachments.clone(),
        has_dev_sign_in: dev.is_some(),
        bucket_fault: reload::Live::default(),
    };
    let (reporter, report, asked) = (routes.clone(), setup.report.clone(), offers.clone());
    spawn(supervisor, "reports", async move {
        tokio::join!(reporter.report(report, &asked, || checks.run(), || checks.facts()), checks.watch_bucket());
    });
    let subscriber =
        MapSubscriber::new(routes.clone(), endpoint.clone(), inbox, offers, setup.nodes.clone(), supervisor.clone());
    // These tasks keep running while sessions drain.
    let never = CancellationToken::new();
    spawn(supervisor, "shard map follower", subscriber.run(never.clone()));
    let reattach = session::reattach(routes.clone(), registry.clone(), detacher, never.clone());
    spawn(supervisor, "session attachments", reattach);
    spawn(supervisor, "session detaches", session::detach(routes.clone(), ended, never.clone()));
    spawn(supervisor, "Redis rate limits", limits.clone().run(never.clone()));
    if let Some(attachments) = attachments {
        attachments.follow(config, supervisor);
        spawn(supervisor, "released files", attachments.clone().delete_released(routes.clone(), never.clone()));
        spawn(supervisor, "upload sweep", attachments.sweep(never));
    }

    let closing = Closing { draining: supervisor.token(), closed: CancellationToken::new() };
    let tasks = TaskTracker::new();
    let web = Web {
        sessions: sessions.clone(),
        metrics: telemetry,
        dev: dev.map(Arc::new),
        api_keys: api_keys.clone(),
        desk,
        auditor,
        tasks: tasks.clone(),
        draining: closing.draining.clone(),
    };
    let (health, scraping) = (edge::health(&web), edge::scraping(&web));
    let admission = Admission::new(AdmissionLimits::of(tuning), Instant::now());
    let Closing { draining, closed } = closing.clone();
    let lifetime = Lifetime { tasks: tasks.clone(), draining, drain, closed };
    let hops = Hops::new(id, config, (endpoint.clone(), routes), admission.clone(), lifetime.clone());
    let polling = Polling::new(id, sessions.clone(), hops.clone(), lifetime);
    let app = edge::app(web).merge(polling.routes()).merge(health.clone());
    if let Some(admin) = &setup.admin_address {
        let listener = TcpListener::bind(admin.as_str()).await.with_context(|| format!("cannot listen on {admin}"))?;
        // Health checks are answered while sessions drain.
        let port = tertulia_http::serve(listener, health.merge(scraping), CancellationToken::new());
        spawn(supervisor, "admin port", port);
    }
    let cors = Cors::new(&tuning.allowed_origins, &tuning.dev_origins);
    let port =
        Port::new(app, cors).with_keys(api_keys).with_tls(client_tls).with_routers(polling.routes_for_routers(), hops);
    let port = edge::serve(listener, port, (admission, limits.clone()), closing.clone(), tasks.clone());
    let stop = stop(closing, (registry, polling), tasks, drain, tuning.handshakes_per_second);
    supervisor.spawn(TaskSpec::fatal("client port"), async move {
        tokio::join!(port, stop);
        Ok(())
    });
    Ok(Listening { address, endpoint, sessions, drain })
}

/// Drains the router once shutdown is requested. It is unready and refuses new sessions at once, but keeps the port
/// open until the last session ends, so that balancers see that and clients are sent elsewhere.
async fn stop(
    closing: Closing,
    (registry, polling): (Registry, Polling),
    tasks: TaskTracker,
    drain: Duration,
    handshakes_per_second: u32,
) {
    closing.draining.cancelled().await;
    let (now, sessions) = (Instant::now(), registry.len());
    let drain = Drain::new(drain, handshakes_per_second, now);
    if drain.exceeds_pace(sessions, now) {
        tracing::warn!(
            sessions,
            "sessions are draining faster than other routers can accept them; increase router.drain_ms"
        );
    }
    // Stay open even without sessions: a balancer keeps sending clients until its next health check.
    tokio::join!(session::drain_sessions(&registry, drain), sleep(drain.notice()));
    let _in_time = timeout(LAST_POLL, polling.emptied()).await;
    closing.closed.cancel();
    tasks.close();
    // A handshake that was under way may still have become a session.
    while timeout(DRAIN_POLL, tasks.wait()).await.is_err() {
        session::drain_sessions(&registry, drain).await;
    }
}

fn policy(tuning: &RouterTuning, slots: SlotCount) -> Policy {
    Policy {
        hello_timeout: Duration::from_millis(tuning.hello_timeout_ms),
        ping_interval: Duration::from_millis(tuning.ping_interval_ms),
        queue_bytes: tuning.session_queue_bytes,
        commands_in_flight: tuning.commands_in_flight,
        hold: Duration::from_millis(tuning.hold_ms),
        slots,
        min_client_version: tuning.min_client_version.clone(),
    }
}

async fn listen(address: &Address, ping_interval: Duration) -> io::Result<TcpListener> {
    let resolve = address.clone();
    let address = tokio::task::spawn_blocking(move || resolve.resolve()).await.map_err(io::Error::other)??;
    let socket = if address.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
    // A restart must not wait for the sockets of the process before.
    socket.set_reuseaddr(true)?;
    // Connections inherit these.
    socket.set_send_buffer_size(SOCKET_BYTES)?;
    socket.set_recv_buffer_size(SOCKET_BYTES)?;
    // A client that reads nothing for as long as a session may be silent is cut off, also one that has no session:
    // nothing else ends a request whose answer is not read. Only Linux has this option.
    #[cfg(target_os = "linux")]
    socket2::SockRef::from(&socket).set_tcp_user_timeout(Some(2 * ping_interval))?;
    #[cfg(not(target_os = "linux"))]
    let _ = ping_interval;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}
