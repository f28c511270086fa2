//! A cluster in which users have piled up all that they can: a multiple of 1,000, or of about a tenth of the limit.

use serde_json::{Value, json};
use tertulia_shard_map::{EventId, UserId};
use tertulia_test_support::{Member, eventually};
use tertulia_wire::{ReactionBody, ReactionChange, encode_reaction};
use uuid::Uuid;

use super::work::{Work, wait_until_quiet};
use crate::safety::access::{
    callers::Caller,
    scene::{NAME, Scene},
    stage::{Stage, UNLIMITED, new_id, text},
};

const NODE: Member = Member::Node(1);
const DAY_MS: i64 = 86_400_000;

/// Both have bans, pins, messages, and a popular one with reactions, replies and edits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Place {
    /// It has members.
    Group,
    /// It has followers.
    Room,
}

pub struct Piles {
    pub stage: Stage,
    factor: i32,
    /// Has the users whom all scenes share.
    cast: Scene,
    scenes: [Option<Scene>; 2],
}

impl Piles {
    pub async fn start(factor: i32) -> Self {
        let stage = Stage::start(|it| it).await;
        stage.store.batch_execute(include_str!("piles.sql")).await.unwrap();
        let cast = Scene::new(&stage).await;
        let piles = Self { stage, factor, cast, scenes: [None, None] };
        piles.pile_on_users().await;
        Work::enable(&piles.stage).await;
        piles
    }

    pub fn scene(&self, place: Place) -> &Scene {
        self.scenes[place as usize].as_ref().expect("it was prepared")
    }

    pub fn discard(&mut self, place: Place) {
        self.scenes[place as usize] = None;
    }

    /// Makes a new scene, unless the last one still has its popular message.
    pub async fn prepare(&mut self, place: Place) {
        if let Some(scene) = &self.scenes[place as usize] {
            let sql = "SELECT 1 FROM event e JOIN conversation c ON c.id = e.conversation_id \
                       WHERE e.id = $1 AND e.deleted_at_ms IS NULL AND c.deleted_seq = 0";
            if self.stage.store.query_opt(sql, &[&message_column(scene)]).await.unwrap().is_some() {
                return;
            }
        }
        let (stage, is_room) = (&self.stage, place == Place::Room);
        let scene = self.cast.again(stage, if is_room { &[Caller::Viewer] } else { &[] }).await;
        let group = path(&scene);
        self.try_as_app(&format!("PATCH {group}/settings"), json!({ "change": { "settings": { "history": "all" } } }))
            .await;
        for _ in 0..4 * self.factor {
            let sent =
                stage.app(&format!("POST {group}/messages"), json!({ "temp_id": new_id(), "content": "pinned" })).await;
            self.try_as_app(&format!("PATCH {group}/settings"), json!({ "change": { "pin": sent["message"]["id"] } }))
                .await;
        }
        let reaction = encode_reaction(&ReactionBody { emoji: "👍".to_owned(), change: ReactionChange::Add });
        stage.cluster.terminate(NODE).await;
        let pile = "CALL pg_temp.pile_on_message($1, $2, $3, $4)";
        stage
            .store
            .execute(pile, &[&message_column(&scene), &(1000 * self.factor), &is_room, &&reaction[..]])
            .await
            .unwrap();
        self.start_node().await;
        self.scenes[place as usize] = Some(scene);
        self.repair(place, Caller::Member).await;
    }

    /// Undoes what a row may have changed, as far as another attempt or row depends on it.
    pub async fn repair(&self, place: Place, caller: Caller) {
        let (scene, author) = (self.scene(place), self.stage.author);
        let (group, message) = (path(scene), text(&scene.message["id"]));
        let [member, owner] = self.users();
        let reacted = scene.user(caller).map_or(String::new(), |it| format!("?as_user={}", it.user));
        let audience = if place == Place::Room { "granted" } else { "nobody" };
        let settings = json!({ "open": false, "audience": audience, "belongs_to": UserId::from_u128(0) });
        for (request, body) in [
            (format!("DELETE {group}/bans/{author}?temp_id={}", new_id()), Value::Null),
            (format!("POST {group}/members"), json!({ "user_ids": [author, member, owner] })),
            (format!("PATCH {group}/members/{author}"), json!({ "role": "member" })),
            (format!("PATCH {group}/members/{owner}"), json!({ "role": "owner" })),
            (
                format!("PATCH {group}/settings"),
                json!({ "change": { "name": NAME, "pin": message, "settings": settings } }),
            ),
            (
                format!("POST {group}/messages/{message}/reactions{reacted}"),
                json!({ "emoji": "+", "change": "remove" }),
            ),
        ] {
            self.try_as_app(&request, body).await;
        }
        for user in [Caller::Viewer, Caller::Stranger].into_iter().filter_map(|it| scene.user(it)) {
            self.try_as_app(&format!("POST {group}/members/remove"), json!({ "user_ids": [user.user] })).await;
        }
    }

    fn users(&self) -> [UserId; 2] {
        [Caller::Member, Caller::Owner].map(|it| self.cast.user(it).unwrap().user)
    }

    /// Devices, grants, scheduled messages, conversations and blocks. Fixtures add to some, so those stay below their limits.
    async fn pile_on_users(&self) {
        let (stage, tomorrow_ms) = (&self.stage, self.stage.cluster.now_ms() + DAY_MS);
        let (login, settings) =
            (&self.cast.member, json!({ "history": "all", "audience": "granted", "app_owned": true }));
        for _ in 0..2 * self.factor {
            let device = json!({ "token": new_id(), "platform": "android", "app_version": "1" });
            stage.granted(&login.token, "POST /v1/devices/register", device).await;
        }
        for _ in 0..7 * self.factor {
            let message = json!({ "to": new_id(), "temp_id": new_id(), "content": "later" });
            stage
                .granted(&login.token, "POST /v1/schedule", json!({ "send_at_ms": tomorrow_ms, "message": message }))
                .await;
        }
        for _ in 0..10 * self.factor {
            let room = stage
                .app("POST conversations", json!({ "temp_id": new_id(), "name": "Room", "settings": settings }))
                .await;
            let grant =
                format!("PUT conversations/{}/grants/{}", text(&room["message"]["conversation_id"]), login.user);
            stage.app(&grant, json!({ "expires_at_ms": tomorrow_ms })).await;
        }
        stage.cluster.terminate(NODE).await;
        for user in self.users().into_iter().chain([stage.author]) {
            let user = Uuid::from_bytes(user.to_bytes());
            stage.store.execute("CALL pg_temp.pile_on_user($1, $2)", &[&user, &(1000 * self.factor)]).await.unwrap();
        }
        self.start_node().await;
    }

    async fn start_node(&self) {
        self.stage.cluster.start(NODE);
        self.stage.cluster.wait_ready(NODE).await;
        self.stage.cluster.wait_ready(Member::Router(1)).await;
        eventually("the backfill", async || {
            self.stage.store.query_opt("SELECT 1 FROM slot_fence WHERE NOT needs_backfill", &[]).await.unwrap()
        })
        .await;
        wait_until_quiet(&self.stage).await;
    }

    /// Makes a request that may be refused as changing nothing.
    async fn try_as_app(&self, request: &str, mut body: Value) {
        if body.is_object() {
            body["temp_id"] = json!(new_id());
        }
        if let Err(refusal) = self.stage.ask(UNLIMITED, &request.replacen(' ', " /v1/app/", 1), body).await {
            assert!(refusal.contains("no_change") || refusal.contains("not_found"), "{request}: {refusal}");
        }
    }
}

fn path(scene: &Scene) -> String {
    format!("conversations/{}", text(&scene.message["conversation_id"]))
}

fn message_column(scene: &Scene) -> Uuid {
    Uuid::from_bytes(text(&scene.message["id"]).parse::<EventId>().unwrap().to_bytes())
}
