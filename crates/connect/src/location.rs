//! Completes a store's location in the shard map with its password, from this machine's folder of secrets.

use std::path::Path;

use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use tertulia_runtime::config::{Secret, StoreConfig, Unusable, read_text};
use tertulia_shard_map::{StoreLocation, Weight};

use crate::{
    Dsn, InvalidDsn, normalise_dsn,
    options::{is_url, next_separator},
};

/// Builds a store's configuration from its location in the shard map and its password file.
pub fn locate_store(name: &str, location: &StoreLocation, secrets_dir: &Path) -> Result<StoreConfig, Unusable> {
    if !location.is_valid() {
        return Err(Unusable::value(format!("the location of store {name}"), "a secret's name must not be a path"));
    }
    let read = |secret: &String| {
        let file = secrets_dir.join(secret);
        read_text(&file).map_err(|error| Unusable::file(format!("the password of store {name}"), &file, error))
    };
    let password = location.password_secret.as_ref().map(read).transpose()?;
    let complete =
        |dsn: &String| Secret::new(password.as_ref().map_or_else(|| dsn.clone(), |it| with_password(dsn, it)));
    Ok(StoreConfig {
        name: name.to_owned(),
        dsn: complete(&location.dsn),
        replication_dsn: location.replication_dsn.as_ref().map(complete),
        copies: location.copies,
        standby_reads: location.standby_reads,
        weight: Weight::ONE,
    })
}

/// A connection string with a password must never be stored in the shard map.
pub fn has_password(dsn: &str) -> Result<bool, InvalidDsn> {
    Ok(Dsn::inspect(dsn)?.get_password().is_some())
}

fn with_password(dsn: &str, password: &str) -> String {
    let dsn = normalise_dsn(dsn);
    if is_url(&dsn) {
        let separator = next_separator(&dsn);
        format!("{dsn}{separator}password={}", utf8_percent_encode(password, NON_ALPHANUMERIC))
    } else {
        format!("{dsn} password='{}'", password.replace('\\', "\\\\").replace('\'', "\\'"))
    }
}

#[cfg(test)]
mod tests {
    use std::num::NonZeroU32;

    use super::*;

    #[test]
    fn any_password_arrives_unchanged_in_either_syntax() {
        let (folder, password) = (tempfile::tempdir().unwrap(), r"it's \ a @p/ss?&host=evil%20ñ");
        std::fs::write(folder.path().join("b"), format!("\u{feff}{password}\r\n")).unwrap();
        for dsn in
            ["host=db user=me", "postgresql://me@db/chat", "postgresql://me@db", "postgres://db/c?sslmode=require"]
        {
            let (password_secret, copies) = (Some("b".to_owned()), NonZeroU32::MIN);
            let location =
                StoreLocation { dsn: dsn.into(), replication_dsn: None, password_secret, copies, standby_reads: true };
            let store = locate_store("b", &location, folder.path()).unwrap();
            let parsed = Dsn::inspect(store.dsn.expose()).unwrap();
            assert_eq!((parsed.get_password(), parsed.get_hosts().len()), (Some(password.as_bytes()), 1), "{dsn}");
            assert_eq!([dsn, store.dsn.expose()].map(|it| has_password(it).unwrap()), [false, true]);
            let elsewhere = StoreLocation { password_secret: Some("../b".into()), ..location };
            assert!(locate_store("b", &elsewhere, &folder.path().join("secrets")).is_err());
        }
    }
}
