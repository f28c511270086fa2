//! Decides who starts a conversation, and the back end's opening of a direct one (ADR 41).

use tertulia_runtime::config::ConversationsConfig;
use tertulia_wire::cluster::{Action, Append, Authority, OpenDirect, Refusal};

use super::{
    commit::begin,
    context::{CommandContext, Decision},
    conversation::Conversation,
    deletion, teams, update,
};

/// For this long after an opening, another can arrive whose router had read the log before it.
const OVERLAP_MS: i64 = 10_000;

/// Checks that users may start this kind of conversation. The refusal does not reveal whether the other user exists,
/// blocks the sender, or had a conversation with the sender before.
pub fn allow_start(config: ConversationsConfig, conversation: &Conversation, append: &Append) -> Result<(), Refusal> {
    let what = match (&append.action, append.direct_peer) {
        _ if append.authority == Authority::App || has_begun(conversation) => return Ok(()),
        (Action::Create { .. }, _) if !config.lets_users_create_groups() => "create a group",
        (_, Some(peer)) if !config.users_open_direct && peer != append.sender => "open a direct conversation",
        // The router counts the peer when it looks the two up.
        (_, Some(peer)) if config.counts_new_peers && peer != append.sender => {
            return append.people().map(drop).ok_or(Refusal::NeedsPeople);
        }
        _ => return Ok(()),
    };
    Err(Refusal::NotAllowed(format!("only the app's back end can {what}")))
}

/// An update of the settings, which also [opens](open) the conversation.
pub fn decide(
    context: &mut CommandContext<'_, '_>,
    append: &Append,
    it: &OpenDirect,
    payload_hash: i64,
) -> Result<Decision, Refusal> {
    if it.only_if_new && context.conversation.last_seq.get() > 0 {
        return Err(Refusal::NoChange("the conversation exists".into()));
    }
    context.conversation.require_open()?;
    update::decide(context, append, &it.settings.value().into(), payload_hash)
}

/// Opens the conversation if the command asks for it, and returns whether it did. The caller must not refuse the
/// command afterwards.
pub fn open(context: &mut CommandContext<'_, '_>, append: &Append) -> bool {
    let Action::OpenDirect(it) = &append.action else { return false };
    let now_ms = context.moment.now_ms;
    if has_begun(context.conversation) {
        let is_repeated = now_ms - context.conversation.opened_at_ms < OVERLAP_MS;
        let introduces = append.facts.get().is_some_and(|facts| facts.introduces) && !is_repeated;
        if !introduces && !append.is_imported() {
            return false;
        }
    } else {
        teams::assign(context, append);
        begin(context);
        deletion::reopen(context, append.sender);
        context.conversation.settings.change(|settings| settings.key.clone_from(&it.key));
    }
    context.conversation.opened_at_ms = now_ms;
    true
}

pub fn has_begun(conversation: &Conversation) -> bool {
    conversation.last_seq.get() > 0 && !conversation.is_deleted()
}
