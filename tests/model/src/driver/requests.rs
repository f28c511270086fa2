//! The request of each step.

use serde_json::{Value, json};
use tertulia_wire::client::Invitation;

use super::{Driver, text, transport::Request};
use crate::{
    clock::{AN_HOUR_S, HALF_AN_HOUR_S},
    steps::{Action, Change, Chat, Extra, No, Step, TempId, Term, Time, Timer, User, Via},
};

const DAY_MS: i64 = 86_400_000;

impl Driver<'_> {
    /// `None` for a step that is no request.
    pub(super) fn request(&self, step: &Step) -> Option<Request> {
        let Request(name, fields) = self.request_of_action(step)?;
        Some(Request(name, with(fields, json!({ "seen_seq": step.seen.map(|no| &self.names.seqs[&no]) }))))
    }

    fn request_of_action(&self, step: &Step) -> Option<Request> {
        let (canary, temp_id) = (self.names.text(step.no), self.names.temp_id(step.no));
        let once = |name, fields| Request(name, with(json!({ "temp_id": temp_id }), fields));
        let users = |users: &[User]| json!({ "user_ids": users.iter().map(|it| self.id(*it)).collect::<Vec<_>>() });
        let chat_id = |chat: Option<Chat>| chat.map(|it| self.names.chat(it));
        let mark = |no| self.in_chat(self.model.messages[&no].chat, json!({ "seq": self.names.seqs[&no] }));
        let resolve = |no, if_held, if_reported| {
            let outcome: &str = if self.model.reports[&no].held.is_some() { if_held } else { if_reported };
            Request("resolve", json!({ "report_id": self.names.reports[&no], "outcome": outcome }))
        };
        let time = |time| self.time(time);
        let is_backend = step.via == Via::Backend;
        let own_or = |own, for_user, fields| {
            if is_backend { Request(for_user, self.of_user(step.by, fields)) } else { Request(own, fields) }
        };
        let other = |user| json!({ (if is_backend { "other_id" } else { "user_id" }): self.id(user) });
        let create =
            |members: &[User]| self.in_chat(Chat::Group(step.no), with(users(members), json!({ "name": canary })));
        Some(match step.action {
            Action::Send(chat, ref extras) => {
                let message = self.message(step, chat, extras);
                Request(if message["to"].is_null() { "dm:send" } else { "dm:send to" }, message)
            }
            Action::Edit(no, ref extras) => Request("dm:edit", self.at_message(no, self.content(step, extras))),
            Action::SetAppData(no) => {
                once("set app data", self.at_message(no, json!({ "app_data": { "text": canary } })))
            }
            Action::Delete(no) => once("dm:delete", self.at_message(no, json!({}))),
            Action::React(no) => once("dm:react", self.at_message(no, json!({ "emoji": canary }))),
            Action::Unreact(no, reaction) => {
                once("dm:react", self.at_message(no, json!({ "emoji": self.names.text(reaction), "change": "remove" })))
            }
            Action::Retry(no) => self.sent[&no].clone(),
            Action::Read(no) => own_or("dm:read", "read for", mark(no)),
            Action::Delivered(no) => own_or("dm:delivered", "delivered for", mark(no)),
            Action::Typing(chat) => Request("dm:typing", self.in_chat(chat, json!({ "typing": true }))),
            Action::Signal(chat, only) => {
                let user_ids = only.map(|user| [self.id(user)]);
                let signal = json!({ "name": "test", "data": { "text": canary }, "user_ids": user_ids });
                Request("signal:send", self.in_chat(chat, signal))
            }
            Action::Stream(chat) => self.delta(step, chat),
            Action::StopAnswer(no) => {
                let question = json!({ "question_id": self.names.ids[&no] });
                Request("answer:stop", self.in_chat(self.model.messages[&no].chat, question))
            }
            Action::Approve(no) => {
                once("answer:decide", self.at_message(no, json!({ "approval_id": "a", "approved": true })))
            }
            Action::RetryAnswer(no) => once("answer:retry", self.at_message(no, json!({}))),
            Action::Clear(no) => {
                let change = json!({ "change": { "cleared_seq": self.names.seqs[&no] } });
                own_or("conversation:keep", "keep for", self.in_chat(self.model.messages[&no].chat, change))
            }
            Action::Draft(chat) => {
                Request("conversation:keep", self.in_chat(chat, json!({ "change": { "draft": canary } })))
            }
            Action::Mute(chat, Some(until)) => Request("mute", self.in_chat(chat, json!({ "until": time(until) }))),
            Action::Mute(chat, None) => Request("unmute", self.in_chat(chat, json!({}))),

            Action::Schedule(chat, ref extras, at) => {
                Request("schedule:set", json!({ "send_at_ms": time(at), "message": self.message(step, chat, extras) }))
            }
            Action::Cancel(no) => {
                let chat = self.model.scheduled[&no].writing.chat;
                Request("schedule:cancel", self.in_chat(chat, json!({ "temp_id": self.names.temp_id(no) })))
            }

            Action::Create(ref members) => once("conversation:create", self.with_team(step, members, create(members))),
            Action::CreateWith(ref members, change) => {
                let group = with(create(members), self.change(step.no, Chat::Group(step.no), change));
                once("conversation:create", self.with_team(step, members, group))
            }
            Action::OpenDirect(chat, change) => {
                let [one, second] = chat.pair()?;
                let settings = change.map(|it| self.change(step.no, chat, it)).unwrap_or_default();
                Request(
                    "open direct",
                    with(self.of_user(one, json!({ "other_id": self.id(second), "key": chat.key() })), settings),
                )
            }
            Action::DeleteChat(chat) => Request("delete conversation", self.in_chat(chat, json!({}))),
            Action::Rename(chat) => once("conversation:rename", self.in_chat(chat, json!({ "name": canary }))),
            Action::AddGuest(chat, user) => once("conversation:add", self.in_chat(chat, users(&[user]))),
            Action::Add(chat, ref members) => once("conversation:add", self.in_chat(chat, users(members))),
            Action::Remove(chat, ref members) => match members[..] {
                [user] if step.via != Via::Socket => {
                    once("remove member", self.in_chat(chat, self.of_user(user, json!({}))))
                }
                _ => once("conversation:remove", self.in_chat(chat, users(members))),
            },
            Action::Ban(chat, ref members) => once("conversation:ban", self.in_chat(chat, users(members))),
            Action::LockBan(chat, ref members) => once("lock ban", self.in_chat(chat, users(members))),
            Action::Unban(chat, user) if step.via == Via::Socket => {
                once("conversation:unban", self.in_chat(chat, users(&[user])))
            }
            Action::Unban(chat, user) => once("conversation:unban", self.in_chat(chat, self.of_user(user, json!({})))),
            Action::SetRole(chat, user, role) => {
                once("conversation:role", self.in_chat(chat, self.of_user(user, json!({ "role": role }))))
            }
            Action::Join(chat, invitation) => {
                once("conversation:join", self.in_chat(chat, json!({ "code": invitation.map(|no| self.code(no)) })))
            }
            Action::Leave(chat) => once("conversation:leave", self.in_chat(chat, json!({}))),
            Action::Update(chat, change) => {
                once("conversation:update", self.in_chat(chat, json!({ "change": self.change(step.no, chat, change) })))
            }

            Action::Grant(chat, user, term) => {
                let expires_at_ms = match term {
                    Term::Over => time(Time::Yesterday),
                    Term::HalfAnHour => self.stage.cluster.now_ms() + HALF_AN_HOUR_S * 1000,
                    Term::Day => time(Time::Tomorrow),
                };
                Request("grant", self.in_chat(chat, self.of_user(user, json!({ "expires_at_ms": expires_at_ms }))))
            }
            Action::Revoke(chat, user) => Request("revoke", self.in_chat(chat, self.of_user(user, json!({})))),
            Action::Follow(chat) => Request("room:follow", self.in_chat(chat, json!({}))),
            Action::Unfollow(chat) => Request("room:unfollow", self.in_chat(chat, json!({}))),
            Action::AddFollowers(chat, ref followers) => Request("add followers", self.in_chat(chat, users(followers))),
            Action::RemoveFollower(chat, user) => {
                Request("remove follower", self.in_chat(chat, self.of_user(user, json!({}))))
            }

            Action::SignIn(_) => Request("ping", json!({})),
            Action::SetProfile(who) => {
                let avatar = format!("https://example.org/{canary}");
                Request(
                    "profile:set",
                    json!({ "name": canary, "avatar_url": avatar, "custom": { "text": canary }, "who_adds_me": who }),
                )
            }
            Action::TakeListedName(list) => {
                Request("profile:set", json!({ "name": format!("{canary} {}", text(&json!(list))) }))
            }
            Action::SetUserData(user) => {
                Request("change user", self.of_user(user, json!({ "app_data": { "text": canary } })))
            }
            Action::RegisterDevice => Request(
                "register device",
                json!({ "token": canary, "platform": "android", "app_version": "1", "provider": "webhook" }),
            ),
            Action::Watch(user) => Request("presence:subscribe", users(&[user])),
            Action::Unwatch(user) => Request("presence:unsubscribe", users(&[user])),
            Action::Block(user) => own_or("block", "block for", other(user)),
            Action::Unblock(user) => own_or("unblock", "unblock for", other(user)),

            Action::Report(no) => {
                once("report:create", self.at_message(no, json!({ "reason": "spam", "comment": canary })))
            }
            Action::Accept(no) => resolve(no, "released", "actioned"),
            Action::Reject(no) => resolve(no, "discarded", "dismissed"),
            Action::Sanction(user, kind, chat, until) => {
                let terms = json!({ "kind": kind, "reason": canary, "conversation_id": chat_id(chat), "until_ms": until.map(time) });
                once("sanction", self.of_user(user, terms))
            }
            Action::Lift(user, no) => {
                Request("lift", self.of_user(user, json!({ "sanction_id": self.names.ids[&no] })))
            }
            Action::RemoveMessages(user, chat, since) => once(
                "start removal",
                self.of_user(user, json!({ "conversation_id": chat_id(chat), "since_ms": since.map(time) })),
            ),
            Action::Disable(user) => Request("change user", self.of_user(user, json!({ "disabled": true }))),
            Action::Enable(user) => Request("change user", self.of_user(user, json!({ "disabled": false }))),
            Action::Export(user) => Request("start export", self.of_user(user, json!({}))),
            Action::Erase(user) => Request("start erasure", self.of_user(user, json!({}))),
            Action::Merge(from, into) => Request("start merge", self.of_user(from, json!({ "into": self.id(into) }))),
            Action::Admit(team, admits) => {
                Request("change team", json!({ "team": self.names.team(team), "admits_new_users": admits }))
            }

            Action::Repeat(_) | Action::Due(_) | Action::Wait | Action::Hide(_) | Action::Check => return None,
        })
    }

    /// A direct conversation that exists is named in both ways by turns.
    fn message(&self, step: &Step, chat: Chat, extras: &[Extra]) -> Value {
        let content = self.content(step, extras);
        match chat.peer_of(step.by).filter(|_| step.no.is_multiple_of(2) || !self.model.exists(chat)) {
            Some(peer) => with(content, json!({ "to": self.id(peer) })),
            None => self.in_chat(chat, content),
        }
    }

    fn content(&self, &Step { no, by, .. }: &Step, extras: &[Extra]) -> Value {
        let (names, canary) = (&self.names, self.names.text(no));
        let fields = |extra: &Extra| match *extra {
            Extra::File => json!({ "attachments": [names.attachments[&no]] }),
            Extra::Forward(original) => {
                let (seq, original) = (names.seqs.get(&original), &self.model.messages[&original]);
                let as_received = |file: No| {
                    let mut file = names.attachments[&file].clone();
                    if let Some(seq) = seq {
                        let upload = file["receipt"].as_str().unwrap_or_default();
                        file["receipt"] = format!("{upload}.{}.{seq}", names.chat(original.chat)).into();
                    }
                    [file]
                };
                let from = json!({ "sender_id": self.id(by), "created_at_ms": self.time(Time::Yesterday) });
                json!({ "forwarded_from": from, "attachments": original.body.file.map(as_received) })
            }
            Extra::Thread(first) => json!({ "thread": names.ids[&first] }),
            Extra::Quote(quoted) => json!({ "reply_to": names.ids[&quoted] }),
            Extra::Mention(user) => json!({ "mentions": [self.id(user)] }),
            Extra::Custom => json!({ "custom": { "text": canary } }),
            Extra::AppData => json!({ "app_data": { "text": canary } }),
            Extra::Locked => json!({ "locked": true }),
            Extra::Link => json!({ "link": { "url": "https://example.org", "title": canary } }),
            Extra::Encrypted => {
                json!({ "ciphertext": canary, "nonce": "n", "tag": "t", "key_version": "1", "algorithm": "a" })
            }
            Extra::Silent => json!({ "silent": true }),
            Extra::IfLastMessageNo(number) => json!({ "if_last_message_no": number }),
            Extra::Streamed => json!({}),
            Extra::Answer(question, approver) => {
                let (question, end) = (text(&names.ids[&question]), self.time(Time::Tomorrow));
                let approvals =
                    approver.map(|it| json!([{ "id": "a", "approvers": [self.id(it)], "expires_at_ms": end }]));
                let status = if approver.is_some() { "waiting" } else { "done" };
                let answer =
                    with(json!({ "index": no, "asked_at_ms": 0, "status": status }), json!({ "approvals": approvals }));
                let temp_id = format!("answer:{question}:{no}");
                json!({ "temp_id": temp_id, "reply_to": question, "markdown": true, "parts": canary, "answer": answer })
            }
            Extra::Word(list) => json!({ "content": format!("{canary} {}", text(&json!(list))) }),
            Extra::TempId(TempId::Of(event)) => json!({ "temp_id": names.temp_id(event) }),
            Extra::TempId(TempId::Like(job, event)) => {
                json!({ "temp_id": format!("{}:{}", text(&json!(job)), text(&names.ids[&event])) })
            }
        };
        let mut content =
            extras.iter().map(fields).fold(json!({ "temp_id": names.temp_id(no), "content": canary }), with);
        if extras.contains(&Extra::Encrypted) {
            content["content"].take();
        }
        content
    }

    fn change(&self, no: No, chat: Chat, change: Change) -> Value {
        let set = |settings: Value| json!({ "settings": settings });
        match change {
            Change::Description => set(json!({ "description": self.names.text(no) })),
            Change::Custom => set(json!({ "custom": { "text": self.names.text(no) } })),
            Change::Open(is_open) => set(json!({ "open": is_open })),
            Change::WhoWrites(role) => set(json!({ "who_writes": role })),
            Change::WhoAdds(role) => set(json!({ "who_adds": role })),
            Change::WhoChanges(role) => set(json!({ "who_changes": role })),
            Change::Timer(Some(Timer::HalfAnHour)) => {
                set(json!({ "disappear_after_s": HALF_AN_HOUR_S, "disappear_from": Timer::Sending }))
            }
            Change::Timer(Some(start)) => set(json!({ "disappear_after_s": 1, "disappear_from": start })),
            Change::Timer(None) => set(json!({ "disappear_after_s": 0, "disappear_from": Timer::Sending })),
            Change::KeepMessages(count) => set(json!({ "retention_messages": count })),
            Change::Type => set(json!({ "type": self.names.text(no) })),
            Change::Closed(true) => set(json!({ "closed": true, "closed_reason": self.names.text(no) })),
            Change::Closed(false) => set(json!({ "closed": false, "closed_reason": "" })),
            Change::SlowMode(is_slow) => set(json!({ "slow_mode_s": if is_slow { HALF_AN_HOUR_S } else { 0 } })),
            Change::SharesHistory(shares) => set(json!({ "history": if shares { "all" } else { "joined" } })),
            Change::Room(room) => set(with(json!(room), json!({ "history": "all" }))),
            Change::Audience(audience) => set(json!({ "audience": audience })),
            Change::AppOwned => set(json!({ "app_owned": true })),
            Change::HiddenUntilMessage => set(json!({ "hidden_until_message": true })),
            Change::Pin(message) => json!({ "pin": self.names.ids[&message] }),
            Change::Unpin(message) => json!({ "unpin": self.names.ids[&message] }),
            Change::Invite(until) => json!({ "invite": { "code": self.code(no), "expires_at_ms": self.time(until) } }),
            Change::Withdraw(invitation) => {
                json!({ "withdraw": Invitation::id_of(self.names.chat(chat), &self.code(invitation)) })
            }
        }
    }

    fn time(&self, time: Time) -> i64 {
        let now_ms = self.stage.cluster.now_ms();
        match time {
            Time::Yesterday => now_ms - DAY_MS,
            Time::Soon => now_ms + AN_HOUR_S * 1000,
            Time::Tomorrow => now_ms + DAY_MS,
            Time::InSeconds => (now_ms + DAY_MS) / 1000,
        }
    }

    /// Its canary is allowed nowhere, because codes are not stored.
    fn code(&self, invitation: No) -> String {
        format!("{}-code", self.names.text(invitation))
    }

    pub(super) fn id(&self, user: User) -> &str {
        self.names.user(&self.model, user)
    }

    /// The back end names the team of a new group, unless it forgets.
    fn with_team(&self, step: &Step, members: &[User], mut group: Value) -> Value {
        if self.model.has_teams() && step.via == crate::steps::Via::Backend && !crate::steps::forgets_team(step.no) {
            match [step.by].iter().chain(members).find_map(|user| self.model.team(*user)) {
                Some(team) => group["settings"]["team"] = self.names.team(team).into(),
                None => group["settings"]["teamless"] = true.into(),
            }
        }
        group
    }

    pub(super) fn of_user(&self, user: User, fields: Value) -> Value {
        with(json!({ "user_id": self.id(user) }), fields)
    }

    pub(super) fn in_chat(&self, chat: Chat, fields: Value) -> Value {
        with(json!({ "conversation_id": self.names.chat(chat) }), fields)
    }

    pub(super) fn at_message(&self, no: No, fields: Value) -> Value {
        with(self.in_chat(self.model.messages[&no].chat, json!({ "message_id": self.names.ids[&no] })), fields)
    }
}

/// Adds the fields that are not `null`.
fn with(mut object: Value, fields: Value) -> Value {
    if let (Some(object), Value::Object(fields)) = (object.as_object_mut(), fields) {
        object.extend(fields.into_iter().filter(|(_, value)| !value.is_null()));
    }
    object
}
