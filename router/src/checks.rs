//! What only a router can check for `tertuliactl doctor`, and what it reports for `status`.

use std::time::Duration;

use tertulia_connect::RedisClient;
use tertulia_runtime::{config::Config, report::check_expiry, rpc::Endpoint, setup::Setup};
use tertulia_wire::{
    client::PublicField,
    cluster::{Check, ProcessFacts, Severity},
};
use tokio::time::timeout;

use crate::{attachments::Attachments, auth::Verifier, edge::ClientTls, session::Registry};

const BUCKET_TIMEOUT: Duration = Duration::from_secs(8);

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
}

impl Checks {
    pub async fn facts(&self) -> ProcessFacts {
        let troubles = self.verifier.key_checks().into_iter().filter(|check| check.severity != Severity::Ok).collect();
        let facts =
            ProcessFacts { sessions: Some(self.registry.len() as u64), troubles, ..self.setup.facts(&self.config) };
        self.redis.add_location(facts).await
    }

    pub async fn run(&self) -> Vec<Check> {
        let bucket = async {
            let silent = |_| Check::problem("bucket", "does not answer", "check attachments.endpoint");
            Some(timeout(BUCKET_TIMEOUT, self.attachments.as_ref()?.check()).await.unwrap_or_else(silent))
        };
        let (bucket, mut checks, ()) = tokio::join!(bucket, self.redis.check(), self.verifier.fetch_keys());
        checks.extend(self.verifier.key_checks());
        checks.extend(self.endpoint.check_network());
        let renew = "replace router.tls_cert_file and router.tls_key_file";
        checks.extend(self.client_tls.as_ref().map(|tls| check_expiry("client TLS", tls.expires_at(), renew)));
        let dev = || Check::warning("sign-in", "anybody can sign in as anybody", "remove auth.dev_signing_key_file");
        checks
            .extend(bucket.into_iter().chain(self.has_dev_sign_in.then(dev)).chain([self.endpoint.identity().check()]));
        checks.extend(self.check_profiles().chain(self.check_pseudonyms()));
        checks
    }

    fn check_pseudonyms(&self) -> Option<Check> {
        let (conversations, fix) = (self.config.conversations, "set conversations.users_use_pseudonyms = false");
        (conversations.has_strangers() && !conversations.blinds_ids())
            .then(|| Check::warning("strangers", "users can test which ids have an account", fix))
    }

    fn check_profiles(&self) -> impl Iterator<Item = Check> {
        let (profiles, moderation) = (&self.config.profiles, &self.config.moderation);
        let are_names_free = !profiles.is_locked(PublicField::Name) && !moderation.hook.names;
        let lock = "remove \"name\" from profiles.users_edit, or set moderation.hook.names";
        let names = || Check::warning("names", "users can take any name, such as Support", lock);
        let pictures =
            || Check::warning("pictures", "a picture on any host can track its viewers", "set profiles.picture_hosts");
        are_names_free.then(names).into_iter().chain(profiles.picture_hosts.is_none().then(pictures))
    }
}
