//! The rules of the chat: what a command does to its conversation, or why it is refused. Pure.
//!
//! [`rights`] has the one table of who may do what. Each other module decides one kind of command, and [`commit`] adds its event
//! to the batch. None of them reads the store: they get what they need in their [`context`].

pub mod answers;
mod app_data;
pub mod bans;
mod commit;
pub mod context;
pub mod conversation;
pub mod deletion;
mod direct;
mod encryption;
mod event;
mod expiry;
pub mod followers;
mod group;
mod hand_over;
pub mod listeners;
pub mod live;
mod new_owner;
mod past;
pub mod reactions;
mod record;
pub mod responses;
pub mod rights;
mod rooms;
mod slow_mode;
pub mod standing;
pub mod streams;
pub mod target;
mod teams;
mod update;

use tertulia_wire::cluster::{Action, Append, Authority, CallReply, Refusal, Treatment};

use self::{
    context::{CommandContext, Decision},
    conversation::Existence,
    rights::{Act, Rule},
};
use super::hash::{bare_body, payload_hash};

pub fn decide(context: &mut CommandContext<'_, '_>, append: &Append) -> Result<Decision, Refusal> {
    let payload_hash = payload_hash(append);
    if let Some(recent) = context.conversation.recent(append.sender, &append.temp_id) {
        // A retry may have other hints than were stored. After a refusal it is answered from the store.
        return if recent.payload_hash == payload_hash && bare_body(append).is_none() {
            Ok(Decision::Known(CallReply::Append(recent.appended.clone())))
        } else {
            Err(Refusal::Conflict)
        };
    }
    direct::allow_start(context.config, context.conversation, append)?;
    teams::guard(context, append)?;
    admit(context, append)?;
    match &append.action {
        // Refuse at once what moderation has withheld, except messages and edits. A moderator may release those later,
        // so they must first pass all other checks; `event::decide` refuses them after that.
        action if append.is(Treatment::Withheld) && !matches!(action, Action::Message { .. } | Action::Edit { .. }) => {
            Err(Refusal::Withheld)
        }
        Action::OpenDirect(it) => direct::decide(context, append, it, payload_hash),
        Action::DeleteConversation => deletion::decide(context, append, payload_hash),
        // Drop the membership instead of transferring it, so that an account merge cannot evade a ban.
        Action::HandOver(it) if bans::is_banned(context, append, it.into) => {
            group::decide(context, append, payload_hash)
        }
        Action::HandOver(it) => hand_over::decide(context, append, it, payload_hash),
        Action::Update(change) => update::decide(context, append, &change.value(), payload_hash),
        Action::Unban { .. } => group::decide(context, append, payload_hash),
        action if action.kind().is_of_groups() => group::decide(context, append, payload_hash),
        _ => event::decide(context, append, payload_hash),
    }
}

/// Checks that the sender may send this kind of command. It runs before the other checks, whose refusals could reveal
/// the conversation to an outsider.
fn admit(context: &CommandContext<'_, '_>, append: &Append) -> Result<(), Refusal> {
    let (conversation, act) = (&*context.conversation, Act::of(&append.action));
    let has_no_event = conversation.last_seq.get() == 0;
    // Creating an existing conversation is a conflict, unless the store shows that this command is a retry.
    if matches!(append.action, Action::Create { .. })
        && !(has_no_event && conversation.existence == Existence::Provisional)
    {
        return Err(Refusal::Conflict);
    }
    // Do not reveal a conversation that exists only because of a block.
    if act != Act::Start && context.id.is_direct() && has_no_event && append.direct_peer.is_none() {
        return Err(Refusal::NotFound);
    }
    let relation = conversation.relation_of(append);
    let permitted = match (relation.rule(act), &append.action) {
        (Rule::IfInvited, Action::Join { code }) if context.admits(append, code.as_deref()) => Ok(()),
        (Rule::IfAudienceMay(right), _) => {
            rooms::require_in_audience(context, append)?;
            teams::allow_audience(context, right)?;
            conversation.permit(relation, act)
        }
        _ => conversation.permit(relation, act),
    };
    if permitted == Err(Refusal::NotFound) {
        return permitted;
    }
    if append.authority == Authority::Member && conversation.is_closed() {
        return Err(Refusal::NotAllowed("the conversation is closed".into()));
    }
    if context.id.is_direct() && matches!(act, Act::Remove | Act::Ban | Act::SetRole) {
        return Err(group::only_in_groups());
    }
    permitted?;
    if record::is_altered_by(append) { conversation.permit(relation, Act::AlterRecord) } else { Ok(()) }
}
