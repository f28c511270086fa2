//! A ban is meant for a person, who after a merge has several ids. The group's owner knows only ids, so the router looks them up.

use tertulia_cluster_client::Key;
use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::cluster::{Action, Append, Appended, BANS, FORMER_IDS_MAX, MembersRead, Reader, Refusal, call};

use super::{Failure, steps::Steps};

pub(super) const fn concerns_bans(append: &Append) -> bool {
    matches!(append.action, Action::Add { .. } | Action::Ban { .. } | Action::Unban { .. })
}

/// A user's present id, and those that were merged into it.
struct Person {
    id: UserId,
    former_ids: Vec<UserId>,
}

impl Steps<'_> {
    /// A ban is stored under the present id. Lifting one lifts those of the former ids too.
    pub(super) async fn change_bans(&self, append: &Append) -> Result<Appended, Failure> {
        let mut append = append.clone();
        let people = self.people(append.action.users()).await?;
        if let Action::Ban { users } = &mut append.action {
            *users = people.iter().map(|it| it.id).collect();
        } else {
            let others = people.into_iter().filter(|it| !it.former_ids.is_empty());
            let ids: Vec<UserId> = others.flat_map(|it| it.former_ids.into_iter().chain([it.id])).collect();
            append.terms.change(|terms| terms.former_ids = ids);
        }
        self.ask(Key::Conversation(append.conversation), append).await
    }

    /// Those of the users to add who are banned under a former id.
    pub(super) async fn banned_heirs(&self, append: &Append) -> Result<Vec<UserId>, Failure> {
        let (group, Action::Add { users }) = (append.conversation, &append.action) else { return Ok(Vec::new()) };
        if self.routes.level() < BANS || self.first_ban(group, None).await?.is_none() {
            return Ok(Vec::new());
        }
        let mut banned = Vec::new();
        for Person { id, former_ids } in self.people(users).await? {
            for former in former_ids {
                let before = former.to_u128().checked_sub(1).map(UserId::from_u128);
                banned.extend((self.first_ban(group, before).await? == Some(former)).then_some(id));
            }
        }
        Ok(banned)
    }

    async fn first_ban(&self, conversation: ConversationId, after: Option<UserId>) -> Result<Option<UserId>, Failure> {
        let read = MembersRead { conversation, reader: Reader::App, after, limit: 1 };
        match self.ask(Key::Conversation(conversation), call::list::Bans { read }).await {
            Ok(page) => Ok(page.bans.first().map(|it| it.user_id)),
            // Ignore the refusal here: the command that follows gets the right one for its sender.
            Err(Failure::Refused(Refusal::NotFound | Refusal::NotAllowed(_))) => Ok(None),
            Err(failure) => Err(failure),
        }
    }

    /// Looks up each user's present and former ids, in the order of `users`.
    async fn people(&self, users: &[UserId]) -> Result<Vec<Person>, Failure> {
        let mut people: Vec<Person> = users.iter().map(|&id| Person { id, former_ids: Vec::new() }).collect();
        let mut unread = users.to_vec();
        // Follow chains of merges: the target of a merge may itself have been merged.
        for _ in 0..=FORMER_IDS_MAX {
            for profile in self.profiles(&std::mem::take(&mut unread)).await? {
                let fields = profile.fields.value();
                for person in people.iter_mut().filter(|it| it.id == profile.user) {
                    *person =
                        Person { id: fields.merged_into.unwrap_or(person.id), former_ids: fields.former_ids.clone() };
                }
                unread.extend(fields.merged_into);
            }
            if unread.is_empty() {
                break;
            }
        }
        Ok(people)
    }
}
