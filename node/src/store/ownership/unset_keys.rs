//! Refuses to upgrade a store whose data a new default would hide or lock, until the operator has set that key.
//!
//! It only reads, and runs before the migrations, so the previous release can go on.

use std::collections::BTreeSet;

use tertulia_runtime::config::Config;
use tertulia_wire::{Open, client::ConversationSettings, cluster::Check, has_ciphertext};
use tokio_postgres::{Client, Row, error::SqlState};

use super::schema::SET_LONG_TIMEOUT;
use crate::store::{Store, StoreError};

/// The most hosts that a refusal names.
const HOSTS_MAX: usize = 20;

/// The first migration of the release that has changed these defaults.
const IS_UPGRADED: &str = "SELECT FROM tertulia_schema_history WHERE version >= 40";
const KEY_DEVICE: &str = "SELECT FROM key_device LIMIT 1";
/// The events that may have ciphertext. It reads the whole log, unless the reader stops.
const BODIES: &str = "SELECT body FROM event WHERE position('\\xa165'::bytea IN body) > 0";
const AVATARS: &str = "SELECT min(avatar_url) FROM profile WHERE avatar_url <> '' GROUP BY split_part(avatar_url, '/', 3) \
     ORDER BY count(*) DESC LIMIT 100";
/// The settings in which the name `picture_url` is not followed by an empty text.
const PICTURES: &str = "SELECT settings FROM conversation WHERE position('picture_url'::bytea IN settings) > 0 \
     AND position('picture_url'::bytea || '\\xa0'::bytea IN settings) = 0 LIMIT 10000";

/// The keys that the configuration leaves to their defaults.
#[derive(Debug, Clone, Copy, Default)]
pub struct UnsetKeys {
    encryption: bool,
    picture_hosts: bool,
}

impl UnsetKeys {
    pub fn of(config: &Config) -> Self {
        Self {
            encryption: config.conversations.encryption.is_unset(),
            picture_hosts: config.profiles.picture_hosts.is_none(),
        }
    }
}

impl Store {
    #[must_use]
    pub fn with_unset_keys(self, unset_keys: UnsetKeys) -> Self {
        Self { unset_keys, ..self }
    }

    /// One problem for each key that must be set before this store is upgraded.
    pub async fn missing_keys(&self) -> Result<Vec<Check>, StoreError> {
        let client = self.connect("upgrade").await?;
        client.batch_execute(SET_LONG_TIMEOUT).await?;
        self.keys_missing_in(&client).await
    }

    pub(super) async fn require_keys(&self, client: &Client) -> Result<(), StoreError> {
        let missing = self.keys_missing_in(client).await?;
        let steps =
            Vec::from_iter(missing.iter().map(|it| format!("{}: {}", it.text, it.fix.as_deref().unwrap_or_default())));
        if steps.is_empty() { Ok(()) } else { Err(StoreError::MissingKeys(steps.join("; "))) }
    }

    async fn keys_missing_in(&self, client: &Client) -> Result<Vec<Check>, StoreError> {
        let mut problems = Vec::new();
        if !rows(client, IS_UPGRADED).await?.is_empty() {
            return Ok(problems);
        }
        if self.unset_keys.encryption && uses_encryption(client).await? {
            let found = format!("store {} has devices with keys or encrypted messages", self.id);
            let fix = "set conversations.encryption to \"allowed\", or to \"never\" to refuse ciphertext from now on";
            problems.push(Check::problem("upgrade", found, fix));
        }
        let hosts = if self.unset_keys.picture_hosts { picture_hosts(client).await? } else { Vec::new() };
        if !hosts.is_empty() {
            let found = format!("store {} has pictures of users or conversations on {}", self.id, hosts.join(", "));
            let fix =
                "list the hosts that you trust in profiles.picture_hosts, or set it to [] to hide all these pictures";
            problems.push(Check::problem("upgrade", found, fix));
        }
        Ok(problems)
    }
}

async fn uses_encryption(client: &Client) -> Result<bool, StoreError> {
    if !rows(client, KEY_DEVICE).await?.is_empty() {
        return Ok(true);
    }
    if rows(client, "SELECT FROM event LIMIT 1").await?.is_empty() {
        return Ok(false);
    }
    tracing::info!("searching the log for encrypted messages; set conversations.encryption to skip this");
    // A cursor ends the scan at the first hit, and holds few rows at a time.
    client
        .batch_execute(&format!("BEGIN; SET LOCAL statement_timeout = 0; DECLARE bodies CURSOR FOR {BODIES}"))
        .await?;
    let is_found = loop {
        let page = client.query("FETCH 100 FROM bodies", &[]).await?;
        if page.is_empty() || page.iter().any(|row| row.try_get(0).is_ok_and(has_ciphertext)) {
            break !page.is_empty();
        }
    };
    client.batch_execute("COMMIT").await?;
    Ok(is_found)
}

async fn picture_hosts(client: &Client) -> Result<Vec<String>, StoreError> {
    let mut urls = Vec::<String>::new();
    for row in rows(client, AVATARS).await? {
        urls.push(row.try_get(0)?);
    }
    for row in rows(client, PICTURES).await? {
        urls.extend(Open::<ConversationSettings>::from_bytes(row.try_get(0)?).map(|it| it.value().picture_url));
    }
    let mut seen = BTreeSet::new();
    let hosts = urls.iter().filter_map(|url| url.split(['/', '?', '#']).nth(2)).filter(|host| seen.insert(*host));
    let mut hosts = Vec::from_iter(hosts.take(HOSTS_MAX + 1).map(|host| host.escape_debug().to_string()));
    if let Some(last) = hosts.get_mut(HOSTS_MAX) {
        "and more".clone_into(last);
    }
    Ok(hosts)
}

/// No rows if the store is new, or too old for the table or the column.
async fn rows(client: &Client, sql: &str) -> Result<Vec<Row>, StoreError> {
    match client.query(sql, &[]).await {
        Err(error) if matches!(error.code(), Some(&(SqlState::UNDEFINED_TABLE | SqlState::UNDEFINED_COLUMN))) => {
            Ok(Vec::new())
        }
        found => Ok(found?),
    }
}
