//! The secrets with which back ends encrypt their models' memory. They come from one that the cluster stores, so they
//! outlast API keys.

use aws_lc_rs::hmac;
use base64::{Engine, prelude::BASE64_URL_SAFE_NO_PAD};
use tertulia_cluster_client::Key;
use tertulia_shard_map::UserId;
use tertulia_wire::cluster::{LEVEL, call};
use tokio::sync::OnceCell;

use super::{
    Problem,
    caller::APP,
    cluster::{ClusterAccess, unexpected},
};

/// The cluster's secret, which never changes once it is stored.
#[derive(Default)]
pub struct MemorySecret(OnceCell<hmac::Key>);

impl MemorySecret {
    /// `None` until the cluster's upgrade is complete.
    pub async fn of_agent(&self, ask: &ClusterAccess<'_>, agent: UserId) -> Result<Option<String>, Problem> {
        let Some(map) = ask.routes.map().filter(|map| map.level() >= LEVEL) else { return Ok(None) };
        let read = call::UserTexts { slot: map.slot_of_user(APP), users: vec![APP] };
        let load = async {
            ask.call(Key::User(APP), call::CreateMemorySecret).await?;
            let secret = ask.call(Key::User(APP), read).await?.pop().ok_or_else(unexpected)?;
            Ok::<_, Problem>(hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes()))
        };
        let key = self.0.get_or_try_init(|| Box::pin(load)).await?;
        Ok(Some(BASE64_URL_SAFE_NO_PAD.encode(hmac::sign(key, &agent.to_bytes()))))
    }
}
