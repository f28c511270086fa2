//! Looks up the people whom a write names. A conversation's owner decides on bans and teams, but knows only ids.

use tertulia_cluster_client::Key;
use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::cluster::{
    Action, Append, Appended, Authority, FORMER_IDS_MAX, FollowAction, MembersRead, Person, Reader, Refusal, Remove,
    call, server_temp_id,
};

use super::{Failure, steps::Steps};

/// Bounds the retries after [`Refusal::NeedsMembers`]. Two suffice, unless the members change meanwhile.
const MEMBER_LOOK_UPS_MAX: usize = 5;

/// Whether bans can decide the outcome, so that the owner needs the named users' other ids, as of merged accounts. A
/// join is not listed, because it already carries its sender's ids.
pub(super) const fn concerns_bans(append: &Append) -> bool {
    matches!(append.action, Action::Add { .. } | Action::Ban { .. } | Action::Unban { .. } | Action::HandOver(_))
}

impl Steps<'_> {
    /// Sends an append, with its people if the owner needs them.
    pub async fn append(&self, mut append: Append) -> Result<Appended, Failure> {
        // Each ban is a row, also for an invented id. A single one is not counted, so that an admin can always ban.
        if let Action::Ban { users } = &append.action
            && users.len() > 1
            && append.authority == Authority::Member
        {
            self.limits.admit_people(append.sender, Some(append.conversation), users).await?;
        }
        if concerns_bans(&append)
            && (matches!(append.action, Action::Ban { .. }) || self.has_bans(append.conversation).await?)
        {
            self.add_people(&mut append).await?;
        }
        let removal = removal_after(&append);
        let answer = match self.ask(Key::Conversation(append.conversation), append.clone()).await {
            Err(Failure::Refused(Refusal::NotAllowed(why))) if append.action == Action::Leave => {
                Err(Failure::Refused(self.stop_following(&append).await?.unwrap_or(Refusal::NotAllowed(why))))
            }
            Err(Failure::Refused(Refusal::NeedsPeople | Refusal::NeedsMembers(_))) => {
                self.append_with_people(append).await
            }
            answer => answer,
        };
        // Only an admin learns that the user is banned already.
        if let (Some(removal), Ok(_) | Err(Failure::Refused(Refusal::NoChange(_)))) = (removal, &answer) {
            self.ask(Key::User(removal.user), removal).await?;
        }
        answer
    }

    /// Treats a follower's leave as an unfollow. It creates no event to acknowledge, so the answer is `no_change`, which
    /// clients take as success.
    async fn stop_following(&self, leave: &Append) -> Result<Option<Refusal>, Failure> {
        match self.change_followers(leave.conversation, FollowAction::Stop, &[leave.sender]).await {
            Ok(left_out) if !left_out.is_empty() => {
                Ok(Some(Refusal::NoChange("you no longer follow this room".into())))
            }
            Ok(_) | Err(Failure::Refused(Refusal::NotFound)) => Ok(None),
            Err(failure) => Err(failure),
        }
    }

    /// Repeats an append that was answered with [`Refusal::NeedsPeople`] or [`Refusal::NeedsMembers`].
    pub(super) async fn append_with_people(&self, mut append: Append) -> Result<Appended, Failure> {
        self.add_people(&mut append).await?;
        if append.authority == Authority::Member {
            // In a direct conversation, the owner asks only before the first event.
            self.limits.admit_people(append.sender, None, append.direct_peer.as_slice()).await?;
            // A mention can make a follower, so it needs the same consent as adding to a group.
            let unwilling = self.unwilling(append.sender, &append.mentioned_in_group()).await?;
            append.facts.change(|facts| facts.unwilling.extend(unwilling));
        }
        let conversation = append.conversation;
        for _ in 0..MEMBER_LOOK_UPS_MAX {
            match self.ask(Key::Conversation(conversation), append.clone()).await {
                Err(Failure::Refused(Refusal::NeedsMembers(users))) => {
                    let members = self.everybody(&users, conversation).await?;
                    append.facts.change(|facts| facts.people.get_or_insert_default().extend(members));
                }
                Ok(appended) if matches!(append.action, Action::Message { .. }) && !conversation.is_direct() => {
                    let people = append.people().unwrap_or_default();
                    return self.recheck_grants(conversation, people).await.map(|()| appended);
                }
                answer => return answer,
            }
        }
        Err(Failure::Refused(Refusal::NotServing))
    }

    async fn has_bans(&self, conversation: ConversationId) -> Result<bool, Failure> {
        if conversation.is_direct() {
            return Ok(false);
        }
        let read = MembersRead { conversation, reader: Reader::App, after: None, limit: 1 };
        match self.ask(Key::Conversation(conversation), call::list::Bans { read }).await {
            Ok(page) => Ok(!page.bans.is_empty()),
            // Ignore the refusal here: the command that follows gets the right one for its sender.
            Err(Failure::Refused(Refusal::NotFound | Refusal::NotAllowed(_))) => Ok(false),
            Err(failure) => Err(failure),
        }
    }

    async fn add_people(&self, append: &mut Append) -> Result<(), Failure> {
        let people = self.people(&append.named_users(), append.conversation).await?;
        append.facts.change(|facts| facts.people = Some(people));
        Ok(())
    }

    /// Those of the users who have a profile.
    pub(super) async fn people(&self, users: &[UserId], conversation: ConversationId) -> Result<Vec<Person>, Failure> {
        let mut people: Vec<Person> = Vec::new();
        // Each named id, and the profile to read for it. The target of a merge may itself have been merged.
        let mut unread: Vec<(UserId, UserId)> = users.iter().map(|&id| (id, id)).collect();
        for _ in 0..=FORMER_IDS_MAX {
            let profiles = self.profiles(&Vec::from_iter(unread.iter().map(|(_, id)| *id))).await?;
            unread.retain_mut(|(named, id)| {
                let Some(profile) = profiles.iter().find(|it| it.user == *id) else { return false };
                let merge_target = profile.fields.get().and_then(|it| it.merged_into);
                match merge_target {
                    Some(merge_target) => *id = merge_target,
                    None => people.push(profile.person(*named, conversation)),
                }
                merge_target.is_some()
            });
            if unread.is_empty() {
                break;
            }
        }
        Ok(people)
    }
}

/// The removal of the user's messages, if the ban asks for one. A retry of the ban yields the same `temp_id`.
fn removal_after(ban: &Append) -> Option<Remove> {
    let user = *ban.action.users().first().filter(|_| ban.facts.get().is_some_and(|facts| facts.removes_messages))?;
    let temp_id = server_temp_id(format_args!("{}:{:x}:{}", ban.conversation, ban.sender.to_u128(), ban.temp_id));
    Some(Remove { user, temp_id, conversation: Some(ban.conversation), since_ms: 0, by: Some(ban.sender) })
}
