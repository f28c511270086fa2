//! A user who leaves data through the REST API.

use std::sync::atomic::{AtomicU64, Ordering};

use serde_json::{Value, json};
use tertulia_shard_map::KeyDeviceId;
use tertulia_test_support::{Cluster, Login, http};

use super::granted;

pub struct Person<'a> {
    cluster: &'a Cluster,
    pub login: Login,
    /// As the app writes it. It needs no escape in a path.
    pub id: String,
}

impl<'a> Person<'a> {
    pub async fn new(cluster: &'a Cluster, id: &str) -> Self {
        Self { cluster, login: cluster.login(&format!("id:{id}")).await, id: id.to_owned() }
    }

    pub async fn get(&self, path: &str) -> Value {
        granted(self.cluster, &self.login.token, "GET", path, None).await
    }

    pub async fn ask(&self, method: &str, path: &str, body: Value) -> Value {
        granted(self.cluster, &self.login.token, method, path, Some(body).filter(|it| !it.is_null())).await
    }

    /// A request that makes an event, which is returned.
    pub async fn append(&self, method: &str, path: &str, mut body: Value) -> Value {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        body["temp_id"] = json!(format!("t{}", NEXT.fetch_add(1, Ordering::Relaxed)));
        self.ask(method, path, body).await["message"].take()
    }

    pub async fn send_to(&self, other: &Self, message: Value) -> Value {
        self.append("POST", &format!("/v1/users/{}/messages", other.id), message).await
    }

    /// The events of the conversation that `event` is in.
    pub async fn history(&self, event: &Value) -> Vec<Value> {
        let page = self.get(&format!("{}/messages?limit=100", conversation(event))).await;
        let mut events = page["events"].as_array().unwrap().clone();
        events.sort_by_key(|event| event["seq"].as_u64());
        events
    }

    /// Uploads a file, and returns the path and the body that complete it.
    pub async fn begin_upload(&self, filename: &str, content: &str) -> (String, Value) {
        let file = json!({ "filename": filename, "content_type": "application/json", "size_bytes": content.len() });
        let upload = self.ask("POST", "/v1/attachments", file).await;
        assert_eq!(in_bucket("PUT", &upload["upload_url"], Some(content)).await, 200);
        let path = format!("/v1/attachments/{}/complete", upload["attachment_id"].as_str().unwrap());
        (path, json!({ "filename": filename, "ticket": upload["ticket"] }))
    }

    pub async fn upload(&self, filename: &str, content: &str) -> Value {
        let (path, body) = self.begin_upload(filename, content).await;
        self.ask("POST", &path, body).await
    }

    /// Registers a device for encryption, and returns its id.
    pub async fn add_keys(&self, name: &str) -> KeyDeviceId {
        let device = KeyDeviceId::from_u128(7);
        let keys = json!({ "name": name, "identity_key": name, "signing_key": name, "signature": name });
        self.ask("PUT", &format!("/v1/keys/devices/{device}"), keys).await;
        device
    }
}

/// The path of the conversation that an event is in.
pub fn conversation(event: &Value) -> String {
    format!("/v1/conversations/{}", event["conversation_id"].as_str().unwrap())
}

pub fn message(event: &Value) -> String {
    format!("{}/messages/{}", conversation(event), event["id"].as_str().unwrap())
}

/// The status of a request to a signed URL of the cluster's bucket.
pub async fn in_bucket(method: &str, url: &Value, body: Option<&str>) -> u16 {
    let rest = url.as_str().unwrap().strip_prefix("http://").unwrap();
    let (address, path) = rest.split_at(rest.find('/').unwrap());
    http::request(address.parse().unwrap(), method, path, body).await.unwrap().status
}
