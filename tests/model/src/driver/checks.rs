//! Compares the cluster with the model. Much of the cluster follows its log with a delay, so a difference counts only if it lasts.

use std::collections::BTreeSet;

use serde_json::json;

use super::{Driver, Retry, list, text, transport::Transport};
use crate::{
    canary::{self, Canary},
    facts::{Consumer, Fact, Query},
    failure::Failure,
    scan::Place,
    steps::{Action, PEOPLE, User, variant},
};

impl Driver<'_> {
    /// Asks each query until its answer is the model's.
    pub(super) async fn agree(&mut self, queries: Vec<(User, Query)>) {
        for (reader, query) in queries {
            let mut retry = Retry::new(self.stage);
            let mut differences = self.compare(reader, query).await;
            while !differences.is_empty() && self.failures.is_empty() && retry.waits().await {
                differences = self.compare(reader, query).await;
            }
            differences.into_iter().for_each(|it| self.fail(it.kind, it.detail));
        }
    }

    async fn compare(&mut self, reader: User, query: Query) -> Vec<Failure> {
        let (seen, answer) = match self.ask(reader, query).await {
            Ok(answer) => (self.facts(query, &answer), answer),
            Err(refusal) => (Some([Fact::Refused(refusal.code)].into()), refusal.error),
        };
        let name = variant(&query);
        let Some(seen) = seen else {
            return vec![
                self.failure(format!("{name} names something unknown"), format!("{reader:?} asks {query:?}: {answer}")),
            ];
        };
        let expected = self.model.answer(reader, query);
        let [missing, extra] = [&expected - &seen, &seen - &expected]
            .map(|facts| Vec::from_iter(facts.into_iter().filter(|it| !self.model.leaves_open(reader, query, it))));
        let kind = match (missing.first(), extra.first()) {
            (_, Some(Fact::Refused(code))) => format!("{name} is refused with {code}"),
            (Some(_), Some(fact)) => format!("{name} has a wrong {}", variant(fact)),
            (Some(fact), None) => format!("{name} lacks {}", variant(fact)),
            (None, Some(fact)) => format!("{name} has an extra {}", variant(fact)),
            (None, None) => {
                let allowed = match query {
                    Query::Report(_) | Query::Evidence(_) => self.model.storable(&Place::Table("report".into())),
                    // These readers received texts before they were removed, so only their final copy is checked.
                    Query::Feed(Consumer::Steady) | Query::Screen(_) => return Vec::new(),
                    Query::Archive(user) => self.model.accounts[&user].exported.clone(),
                    _ => self.model.readable(reader),
                };
                return self.leaks(&name, &answer.to_string(), &allowed);
            }
        };
        vec![self.failure(kind, format!("{reader:?} asks {query:?}: expected {missing:?}, got {extra:?}"))]
    }

    /// Scans the cluster until no canary is where it must not be.
    pub(super) async fn check_storage(&mut self) {
        let (stage, mut retry) = (self.stage, Retry::new(self.stage));
        loop {
            let found = stage.scanner.find(&stage.cluster, &stage.stores, self.names.world).await;
            let mut wrong = Vec::new();
            for (place, canaries) in &found {
                wrong.extend(
                    (canaries - &self.model.storable(place)).into_iter().map(|it| self.leak(&format!("{place:?}"), it)),
                );
            }
            // The scan must find every live message. Otherwise a broken scan would pass.
            for canary in self.model.messages.values().filter(|it| it.is_live()).map(|it| Canary::Text(it.body.text)) {
                if !found.values().any(|all| all.contains(&canary)) {
                    wrong.push(self.failure("the scan misses a message".into(), format!("{canary:?}")));
                }
            }
            if wrong.is_empty() || !self.failures.is_empty() || !retry.waits().await {
                return wrong.into_iter().for_each(|it| self.fail(it.kind, it.detail));
            }
        }
    }

    /// Nothing of one team is in any frame or response for the other, not even for a moment or in an error.
    pub(super) fn check_edge(&mut self) {
        let received = [std::mem::take(&mut self.transport.answered), self.transport.heard.clone()].concat();
        for user in PEOPLE {
            self.refuse_foreign(user, received.iter().filter(|it| it.0 == user).map(|it| &it.1));
        }
    }

    fn refuse_foreign<'t>(&mut self, user: User, received: impl IntoIterator<Item = &'t String>) {
        let foreign = self.model.foreign(user);
        for text in received.into_iter().filter(|_| !foreign.is_empty()) {
            if let Some((_, canary)) = canary::find(text.as_bytes()).find(|(_, it)| foreign.contains(it)) {
                self.fail(
                    format!("a user gets another team's {}", variant(&canary)),
                    format!("{user:?} receives {canary:?} in {text}"),
                );
            }
        }
    }

    /// A frame can be late, so it may have whatever its user could ever read.
    pub(super) fn check_frames(&mut self) {
        for (user, frame) in std::mem::take(&mut self.transport.heard) {
            for leak in self.leaks("a frame", &frame, &self.ever_readable[&user]) {
                self.fail(leak.kind, format!("{user:?} receives {frame}"));
            }
        }
    }

    /// A webhook or a push can be late too, but not later than the check that has found its text gone from all queues.
    pub(super) fn check_observers(&mut self) {
        for body in self.stage.observers.claim(self.names.world) {
            let (kind, data) = (text(&body["type"]), &body["data"]);
            let reader = match kind {
                "push.send" => self.names.user_of(&self.model, &data["data"]["user_id"]),
                "message.unread" => self.names.user_of(&self.model, &data["user_id"]),
                _ => None,
            };
            if let Some(user) = reader {
                self.refuse_foreign(user, [&body.to_string()]);
            }
            if data["seq"].is_u64() && self.chat(data).is_some() && !self.has_right_team(&body) {
                self.fail(format!("`{kind}` has a wrong team"), body.to_string());
            }
            let mut allowed = self.lately_readable.get(&reader.unwrap_or(User::App)).cloned().unwrap_or_default();
            allowed.extend(PEOPLE.map(Canary::Id));
            for leak in self.leaks(&format!("`{kind}`"), &body.to_string(), &allowed) {
                self.fail(leak.kind, body.to_string());
            }
            self.stage.used.borrow_mut().insert(kind.to_owned());
        }
    }

    /// Compares the cluster that has imported this world.
    pub async fn check_copy(&mut self) {
        self.transport = Transport::new(self.stage, &self.stage.copy);
        for user in PEOPLE {
            self.sign_in(user, None).await;
        }
        for &chat in self.model.chats.keys() {
            let page =
                self.transport.as_app("history", self.in_chat(chat, json!({ "limit": 200 }))).await.unwrap_or_default();
            for event in list(&page["events"]).iter().filter(|it| it["kind"] == "message") {
                // An imported event has its former id in its `temp_id`, after two characters.
                if let Some(no) = self.names.step_of(&text(&event["temp_id"]).get(2..).into()) {
                    self.names.learn_event(no, event);
                    // A placeholder stands for a thread's first message that has expired.
                    let first = self.model.messages[&no].thread.filter(|_| event["thread"].is_string());
                    self.names.ids.extend(first.map(|first| (first, event["thread"].clone())));
                }
            }
        }
        let queries = self.model.import();
        self.agree(queries).await;
        self.watches.clear();
        self.check_edge();
    }

    pub fn leaks(&self, place: &str, text: &str, allowed: &BTreeSet<Canary>) -> Vec<Failure> {
        let mut found = canary::find(text.as_bytes());
        let leaked = found.find(|(world, canary)| *world != self.names.world || !allowed.contains(canary));
        leaked.map(|(_, canary)| self.leak(place, canary)).into_iter().collect()
    }

    fn leak(&self, place: &str, canary: Canary) -> Failure {
        let what = match self.taken.iter().find(|step| Canary::Text(step.no) == canary).map(|step| &step.action) {
            Some(Action::Update(_, change)) => format!("a text of {}", variant(change)),
            Some(action) => format!("a text of {}", variant(action)),
            None => format!("a stale {}", variant(&canary)),
        };
        self.failure(format!("{place} has {what}"), format!("{canary:?} must not be there"))
    }
}
