//! The flags that say where a store is.

use std::{ffi::OsStr, num::NonZeroU32};

use anyhow::{Context as _, ensure};
use clap::{Arg, Args, Command, builder::TypedValueParser, error::ErrorKind};
use tertulia_connect::{has_password, normalise_dsn};
use tertulia_shard_map::{StoreId, StoreLocation, is_label};

#[derive(Debug, Clone, Default, Args)]
pub struct LocationArgs {
    /// The store's connection string, without a password; the shard map keeps it
    #[arg(long, value_name = "DSN", value_parser = Redacted(dsn))]
    pub dsn: Option<String>,
    /// The name of the file with the store's password, in cluster.secrets_dir on every node
    #[arg(long, value_name = "NAME", value_parser = secret)]
    password_secret: Option<String>,
    /// How the other stores reach this one while slots move, if not by --dsn
    #[arg(long, value_name = "DSN", value_parser = Redacted(dsn))]
    replication_dsn: Option<String>,
    /// The expected copies of each commit: 1 plus the synchronous standbys; tertuliactl status reports a shortfall
    #[arg(long, value_name = "N")]
    copies: Option<NonZeroU32>,
    /// Whether standbys in the DSN serve reads
    #[arg(long, value_name = "true|false")]
    standby_reads: Option<bool>,
}

impl LocationArgs {
    /// The flags for another store: its DSN, and the same password's file unless it is known to have its own.
    pub fn for_other(&self, dsn: &str, before: Option<&StoreLocation>) -> Self {
        let password_secret = self.password_secret.clone().filter(|_| before.is_none());
        Self { dsn: Some(dsn.to_owned()), password_secret, ..Self::default() }
    }

    /// Applies the flags to an existing location. `None` if there is neither a flag nor a location.
    pub fn over(&self, before: Option<&StoreLocation>) -> anyhow::Result<Option<StoreLocation>> {
        let Some(dsn) = self.dsn.as_ref().or(before.map(|it| &it.dsn)) else {
            let texts = self.password_secret.as_ref().or(self.replication_dsn.as_ref());
            ensure!(texts.is_none() && self.copies.is_none() && self.standby_reads.is_none(), "these flags need --dsn");
            return Ok(None);
        };
        // Drop the old replication DSN if the DSN changes, because it points to the old address.
        let kept_replication = before.filter(|it| it.dsn == *dsn).and_then(|it| it.replication_dsn.clone());
        Ok(Some(StoreLocation {
            dsn: dsn.clone(),
            replication_dsn: self.replication_dsn.clone().or(kept_replication),
            password_secret: self.password_secret.clone().or_else(|| before?.password_secret.clone()),
            copies: self.copies.or(before.map(|it| it.copies)).unwrap_or(NonZeroU32::MIN),
            standby_reads: self.standby_reads.or(before.map(|it| it.standby_reads)).unwrap_or(true),
        }))
    }
}

/// A flag's parser whose error does not repeat the value, which may have a password.
#[derive(Clone)]
pub struct Redacted<T>(pub fn(&str) -> anyhow::Result<T>);

impl<T: Clone + Send + Sync + 'static> TypedValueParser for Redacted<T> {
    type Value = T;

    fn parse_ref(&self, command: &Command, flag: Option<&Arg>, value: &OsStr) -> Result<T, clap::Error> {
        value.to_str().context("expected UTF-8").and_then(self.0).map_err(|error| {
            let text = format!("invalid value for '{}': {error:#}\n", flag.map(Arg::to_string).unwrap_or_default());
            clap::Error::raw(ErrorKind::ValueValidation, text).with_cmd(command)
        })
    }
}

/// Rejects a DSN with a password while parsing, before the audit log records the command.
pub fn dsn(text: &str) -> anyhow::Result<String> {
    ensure!(
        !has_password(text)?,
        "it has a password: move that into a file in cluster.secrets_dir on every node, and name the file with --password-secret"
    );
    Ok(normalise_dsn(text))
}

fn secret(text: &str) -> Result<String, &'static str> {
    if is_label(text) { Ok(text.to_owned()) } else { Err("expected the name of a file, without a folder") }
}

/// Parses text such as `2=host=db user=chat`
pub fn store_and_dsn(text: &str) -> anyhow::Result<(StoreId, String)> {
    let parts = text.split_once('=').and_then(|(store, dsn)| Some((StoreId::new(store.trim().parse().ok()?), dsn)));
    let (store, text) = parts.context("expected a store's number, = and its DSN")?;
    Ok((store, dsn(text)?))
}
