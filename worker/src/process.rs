//! Assembles a worker, and shuts it down in order: it stops taking jobs, then ends the running ones.

use std::{sync::Arc, time::Duration};

use anyhow::Context;
use tertulia_cluster_client::{MapSubscriber, Offers, Routes};
use tertulia_connect::redis_client;
use tertulia_queue::{Consumer, Operator, QueueName, Rules, Taken, WebhookQueues};
use tertulia_runtime::{
    cli::{Role, Start},
    config::{Config, Unusable, WebhookReceiver},
    reload,
    roles::Part,
    setup::Setup,
    tasks::{ExitReason, TaskSpec},
};
use tertulia_wire::{WebhookEvent, cluster::Check};
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use crate::{
    admin::{self, Admin},
    device_owners::DeviceOwners,
    jobs::{self, DeadLetterHook, Health, JobSettings, Source},
    metrics,
    notify::{self, Notifier, SilentBudget, Texts},
    push::{Services, receipts::Receipts},
    recent::Recent,
    webhook::{self, WebhookSettings, Webhooks},
};

/// The time that shutdown may take beyond the jobs' drain time.
const DRAIN_MARGIN: Duration = Duration::from_secs(5);

/// The worker's role, for a program to run.
pub fn part() -> Part {
    Part::new(Role::Worker, run).with_dry_run(|config, _| Box::pin(dry_run(config)))
}

async fn dry_run(config: &Config) -> anyhow::Result<Vec<Check>> {
    Services::new(config)?;
    for receiver in config.webhook_receivers().filter(|_| config.queue.enabled) {
        webhooks(config, receiver, &Routes::new(), WebhookQueues::default())?;
    }
    Ok(vec![redis_client(&config.redis)?.check_presence().await])
}

/// Runs a worker until it is asked to stop.
async fn run(start: Start) -> anyhow::Result<ExitReason> {
    let Start { name, joined, config, metrics: rendered, traces, supervisor, neighbours } = start;
    metrics::describe();
    let setup = joined.map_or_else(|| Setup::configured(name, &config), Ok)?;
    let admin_address = setup.admin_address.as_ref().context("the worker has no admin address")?;
    let redis = redis_client(&config.redis)?;
    redis.follow(&config, &supervisor);
    let services = Arc::new(Services::new(&config)?);
    let renewed = services.clone();
    reload::follow(&config, "push", &supervisor, move |config| renewed.renew(config));
    if !config.queue.enabled {
        tracing::warn!("queue.enabled is false: this worker has nothing to do");
    } else if !services.reaches_phones() {
        tracing::warn!("[push] has no FCM, APNs, Expo or webhook: Android and iOS devices are not notified");
    }
    let listener = TcpListener::bind(admin_address.resolve()?)
        .await
        .with_context(|| format!("cannot listen on {admin_address}"))?;

    let endpoint = setup.bind(&config, &supervisor)?.beside(neighbours);
    let (routes, offers) = (Routes::new(), Offers::new());
    let (reporter, report, asked) = (routes.clone(), setup.report.clone(), offers.clone());
    let checked = (endpoint.clone(), redis.clone(), services.clone(), setup.clone(), config.clone());
    supervisor.spawn(TaskSpec::fatal("reports").abort_last(), async move {
        let (endpoint, redis, services, setup, config) = &checked;
        let check = move || async move {
            let (redis, push) = tokio::join!(redis.check(), services.check());
            [redis, push, vec![endpoint.identity().check()]].concat()
        };
        reporter.report(report, &asked, check, move || redis.add_location(setup.facts(config, endpoint))).await;
        Ok(())
    });
    let subscriber = MapSubscriber::new(
        routes.clone(),
        endpoint.clone(),
        Arc::new(offers.clone()),
        offers,
        setup.nodes.clone(),
        supervisor.clone(),
    );
    // Keeps running while jobs drain.
    supervisor.spawn(TaskSpec::fatal("shard map follower").abort_last(), async move {
        subscriber.run(CancellationToken::new()).await;
        Ok(())
    });

    let (health, token) = (Health::default(), supervisor.token());
    let drain = Duration::from_millis(config.worker.drain_ms);
    if config.queue.enabled {
        let timeout = Duration::from_millis(config.queue.job_timeout_ms);
        let rules = Rules {
            attempts_max: config.queue.attempts_max,
            first_retry: Duration::from_millis(config.queue.first_retry_ms),
            claim: 2 * timeout,
            dead_max: config.queue.dead_letters_max,
        };
        let settings = JobSettings { at_once: config.worker.jobs_at_once, timeout, drain };
        let consumer = |queue| Arc::new(Consumer::new(redis.clone(), queue, name.to_string(), rules));
        let measure = |queue| {
            let measuring = jobs::measure(Operator::new(redis.clone(), queue), queue, token.clone());
            supervisor.spawn(TaskSpec::fatal(format!("depth of the queue {queue}")), measuring);
        };
        let queues = WebhookQueues::new(&config, &redis);
        let dead_letter_hook = config
            .has_webhook_for(WebhookEvent::DeliveryFailed)
            .then(|| Arc::new(DeadLetterHook { queues: queues.clone(), job: webhook::delivery_failed }));
        let pushes = Source {
            queue: QueueName::Push,
            consumer: consumer(QueueName::Push),
            dead_letter_hook,
            traces: traces.clone(),
            step: "notification",
            trace: notify::trace_of,
        };
        let receipts_after = Duration::from_millis(config.push.expo_receipts_after_ms);
        let receipts = Arc::new(Receipts::new(redis.clone(), receipts_after));
        let notifier = Arc::new(Notifier {
            routes: routes.clone(),
            consumer: pushes.consumer.clone(),
            device_owners: DeviceOwners::new(redis.clone()),
            services: services.clone(),
            receipts: receipts.clone(),
            texts: Texts::new(&config.push),
            budget: SilentBudget::new(redis.clone()),
            picture_hosts: config.profiles.picture_hosts().to_vec(),
            recent: Recent::default(),
        });
        let settler = notifier.clone();
        supervisor.spawn(TaskSpec::fatal("push receipts").abort_last(), async move {
            let settle = move |awaited, outcome| {
                let notifier = settler.clone();
                async move { notifier.receipt(&awaited, outcome).await }
            };
            receipts.run(services, settle).await;
            Ok(())
        });
        let work = move |job: Arc<Taken>, trace| {
            let notifier = notifier.clone();
            async move { notifier.run(&job, trace).await }
        };
        let running = jobs::run(pushes, settings, health.clone(), work, token.clone());
        supervisor.spawn(TaskSpec::fatal("notifications"), running);
        measure(QueueName::Push);
        for receiver in config.webhook_receivers() {
            let queue = QueueName::of_receiver(receiver.name);
            let webhooks = Arc::new(webhooks(&config, receiver, &routes, queues.clone())?);
            let (signing, receiver_name) = (webhooks.clone(), receiver.name.map(str::to_owned));
            reload::follow(&config, "webhooks", &supervisor, move |config| {
                let receiver = config.webhook_receivers().find(|it| it.name == receiver_name.as_deref());
                Ok(receiver.and_then(|it| it.secret).is_some_and(|secret| signing.renew(secret.clone())))
            });
            let work = move |job: Arc<Taken>, trace| {
                let webhooks = webhooks.clone();
                async move { webhooks.run(&job, trace).await }
            };
            let source = Source {
                queue,
                consumer: consumer(queue),
                dead_letter_hook: None,
                traces: traces.clone(),
                step: "webhook",
                trace: webhook::trace_of,
            };
            // All queues use the same Redis, so only the push queue reports its health.
            let running = jobs::run(source, settings, Health::default(), work, token.clone());
            supervisor.spawn(TaskSpec::fatal(format!("jobs of the queue {queue}")), running);
            measure(queue);
        }
    }
    let forgetting = routes.clone();
    let admin = Admin { routes, queue: config.queue.enabled.then_some(health), metrics: rendered };
    supervisor.spawn(TaskSpec::fatal("erased user id eviction").abort_last(), async move {
        forgetting.forget_erased().await;
        Ok(())
    });
    supervisor.spawn(TaskSpec::fatal("admin"), admin::run(admin, listener, token));
    tracing::info!(address = %admin_address, "worker started");
    let reason = supervisor.run_until_shutdown(drain + DRAIN_MARGIN).await?;
    endpoint.close().await;
    Ok(reason)
}

fn webhooks(
    config: &Config,
    receiver: WebhookReceiver<'_>,
    routes: &Arc<Routes>,
    queues: WebhookQueues,
) -> anyhow::Result<Webhooks> {
    let settings = WebhookSettings {
        conversation_types: receiver.conversation_types.to_vec(),
        url: receiver.url.to_owned(),
        secret: receiver.secret.cloned().with_context(|| format!("{} is not set", receiver.key("secret")))?,
        timeout: Duration::from_millis(config.webhooks.request_timeout_ms),
        teams: config.conversations.teams,
        unread: webhook::UnreadSettings { after_ms: config.webhooks.unread_after_ms as i64, queues },
    };
    Webhooks::new(settings, routes.clone()).map_err(|error| Unusable::value(receiver.key("url"), error).into())
}
