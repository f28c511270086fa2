//! Compares what a story's users can read and do with what was acknowledged to them.

use anyhow::{Context as _, ensure};
use serde_json::{Value, json};

use super::{
    api::{User, items, text},
    story::{FILE, Story, WORD},
};

pub fn same(what: &str, found: &Value, expected: &Value) -> anyhow::Result<()> {
    ensure!(found == expected, "{what}: expected {expected}, found {found}");
    Ok(())
}

/// The sender is left out where the content is gone, because an erased one has a pseudonym.
fn shown<'a>(messages: impl IntoIterator<Item = &'a Value>) -> Value {
    let sender = |it: &Value| it["content"].is_string().then(|| it["sender_id"].clone());
    messages.into_iter().map(|it| json!([it["seq"], it["id"], it["content"], sender(it)])).collect()
}

/// One field of each item, sorted.
fn sorted<'a>(list: impl Iterator<Item = &'a Value>, field: &str) -> Value {
    let mut texts: Vec<&str> = list.map(|it| text(&it[field])).collect();
    texts.sort_unstable();
    texts.into()
}

impl Story {
    pub async fn history(&self, user: &User) -> anyhow::Result<Vec<Value>> {
        let page = self.api.get(user, &format!("{}/messages?limit=200", self.group)).await?;
        Ok(items(&page["events"]).filter(|it| it["kind"] == "message").cloned().collect())
    }

    pub async fn search(&self) -> anyhow::Result<Value> {
        self.api.ask(&self.reader.token, "POST /v1/search/messages", json!({ "text": WORD })).await
    }

    pub async fn check(&self) -> anyhow::Result<()> {
        self.check_messages().await?;
        self.check_forward().await?;
        self.check_members().await?;
        self.check_refusals().await
    }

    async fn check_messages(&self) -> anyhow::Result<()> {
        for user in [&self.reader, &self.merge_target] {
            let history = self.history(user).await?;
            same(&format!("the history of {}", user.id), &shown(&history), &shown(&self.messages))?;
            same("reactions, without the erased user's", &history[0]["reactions"][0]["count"], &json!(1))?;
        }
        let first = text(&self.messages[0]["id"]);
        let thread = self.api.get(&self.reader, &format!("{}/threads/{first}", self.group)).await?;
        same("the thread", &shown(items(&thread["messages"])), &shown(&self.messages[..3]))?;
        let group = self.api.get(&self.reader, &self.group).await?;
        same("pins", &sorted(items(&group["settings"]["pinned"]), "message_id"), &json!([first]))?;
        let (found, readable) = (self.search().await?, self.messages.iter().filter(|it| it["content"].is_string()));
        same("search hits", &sorted(items(&found["hits"]), "message_id"), &sorted(readable, "id"))?;
        same("scheduled messages", &self.api.get(&self.reader, "/v1/schedule").await?["messages"], &json!([]))
    }

    async fn check_forward(&self) -> anyhow::Result<()> {
        let path = format!("/v1/conversations/{}/messages", text(&self.forward["conversation_id"]));
        let page = self.api.get(&self.merge_target, &path).await?;
        let messages: Value = items(&page["events"]).filter(|it| it["kind"] == "message").cloned().collect();
        same("the forward", &shown(items(&messages)), &shown([&self.forward]))?;
        same("the forwarder", &messages[0]["forwarded_from"]["sender_id"], &messages[0]["sender_id"])?;
        if self.file.is_some() {
            let link =
                self.api.get(&self.merge_target, &format!("{path}/{}/attachments/0", self.forward["seq"])).await?;
            let file = self.api.http.get(text(&link["url"])).send().await?.text().await?;
            same("the file", &json!(file), &json!(FILE))?;
        }
        Ok(())
    }

    async fn check_members(&self) -> anyhow::Result<()> {
        let page = self.api.get(&self.owner, &format!("{}/members", self.group)).await?;
        let members = json!([self.merge_target.id, self.owner.id, self.reader.id, self.spammer.id]);
        same("members", &sorted(items(&page["members"]), "user_id"), &members)?;
        let reader = items(&page["members"]).find(|it| it["user_id"] == self.reader.id).context("no reader")?;
        let marks = json!([reader["read_seq"], reader["delivered_seq"]]);
        same("receipts", &marks, &json!([self.read_seq, self.read_seq + 1]))?;
        let is_unread = |it: &&Value| it["seq"].as_u64() > Some(self.read_seq) && it["sender_id"] != self.reader.id;
        let unread = self.messages.iter().filter(is_unread).count();
        same("unread messages", &self.api.get(&self.reader, "/v1/sync?rev=0").await?["unread_total"], &json!(unread))
    }

    async fn check_refusals(&self) -> anyhow::Result<()> {
        let message = json!({ "temp_id": "refused", "content": "refused" });
        let to_spammer = format!("POST /v1/users/{}/messages", self.spammer.id);
        let answer = self.api.answer(&self.merge_target.token, &to_spammer, message.clone()).await?;
        same("a message across a block", &answer["code"], &json!("blocked"))?;
        for user in [&self.leaver, &self.guest] {
            let answer = self.api.answer(&user.token, "GET /v1/profile", Value::Null).await?;
            ensure!(matches!(text(&answer["code"]), "forbidden" | "unauthorized"), "{} is served: {answer}", user.id);
        }
        if self.api.key.is_some() {
            let send = format!("POST {}/messages", self.group);
            let answer = self.api.answer(&self.spammer.token, &send, message).await?;
            ensure!(answer["moderation"].is_object(), "the sanction does not hold: {answer}");
        }
        Ok(())
    }
}
