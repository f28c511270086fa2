//! Builds a copy from the feed's records, by the rules of `docs/reference/webhooks.md`.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use serde_json::Value;
use tokio::time::Instant;

use super::{
    Driver,
    answers::{has_content, written},
    list, text,
    transport::{Refusal, Reply},
};
use crate::{
    facts::{Consumer, Fact, Facts},
    steps::{Chat, No, User},
};

/// Less than a timer, so that the steady consumer gets most content before it goes.
const LAG: Duration = Duration::from_millis(500);

#[derive(Default)]
struct ConversationCopy {
    last_seq: u64,
    members: BTreeSet<User>,
    /// By `seq`.
    messages: BTreeMap<u64, MessageCopy>,
}

struct MessageCopy {
    fact: Fact,
    reactions: BTreeSet<(User, No)>,
}

impl Driver<'_> {
    pub(super) async fn follow_feed(&self) {
        // Ignore an error here. If it lasts, the next check reports it.
        let _ = self.stage.feed.records(&self.stage.cluster, Consumer::Steady, Instant::now() - LAG, &[]).await;
    }

    pub(super) async fn read_feed(&self, consumer: Consumer) -> Reply {
        let ids = Vec::from_iter(self.names.all_ids(&self.model));
        let records = self.stage.feed.records(&self.stage.cluster, consumer, Instant::now(), &ids).await;
        self.stage.used.borrow_mut().insert("GET /v1/app/feed".into());
        records.map(Value::Array).map_err(|page| Refusal::new("no page", page))
    }

    pub(super) fn copy(&self, records: &[Value]) -> Option<Facts> {
        let (mut facts, mut chats) = (Facts::new(), BTreeMap::<Chat, ConversationCopy>::new());
        for record in records {
            let data = &record["data"];
            facts.extend((!self.has_right_team(record)).then(|| Fact::WrongTeam(text(&record["type"]).into())));
            match text(&record["type"]) {
                "user.erased" => facts.extend([Fact::Erased(self.user(&data["pseudonym"])?)]),
                "user.merged" => facts.extend([Fact::Merged(self.user(&data["user_id"])?)]),
                kind => {
                    let chat = self.chat(data)?;
                    let copy = chats.entry(chat).or_default();
                    if let Some(seq) = data["seq"].as_u64() {
                        facts.extend((seq != copy.last_seq + 1).then_some(Fact::Gap(chat, seq)));
                        copy.last_seq = seq;
                    }
                    self.apply(copy, kind, data)?;
                }
            }
        }
        for (chat, copy) in chats {
            facts.extend(copy.members.iter().filter(|_| !chat.is_direct()).map(|user| Fact::InGroup(chat, *user)));
            for MessageCopy { fact, reactions } in copy.messages.into_values() {
                let Fact::Message { no: to, .. } = fact else { return None };
                facts.extend(reactions.into_iter().map(|(by, text)| Fact::Reactor { to, by, text }).chain([fact]));
            }
        }
        Some(facts)
    }

    /// Whether a record or a webhook has the team of its conversation, or else of its user.
    pub(super) fn has_right_team(&self, record: &Value) -> bool {
        let data = &record["data"];
        let team = match self.chat(data) {
            Some(chat) => self.model.chats[&chat].settings.team,
            None => self.user(&data["pseudonym"]).or(self.user(&data["user_id"])).and_then(|it| self.model.team(it)),
        };
        record["team"] == Value::from(team.map(|team| self.names.team(team)))
    }

    fn apply(&self, copy: &mut ConversationCopy, kind: &str, data: &Value) -> Option<()> {
        let members = list(&data["members"]).iter().filter(|it| kind != "member.left" || it["role"] != "owner");
        let named: Vec<User> = members.map(|it| self.user(&it["user_id"])).collect::<Option<_>>()?;
        let target = data["message_seq"].as_u64().unwrap_or_default();
        match (kind, copy.messages.get_mut(&target)) {
            ("message.created", _) if has_content(data) => {
                copy.messages
                    .insert(copy.last_seq, MessageCopy { fact: self.message_fact(data)?, reactions: [].into() });
            }
            ("message.edited", Some(MessageCopy { fact: Fact::Message { body, sender, .. }, .. }))
                if has_content(data) =>
            {
                *body = self.edited_body(*sender, data)?;
            }
            ("reaction.changed", Some(MessageCopy { reactions, .. })) => {
                let (by, emoji) = (self.user(&data["sender_id"])?, written(&data["emoji"]));
                reactions.retain(|it| it.0 != by || emoji.is_some_and(|emoji| it.1 != emoji));
                reactions.extend(emoji.filter(|_| data["change"] == "add").map(|emoji| (by, emoji)));
            }
            ("message.deleted" | "message.expired", _) => copy.messages.retain(|seq, _| *seq != target),
            ("conversation.trimmed", _) => copy.messages.retain(|seq, _| Some(*seq) > data["floor_seq"].as_u64()),
            ("conversation.deleted", _) => (copy.messages, copy.members) = Default::default(),
            ("conversation.created" | "member.joined", _) => copy.members.extend(named),
            ("member.left", _) => copy.members.retain(|user| !named.contains(user)),
            _ => {}
        }
        Some(())
    }
}
