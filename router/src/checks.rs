//! What only a router can check for `tertuliactl doctor`, and what it reports for `status` and the routine checks.

use std::{path::Path, time::Duration};

use tertulia_connect::RedisClient;
use tertulia_runtime::{config::Config, reload::Live, report::check_expiry, rpc::Endpoint, setup::Setup};
use tertulia_wire::cluster::{Check, ProcessFacts};
use tokio::time::{sleep, timeout};

use crate::{attachments::Attachments, auth::Verifier, edge::ClientTls, session::Registry};

const BUCKET_TIMEOUT: Duration = Duration::from_secs(8);
const BUCKET_RETRY: Duration = Duration::from_secs(5);

pub struct Checks {
    pub setup: Setup,
    pub config: Config,
    pub endpoint: Endpoint,
    pub registry: Registry,
    pub verifier: Verifier,
    pub redis: RedisClient,
    pub client_tls: Option<ClientTls>,
    pub attachments: Option<Attachments>,
    pub has_dev_sign_in: bool,
    pub bucket_fault: Live<Option<Check>>,
}

impl Checks {
    pub async fn facts(&self) -> ProcessFacts {
        let mut facts = self.setup.facts(&self.config, &self.endpoint);
        facts.sessions = Some(self.registry.len() as u64);
        let own = self.verifier.key_checks().into_iter().chain(self.check_client_tls());
        facts.troubles.extend(own.filter(Check::has_failed).chain((*self.bucket_fault.get()).clone()));
        self.redis.add_location(facts).await
    }

    pub async fn run(&self) -> Vec<Check> {
        let (bucket, mut checks, ()) =
            tokio::join!(self.check_bucket("doctor"), self.redis.check(), self.verifier.fetch_keys());
        checks.extend(self.verifier.key_checks());
        checks.extend(self.endpoint.check_network());
        checks.extend(self.check_client_tls());
        let dev = || Check::warning("sign-in", "anybody can sign in as anybody", "remove auth.dev_signing_key_file");
        checks
            .extend(bucket.into_iter().chain(self.has_dev_sign_in.then(dev)).chain([self.endpoint.identity().check()]));
        checks.extend(self.config.former_defaults());
        checks
    }

    /// Keeps trying the bucket, because clients talk to it directly, and their failures reach no router. Two failures
    /// in a row are a fault. Never returns.
    pub async fn watch_bucket(&self) {
        let interval = Duration::from_millis(2 * self.config.monitor.interval_ms);
        let mut has_failed = false;
        loop {
            sleep(if has_failed { BUCKET_RETRY.min(interval) } else { interval }).await;
            let fault = self.check_bucket("monitor").await.filter(Check::has_failed);
            self.bucket_fault.set(fault.clone().filter(|_| has_failed));
            has_failed = fault.is_some();
        }
    }

    async fn check_bucket(&self, purpose: &str) -> Option<Check> {
        let name = format!("{purpose}-{}", self.setup.name());
        let silent = |_| Check::problem("bucket", "does not answer", "check attachments.endpoint");
        Some(timeout(BUCKET_TIMEOUT, self.attachments.as_ref()?.check(&name)).await.unwrap_or_else(silent))
    }

    fn check_client_tls(&self) -> Option<Check> {
        // These two files show that `tertulia-setup --domain` manages the certificate.
        let is_of_setup = |file: &Path| file.ends_with("https.pem") && file.with_file_name("domain").exists();
        let fix = match self.config.router.tls_cert_file.as_deref().is_some_and(is_of_setup) {
            true => "run tertulia-setup --job certificate, which renews it or names the cause",
            false => "renew the certificate in router.tls_cert_file and router.tls_key_file",
        };
        Some(check_expiry("client TLS", self.client_tls.as_ref()?.expires_at(), fix))
    }
}
