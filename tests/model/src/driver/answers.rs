//! Reads facts from the cluster's answers. `None` means an answer with an id or a text that the model does not know.

use serde::de::DeserializeOwned;
use serde_json::Value;

use super::{Driver, list, names::Names, text};
use crate::{
    canary::{self, Canary},
    clock::HALF_AN_HOUR_S,
    facts::{AnswerState, Body, Fact, Facts, LiftedBy, Query, Settings},
    steps::{Chat, No, Timer, User},
};

impl Driver<'_> {
    pub(super) fn facts(&self, query: Query, answer: &Value) -> Option<Facts> {
        let each = |field: &str| list(&answer[field]).iter();
        let step = |id| self.names.step_of(id);
        match query {
            Query::History(_) => self.history(list(&answer["events"])),
            Query::Details(_) => {
                let pins = list(&answer["settings"]["pinned"]).iter().map(|it| step(&it["message_id"]).map(Fact::Pin));
                let name = written(&answer["name"]).map(|no| Some(Fact::Name(no)));
                pins.chain(name).chain([settings(&self.names, &answer["settings"]).map(Fact::Settings)]).collect()
            }
            Query::Screen(chat) => self.screen(chat, list(answer)),
            Query::Page(_) => {
                let head = [
                    Fact::Name(written(&answer["name"])?),
                    Fact::Settings(settings(&self.names, &answer["settings"])?),
                ];
                Some(self.history(list(&answer["events"]))?.into_iter().chain(head).collect())
            }
            Query::Members(_) => {
                each("members").map(|it| Some(Fact::Member(self.user(&it["user_id"])?, read(&it["role"])?))).collect()
            }
            Query::Threads(_) => each("threads")
                .map(|it| Some(Fact::Thread { first: step(&it["message"]["id"])?, unread: it["unread"].as_u64()? }))
                .collect(),
            Query::Thread(_) => each("messages").filter(|it| has_content(it)).map(|it| self.message_fact(it)).collect(),
            Query::Message(_) => Some([self.message_fact(answer)?].into()),
            Query::File(_) | Query::Evidence(_) => Some([self.file(answer)].into()),
            Query::Inbox(_) => Some(
                each("conversations")
                    .map(|it| self.row(it))
                    .collect::<Option<Vec<_>>>()?
                    .into_iter()
                    .flatten()
                    .collect(),
            ),
            Query::Search => {
                let excerpt =
                    |hit: &Value| list(&hit["excerpt"]).iter().map(|it| text(&it["text"])).collect::<String>();
                each("hits").map(|hit| written(&excerpt(hit).into()).map(Fact::Hit)).collect()
            }
            Query::Scheduled => each("messages")
                .map(|it| {
                    Some(Fact::Scheduled { text: self.body(&it["message"])?.text, has_failed: !it["failed"].is_null() })
                })
                .collect(),
            Query::Previews(_) => self.previews(answer),
            Query::Badge(_) => Some([Fact::Badge(answer["count"].as_u64()?)].into()),
            Query::Reactors(to) => each("users")
                .flat_map(|it| list(&it["emojis"]).iter().map(move |emoji| (it, emoji)))
                .map(|(it, emoji)| Some(Fact::Reactor { to, by: self.user(&it["user_id"])?, text: written(emoji)? }))
                .collect(),
            Query::Streams(_) => each("streams").map(|it| written(&it["text"]).map(Fact::Live)).collect(),
            Query::Heard(no) => Some((*answer == true).then_some(Fact::Live(no)).into_iter().collect()),
            Query::Feed(_) => self.copy(list(answer)),
            Query::Bans(_) => each("bans")
                .map(|it| {
                    let lifted_by = if it["locked"] == true { LiftedBy::Backend } else { LiftedBy::Admins };
                    Some(Fact::Ban(self.user(&it["user_id"])?, lifted_by))
                })
                .collect(),
            Query::Listed(_) | Query::TeamChats(_) => each("conversations")
                .filter(|it| it["left_seq"].is_null())
                .map(|it| self.chat(it).map(Fact::Listed))
                .collect(),
            Query::OpenGroups => each("groups")
                .map(|it| {
                    let (name, description) = (written(&it["name"]), written(&it["description"]));
                    Some(Fact::OpenGroup { chat: self.chat(it)?, name, description, members: it["members"].as_u64()? })
                })
                .collect(),
            Query::Blocks(_) | Query::Followers(_) | Query::Online(..) => {
                each("user_ids").map(|it| self.user(it).map(Fact::Person)).collect()
            }
            Query::Profile(_) => {
                let merge_target = self.user(&answer["merged_into"]).map(Fact::MergedInto);
                let data = written(&answer["app_data"]["text"]).map(Fact::UserData);
                Some(written(&answer["name"]).map(Fact::Name).into_iter().chain(merge_target).chain(data).collect())
            }
            Query::People | Query::TeamUsers(_) => {
                each("users").map(|it| self.user(&it["user_id"]).map(Fact::Person)).collect()
            }
            Query::Sanctions(_) => each("sanctions")
                .filter(|it| it["active"] == true)
                .map(|it| {
                    Some(Fact::Sanction {
                        reason: written(&it["reason"])?,
                        penalty: read(&it["kind"])?,
                        chat: self.chat(it),
                    })
                })
                .collect(),
            Query::Removals(_) => each("removals")
                .filter(|it| !it["finished_at_ms"].is_null())
                .map(|it| Some(Fact::Removed { by: step(&it["removal_id"])?, messages: it["removed"].as_u64()? }))
                .collect(),
            Query::Report(_) => {
                let resolved = (answer["state"] == "resolved").then_some(Fact::Resolved);
                Some(resolved.into_iter().chain((answer["announced"] == true).then_some(Fact::Announced)).collect())
            }
            Query::Archive(_) => self.archive(answer),
            Query::Other(_) => Some(Facts::new()),
        }
    }

    fn history(&self, events: &[Value]) -> Option<Facts> {
        let (mut facts, mut previous) = (Facts::new(), 0);
        for event in events {
            let (own, target) = (self.names.step_of(&event["id"]), self.names.step_of(&event["message_id"]));
            match text(&event["kind"]) {
                "message" if has_content(event) => {
                    let at = self.model.messages.get(&own?)?.at;
                    facts.extend(own.filter(|_| at <= previous).map(Fact::OutOfOrder));
                    previous = at;
                    let parts = written(&event["content"]).filter(|_| event["answer"].is_object());
                    facts.extend(own.filter(|_| written(&event["parts"]) != parts).map(Fact::WrongParts));
                    facts.insert(self.message_fact(event)?);
                }
                "message" if event["deleted_at_ms"].is_null() => facts.extend([Fact::Blank(own?)]),
                "message" if Some(event) != events.last() => facts.extend(own.map(Fact::Tombstone)),
                "edit" if has_content(event) => facts.extend([Fact::Edit { of: target?, body: self.body(event)? }]),
                "reaction" => facts.extend([Fact::ReactionEvent { to: target?, text: written(&event["emoji"])? }]),
                _ => {}
            }
            for reaction in list(&event["reactions"]) {
                facts.insert(Fact::Reaction { to: own?, text: written(&reaction["emoji"])? });
            }
        }
        Some(facts)
    }

    pub(super) fn message_fact(&self, event: &Value) -> Option<Fact> {
        let (no, thread) = (self.names.step_of(&event["id"])?, self.names.step_of(&event["thread"]));
        Some(Fact::Message { no, sender: self.user(&event["sender_id"])?, thread, body: self.body(event)? })
    }

    /// The body of a message after an edit, which names its own sender as the forwarder.
    pub(super) fn edited_body(&self, sender: User, edit: &Value) -> Option<Body> {
        self.body(edit).map(|body| Body { forwarded_from: body.forwarded_from.and(Some(sender)), ..body })
    }

    pub(super) fn body(&self, event: &Value) -> Option<Body> {
        Some(Body {
            text: written(&event["content"]).or(written(&event["ciphertext"]))?,
            file: written(&event["attachments"][0]["name"]),
            mention: self.user(&event["mentions"][0]),
            forwarded_from: self.user(&event["forwarded_from"]["sender_id"]),
            has_custom: event["custom"]["text"].is_string(),
            has_link: event["link"]["title"].is_string(),
            app_data: written(&event["app_data"]["text"]),
            is_encrypted: event["ciphertext"].is_string(),
            is_locked: event["locked"] == true,
            answer: event.get("answer").map(|it| AnswerState {
                approver: self.user(&it["approvals"][0]["approvers"][0]),
                approved_by: self.user(&it["approvals"][0]["decision"]["user_id"]),
                retried_by: self.user(&it["retried_by"]),
            }),
            is_masked: text(&event["content"]).ends_with('*'),
        })
    }

    fn row(&self, row: &Value) -> Option<Vec<Fact>> {
        let (chat, is_large) = (self.chat(row)?, row["kind"] == "large_group");
        let mut facts = match row["left_seq"] {
            Value::Null => vec![
                Fact::Row { chat, messages: row["last_message_no"].as_u64()?, is_large },
                Fact::Unread(chat, row["unread"].as_u64()?),
            ],
            _ if row["left_seq"] == row["deleted_seq"] => vec![Fact::Deleted(chat)],
            _ => vec![Fact::Left(chat)],
        };
        facts.extend((row["follows"] == true && row["left_seq"].is_null()).then_some(Fact::Follows(chat)));
        facts.extend(written(&row["kept"]["draft"]).map(|draft| Fact::Draft(chat, draft)));
        Some(facts)
    }

    fn previews(&self, page: &Value) -> Option<Facts> {
        let mut facts = Facts::from_iter(page["badge"].as_u64().map(Fact::Badge));
        for row in list(&page["conversations"]).iter().filter(|row| !row["preview"].is_null()) {
            let (chat, it) = (self.chat(row)?, &row["preview"]);
            facts.extend([
                Fact::Preview {
                    chat,
                    r#type: written(&it["type"]),
                    is_closed: it["closed"] == true,
                    key: read(&it["key"]),
                },
                Fact::Visible {
                    chat,
                    unread: it["unread_visible"].as_u64()?,
                    mentions: it["unread_mentions"].as_u64()?,
                },
            ]);
            if has_content(&it["last_message"]) {
                facts.insert(self.message_fact(&it["last_message"])?);
            }
        }
        Some(facts)
    }

    fn archive(&self, entries: &Value) -> Option<Facts> {
        let mut facts = Facts::new();
        for (name, content) in entries.as_object()? {
            if name.starts_with("attachments/") {
                facts.insert(self.file(content));
                continue;
            }
            for line in text(content).lines() {
                let line: Value = serde_json::from_str(line).ok()?;
                if line["type"] == "event" && line["data"]["kind"] == "message" && has_content(&line["data"]) {
                    facts.insert(self.message_fact(&line["data"])?);
                }
            }
        }
        Some(facts)
    }

    fn file(&self, bytes: &Value) -> Fact {
        written(bytes)
            .filter(|no| *bytes == Canary::File(*no).text(self.names.world))
            .map_or(Fact::CorruptFile, Fact::File)
    }

    pub(super) fn user(&self, id: &Value) -> Option<User> {
        self.names.user_of(&self.model, id)
    }

    pub(super) fn chat(&self, object: &Value) -> Option<Chat> {
        self.names.chat_of(&self.model, &object["conversation_id"])
    }
}

fn settings(names: &Names, settings: &Value) -> Option<Settings> {
    if settings.is_null() {
        return Some(Settings::default());
    }
    Some(Settings {
        description: written(&settings["description"]),
        custom: written(&settings["custom"]["text"]),
        is_open: read(&settings["open"])?,
        who_writes: read(&settings["who_writes"])?,
        who_adds: read(&settings["who_adds"])?,
        who_changes: read(&settings["who_changes"])?,
        timer: match settings["disappear_after_s"].as_i64() {
            Some(1) => read(&settings["disappear_from"]),
            Some(HALF_AN_HOUR_S) => Some(Timer::HalfAnHour),
            _ => None,
        },
        keep_messages: read(&settings["retention_messages"])?,
        r#type: written(&settings["type"]),
        closed: written(&settings["closed_reason"]).filter(|_| settings["closed"] == true),
        is_slow: settings["slow_mode_s"].as_u64() > Some(0),
        shares_history: settings["history"] == "all",
        is_app_owned: settings["app_owned"] == true,
        is_hidden_until_message: settings["hidden_until_message"] == true,
        team: names.team_of(&settings["team"]),
        room: read(settings)?,
        refuses_ciphertext: settings["encryption"] == "never",
    })
}

pub(super) fn has_content(event: &Value) -> bool {
    event["content"].is_string() || event["ciphertext"].is_string()
}

/// The step that wrote a text.
pub(super) fn written(value: &Value) -> Option<No> {
    match canary::find(value.as_str()?.as_bytes()).next()? {
        (_, Canary::Text(no) | Canary::File(no)) => Some(no),
        (_, Canary::Id(_)) => None,
    }
}

fn read<T: DeserializeOwned>(value: &Value) -> Option<T> {
    T::deserialize(value).ok()
}
