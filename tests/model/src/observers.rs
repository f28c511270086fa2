//! The app's receiver of webhooks and of push notifications, which all worlds of a stage share.

use std::{cell::RefCell, collections::HashMap};

use serde_json::Value;
use tertulia_test_support::{Builder, Receiver};

use crate::canary::{self, World};

/// Those that can have a text.
const EVENTS: &str = "message.created,message.edited,message.deleted,reaction.changed,conversation.created,conversation.updated,\
    conversation.deleted,member.joined,message.unread,report.created,report.resolved,message.held,message.masked,message.refused";

pub struct Observers {
    receiver: Receiver,
    unclaimed: RefCell<HashMap<World, Vec<Value>>>,
    /// The ids of the reports whose `report.resolved` has come.
    resolved: RefCell<Vec<Value>>,
    /// The `data` of notifications and withdrawals, by push token.
    pushes: RefCell<HashMap<String, Vec<Value>>>,
}

impl Observers {
    pub async fn start() -> Self {
        Self {
            receiver: Receiver::start().await,
            unclaimed: RefCell::default(),
            resolved: RefCell::default(),
            pushes: RefCell::default(),
        }
    }

    pub fn configure(&self, cluster: Builder) -> Builder {
        cluster
            .set("webhooks.url", self.receiver.url())
            .set("webhooks.secret", self.receiver.secret())
            .set("webhooks.events", EVENTS)
            .set("webhooks.unread_after_ms", 2000)
            .set("push.webhook.url", self.receiver.url())
            .set("push.webhook.secret", self.receiver.secret())
            .set("push.push_after_ms", 200)
    }

    /// The requests with a canary of this world that have come since the last call.
    pub fn claim(&self, world: World) -> Vec<Value> {
        self.sort_new();
        self.unclaimed.borrow_mut().remove(&world).unwrap_or_default()
    }

    pub fn is_announced(&self, report_id: &Value) -> bool {
        self.sort_new();
        self.resolved.borrow().contains(report_id)
    }

    /// Whether the device has a notification of this event, and no withdrawal of it.
    pub fn shows(&self, token: &str, event_id: &Value) -> bool {
        self.sort_new();
        let pushes = self.pushes.borrow();
        let of_type = |kind| pushes.get(token).into_iter().flatten().filter(move |it| it["type"] == kind);
        let Some(shown) = of_type("message").find(|it| it["event_id"] == *event_id) else { return false };
        let number = |seq: &Value| seq.as_str().and_then(|it| it.parse::<u64>().ok());
        !of_type("withdraw").any(|it| {
            it["event_id"] == *event_id
                || it["conversation_id"] == shown["conversation_id"]
                    && number(&it["up_to_seq"]) >= number(&shown["seq"])
        })
    }

    fn sort_new(&self) {
        for body in self.receiver.collect_new() {
            if body["type"] == "report.resolved" {
                self.resolved.borrow_mut().push(body["data"]["report_id"].clone());
            }
            if let Some(token) = body["data"]["token"].as_str() {
                self.pushes.borrow_mut().entry(token.to_owned()).or_default().push(body["data"]["data"].clone());
            }
            let world = canary::find(body.to_string().as_bytes()).next().map(|(world, _)| world);
            if let Some(world) = world {
                self.unclaimed.borrow_mut().entry(world).or_default().push(body);
            }
        }
    }
}
