//! Handles notifications from the client, and the results of requests.

use tertulia_client::{ClientEvent, Connection, Seq, UserId};

use super::{App, Backup, Effect, Focus, Names, Overlay, Page, RequestResult, Scroll};

impl App {
    pub(super) fn on_client_event(&mut self, event: ClientEvent, effects: &mut Vec<Effect>) {
        match event {
            ClientEvent::List => {
                effects.push(Effect::ReadList);
                // A sender's name may have changed too.
                self.read_thread(effects);
            }
            ClientEvent::Conversation(conversation) => {
                effects.push(Effect::ReadList);
                if let Some(thread) = self.thread.as_mut().filter(|thread| thread.id == conversation) {
                    thread.changed_turn = self.turn;
                    effects.push(thread.read());
                }
            }
            ClientEvent::Connection(connection) => self.connected(connection),
            ClientEvent::Typing { conversation, user, is_typing, expires_ms } => {
                let until = self.now_ms.saturating_add(i64::try_from(expires_ms).unwrap_or(i64::MAX));
                self.people.types(conversation, user, is_typing.then_some(until), self.turn);
            }
            ClientEvent::Presence(presence) => self.people.is(presence),
            ClientEvent::OwnProfile(profile) => {
                self.people.learn(profile.name.map(|name| (profile.user_id, name)));
            }
            ClientEvent::Block(block) => {
                let name = self.people.name(block.user_id);
                self.show_notice(if block.blocked {
                    format!("{name} is blocked")
                } else {
                    format!("{name} is not blocked")
                });
            }
            ClientEvent::LeftOut { users, .. } => {
                let names: Vec<String> = users.into_iter().map(|user| self.people.name(user)).collect();
                self.show_error(format!("not added: {}; /invite makes an invitation", names.join(", ")));
            }
            ClientEvent::StorageFailed { reason } => {
                self.show_error(format!("cannot save to disk: {reason}"));
            }
            ClientEvent::Missed => {
                effects.push(Effect::ReadList);
                self.read_thread(effects);
                self.keys_changed(self.me, effects);
            }
            ClientEvent::Devices(user) => {
                let name = self.people.name(user);
                self.show_notice(format!("{name}: a device was added or removed"));
                self.keys_changed(user, effects);
            }
            ClientEvent::Unverified(user) => {
                let name = self.people.name(user);
                self.show_error(format!("{name} is not verified any more: the safety number has changed"));
                self.keys_changed(user, effects);
            }
            ClientEvent::DeviceRemoved => {
                self.show_error("this device was removed: it cannot read new encrypted messages")
            }
            ClientEvent::BackupReplaced => {
                self.show_error("your key backup was replaced: /restore with the new key, or if it was not you, change your password");
            }
            ClientEvent::BackupFull => {
                self.show_error("your key backup is full: new keys are stored only on this device");
            }
            ClientEvent::Flushed { .. } => {}
        }
    }

    fn connected(&mut self, connection: Connection) {
        if (self.connection == Connection::Online) != (connection == Connection::Online) {
            self.connection_since_ms = self.now_ms;
        }
        self.connection = connection;
        if connection == Connection::Online {
            self.no_token = None;
        } else {
            self.people.forget_presence();
        }
    }

    fn read_thread(&self, effects: &mut Vec<Effect>) {
        effects.extend(self.thread.as_ref().map(|thread| thread.read()));
    }

    pub(super) fn answered(&mut self, answer: RequestResult, effects: &mut Vec<Effect>) {
        match answer {
            RequestResult::List { items, waiting, names } => {
                self.people.learn(names);
                self.waiting = waiting;
                let peers: Vec<UserId> = items.iter().filter_map(|item| item.peer).collect();
                for item in &items {
                    self.people.learn(item.peer.zip(item.title.clone()));
                    // Drop the draft in memory if the database has a newer one.
                    if self.conversations.find(item.id).is_some_and(|known| known.kept.draft != item.kept.draft) {
                        self.drafts.remove(&item.id);
                    }
                }
                self.conversations.take(items);
                self.watch(peers, effects);
            }
            RequestResult::Page(page) => self.take_page(*page, effects),
            RequestResult::Found { words, hits, names } => {
                self.people.learn(names);
                if let Some(Overlay::Search(search)) = &mut self.overlay {
                    search.take(words, hits);
                }
            }
            RequestResult::Open { conversation, peer, name } => {
                if let Some(peer) = peer {
                    self.people.call(peer, name);
                }
                self.open(conversation, peer, None, effects);
            }
            RequestResult::Members { conversation, members, names } => {
                self.learn(names);
                if let Some(thread) = self.thread.as_mut().filter(|thread| thread.id == conversation) {
                    thread.members = Some(members.len());
                }
                let mut lines: Vec<String> = members
                    .iter()
                    .map(|member| match member.role {
                        tertulia_client::RoleName::Member => self.people.name(member.user),
                        role => format!("{}, {}", self.people.name(member.user), role_name(role)),
                    })
                    .collect();
                lines.sort();
                let title = format!("{} members", members.len());
                self.overlay = Some(Overlay::Text { title, lines, scroll: 0 });
            }
            RequestResult::Blocked { users, names } => {
                self.learn(names);
                let mut lines: Vec<String> = users.iter().map(|user| self.people.name(*user)).collect();
                lines.sort();
                if lines.is_empty() {
                    self.show_notice("you have blocked nobody");
                } else {
                    self.overlay = Some(Overlay::Text { title: "blocked by you".into(), lines, scroll: 0 });
                }
            }
            RequestResult::Text { title, lines } => self.overlay = Some(Overlay::Text { title, lines, scroll: 0 }),
            RequestResult::Done(words) => self.show_notice(words),
            RequestResult::Failed { reason, text } => {
                self.show_error(reason);
                self.overlay.take_if(|overlay| *overlay == Overlay::Backup(Backup::Creating));
                if let Some((text, thread)) = text.zip(self.thread.as_mut())
                    && thread.composer.is_empty()
                {
                    thread.composer.insert(&text);
                }
            }
            about_keys => self.answered_about_keys(about_keys, effects),
        }
    }

    fn learn(&mut self, names: Names) {
        self.people.learn(names);
    }

    fn take_page(&mut self, mut page: Page, effects: &mut Vec<Effect>) {
        self.people.learn(std::mem::take(&mut page.names));
        let Some(thread) = self.thread.as_mut().filter(|thread| thread.id == page.conversation) else { return };
        if thread.summary.is_some() && page.summary.is_none() {
            effects.push(Effect::Hide(page.conversation));
            (self.thread, self.focus) = (None, Focus::List);
            return self.show_notice("the conversation was deleted");
        }
        let newest = |thread: &super::Thread| thread.messages.iter().filter_map(|message| message.seq).max();
        let before = newest(thread);
        effects.extend(page.summary.as_ref().and_then(|summary| thread.follow(&summary.kept)));
        thread.take(page);
        // A new message ends its sender's typing indicator.
        for message in thread.messages.iter().filter(|message| message.seq > before) {
            self.people.end_typing(thread.id, message.sender, thread.changed_turn);
        }
        let until = thread.until.take();
        self.read_verifications(effects);
        if let Some(seq) = until {
            self.jump_to(seq);
        }
        if self.thread.as_ref().is_some_and(|thread| thread.scroll != Scroll::Bottom) {
            self.load_at_the_top(effects);
        }
    }

    fn jump_to(&mut self, seq: Seq) {
        let Some(thread) = &mut self.thread else { return };
        let Some(id) = thread.messages.iter().find(|message| message.seq == Some(seq)).map(|message| message.id) else {
            return self.show_error("that message is not here any more");
        };
        thread.selected = Some(id);
        self.show_selected();
    }
}

const fn role_name(role: tertulia_client::RoleName) -> &'static str {
    match role {
        tertulia_client::RoleName::Member => "member",
        tertulia_client::RoleName::Admin => "admin",
        tertulia_client::RoleName::Owner => "owner",
    }
}
