//! Which exception an app gets for each error of the client.

#![allow(clippy::unwrap_used, reason = "a test may panic")]

use std::{io, sync::Arc};

use tertulia::{ClientOptions, TertuliaClient, TertuliaError, TokenProvider};
use tertulia_client::{ClientError, EncryptionError, NotTheSame, RecoveryKeyError, StoreError, Tampered};

fn kind(error: TertuliaError) -> String {
    match error {
        TertuliaError::Refused { code, .. } => code,
        TertuliaError::Storage { .. } => "Storage".into(),
        other => format!("{other:?}"),
    }
}

#[test]
fn only_a_failure_of_the_disk_is_a_storage_error() {
    let http = reqwest::Proxy::all("").unwrap_err();
    let cases = [
        (ClientError::NotTheSame(NotTheSame), "mismatch"),
        (ClientError::RecoveryKey(RecoveryKeyError::NotOne), "wrong_recovery_key"),
        (ClientError::RecoveryKey(RecoveryKeyError::OfAnother), "wrong_recovery_key"),
        (ClientError::RecoveryKey(RecoveryKeyError::Unreadable), "unreadable_backup"),
        (ClientError::Tampered(Tampered), "tampered"),
        (ClientError::Http(http), "internal"),
        (ClientError::Thread(io::ErrorKind::OutOfMemory.into()), "internal"),
        (ClientError::Encryption(EncryptionError::WrongKey), "KeysLost"),
        (ClientError::KeyFile(io::ErrorKind::NotFound.into()), "KeysLost"),
        (ClientError::KeyFile(io::ErrorKind::PermissionDenied.into()), "Storage"),
        (ClientError::Store(StoreError::TooNew { found: 2, known: 1 }), "Storage"),
        (ClientError::Encryption(EncryptionError::TooNew { found: 2, known: 1 }), "Storage"),
    ];
    for (error, expected) in cases {
        let described = format!("{error:?}");
        assert_eq!(kind(error.into()), expected, "{described}");
    }
}

struct NoTokens;

impl TokenProvider for NoTokens {
    fn token(&self, _renew: bool) -> Option<String> {
        None
    }
}

#[test]
fn a_mistyped_recovery_key_is_refused_with_its_reason() {
    let folder = tempfile::tempdir().unwrap();
    let options = ClientOptions {
        database: folder.path().join("ana.db").to_str().unwrap().into(),
        user_id: "ana".into(),
        routers: Vec::new(),
        platform: "test".into(),
        version: "1".into(),
        pickle_key: None,
        device_name: None,
        trusted_pem: None,
        always_encrypt: false,
    };
    let client = TertuliaClient::open(options, Arc::new(NoTokens)).unwrap();
    let error = client.restore_backup("x".into()).unwrap_err();
    assert_eq!(error.to_string(), "wrong_recovery_key: invalid recovery key: a character is wrong or missing");
}
