//! The HTTP client for a router's `/v1/keys`, its files and its push devices.

mod files;
mod progress;

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use reqwest::{
    Method, StatusCode,
    header::{AUTHORIZATION, CONTENT_TYPE},
};
use rustls::ClientConfig;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::json;
use tertulia_client_encryption::{
    BackupEntry, BackupHeader, ClaimedKey, DeviceAddress, DeviceIds, DeviceKeys, DeviceMessage, DeviceUpload,
    RecoveryDevice, SendResult, WaitingMessage,
};
use tertulia_client_engine::SealFailure;
use tertulia_shard_map::{DeviceId, InstallationId, KeyDeviceId, QueuePosition, UserId};
use tertulia_wire::client::{ErrorCode, ErrorReply};

pub use files::TRANSFER_TIMEOUT;
pub use progress::Progress;

/// The timeout of a request. The server itself gives up after 15 s.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(20);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
const ANSWER_BYTES_MAX: u64 = 4 * 1024 * 1024;
/// The page size for device messages and backup entries.
const MESSAGES_PAGE: u32 = 50;
const ENTRIES_PAGE: u32 = 200;
/// How many backup entries are fetched to find those of one session.
const SOUGHT_ENTRIES: u32 = 8;
/// The most pages of blocked users that are read.
const BLOCK_PAGES_MAX: usize = 20;

#[derive(Debug, thiserror::Error)]
pub enum RestError {
    /// The response was missing or unreadable.
    #[error("the server is not responding")]
    NoAnswer(#[source] Option<reqwest::Error>),
    #[error("{}: {}", .0.code.as_str(), .0.message)]
    Refused(ErrorReply),
}

impl RestError {
    /// Classifies the failure of a background request as temporary or permanent.
    pub fn into_failure(self) -> SealFailure {
        match self {
            // Token errors are temporary, because the connection renews its token. The code becomes `unavailable`,
            // because `rate_limited` would be taken for a group's slow mode.
            Self::Refused(error)
                if error.retryable || matches!(error.code, ErrorCode::Unauthorized | ErrorCode::TokenExpired) =>
            {
                SealFailure::Later(ErrorReply { code: ErrorCode::Unavailable, retryable: true, ..error })
            }
            Self::Refused(error) => SealFailure::Never(error),
            error @ Self::NoAnswer(_) => SealFailure::Later(ErrorReply::new(ErrorCode::Unavailable, error.to_string())),
        }
    }
}

impl From<reqwest::Error> for RestError {
    fn from(error: reqwest::Error) -> Self {
        Self::NoAnswer(Some(error.without_url()))
    }
}

pub fn http(tls: &Arc<ClientConfig>) -> Result<reqwest::Client, reqwest::Error> {
    reqwest::Client::builder()
        .tls_backend_preconfigured(ClientConfig::clone(tls))
        .timeout(REQUEST_TIMEOUT)
        .connect_timeout(CONNECT_TIMEOUT)
        .redirect(reqwest::redirect::Policy::none())
        .build()
}

/// A router's REST API, valid for one connection.
#[derive(Debug, Clone)]
pub struct Server {
    http: reqwest::Client,
    base: String,
    /// Shared by all clones: an upload can outlast the token with which it began.
    token: tokio::sync::watch::Sender<String>,
    installation: InstallationId,
}

#[derive(Deserialize)]
struct Left {
    one_time_keys: usize,
}

#[derive(Deserialize)]
struct Devices {
    devices: Vec<DeviceKeys>,
}

#[derive(Deserialize)]
struct Ids {
    users: Vec<DeviceIds>,
}

#[derive(Deserialize)]
pub struct Claimed {
    pub keys: Vec<ClaimedKey>,
    /// The devices whose keys must be claimed again.
    #[serde(default)]
    pub unavailable: Vec<DeviceName>,
}

#[derive(Deserialize)]
pub struct DeviceName {
    pub device_id: KeyDeviceId,
}

#[derive(Deserialize)]
struct Blocks {
    user_ids: Vec<UserId>,
    has_more: bool,
}

#[derive(Deserialize)]
struct Results {
    results: Vec<SendResult>,
}

/// Messages to this device, the oldest first.
#[derive(Debug, Deserialize)]
pub struct MessagePage {
    pub messages: Vec<WaitingMessage>,
    pub has_more: bool,
}

#[derive(Deserialize)]
struct Header {
    body: String,
}

#[derive(Debug, Deserialize)]
pub struct EntryPage {
    pub entries: Vec<BackupEntry>,
    pub has_more: bool,
}

impl Server {
    /// Derives the API's address from the router's WebSocket URL.
    pub fn new(http: reqwest::Client, socket: &str, token: String, installation: InstallationId) -> Option<Self> {
        let (scheme, rest) = socket.split_once("://")?;
        let scheme = match scheme {
            "wss" => "https",
            "ws" => "http",
            _ => return None,
        };
        let authority = rest.split(['/', '?', '#']).next()?;
        let token = tokio::sync::watch::Sender::new(token);
        Some(Self { http, base: format!("{scheme}://{authority}/v1"), token, installation })
    }

    pub fn set_token(&self, token: &str) {
        self.token.send_replace(token.to_owned());
    }

    async fn call(&self, method: Method, path: &str, body: Option<String>) -> Result<Vec<u8>, RestError> {
        let mut request = self.http.request(method, format!("{}/{path}", self.base));
        request = request.header(AUTHORIZATION, format!("Bearer {}", *self.token.borrow()));
        request = request.header("tertulia-installation", self.installation.to_string());
        if let Some(body) = body {
            request = request.header(CONTENT_TYPE, "application/json").body(body);
        }
        let mut answer = request.send().await?;
        let status = answer.status();
        if answer.content_length().is_some_and(|length| length > ANSWER_BYTES_MAX) {
            return Err(RestError::NoAnswer(None));
        }
        let mut bytes = Vec::new();
        while let Some(chunk) = answer.chunk().await? {
            bytes.extend_from_slice(&chunk);
            if bytes.len() as u64 > ANSWER_BYTES_MAX {
                return Err(RestError::NoAnswer(None));
            }
        }
        if status.is_success() { Ok(bytes) } else { Err(refusal(status, &bytes)) }
    }

    async fn read<T: DeserializeOwned>(
        &self,
        method: Method,
        path: &str,
        body: Option<String>,
    ) -> Result<T, RestError> {
        let answer = self.call(method, path, body).await?;
        serde_json::from_slice(&answer).map_err(|_| RestError::NoAnswer(None))
    }

    pub async fn register_device(&self, body: String) -> Result<(), RestError> {
        self.call(Method::POST, "devices/register", Some(body)).await.map(|_| ())
    }

    pub async fn unregister_device(&self, device: DeviceId) -> Result<(), RestError> {
        self.call(Method::DELETE, &format!("devices/{device}"), None).await.map(|_| ())
    }

    /// Publishes the device's keys, and returns how many one-time keys the server has.
    pub async fn publish(&self, device: KeyDeviceId, upload: &DeviceUpload) -> Result<usize, RestError> {
        let put: Left = self.read(Method::PUT, &format!("keys/devices/{device}"), Some(text(upload))).await?;
        Ok(put.one_time_keys)
    }

    pub async fn own_devices<T: DeserializeOwned>(&self) -> Result<T, RestError> {
        self.read(Method::GET, "keys/devices", None).await
    }

    pub async fn remove(&self, device: KeyDeviceId) -> Result<(), RestError> {
        self.call(Method::DELETE, &format!("keys/devices/{device}"), None).await.map(|_| ())
    }

    pub async fn devices(&self, users: &[UserId]) -> Result<Vec<DeviceKeys>, RestError> {
        let query = json!({ "user_ids": users, "recovery": true });
        let found: Devices = self.read(Method::POST, "keys/query", Some(query.to_string())).await?;
        Ok(found.devices)
    }

    pub async fn device_ids(&self, users: &[UserId]) -> Result<Vec<DeviceIds>, RestError> {
        let query = json!({ "user_ids": users });
        let found: Ids = self.read(Method::POST, "keys/device-ids", Some(query.to_string())).await?;
        Ok(found.users)
    }

    pub async fn claim(&self, devices: &[DeviceAddress]) -> Result<Claimed, RestError> {
        let devices: Vec<_> = devices.iter().map(|it| json!({ "user_id": it.user, "device_id": it.device })).collect();
        let claim = json!({ "devices": devices });
        self.read(Method::POST, "keys/claim", Some(claim.to_string())).await
    }

    pub async fn send(&self, messages: &[DeviceMessage]) -> Result<Vec<SendResult>, RestError> {
        let send = json!({ "messages": messages });
        let sent: Results = self.read(Method::POST, "keys/messages", Some(send.to_string())).await?;
        Ok(sent.results)
    }

    pub async fn messages(&self, device: KeyDeviceId, after: QueuePosition) -> Result<MessagePage, RestError> {
        let path = format!("keys/messages/{device}?after={}&limit={MESSAGES_PAGE}", after.get());
        self.read(Method::GET, &path, None).await
    }

    /// Like [`messages`](Self::messages), but returns an empty page if the recovery device is not published.
    pub async fn messages_if_any(&self, device: KeyDeviceId, after: QueuePosition) -> Result<MessagePage, RestError> {
        match self.messages(device, after).await {
            Err(RestError::Refused(error)) if error.code == ErrorCode::NotFound => {
                Ok(MessagePage { messages: Vec::new(), has_more: false })
            }
            page => page,
        }
    }

    pub async fn acknowledge(&self, device: KeyDeviceId, up_to: QueuePosition) -> Result<(), RestError> {
        self.call(Method::DELETE, &format!("keys/messages/{device}?up_to={}", up_to.get()), None).await.map(|_| ())
    }

    /// Fetches the backup's header, if there is a backup.
    pub async fn backup(&self) -> Result<Option<String>, RestError> {
        match self.read::<Header>(Method::GET, "keys/backup", None).await {
            Ok(header) => Ok(Some(header.body)),
            Err(RestError::Refused(error)) if error.code == ErrorCode::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Replaces the backup's header, provided that the server's is still `replaced`. Entries are unchanged.
    pub async fn begin_backup(&self, header: &str, replaced: Option<&str>) -> Result<(), RestError> {
        let put = json!({ "body": header, "keeps_queue": true, "if_header": replaced.unwrap_or_default() });
        self.call(Method::PUT, "keys/backup", Some(put.to_string())).await.map(|_| ())
    }

    /// Pauses the backup with the header `body`, which closes its recovery device. It does nothing if the backup is paused
    /// or unreadable.
    pub async fn pause_backup(&self, body: &str) -> Result<(), RestError> {
        let Some(header) = BackupHeader::from_body(body).ok().filter(|it| !it.is_paused) else {
            return Ok(());
        };
        let paused = header.paused_body(RecoveryDevice::id_of(body));
        match self.begin_backup(&paused, Some(body)).await {
            // Another device has paused or replaced it meanwhile.
            Err(RestError::Refused(error)) if error.code == ErrorCode::Conflict => Ok(()),
            done => done,
        }
    }

    /// Stores entries, provided that the backup's header has not changed.
    pub async fn back_up(&self, entries: &[BackupEntry], header: &str) -> Result<(), RestError> {
        let put = json!({ "entries": entries, "if_header": header });
        self.call(Method::POST, "keys/backup/entries", Some(put.to_string())).await.map(|_| ())
    }

    pub async fn entries(&self, after: Option<&str>) -> Result<EntryPage, RestError> {
        let after = after.map(|after| format!("&after={}", escaped(after))).unwrap_or_default();
        self.read(Method::GET, &format!("keys/backup/entries?limit={ENTRIES_PAGE}{after}"), None).await
    }

    /// The backup's entries for these sessions.
    pub async fn entries_of(&self, sessions: &[String]) -> Result<Vec<BackupEntry>, RestError> {
        let mut found = Vec::new();
        for session in sessions {
            let path = format!("keys/backup/entries?limit={SOUGHT_ENTRIES}&after={}", escaped(session));
            let page: EntryPage = self.read(Method::GET, &path, None).await?;
            found.extend(page.entries.into_iter().filter(|it| it.id.starts_with(session.as_str())));
        }
        Ok(found)
    }

    /// The users whom this user has blocked.
    pub async fn blocked(&self) -> Result<BTreeSet<UserId>, RestError> {
        let (mut blocked, mut after) = (BTreeSet::new(), String::new());
        for _ in 0..BLOCK_PAGES_MAX {
            let page: Blocks = self.read(Method::GET, &format!("blocks?limit=500{after}"), None).await?;
            let last = page.user_ids.last().copied().filter(|_| page.has_more);
            blocked.extend(page.user_ids);
            let Some(last) = last else { break };
            after = format!("&after={last}");
        }
        Ok(blocked)
    }
}

fn text(value: &impl Serialize) -> String {
    serde_json::to_string(value).expect("plain data encodes")
}

/// Escapes the non-alphanumeric characters of base64 for a query string.
fn escaped(text: &str) -> String {
    text.replace('%', "%25").replace('+', "%2B").replace('/', "%2F").replace('=', "%3D")
}

fn refusal(status: StatusCode, body: &[u8]) -> RestError {
    #[derive(Deserialize)]
    struct Problem {
        code: ErrorCode,
        #[serde(default)]
        detail: Option<String>,
        #[serde(default)]
        retryable: bool,
        #[serde(default)]
        retry_after_ms: Option<u64>,
    }
    let Ok(problem) = serde_json::from_slice::<Problem>(body) else { return RestError::NoAnswer(None) };
    let message = problem.detail.unwrap_or_else(|| status.to_string());
    let mut error = ErrorReply::new(problem.code, message);
    (error.retryable, error.retry_after_ms) = (problem.retryable, problem.retry_after_ms);
    RestError::Refused(error)
}

#[cfg(test)]
mod tests {
    use super::{Server, escaped, http};
    use crate::tls::{Trust, config};

    #[test]
    fn the_rest_base_url_is_derived_from_the_websocket_url() {
        let http = http(&config(&Trust::WebPki).unwrap()).unwrap();
        let base = |socket: &str| {
            Server::new(http.clone(), socket, String::new(), tertulia_shard_map::InstallationId::from_u128(1))
                .map(|server| server.base)
        };
        assert_eq!(base("wss://chat.example/v1/ws").as_deref(), Some("https://chat.example/v1"));
        assert_eq!(base("ws://127.0.0.1:80/v1/ws?x").as_deref(), Some("http://127.0.0.1:80/v1"));
        assert_eq!(base("chat.example"), None);
        assert_eq!(escaped("a+/="), "a%2B%2F%3D");
    }
}
