//! File attachments. Clients upload to and download from an S3-compatible bucket; the bytes never pass through a
//! router.
//!
//! A file is first *announced*: the user gets a URL below `uploads/` that accepts one file of one type and size, for
//! five minutes. Then it is *completed*: the router checks the upload and has the bucket copy it below `attachments/`,
//! where no URL can change it. Finally it is *named*: a message includes its receipt.
//!
//! Invariants:
//! - Only routers write below `attachments/`, and files there never change.
//! - A message can name, and link to, only files that its sender uploaded.
//! - An upload that is not completed is deleted after a day.
//! - A message with fresh uploads is checked without contacting the bucket. Older files may be [`gone`].
//!
//! The user holds the ticket and the receipt, signed with a key that all routers share. A file is deleted with its last
//! message ([`released`]), or after some days if a user never sends it ([`unused`]). [`crate::limits`] bounds a user's
//! uploads per day.

mod check;
mod copies;
mod credentials;
mod gone;
pub(crate) mod mac;
mod media;
mod path;
mod personal;
mod receipts;
mod released;
mod storage;
mod sweep;
mod unused;
mod uploads;

use std::{sync::Arc, time::Duration};

use tertulia_runtime::{
    config::{AttachmentsConfig, BucketCredentials, Config, Unusable},
    reload,
    tasks::Supervisor,
};
use tertulia_wire::client::UploadRules;

use self::{copies::Copies, credentials::BucketKeys, media::Allowed, storage::Storage};
pub use self::{
    gone::GoneFiles,
    path::proven_uploader,
    personal::{FileContent, Folder},
    receipts::Receipts,
    unused::list_on_request,
    uploads::{Link, Upload, UploadRequest},
};
pub use self::{
    path::uploader,
    receipts::{files_of_others, source_of},
};
use crate::background::spawn;

/// The lifetime of a presigned URL.
pub const URL_VALID: Duration = Duration::from_secs(5 * 60);
/// How long an upload waits to be completed.
const UPLOAD_TTL: Duration = Duration::from_secs(24 * 60 * 60);

/// The files of one router. Cheap to clone.
#[derive(Clone)]
pub struct Attachments {
    inner: Arc<Inner>,
}

struct Inner {
    storage: Storage,
    keys: BucketKeys,
    copies: Copies,
    receipts: Receipts,
    allowed: Arc<Allowed>,
    /// Without a slash at its end.
    cdn_base_url: Option<String>,
    sweep_interval: Duration,
}

impl Attachments {
    /// Returns `None` if attachments are disabled.
    pub fn new(config: &AttachmentsConfig, supervisor: &Supervisor) -> Result<Option<Self>, Unusable> {
        if !config.enabled {
            return Ok(None);
        }
        let keys = BucketKeys::default();
        match config.credentials {
            BucketCredentials::Keys => keys.take_configured(config),
            role => {
                let renewing = keys.clone().follow_role(role, config.region.clone(), reqsign_core::OsEnv);
                spawn(supervisor, "bucket credentials", renewing);
            }
        }
        let allowed = Arc::new(Allowed { types: config.content_types.clone(), max_bytes: config.max_bytes });
        let inner = Inner {
            storage: Storage::new(config, keys.clone())?,
            keys,
            copies: Copies::new(supervisor.clone()),
            receipts: Receipts::new(&config.receipt_key).allowing(allowed.clone()),
            allowed,
            cdn_base_url: config.cdn_base_url.as_deref().map(|url| url.trim_end_matches('/').to_owned()),
            sweep_interval: Duration::from_millis(config.sweep_interval_ms),
        };
        Ok(Some(Self { inner: Arc::new(inner) }))
    }

    /// Takes new credentials of the bucket and a new receipt key while the router runs.
    pub fn follow(&self, config: &Config, supervisor: &Supervisor) {
        let secrets = |it: &AttachmentsConfig| {
            (it.access_key_id.clone(), it.secret_access_key.clone(), it.session_token.clone(), it.receipt_key.clone())
        };
        let has_role = config.attachments.credentials != BucketCredentials::Keys;
        let (inner, mut in_use) = (self.inner.clone(), secrets(&config.attachments));
        reload::follow(config, "attachments", supervisor, move |config| {
            let wanted = &config.attachments;
            // The secrets of a section that is off are not checked, and may be empty.
            if !wanted.enabled || secrets(wanted) == in_use {
                return Ok(false);
            }
            if !has_role && wanted.credentials == BucketCredentials::Keys {
                inner.keys.take_configured(wanted);
            }
            inner.receipts.renew(&wanted.receipt_key);
            in_use = secrets(wanted);
            Ok(true)
        });
    }

    /// The origins of the URLs that clients get: the bucket's, and the CDN's.
    pub fn origins(&self) -> Vec<String> {
        let urls = [Some(self.inner.storage.origin()), self.inner.cdn_base_url.clone()];
        let parsed = urls.into_iter().flatten().filter_map(|url| reqwest::Url::parse(&url).ok());
        parsed.map(|url| url.origin().ascii_serialization()).collect()
    }

    pub fn rules(&self) -> UploadRules {
        let Allowed { types, max_bytes } = &*self.inner.allowed;
        UploadRules::new(*max_bytes, types.iter().map(|range| range.as_str().to_owned()).collect())
    }

    /// Issues and verifies the receipts that a message needs to attach files.
    pub fn receipts(&self) -> &Receipts {
        &self.inner.receipts
    }
}
