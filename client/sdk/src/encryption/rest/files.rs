//! Uploads files to the cluster's bucket and downloads them, with links that a router signs.

use std::{collections::BTreeMap, time::Duration};

use reqwest::{Method, header::RANGE};
use serde::Deserialize;
use serde_json::json;
use tertulia_shard_map::{AttachmentId, ConversationId, Seq};
use tertulia_wire::client::{ErrorCode, ErrorReply, FileAttachment};

use super::{Progress, RestError, Server};

/// The timeout of one transfer to or from the bucket.
pub const TRANSFER_TIMEOUT: Duration = Duration::from_secs(10 * 60);

#[derive(Deserialize)]
struct Announced {
    attachment_id: AttachmentId,
    upload_url: String,
    headers: BTreeMap<String, String>,
    ticket: String,
}

#[derive(Deserialize)]
struct Link {
    url: String,
}

impl Server {
    /// Announces, uploads and completes a file. The user's token goes only to the router.
    pub async fn upload(
        &self,
        filename: &str,
        content_type: &str,
        bytes: Vec<u8>,
        progress: Progress,
        limit: Duration,
    ) -> Result<FileAttachment, RestError> {
        let wanted = json!({ "filename": filename, "content_type": content_type, "size_bytes": bytes.len() });
        let announced: Announced = self.read(Method::POST, "attachments", Some(wanted.to_string())).await?;
        let mut put = self.http.put(announced.upload_url).timeout(limit).body(progress.body(bytes));
        for (name, value) in announced.headers {
            put = put.header(name, value);
        }
        accepted(put.send().await?)?;
        let uploaded = json!({ "filename": filename, "ticket": announced.ticket });
        let complete = format!("attachments/{}/complete", announced.attachment_id);
        self.read(Method::POST, &complete, Some(uploaded.to_string())).await
    }

    /// Downloads the first `size_bytes` of a message's attachment, or fewer if it is shorter.
    pub async fn download(
        &self,
        (conversation, seq): (ConversationId, Seq),
        index: usize,
        size_bytes: usize,
    ) -> Result<Vec<u8>, RestError> {
        let path = format!("conversations/{conversation}/messages/{}/attachments/{index}", seq.get());
        let link: Link = self.read(Method::GET, &path, None).await?;
        let range = format!("bytes=0-{}", size_bytes.saturating_sub(1));
        let mut answer =
            accepted(self.http.get(link.url).timeout(TRANSFER_TIMEOUT).header(RANGE, range).send().await?)?;
        // A bucket that ignores the `Range` header sends the whole object, so stop at `size_bytes`.
        let mut bytes = Vec::new();
        while bytes.len() < size_bytes
            && let Some(chunk) = answer.chunk().await?
        {
            bytes.extend_from_slice(&chunk);
        }
        bytes.truncate(size_bytes);
        Ok(bytes)
    }
}

fn accepted(answer: reqwest::Response) -> Result<reqwest::Response, RestError> {
    let code = match answer.status() {
        status if status.is_success() => return Ok(answer),
        reqwest::StatusCode::NOT_FOUND => ErrorCode::NotFound,
        _ => ErrorCode::Unavailable,
    };
    Err(RestError::Refused(ErrorReply::new(code, format!("the bucket returned HTTP {}", answer.status()))))
}
