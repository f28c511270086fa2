//! The sessions that watch rooms. Each user and a visitor have one for each room, which stays open through moves and take-overs.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::{
    Driver, Retry,
    answers::{has_content, written},
    list, text,
    transport::{Refusal, Reply, Socket, envelopes},
};
use crate::{
    facts::{Fact, Facts, Query},
    model::Model,
    steps::{Chat, PEOPLE, User, VISITOR},
};

pub struct Watch {
    socket: Socket,
    /// The newest page, and the updates since. Empty after `room:ended`.
    pushes: Vec<Value>,
}

impl Driver<'_> {
    /// What is asked at once where a step has changed somebody's access or following.
    pub(super) fn room_changes(&self, next: &Model) -> Vec<(User, Query)> {
        let changed = &self.model.watchers() ^ &next.watchers();
        let mut queries = BTreeSet::from_iter(changed.into_iter().map(|(chat, user)| (user, Query::Screen(chat))));
        for &chat in next.chats.keys().filter(|chat| next.is_room(**chat)) {
            let differs = PEOPLE.into_iter().any(|user| self.model.follows(chat, user) != next.follows(chat, user));
            queries.extend(differs.then_some((User::App, Query::Followers(chat))));
        }
        queries.into_iter().collect()
    }

    pub(super) async fn ask_watchers(&mut self, chat: Chat, query: Query) {
        let watchers = self.model.watchers().into_iter().filter(|(room, _)| *room == chat);
        self.agree(watchers.map(|(_, user)| (user, query)).collect()).await;
    }

    /// The pushes of the user's session. As a client does, it watches once more if the watch or the session has ended.
    pub(super) async fn read_screen(&mut self, user: User, chat: Chat) -> Reply {
        if self.in_watch(user, chat, "ping").await.is_err() || self.watches[&(chat, user)].pushes.is_empty() {
            self.read_page(user, chat).await?;
        }
        Ok(self.watches[&(chat, user)].pushes.clone().into())
    }

    /// Replaces the user's session.
    pub(super) async fn read_page(&mut self, user: User, chat: Chat) -> Reply {
        // There may be none, or the server may have closed it.
        let _ = self.in_watch(user, chat, "room:unwatch").await;
        self.watches.remove(&(chat, user));
        let socket = match user {
            VISITOR => self.transport.visit(self.names.chat(chat)).await?,
            // The token of an erased user would make the router learn their id again.
            _ if !self.model.accounts[&user].can_sign_in() => return Err(Refusal::new("no session", Value::Null)),
            _ => self.transport.connect(user).await?,
        };
        self.watches.insert((chat, user), Watch { socket, pushes: Vec::new() });
        self.in_watch(user, chat, "room:watch").await?;
        let mut retry = Retry::new(self.stage);
        loop {
            self.in_watch(user, chat, "room:heart").await?;
            match self.watches[&(chat, user)].pushes.first() {
                Some(page) => return Ok(page.clone()),
                None if retry.waits().await => {}
                None => return Err(Refusal::new("no page", Value::Null)),
            }
        }
    }

    /// Sends a command, and keeps the pushes that come before its reply.
    async fn in_watch(&mut self, user: User, chat: Chat, command: &str) -> Reply {
        let fields = if command == "ping" { json!({}) } else { self.in_chat(chat, json!({})) };
        let Watch { socket, pushes } = self.watches.get_mut(&(chat, user)).ok_or_else(Refusal::no_answer)?;
        let known = self.transport.heard.len();
        let reply = self.transport.exchange(user, socket, command, &fields).await;
        for mut push in self.transport.heard[known..].iter().flat_map(|(_, frame)| envelopes(frame)) {
            match text(&push["type"]) {
                "room:page" => *pushes = vec![push["data"].take()],
                "room:update" => pushes.push(push["data"].take()),
                "room:ended" => pushes.clear(),
                _ => {}
            }
        }
        reply.ok_or_else(Refusal::no_answer)?.inspect(|_| self.stage.used.borrow_mut().extend([command.to_owned()]))
    }

    /// Applies the updates to the page.
    pub(super) fn screen(&self, chat: Chat, pushes: &[Value]) -> Option<Facts> {
        let (page, updates) = pushes.split_first()?;
        let each = |field: &'static str| updates.iter().flat_map(move |it| list(&it[field]));
        let live = each("signals").map(|it| &it["data"]["text"]).chain(each("deltas").map(|it| &it["text"]));
        let mut facts = Facts::from_iter(live.filter_map(written).map(Fact::Live));

        let paged = page["last_seq"].as_u64()?;
        let later = Vec::from_iter(each("events").filter(|it| it["seq"].as_u64() > Some(paged)));
        let gap = later.iter().zip(paged + 1..).find(|(event, seq)| event["seq"] != *seq);
        facts.extend(gap.map(|(_, seq)| Fact::Gap(chat, seq)));

        let mut messages = BTreeMap::new();
        for event in list(&page["events"]).iter().chain(later) {
            let target = text(&event["message_id"]);
            match (text(&event["kind"]), messages.get_mut(target)) {
                ("message", _) if has_content(event) => {
                    messages.extend([(text(&event["id"]), self.message_fact(event)?)])
                }
                ("edit", Some(Fact::Message { body, sender, .. })) if has_content(event) => {
                    *body = self.edited_body(*sender, event)?;
                }
                ("delete", _) => messages.retain(|id, _| *id != target),
                _ => {}
            }
        }
        facts.extend(messages.into_values());
        Some(facts)
    }
}
