//! What surrounds a signal or a stream that must succeed: sessions that listen, and the stream's end.

use serde_json::json;

use super::{Driver, text, transport::Request};
use crate::{
    facts::Query,
    steps::{Action, Chat, Extra, Step, User, Via},
};

impl Driver<'_> {
    pub(super) fn delta(&self, step: &Step, chat: Chat) -> Request {
        let fields = json!({ "temp_id": self.names.temp_id(step.no), "offset": 0, "text": self.names.text(step.no) });
        Request("stream:append", self.in_chat(chat, fields))
    }

    pub(super) async fn before_live(&mut self, step: &Step) {
        match step.action {
            Action::Signal(chat, _) | Action::Stream(chat) => {
                // A router that has not subscribed again after a take-over would miss it.
                self.ask_watchers(chat, Query::Page(chat)).await;
                for user in self.listeners(chat) {
                    self.require(user, Via::Socket, Request("ping", json!({}))).await;
                }
            }
            Action::Send(chat, ref extras) if extras.contains(&Extra::Streamed) => {
                self.require(step.by, step.via, self.delta(step, chat)).await;
            }
            _ => self.claim(step, "writing").await,
        }
    }

    pub(super) async fn after_live(&mut self, step: &Step) {
        if let Action::Signal(chat, _) | Action::Stream(chat) = step.action {
            self.ask_watchers(chat, Query::Screen(chat)).await;
            let others = self.listeners(chat).into_iter().filter(|user| *user != step.by);
            self.agree(others.map(|user| (user, Query::Heard(step.no))).collect()).await;
        }
        match step.action {
            Action::Stream(chat) => {
                for reader in self.listeners(chat).into_iter().chain([User::App]) {
                    // A repeated delta adds nothing, and keeps the stream open on a slow machine.
                    self.require(step.by, step.via, self.delta(step, chat)).await;
                    self.agree(vec![(reader, Query::Streams(chat))]).await;
                }
                let stream = self.in_chat(chat, json!({ "temp_id": self.names.temp_id(step.no) }));
                self.require(step.by, step.via, Request("stream:cancel", stream)).await;
                self.require_no_stream(chat).await;
            }
            Action::Send(chat, ref extras) if extras.contains(&Extra::Streamed) => self.require_no_stream(chat).await,
            _ => self.claim(step, "taken").await,
        }
    }

    /// If the step sends an answer, claims it and expects this state.
    async fn claim(&mut self, step: &Step, state: &str) {
        let Action::Send(chat, extras) = &step.action else { return };
        let Some(Extra::Answer(question, _)) = extras.first() else { return };
        let fields = json!({
            "question_id": self.names.ids[question], "index": step.no, "asked_at_ms": 0, "writer": "w", "claim": true,
            "offset": 0, "text": "", "parts_offset": 0, "parts": self.names.text(step.no),
        });
        let request = Request("write answer", self.in_chat(*chat, fields));
        let reply = self.transport.call(step.by, step.via, &request).await;
        // Everybody would see the answer while it is written.
        let expected = if self.model.is_in_shadow(step.by, *chat) { Err("forbidden") } else { Ok(state) };
        if reply.as_ref().map(|it| text(&it["state"])).map_err(|it| it.code.as_str()) != expected {
            self.fail(format!("a claim does not give `{state}`"), format!("{reply:?}"));
        }
    }

    /// Does not retry, because a stream also expires by itself.
    async fn require_no_stream(&mut self, chat: Chat) {
        let listed = self.ask(User::App, Query::Streams(chat)).await;
        if !listed.as_ref().is_ok_and(|it| it["streams"] == json!([])) {
            self.fail("a stream outlasts its end".into(), format!("{listed:?}"));
        }
    }

    fn listeners(&self, chat: Chat) -> Vec<User> {
        self.model.chats[&chat].members.keys().copied().filter(|user| self.model.accounts[user].can_sign_in()).collect()
    }

    async fn require(&mut self, by: User, via: Via, request: Request) {
        if let Err(refusal) = self.transport.call(by, via, &request).await {
            self.fail(format!("{} gives {}", request.0, refusal.code), refusal.error.to_string());
        }
    }
}
