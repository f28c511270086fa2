//! The bucket for files, in builds with the feature `dev-bucket`.

use std::{io, net::Ipv4Addr};

use tokio::task::JoinSet;

use super::folder::Folder;

/// Keys of `[attachments]`, and their values.
pub type BucketSettings = Vec<(&'static str, String)>;

#[cfg(feature = "dev-bucket")]
pub async fn start(
    folder: &Folder,
    client_port: u16,
    lan: Option<Ipv4Addr>,
    listeners: &mut JoinSet<io::Error>,
) -> anyhow::Result<BucketSettings> {
    use anyhow::Context as _;

    use super::network::{BUCKET_OFFSET, relay, stable_port};

    let (port, secret) = (stable_port(client_port, BUCKET_OFFSET)?, folder.secret("bucket")?);
    let server = tertulia_bucket::Server::bind(&folder.subfolder("bucket")?, port, &secret).await;
    listeners.spawn(server.context("cannot start the bucket")?.serve());
    if let Some(lan) = lan {
        listeners.spawn(relay(lan, port).await?);
    }
    // Links to files name this address.
    let address = (lan.unwrap_or(Ipv4Addr::LOCALHOST), port).into();
    Ok(tertulia_bucket::router_settings(address, &secret, &folder.secret("receipts")?).into())
}

#[cfg(not(feature = "dev-bucket"))]
pub async fn start(
    _: &Folder,
    _: u16,
    _: Option<Ipv4Addr>,
    _: &mut JoinSet<io::Error>,
) -> anyhow::Result<BucketSettings> {
    Ok(Vec::new())
}
