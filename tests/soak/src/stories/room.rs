//! A room in which a user writes and deletes without joining, while others watch, follow, and are banned and let in again.

use std::{rc::Rc, time::Duration};

use anyhow::{Context as _, ensure};
use serde_json::{Value, json};
use tertulia_shard_map::ConversationId;

use super::{
    api::{Api, User, items, text},
    check::same,
    viewer::Viewer,
};
use crate::world::World;

const PACE: Duration = Duration::from_millis(300);
/// The messages of a page.
const PAGE: usize = 50;

pub struct Room {
    api: Rc<Api>,
    key: String,
    id: ConversationId,
    /// Follows by writing.
    writer: User,
    /// Is made a follower by the back end before the first message, and reads nothing.
    follower: User,
    /// Follows, and is banned, in turns.
    troll: User,
    /// Two visitors, the follower, and last the troll.
    viewers: Vec<Viewer>,
    /// The acknowledged messages that are not deleted.
    messages: Vec<Value>,
    /// With the deleted ones.
    written: usize,
}

impl Room {
    /// Plays rounds for as long as the people of `world` send.
    pub async fn play(api: Rc<Api>, world: Rc<World>) -> anyhow::Result<Self> {
        let mut room = Self::create(api, &format!("room-{:08x}", world.run)).await?;
        loop {
            room.round().await?;
            if !world.is_sending() {
                return Ok(room);
            }
        }
    }

    async fn create(api: Rc<Api>, name: &str) -> anyhow::Result<Self> {
        let key = api.key.clone().context("a room needs an API key")?;
        let settings = json!({
            "audience": "users", "audience_may": "write", "visitors": true, "writers_follow": true,
            "history": "all", "app_owned": true,
        });
        let group = json!({ "temp_id": name, "name": "Room", "settings": settings });
        let mut created = api.ask(&key, "POST /v1/app/conversations", group).await?;
        let id: ConversationId = serde_json::from_value(created["message"]["conversation_id"].take())?;
        let user = async |role: &str| api.user(format!("{role}@{name}.example")).await;
        let (writer, follower, troll) = (user("writer").await?, user("follower").await?, user("troll").await?);
        let visitor = api.operate(&["token", "--room", &id.to_string()]).await?.trim().to_owned();
        let tokens = [&visitor, &visitor, &follower.token, &troll.token];
        let viewers = tokens.map(|token| Viewer::start(api.clone(), token.clone(), id)).into();
        let room = Self { api, key, id, writer, follower, troll, viewers, messages: Vec::new(), written: 0 };
        room.as_app("POST", "followers", json!({ "user_ids": [room.follower.id] })).await?;
        Ok(room)
    }

    async fn round(&mut self) -> anyhow::Result<()> {
        let (temp_id, troll) = (format!("ban-{}", self.written), self.troll.id.clone());
        self.api.ask(&self.troll.token, "POST /v1/room/follow", json!({ "conversation_id": self.id })).await?;
        self.write().await?;
        self.check_followers(&[&self.follower, &self.troll, &self.writer]).await?;

        let ban = self.as_app("POST", "bans", json!({ "temp_id": temp_id, "user_ids": [troll] })).await?;
        self.viewers[3].bar_after(Some(serde_json::from_value(ban["message"]["seq"].clone())?));
        self.check_followers(&[&self.follower, &self.writer]).await?;
        self.write().await?;
        self.write().await?;
        self.delete_last().await?;
        self.viewers[3].bar_after(None);
        self.as_app("DELETE", &format!("bans/{troll}?temp_id=un{temp_id}"), Value::Null).await?;
        self.write().await
    }

    async fn as_app(&self, method: &str, route: &str, body: Value) -> anyhow::Result<Value> {
        self.api.ask(&self.key, &format!("{method} /v1/app/conversations/{}/{route}", self.id), body).await
    }

    async fn write(&mut self) -> anyhow::Result<()> {
        tokio::time::sleep(PACE).await;
        self.written += 1;
        let message = json!({ "temp_id": self.written.to_string(), "content": format!("comment {}", self.written) });
        let route = format!("POST /v1/conversations/{}/messages", self.id);
        self.messages.push(self.api.ask(&self.writer.token, &route, message).await?["message"].take());
        Ok(())
    }

    async fn delete_last(&mut self) -> anyhow::Result<()> {
        let message = self.messages.pop().context("nothing was written")?;
        let (id, number) = (text(&message["id"]), self.written);
        let route = format!("DELETE /v1/conversations/{}/messages/{id}?temp_id=delete-{number}", self.id);
        self.api.ask(&self.writer.token, &route, Value::Null).await.map(drop)
    }

    async fn check_followers(&self, expected: &[&User]) -> anyhow::Result<()> {
        let page = self.as_app("GET", "followers", Value::Null).await?;
        let mut found = Vec::from_iter(items(&page["user_ids"]).map(text));
        found.sort_unstable();
        same("followers", &found.into(), &expected.iter().map(|it| it.id.as_str()).collect())
    }

    /// Returns the number of messages.
    pub async fn check(&self) -> anyhow::Result<usize> {
        let acked = Vec::from_iter(self.messages.iter().map(|it| json!([it["seq"], it["id"], it["content"]])));
        for (number, viewer) in self.viewers.iter().enumerate() {
            let shown = viewer.shown().with_context(|| format!("viewer {number}"))?;
            // A page has fewer if messages were deleted after it.
            ensure!(shown.len() >= acked.len().min(PAGE - 1), "viewer {number} has {} messages", shown.len());
            ensure!(acked.ends_with(&shown), "viewer {number} has {shown:?}, and acknowledged are {acked:?}");
        }
        let unread = async |user| anyhow::Ok(self.api.get(user, "/v1/sync?rev=0").await?["unread_total"].take());
        same("the follower's unread messages", &unread(&self.follower).await?, &self.written.into())?;
        same("the unread messages of a former follower", &unread(&self.troll).await?, &0.into())?;
        Ok(self.messages.len())
    }
}
