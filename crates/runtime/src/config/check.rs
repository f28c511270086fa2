//! Validates ranges, and keys that depend on each other.

mod auth;
mod desk;
mod join;
mod moderation;
mod push_apps;
mod webhooks;

use std::{collections::BTreeMap, fmt::Display, ops::RangeInclusive};

use tertulia_wire::limits::CLIENT_INFO_BYTES;

use tertulia_wire::cluster::OLDEST;

use super::{BucketCredentials, Config, ConfigError, Problem, secret_files::SecretFile, tree::Node};

const MILLISECONDS_MAX: u64 = 600_000;
const NAME_BYTES_MAX: usize = 64;
/// The list is searched for every connection.
const TRUSTED_PROXIES_MAX: usize = 256;
/// The largest object that S3 copies in one request.
const ATTACHMENT_BYTES_MAX: u64 = 5 * 1024 * 1024 * 1024;
/// A week.
const SWEEP_INTERVAL_MS_MAX: u64 = 604_800_000;
const RECEIPT_KEY_BYTES_MIN: usize = 32;
const OPERATOR_TOKEN_BYTES_MIN: usize = 16;
const WEB_URL: &str = "an http or https URL without a query";

const LEVELS: [&str; 6] = ["off", "error", "warn", "info", "debug", "trace"];

/// The placeholder in `push.page_url`.
const CONVERSATION: &str = "{conversation}";

/// Whether the text is a contact URL.
fn is_contact(text: &str) -> bool {
    let host = match (text.strip_prefix("mailto:"), text.strip_prefix("https://")) {
        (Some(address), _) => address.rsplit_once('@').map(|(_, host)| host),
        (_, rest) => rest.and_then(|rest| rest.split(['/', ':', '?']).next()),
    };
    host.is_some_and(|host| host.trim_matches('.').contains('.') && !host.ends_with(".localhost"))
}

impl Config {
    pub(super) fn check(&self, tree: &Node) -> Result<(), ConfigError> {
        let check = Check { tree, secret_files: &self.secret_files };
        self.check_topology(&check)?;
        join::check(self, &check)?;
        desk::check(&self.desk, &check)?;
        self.check_node(&check)?;
        self.check_router(&check)?;
        self.check_limits(&check)?;
        self.check_attachments(&check)?;
        self.check_queue(&check)?;
        self.check_push(&check)?;
        push_apps::check(&self.push, &check)?;
        webhooks::check(self, &check)?;
        self.check_retention(&check)?;
        moderation::check(self, &check)?;
        self.check_cache(&check)?;
        if let Some(feature) = self.needs_redis_for().filter(|_| self.redis.is_none()) {
            return check.refuse_because("redis.url", &format!("{feature} need Redis"), "its URL");
        }
        self.check_monitor(&check)?;
        self.check_traces(&check)?;
        self.check_log(&check)?;
        auth::check(&self.auth, &check)?;
        auth::check_trusted_claims(self, &check)
    }

    /// Rejects a word that is not a log level. It would be read as a module name, which silences all other logs.
    fn check_log(&self, check: &Check<'_>) -> Result<(), ConfigError> {
        let level = &self.log.level;
        let is_level = |word: &str| LEVELS.iter().any(|level| level.eq_ignore_ascii_case(word));
        let is_part = |word: &str| word.contains(['=', '_', ':', '[']);
        if level.split(',').map(str::trim).all(|word| is_level(word) || is_part(word)) {
            return Ok(());
        }
        let expected = format!("one of {}, or directives such as info,tertulia_node=debug", LEVELS.join(", "));
        check.refuse("log.level", &format!("{level:?}"), &expected)
    }

    fn check_topology(&self, check: &Check<'_>) -> Result<(), ConfigError> {
        if let Some(level) = self.cluster.level_max.filter(|level| *level < OLDEST) {
            let expected = format!("at least {OLDEST}: an upgrade from a lower level cannot be rolled back");
            return check.refuse("cluster.level_max", &level.to_string(), &expected);
        }
        let joins = !self.join.seeds.is_empty();
        if self.stores.is_empty() && !joins {
            return check.refuse_because(
                "stores",
                "not set",
                "at least one section [stores.ID], or join.seeds (--join)",
            );
        }
        if self.nodes.is_empty() && !joins {
            return check.refuse_because("nodes", "not set", "at least one section [nodes.ID], or join.seeds (--join)");
        }
        let mut names = Unique::default();
        for (id, store) in &self.stores {
            let key = format!("stores.{id}.name");
            if store.name.is_empty() || store.name.len() > NAME_BYTES_MAX {
                return check.refuse(&key, &format!("{:?}", store.name), &format!("1 to {NAME_BYTES_MAX} bytes"));
            }
            names.insert(check, &key, &store.name)?;
        }
        // UDP and TCP ports are separate: a node may use the same number for both.
        let (mut udp, mut tcp) = (Unique::default(), Unique::default());
        for (id, node) in &self.nodes {
            udp.insert(check, &format!("nodes.{id}.cluster_address"), node.cluster_address.as_str())?;
            tcp.insert(check, &format!("nodes.{id}.admin_address"), node.admin_address.as_str())?;
            if !joins && !self.stores.contains_key(&node.home_store) {
                let ids: Vec<String> = self.stores.keys().map(ToString::to_string).collect();
                let expected = format!("the id of a store: {}", ids.join(", "));
                return check.refuse(&format!("nodes.{id}.home_store"), &node.home_store.to_string(), &expected);
            }
        }
        for (id, worker) in &self.workers {
            tcp.insert(check, &format!("workers.{id}.admin_address"), worker.admin_address.as_str())?;
        }
        for (id, router) in &self.routers {
            tcp.insert(check, &format!("routers.{id}.client_address"), router.client_address.as_str())?;
            if let Some(admin) = &router.admin_address {
                tcp.insert(check, &format!("routers.{id}.admin_address"), admin.as_str())?;
            }
        }
        Ok(())
    }

    fn check_node(&self, check: &Check<'_>) -> Result<(), ConfigError> {
        let node = &self.node;
        check.range("node.worker_threads", node.worker_threads, 0..=256)?;
        check.range("node.append_lanes_per_store", node.append_lanes_per_store, 1..=16)?;
        check.range("node.append_batch_max", node.append_batch_max, 1..=5_000)?;
        check.range("node.append_queue_bytes", node.append_queue_bytes, 65_536..=1_073_741_824)?;
        check.range("node.fanout_limit", node.fanout_limit, 2..=1_000)?;
        check.range("node.fold_interval_ms", node.fold_interval_ms, 0..=10_000)?;
        check.range("node.write_behind_ms", node.write_behind_ms, 0..=5_000)?;
        check.range("node.mark_interval_ms", node.mark_interval_ms, 0..=500)?;
        check.range("node.pool_size", node.pool_size, 1..=256)?;
        check.range("node.presence_watches_max", node.presence_watches_max, 0..=100_000_000)?;
        check.range("node.node_timeout_ms", node.node_timeout_ms, 200..=600_000)?;
        check.range("node.move_bytes_per_second", node.move_bytes_per_second, 65_536..=17_179_869_184)?;
        check.range("node.move_sealed_ms", node.move_sealed_ms, 100..=60_000)?;
        check.range("node.raft_heartbeat_ms", node.raft_heartbeat_ms, 10..=10_000)?;
        // A timeout below two heartbeats would cause needless elections.
        check.range("node.raft_election_min_ms", node.raft_election_min_ms, node.raft_heartbeat_ms * 2..=60_000)?;
        check.range("node.raft_election_max_ms", node.raft_election_max_ms, node.raft_election_min_ms + 1..=60_001)?;
        check.range("node.drain_ms", node.drain_ms, 0..=MILLISECONDS_MAX)?;
        let is_token =
            |token: &str| token.len() >= OPERATOR_TOKEN_BYTES_MIN && token.bytes().all(|byte| byte.is_ascii_graphic());
        if node.operator_token.as_ref().is_some_and(|token| !is_token(token.expose())) {
            // Do not show the value: it may be a mistyped real token.
            let expected = format!("at least {OPERATOR_TOKEN_BYTES_MIN} random ASCII characters, without spaces");
            return check.refuse_because("node.operator_token", "invalid value", &expected);
        }
        Ok(())
    }

    fn check_router(&self, check: &Check<'_>) -> Result<(), ConfigError> {
        let router = &self.router;
        check.range("router.worker_threads", router.worker_threads, 0..=256)?;
        match (&router.tls_cert_file, &router.tls_key_file) {
            (Some(_), None) => {
                check.refuse_because("router.tls_key_file", "not set", "the key of router.tls_cert_file")?
            }
            (None, Some(_)) => {
                check.refuse_because("router.tls_cert_file", "not set", "the certificate of router.tls_key_file")?
            }
            _ => {}
        }
        check.range("router.sessions_max", router.sessions_max, 1..=1_000_000)?;
        check.range("router.visitors_percent", router.visitors_percent, 0..=100)?;
        check.range("router.visitors_per_address", router.visitors_per_address, 1..=1_000_000)?;
        check.range("router.connections_per_address", router.connections_per_address, 1..=1_000_000)?;
        check.range("router.handshakes_per_second", router.handshakes_per_second, 1..=1_000_000)?;
        check.range("router.handshakes_burst", router.handshakes_burst, 1..=1_000_000)?;
        if router.trusted_proxies.len() > TRUSTED_PROXIES_MAX {
            let found = router.trusted_proxies.len().to_string();
            return check.refuse("router.trusted_proxies", &found, &format!("at most {TRUSTED_PROXIES_MAX} networks"));
        }
        let header = &router.forwarded_header;
        if header.is_empty() || !header.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-') {
            return check.refuse("router.forwarded_header", &format!("{header:?}"), "the name of an HTTP header");
        }
        if let Some(name) = router.min_client_version.keys().find(|name| !is_platform(name)) {
            return check.refuse("router.min_client_version", &format!("{name:?}"), "a lowercase platform name");
        }
        check.range("router.hello_timeout_ms", router.hello_timeout_ms, 100..=MILLISECONDS_MAX)?;
        check.range("router.ping_interval_ms", router.ping_interval_ms, 100..=MILLISECONDS_MAX)?;
        check.range("router.session_queue_bytes", router.session_queue_bytes, 65_536..=67_108_864)?;
        check.range("router.commands_in_flight", router.commands_in_flight, 1..=4_096)?;
        check.range("router.gather_ms", router.gather_ms, 0..=100)?;
        check.range("router.receipt_delay_ms", router.receipt_delay_ms, 0..=1_000)?;
        check.range("router.hold_ms", router.hold_ms, 0..=MILLISECONDS_MAX)?;
        check.range("router.drain_ms", router.drain_ms, 0..=MILLISECONDS_MAX)
    }

    fn check_queue(&self, check: &Check<'_>) -> Result<(), ConfigError> {
        let (queue, worker) = (&self.queue, &self.worker);
        check.range("worker.worker_threads", worker.worker_threads, 0..=256)?;
        check.range("worker.jobs_at_once", worker.jobs_at_once, 1..=4_096)?;
        check.range("worker.drain_ms", worker.drain_ms, 0..=MILLISECONDS_MAX)?;
        check.range("queue.attempts_max", queue.attempts_max, 1..=100)?;
        check.range("queue.first_retry_ms", queue.first_retry_ms, 100..=60_000)?;
        check.range("queue.dead_letters_max", queue.dead_letters_max, 1..=10_000_000)?;
        check.range("queue.job_timeout_ms", queue.job_timeout_ms, 1_000..=MILLISECONDS_MAX)?;
        // Stay well below the ten minutes for which Redis remembers a finished job.
        check.range("queue.resweep_ms", queue.resweep_ms, 1_000..=MILLISECONDS_MAX / 5)
    }

    fn check_push(&self, check: &Check<'_>) -> Result<(), ConfigError> {
        let push = &self.push;
        check.range("push.push_after_ms", push.push_after_ms, 0..=MILLISECONDS_MAX)?;
        check.range("push.large_group_interval_ms", push.large_group_interval_ms, 500..=120_000)?;
        check.range("push.expires_ms", push.expires_ms, 60_000..=2_419_200_000)?;
        // A job may need a second request after the first has timed out.
        check.range("push.request_timeout_ms", push.request_timeout_ms, 100..=self.queue.job_timeout_ms / 2)?;
        let is_scheme = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || b"+-.".contains(&byte);
        if push.link_scheme.is_empty() || !push.link_scheme.bytes().all(is_scheme) {
            let found = format!("{:?}", push.link_scheme);
            return check.refuse("push.link_scheme", &found, "a URL scheme of a-z, 0-9, +, - and .");
        }
        if let Some(url) = push.page_url.as_ref().filter(|it| !it.starts_with("https://") || !it.contains(CONVERSATION))
        {
            return check.refuse("push.page_url", &format!("{url:?}"), "an https:// URL that contains {conversation}");
        }
        let contact = push.vapid_contact.as_deref().unwrap_or_default();
        if push.vapid_private_key_file.is_some() && !is_contact(contact) {
            // Without a contact, Apple rejects every notification and Mozilla cannot warn the operator.
            let expected = "a mailto: or https: URL where push services can contact the operator";
            return check.refuse("push.vapid_contact", &format!("{contact:?}"), expected);
        }
        Ok(())
    }

    fn check_retention(&self, check: &Check<'_>) -> Result<(), ConfigError> {
        let it = &self.retention;
        for (key, days) in [
            ("retention.days", Some(it.days)),
            ("retention.direct.days", it.direct.days),
            ("retention.group.days", it.group.days),
            ("retention.large_group.days", it.large_group.days),
        ] {
            check.range(key, days.unwrap_or_default(), 0.0..=36_500.0)?;
        }
        check.range("retention.retry_window_ms", it.retry_window_ms, 1_000..=3_153_600_000_000)?;
        check.range("retention.interval_ms", it.interval_ms, 100..=86_400_000)?;
        check.range("retention.file_grace_ms", it.file_grace_ms, 0..=31_536_000_000)
    }

    fn check_cache(&self, check: &Check<'_>) -> Result<(), ConfigError> {
        check.range("reports.evidence_keep_days", self.reports.evidence_keep_days, 0..=36_500)?;
        check.range("search.keep_days", self.search.keep_days, 2..=36_500)?;
        check.range("search.tidy_ms", self.search.tidy_ms, 100..=MILLISECONDS_MAX)?;
        check.range("cache.ttl_ms", self.cache.ttl_ms, 100..=MILLISECONDS_MAX)?;
        check.range("cache.bytes_max", self.cache.bytes_max, 1_048_576..=68_719_476_736)
    }

    fn check_monitor(&self, check: &Check<'_>) -> Result<(), ConfigError> {
        let monitor = &self.monitor;
        check.range("monitor.interval_ms", monitor.interval_ms, 100..=MILLISECONDS_MAX)?;
        check.range("monitor.stall_ms", monitor.stall_ms, 1_000..=86_400_000)?;
        check.range("monitor.backup_age_max_hours", monitor.backup_age_max_hours, 0..=8_760)?;
        if monitor.name.len() > NAME_BYTES_MAX {
            return check.refuse_because("monitor.name", "too long", &format!("at most {NAME_BYTES_MAX} bytes"));
        }
        if monitor.ignore.iter().any(|text| text.trim().is_empty()) {
            return check.refuse_because("monitor.ignore", "an empty text hides every finding", "a finding's words");
        }
        Ok(())
    }

    fn check_traces(&self, check: &Check<'_>) -> Result<(), ConfigError> {
        let traces = &self.traces;
        check.range("traces.sample_percent", traces.sample_percent, 0.0..=100.0)?;
        check.range("traces.queue_spans", traces.queue_spans, 1..=1_048_576)?;
        match &traces.endpoint {
            Some(url) if !is_web_url(url) => check.refuse("traces.endpoint", &format!("{url:?}"), WEB_URL),
            _ => Ok(()),
        }
    }

    fn check_limits(&self, check: &Check<'_>) -> Result<(), ConfigError> {
        let limits = &self.limits;
        check.range("limits.window_ms", limits.window_ms, 100..=MILLISECONDS_MAX)?;
        check.range("limits.redis_patience_ms", limits.redis_patience_ms, 1..=5_000)?;
        let counts = [
            ("limits.sends", limits.sends),
            ("limits.new_user_sends", limits.new_user_sends),
            ("limits.changes", limits.changes),
            ("limits.groups", limits.groups),
            ("limits.account", limits.account),
            ("limits.uploads", limits.uploads),
            ("limits.uploads_per_day", limits.uploads_per_day),
            ("limits.keys", limits.keys),
            ("limits.searches", limits.searches),
            ("limits.signals", limits.signals),
            ("limits.reports", limits.reports),
            ("limits.requests_per_address", limits.requests_per_address),
        ];
        counts.into_iter().try_for_each(|(key, count)| check.range(key, count, 0..=100_000))
    }

    fn check_attachments(&self, check: &Check<'_>) -> Result<(), ConfigError> {
        let it = &self.attachments;
        check.range("attachments.max_bytes", it.max_bytes, 1..=ATTACHMENT_BYTES_MAX)?;
        check.range("attachments.sweep_interval_ms", it.sweep_interval_ms, 1_000..=SWEEP_INTERVAL_MS_MAX)?;
        // S3 accepts no signed URL that lasts longer than a week.
        check.range("attachments.export_ttl_ms", it.export_ttl_ms, 1_000..=604_800_000)?;
        if let Some(url) = &it.cdn_base_url
            && !is_web_url(url)
        {
            return check.refuse("attachments.cdn_base_url", &format!("{url:?}"), WEB_URL);
        }
        if !it.enabled {
            return Ok(());
        }
        if !is_web_url(&it.endpoint) {
            return check.refuse("attachments.endpoint", &format!("{:?}", it.endpoint), WEB_URL);
        }
        // Every S3 server accepts these characters, and none needs escaping in a URL or a header.
        let is_plain = |byte: u8| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'.' | b'-');
        if !(3..=63).contains(&it.bucket.len()) || !it.bucket.bytes().all(is_plain) {
            let expected = "a name of 3 to 63 characters of a-z, 0-9, . and -";
            return check.refuse("attachments.bucket", &format!("{:?}", it.bucket), expected);
        }
        let has_keys = it.credentials == BucketCredentials::Keys;
        if it.region.is_empty() {
            return check.refuse("attachments.region", "\"\"", "a non-empty string");
        }
        if has_keys && it.access_key_id.is_empty() {
            return check.refuse("attachments.access_key_id", "\"\"", "a non-empty string");
        }
        if has_keys && it.secret_access_key.expose().is_empty() {
            return check.refuse_because("attachments.secret_access_key", "not set", "a non-empty string");
        }
        if it.receipt_key.expose().len() < RECEIPT_KEY_BYTES_MIN {
            let found = format!("a string of {} bytes", it.receipt_key.expose().len());
            let expected = format!("at least {RECEIPT_KEY_BYTES_MIN} random bytes");
            return check.refuse("attachments.receipt_key", &found, &expected);
        }
        Ok(())
    }
}

/// A rough check. The code that uses the URL parses it fully.
fn is_web_url(text: &str) -> bool {
    let after = text.strip_prefix("https://").or_else(|| text.strip_prefix("http://"));
    after.is_some_and(|after| !after.is_empty() && !text.bytes().any(|byte| byte <= b' ' || b"?#".contains(&byte)))
}

/// Whether this is a platform name as in `hello`, in lower case.
fn is_platform(name: &str) -> bool {
    (1..=CLIENT_INFO_BYTES).contains(&name.len()) && name.to_lowercase() == name
}

struct Check<'a> {
    tree: &'a Node,
    secret_files: &'a [SecretFile],
}

impl Check<'_> {
    fn range<T: PartialOrd + Display>(&self, key: &str, value: T, range: RangeInclusive<T>) -> Result<(), ConfigError> {
        if range.contains(&value) {
            return Ok(());
        }
        self.refuse(key, &value.to_string(), &format!("{} to {}", range.start(), range.end()))
    }

    fn refuse(&self, key: &str, found: &str, expected: &str) -> Result<(), ConfigError> {
        let problem =
            Problem::OutOfRange { key: key.to_owned(), found: found.to_owned(), expected: expected.to_owned() };
        self.report(key, problem)
    }

    /// Refuses a key without showing its value, which is missing or may be secret.
    fn refuse_because(&self, key: &str, reason: &str, expected: &str) -> Result<(), ConfigError> {
        self.report(key, Problem::Invalid { key: key.to_owned(), reason: format!("{reason}; expected {expected}") })
    }

    fn report(&self, key: &str, problem: Problem) -> Result<(), ConfigError> {
        // Report nothing about a secret whose file this process cannot read: the value may well be valid.
        let mut unread = self.secret_files.iter().filter(|it| it.error.is_some());
        if unread.any(|it| it.key == key || it.key == format!("{key}.secret")) {
            return Ok(());
        }
        Err(ConfigError { origin: self.tree.origin_of(key).clone(), problem })
    }
}

/// Detects duplicate values, by mapping each to the first key that had it.
#[derive(Default)]
struct Unique<'a> {
    seen: BTreeMap<&'a str, String>,
}

impl<'a> Unique<'a> {
    fn insert(&mut self, check: &Check<'_>, key: &str, value: &'a str) -> Result<(), ConfigError> {
        match self.seen.insert(value, key.to_owned()) {
            None => Ok(()),
            Some(first) => check.refuse(key, &format!("{value:?}"), &format!("a value different from {first}")),
        }
    }
}
