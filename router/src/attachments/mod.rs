//! Files beside messages: clients put them into a bucket of S3, or of anything that speaks its protocol, and get them from
//! there. Their bytes never pass through a router.
//!
//! A file goes three steps. It is *announced*: its user gets a URL that takes one file of one type and size, for five
//! minutes, below `uploads/`. It is *completed*: the router looks at what is there, and has the store copy it to below
//! `attachments/`, where no URL can change it any more. It is *named*: a message shows the receipt of that.
//!
//! Invariants: only routers write below `attachments/`, and what is there never changes; a message names only what its
//! sender has uploaded, and only that is linked to; an upload that nobody completes is deleted after a day. Nothing here
//! stands in the way of a message without files: what a message shows is checked without the store.
//!
//! Deliberately absent: state. What was promised to a user is in the ticket and the receipt that the user keeps, signed
//! with a key that all routers share. Also absent: the end of a file that no message names, or no longer; the bucket's
//! owner may know when that is, a router does not. What a user can leave there in a day is bounded by [`crate::limits`].

mod mac;
mod media;
mod path;
mod receipts;
mod storage;
mod sweep;
mod uploads;

use std::{sync::Arc, time::Duration};

use tertulia_runtime::config::{AttachmentsConfig, Unusable};

use self::{media::Allowed, storage::Storage};
pub use self::{
    receipts::Receipts,
    uploads::{Link, Upload, Wanted},
};

/// How long a URL of the bucket's is good for.
pub const URL_VALID: Duration = Duration::from_secs(5 * 60);
/// How long an upload waits to be completed.
const UPLOAD_KEPT: Duration = Duration::from_secs(24 * 60 * 60);

/// The files of one router. Cheap to clone.
#[derive(Clone)]
pub struct Attachments {
    inner: Arc<Inner>,
}

struct Inner {
    storage: Storage,
    receipts: Receipts,
    allowed: Allowed,
    /// Without a slash at its end.
    cdn_base_url: Option<String>,
    sweep_interval: Duration,
}

impl Attachments {
    /// `None` where there are none.
    pub fn new(config: &AttachmentsConfig) -> Result<Option<Self>, Unusable> {
        if !config.enabled {
            return Ok(None);
        }
        let inner = Inner {
            storage: Storage::new(config)?,
            receipts: Receipts::new(&config.receipt_key),
            allowed: Allowed { types: config.content_types.clone(), max_bytes: config.max_bytes },
            cdn_base_url: config.cdn_base_url.as_deref().map(|url| url.trim_end_matches('/').to_owned()),
            sweep_interval: Duration::from_millis(config.sweep_interval_ms),
        };
        Ok(Some(Self { inner: Arc::new(inner) }))
    }

    /// The origins of the URLs that clients get: the bucket's, and the CDN's.
    pub fn origins(&self) -> Vec<String> {
        let urls = [Some(self.inner.storage.download_url("any")), self.inner.cdn_base_url.clone()];
        let parsed = urls.into_iter().flatten().filter_map(|url| reqwest::Url::parse(&url).ok());
        parsed.map(|url| url.origin().ascii_serialization()).collect()
    }

    /// What messages have to show.
    pub fn receipts(&self) -> &Receipts {
        &self.inner.receipts
    }
}
