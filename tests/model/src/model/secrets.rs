//! Where each canary may be. One that is allowed nowhere was refused, deleted, erased, or has expired.

use std::collections::BTreeSet;

use super::{Fate, Message, Model, views::passes_shadow};
use crate::{
    canary::Canary,
    facts::Body,
    scan::Place,
    steps::{Chat, PEOPLE, User},
};

impl Body {
    pub(super) fn canaries(&self) -> impl Iterator<Item = Canary> + use<> {
        self.file.map(Canary::File).into_iter().chain(self.app_data.map(Canary::Text)).chain([Canary::Text(self.text)])
    }
}

impl Message {
    fn canaries(&self, reader: User) -> impl Iterator<Item = Canary> {
        let edits = self.edits.iter().filter(move |it| passes_shadow(reader, it.by, it.is_shadowed));
        let reactions = self.reactions.iter().filter(move |(_, it)| passes_shadow(reader, it.by, it.is_shadowed));
        let bodies = edits.map(|it| &it.body).chain([&self.body]);
        bodies.flat_map(Body::canaries).chain(reactions.map(|(no, _)| Canary::Text(*no)))
    }
}

impl Model {
    /// What the cluster may have stored for this reader.
    pub fn readable(&self, reader: User) -> BTreeSet<Canary> {
        let mut all = self.notifiable(reader);
        let watched = self.messages.values().filter(|it| it.is_live() && self.may_watch(it.chat, reader));
        all.extend(
            watched
                .filter(|it| passes_shadow(reader, it.actor.user, it.is_shadowed))
                .flat_map(|it| it.canaries(reader)),
        );
        all
    }

    /// The same without the rooms that the reader only watches.
    pub fn notifiable(&self, reader: User) -> BTreeSet<Canary> {
        let mut all = self.outside_messages();
        for message in self.messages.values().filter(|it| it.is_live()) {
            if self.may_read(reader, message) && (reader == User::App || self.has_row(message.chat, reader)) {
                all.extend(message.canaries(reader));
            }
            // Reactions, and taking them back, are events for all members.
            let reactions = message.reactions.iter().filter(|(_, it)| {
                passes_shadow(reader, it.by, it.is_shadowed) && self.member(message.chat, reader).is_some()
            });
            all.extend(reactions.map(|(no, _)| Canary::Text(*no)));
        }
        all.extend(self.live_for(reader).map(Canary::Text));
        let scheduled = self.scheduled.values().filter(|it| it.writing.actor.user == reader);
        all.extend(scheduled.flat_map(|it| it.writing.body.canaries()));
        all
    }

    fn outside_messages(&self) -> BTreeSet<Canary> {
        let ids = PEOPLE.into_iter().filter(|user| !self.accounts[user].is_erased).map(Canary::Id);
        // A group's first name outlasts a first setting that has the same canary.
        let groups = self.chats.keys().filter(|chat| self.exists(**chat));
        let names = groups.filter_map(|chat| if let Chat::Group(no) = chat { Some(no) } else { None });
        self.lasting.keys().chain(names).copied().map(Canary::Text).chain(ids).collect()
    }

    /// What a user's export may have: no message of anybody else.
    pub(super) fn exportable(&self, user: User) -> BTreeSet<Canary> {
        let is_own = |author: User| author == user || self.accounts[&user].former.contains(&author);
        let mut all = self.outside_messages();
        // A router makes it, and may not have forgotten an erased id yet.
        all.extend(PEOPLE.map(Canary::Id));
        for message in self.messages.values().filter(|it| it.is_live()) {
            let bodies = message.edits.iter().map(|it| &it.body).chain([&message.body]);
            all.extend(bodies.filter(|_| is_own(message.actor.user)).flat_map(Body::canaries));
            let written = message.edits.iter().filter(|it| is_own(it.by) && it.body.answer.is_none());
            all.extend(written.flat_map(|it| it.body.canaries()));
            all.extend(message.reactions.iter().filter(|(_, it)| is_own(it.by)).map(|(no, _)| Canary::Text(*no)));
        }
        let held = self.reports.values().filter_map(|it| it.held.as_ref());
        let waiting = self.scheduled.values().map(|it| &it.writing).chain(held).filter(|it| is_own(it.actor.user));
        all.extend(waiting.flat_map(|it| it.body.canaries()));
        all.extend(self.files.iter().filter(|(_, it)| is_own(it.uploader)).map(|(no, _)| Canary::File(*no)));
        all
    }

    /// What a place may have once the cluster has caught up.
    pub fn storable(&self, place: &Place) -> BTreeSet<Canary> {
        let files = self.files.iter().filter(|(_, it)| it.fate != Fate::Gone).map(|(no, _)| Canary::File(*no));
        let mut all = self.readable(User::App);
        match place {
            Place::Files => return files.collect(),
            Place::Archives => return self.accounts.values().flat_map(|it| it.exported.clone()).collect(),
            Place::Table(name) => match name.as_str() {
                "search_message" => return self.indexable(),
                "report" => all.extend(self.evidence.iter().map(|(canary, _)| *canary)),
                "schedule" => all.extend(self.scheduled.values().flat_map(|it| it.writing.body.canaries())),
                "user_text" => all.extend(self.blocked_after_erasure.iter().copied().map(Canary::Id)),
                "expiry" => all.extend(files),
                _ => {}
            },
            Place::Redis => {}
        }
        all
    }

    /// Only what somebody who has searched could find.
    fn indexable(&self) -> BTreeSet<Canary> {
        let is_searched = |it: &Message| self.chats[&it.chat].searched_since.is_some_and(|since| since <= it.at);
        self.messages
            .values()
            .filter(|it| it.is_searchable() && is_searched(it))
            .flat_map(|it| it.body.canaries())
            .collect()
    }

    pub(super) fn search_everywhere(&mut self) -> Option<()> {
        for chat in self.chats.values_mut() {
            let searchers = PEOPLE.iter().filter(|user| self.accounts[user].can_sign_in());
            chat.searched_since = searchers.filter_map(|user| chat.since(*user)).chain(chat.searched_since).min();
        }
        Some(())
    }
}
