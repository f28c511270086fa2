//! A group, and one user in each relation to it. A request that writes to the group uses the scene up.

use serde_json::{Value, json};
use tertulia_shard_map::UserId;
use tertulia_test_support::{Login, eventually};

use super::{
    callers::Caller,
    stage::{Stage, new_id, text},
};

/// The text of the protected message, and the name of its file.
pub const TEXT: &str = "zanzibar";
/// The group's name since the former member was removed.
pub const NAME: &str = "timbuktu";
/// The name in the author's profile.
pub const AUTHOR: &str = "Author Quito";
/// The reason of every sanction.
pub const REASON: &str = "Spam.";

pub struct Scene {
    /// The protected message, an event. The author sent it after the former member was removed.
    pub message: Value,
    stranger: Login,
    former: Login,
    pub member: Login,
    admin: Login,
    owner: Login,
    /// A room's audience, or a guest.
    audience: Vec<(Caller, Login)>,
}

impl Scene {
    pub async fn new(stage: &Stage) -> Self {
        Self::with_audience(stage, &[]).await
    }

    /// In the cluster with teams: the back end has added a user of another team, before the protected message.
    pub async fn with_guest(stage: &Stage) -> Self {
        Self::with_audience(stage, &[Caller::Guest]).await
    }

    pub async fn room(stage: &Stage) -> Self {
        Self::with_audience(stage, &Caller::AUDIENCE).await
    }

    /// Another group, or a room with these callers in its audience, that has the same members.
    pub async fn again(&self, stage: &Stage, callers: &[Caller]) -> Self {
        Self::of(stage, [&self.member, &self.admin, &self.owner].map(Login::clone), callers).await
    }

    async fn with_audience(stage: &Stage, callers: &[Caller]) -> Self {
        Self::of(stage, [stage.new_user().await, stage.new_user().await, stage.new_user().await], callers).await
    }

    async fn of(stage: &Stage, [member, admin, owner]: [Login; 3], callers: &[Caller]) -> Self {
        let (stranger, former) = (stage.new_user().await, stage.new_user().await);
        let (id, author) = (new_id(), stage.author);
        let users = [owner.user, admin.user, member.user, former.user, stage.banned.user];
        let group = format!("conversations/{id}");
        let mut creation = json!({ "temp_id": new_id(), "conversation_id": id, "name": "Before", "user_ids": users });
        if callers.iter().any(|it| Caller::AUDIENCE.contains(it)) {
            creation["settings"] =
                json!({ "history": "all", "audience": "granted", "audience_may": "write", "visitors": true });
        }
        creation["settings"]["app_owned"] = false.into();
        stage.app("POST conversations", creation).await;
        let mut audience = Vec::new();
        for &caller in callers {
            audience.push((caller, admit(stage, &id, caller).await));
        }
        let mut message = Value::Null;
        for (request, mut body) in [
            (format!("PATCH {group}/members/{}", admin.user), json!({ "role": "admin" })),
            (format!("POST {group}/members/remove"), json!({ "user_ids": [former.user] })),
            (format!("POST {group}/members"), json!({ "user_ids": [author] })),
            (format!("PATCH {group}"), json!({ "name": NAME })),
            (
                format!("POST {group}/messages?as_user={author}"),
                json!({ "content": TEXT, "attachments": [stage.file] }),
            ),
        ] {
            body["temp_id"] = json!(new_id());
            message = stage.app(&request, body).await["message"].take();
        }
        let guests = audience.iter().filter(|(caller, _)| *caller == Caller::Guest).map(|(_, login)| login);
        for login in guests.chain([&member]) {
            wait_for_delivery(stage, login.user, &message).await;
        }
        Self { message, stranger, former, member, admin, owner, audience }
    }

    /// The scene's texts and ids that a response has, although its request has not.
    pub fn revealed(&self, request: &str, response: &str) -> Vec<String> {
        let texts = [TEXT, NAME, AUTHOR, REASON].map(str::to_owned);
        let ids = ["id", "conversation_id", "sender_id"].map(|it| text(&self.message[it]));
        let users = [&self.former, &self.member, &self.admin, &self.owner].map(|it| it.user.to_string());
        texts.into_iter().chain(ids).chain(users).filter(|it| response.contains(it) && !request.contains(it)).collect()
    }

    /// Whoever is blocked or sanctioned is the owner, so that nothing else can be the reason for a refusal.
    pub fn user(&self, caller: Caller) -> Option<&Login> {
        match caller {
            Caller::Stranger => Some(&self.stranger),
            Caller::Former => Some(&self.former),
            Caller::Member => Some(&self.member),
            Caller::Admin => Some(&self.admin),
            Caller::Owner | Caller::Blocked | Caller::Sanctioned => Some(&self.owner),
            _ => self.audience.iter().find(|(it, _)| *it == caller).map(|(_, login)| login),
        }
    }
}

async fn admit(stage: &Stage, room: &str, caller: Caller) -> Login {
    if caller == Caller::Visitor {
        return stage.cluster.login_with_claims("visitor", json!({ "sub": null, "tertulia_room": room })).await;
    }
    if caller == Caller::Guest {
        let login = stage.new_user_in("theirs").await;
        let addition = json!({ "temp_id": new_id(), "user_ids": [login.user] });
        stage.app(&format!("POST conversations/{room}/members"), addition).await;
        return login;
    }
    let login = stage.new_user().await;
    let grant = format!("conversations/{room}/grants/{}", login.user);
    stage.app(&format!("PUT {grant}"), json!({ "expires_at_ms": stage.cluster.now_ms() + 3_600_000 })).await;
    if caller != Caller::Viewer {
        stage.app(&format!("POST conversations/{room}/followers"), json!({ "user_ids": [login.user] })).await;
    }
    if caller == Caller::FormerFollower {
        stage.app(&format!("DELETE {grant}"), Value::Null).await;
    }
    login
}

/// Waits until the user's mailbox has this event.
pub async fn wait_for_delivery(stage: &Stage, user: UserId, event: &Value) {
    eventually("the delivery to a mailbox", async || {
        let list = stage.app(&format!("GET users/{user}/conversations?limit=1"), Value::Null).await;
        (list["conversations"][0]["last_event_id"] == event["id"]).then_some(())
    })
    .await;
}
