//! Carries out commands about threads, settings, invitations and the user's own state of a conversation.

use serde_json::{Value, json};
use tertulia_client::{
    ConversationChange, ConversationId, ConversationSettings, ConversationSummary, KeptChange, Message, MessageId,
    ProfileChange, SendMessage, Seq, SettingsChange, UserId,
};

use super::effect_runner::{Done, EffectWorker, Failure, LIST_MAX, READ_MAX};
use crate::{
    app::{ConversationCommand, RequestResult, short},
    view::without_text,
};

const HOUR_MS: i64 = 3_600_000;
const INVITATION_HOURS: u32 = 7 * 24;
/// 1 January 3000.
const FOR_EVER_MS: i64 = 32_503_680_000_000;

impl EffectWorker {
    pub(super) fn run_conversation_command(
        &self,
        id: ConversationId,
        message: Option<MessageId>,
        action: ConversationCommand,
    ) -> Done {
        let client = &self.client;
        let summary = client.conversation(id)?.ok_or_else(|| Failure("send a message here first".into()))?;
        let message = message.map(|id| client.message(id)).transpose()?.flatten();
        let message = message.ok_or_else(|| Failure("there is no message here".into()));
        let text = |text| SendMessage { content: Some(text), ..SendMessage::default() };
        let no_change = ConversationChange::default();
        match action {
            ConversationCommand::Thread(None) => return self.thread(&message?),
            ConversationCommand::Thread(Some(words)) => {
                let Message { thread, event_id, .. } = message?;
                client.send_message(id, SendMessage { thread: thread.or(event_id), ..text(words) })?;
            }
            ConversationCommand::Report(words) => return self.report(id, message, &words),
            ConversationCommand::Threads => return self.threads(id),
            ConversationCommand::Forward(name) => return self.forward(message?.id, &name),
            ConversationCommand::Pin => {
                let event = message?.event_id;
                let is_pinned = summary.settings.pinned.iter().any(|pin| Some(pin.message_id) == event);
                let (pin, unpin) = if is_pinned { (None, event) } else { (event, None) };
                client.update_conversation(id, ConversationChange { pin, unpin, ..no_change })?;
            }
            ConversationCommand::All(words) => {
                client.send_message(id, SendMessage { mentions_all: true, ..text(words) })?;
            }
            ConversationCommand::Later(None) => return self.scheduled(id),
            ConversationCommand::Later(Some(words)) => return self.schedule(id, &words),
            ConversationCommand::Cancel(name) => return self.cancel(id, &name),
            ConversationCommand::Info => return self.info(&summary),
            ConversationCommand::Option(words) => client.update_conversation(id, option(&words)?.into())?,
            ConversationCommand::Invite(hours) => return self.invite(id, hours),
            ConversationCommand::Void(it) => {
                client.update_conversation(id, ConversationChange { withdraw: Some(it), ..no_change })?
            }
            ConversationCommand::Online => {
                let lines: Vec<String> = client.online_members(id)?.into_iter().map(|it| self.name(it)).collect();
                return Ok(Some(RequestResult::Text { title: format!("{} online", lines.len()), lines }));
            }
            ConversationCommand::SendAgain => drop(client.send_again(message?.id)?),
            ConversationCommand::WhoReacted => return self.who_reacted(message?.id),
            ConversationCommand::Clear(what) if what == "history" => client.clear_history(id)?,
            ConversationCommand::Clear(_) => return Err(Failure("this cannot be undone: type /clear history".into())),
            ConversationCommand::Keep(how) => client.keep(id, toggled(&summary, &how, client.server_time_ms()?)?)?,
        }
        Ok(None)
    }

    pub(super) fn join(&self, link: &str) -> Done {
        let (group, code) = link.split_once('/').map_or((link, None), |(group, code)| (group, Some(code.to_owned())));
        let conversation = group.parse().map_err(|_| format!("{group} is not the id of a group"))?;
        self.client.join_group(conversation, code)?;
        Ok(Some(RequestResult::Open { conversation, peer: None, name: String::new() }))
    }

    pub(super) fn privacy(&self, who: &str) -> Done {
        let who_adds_me =
            serde_json::from_value(json!(who)).map_err(|_| "expected everybody, contacts or nobody".to_owned())?;
        self.client.set_profile(ProfileChange { who_adds_me, ..ProfileChange::default() })?;
        Ok(Some(RequestResult::Done(format!("{who} may add you to groups"))))
    }

    fn thread(&self, message: &Message) -> Done {
        let first = match message.thread {
            None => Some(message.clone()),
            first => self
                .client
                .messages(message.conversation, message.seq, READ_MAX)?
                .into_iter()
                .find(|it| it.event_id == first),
        };
        let id = first.as_ref().unwrap_or(message).id;
        let replies = self.client.replies(id, None, READ_MAX)?;
        if first.is_none() && replies.is_empty() {
            return Err(Failure("the thread starts too far back: select its first message".into()));
        }
        self.client.see_thread(id)?;
        let lines = first.iter().chain(&replies).map(|it| self.line(it)).collect();
        Ok(Some(RequestResult::Text { title: "thread".into(), lines }))
    }

    fn threads(&self, id: ConversationId) -> Done {
        let mut lines = Vec::new();
        for thread in self.client.threads(id)? {
            lines.push(format!("{} unread · {}", thread.unread, self.line_at(id, thread.message.seq)?));
        }
        Ok(Some(if lines.is_empty() {
            RequestResult::Done("you have no threads here".into())
        } else {
            RequestResult::Text { title: "your threads".into(), lines }
        }))
    }

    fn who_reacted(&self, message: MessageId) -> Done {
        let page = self.client.reactions(message, None, None)?;
        if page.users.is_empty() {
            return Ok(Some(RequestResult::Done("nobody has reacted".into())));
        }
        let users = page.users.iter().map(|it| format!("{}: {}", self.name(it.user_id), it.emojis.join(" ")));
        let lines = users.chain(page.has_more.then(|| "… and more".into())).collect();
        Ok(Some(RequestResult::Text { title: "reactions".into(), lines }))
    }

    fn name(&self, user: UserId) -> String {
        self.people.name(user).unwrap_or_else(|| short(user))
    }

    fn forward(&self, message: MessageId, name: &str) -> Done {
        let mut named = self.client.conversations(None, LIST_MAX)?;
        named.retain(|it| {
            it.is_member && it.title.as_ref().is_some_and(|title| title.to_lowercase() == name.to_lowercase())
        });
        let to = match &named[..] {
            [] => self.client.direct(self.people.user(name)?),
            [only] => only.id,
            _ => return Err(Failure(format!("several conversations are called {name}"))),
        };
        self.client.forward(message, to)?;
        Ok(Some(RequestResult::Done(format!("forwarded to {name}"))))
    }

    fn invite(&self, id: ConversationId, hours: Option<String>) -> Done {
        let hours = hours
            .map_or(Ok(INVITATION_HOURS), |hours| hours.parse())
            .map_err(|_| "expected a number of hours".to_owned())?;
        let code = self.client.invite(id, self.client.server_time_ms()? + i64::from(hours) * HOUR_MS)?;
        Ok(Some(RequestResult::Text {
            title: format!("invitation for {hours} h"),
            lines: vec![format!("/join {id}/{code}")],
        }))
    }

    fn info(&self, ConversationSummary { id, settings, .. }: &ConversationSummary) -> Done {
        let mut lines = vec![format!("id: {id}")];
        lines.extend((!settings.r#type.is_empty()).then(|| format!("type: {}", settings.r#type)));
        let options = options(settings).filter(|(name, _)| !id.is_direct() || name == "custom");
        lines.extend(options.map(|(name, value)| format!("{name}: {}", value.as_str().unwrap_or(&value.to_string()))));
        for pin in &settings.pinned {
            lines.push(format!("pinned · {}", self.line_at(*id, pin.message_seq)?));
        }
        let now_ms = self.client.server_time_ms()?;
        let invitations = settings.invitations.iter().filter(|it| it.expires_at_ms > now_ms);
        lines.extend(
            invitations.map(|it| format!("invitation {}: {} h left", it.id, (it.expires_at_ms - now_ms) / HOUR_MS)),
        );
        Ok(Some(RequestResult::Text { title: "this conversation".into(), lines }))
    }

    fn line_at(&self, id: ConversationId, seq: Seq) -> Result<String, Failure> {
        let found = self.client.messages(id, Some(seq.next()), 1)?.pop().filter(|message| message.seq == Some(seq));
        Ok(found.map_or_else(|| "an earlier message".to_owned(), |message| self.line(&message)))
    }

    fn line(&self, message: &Message) -> String {
        let who = self.name(message.sender);
        format!("{who}: {}", without_text(message))
    }
}

/// The settings that users can change, by their protocol names. A new setting appears here automatically.
fn options(settings: &ConversationSettings) -> impl Iterator<Item = (String, Value)> + use<> {
    let all = json!(settings).as_object().cloned().unwrap_or_default();
    all.into_iter().filter(|(name, value)| {
        serde_json::from_value::<SettingsChange>(json!({ name: value })).is_ok_and(|it| !it.needs_back_end())
    })
}

/// Parses `NAME VALUE`. The value of a text setting is taken literally, and any other as JSON.
fn option(words: &str) -> Result<SettingsChange, String> {
    let (name, text) = words.split_once(' ').map_or((words, ""), |(name, text)| (name, text.trim()));
    let known = options(&ConversationSettings::default()).find(|(known, _)| known == name);
    let (_, default) = known.ok_or_else(|| format!("unknown option {name}; see /info"))?;
    let value = serde_json::from_str(text).ok().filter(|_| !default.is_string()).unwrap_or_else(|| json!(text));
    serde_json::from_value(json!({ name: value })).map_err(|error| format!("{name}: {error}"))
}

fn toggled(
    ConversationSummary { kept, last_seq, .. }: &ConversationSummary,
    how: &str,
    now_ms: i64,
) -> Result<KeptChange, String> {
    let mut change = KeptChange::default();
    match how {
        "pinned" => change.pinned = Some(!kept.pinned),
        "archived" => change.archived = Some(!kept.archived),
        "unread" => change.marked_unread = Some(!kept.marked_unread),
        "hidden" => change.hidden_seq = Some(if kept.is_hidden_at(*last_seq) { Seq::ZERO } else { *last_seq }),
        "muted" if kept.muted_until_ms > now_ms => change.muted_until_ms = Some(0),
        "muted" => change.muted_until_ms = Some(FOR_EVER_MS),
        _ => return Err("expected pinned, archived, hidden, unread or muted".into()),
    }
    Ok(change)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_option_value_is_parsed_by_the_options_type() {
        assert_eq!(option("description true").unwrap().description.as_deref(), Some("true"));
        assert_eq!(option("description").unwrap().description.as_deref(), Some(""));
        assert_eq!(option("open  true").unwrap().open, Some(true));
        assert!(option("who_writes boss").unwrap_err().contains("admin"));
        assert!(option("pinned []").unwrap_err().contains("/info"));
    }
}
