//! Decides reactions, and with them the votes of polls (ADR 60).
//!
//! Every change of a poll's result has an event in the log: a replaced vote gets a removal, and closing is recorded in
//! the author's name. So a client that sums up reactions, one that replays the poll, and the stored counts all agree.

use tertulia_shard_map::{EventId, UserId};
use tertulia_wire::{
    EventKind, Open, ReactionBody, ReactionChange, Target,
    cluster::{Action, Append, AppendFacts, Authority, Refusal, Treatment, Withdrawal, server_temp_id},
    encode_reaction,
    limits::{REACTIONS_PER_MESSAGE_MAX, REACTIONS_PER_USER_MAX},
    poll::{CLOSING, is_vote},
    reactions::{AllowedReactions, shape},
};
use xxhash_rust::xxh3::xxh3_128;

use super::{
    commit::{DeliverTo, NewEvent, by_server, commit},
    context::CommandContext,
    event::target,
    rights::{APP, Act},
    target::{TargetMessage, poll_of},
};
use crate::store::{WrittenPoll, WrittenReaction};

/// What a reaction means for its message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Meaning {
    Plain,
    Vote,
    Closing,
}

struct Reaction {
    user: UserId,
    emoji: String,
    change: ReactionChange,
}

impl Meaning {
    /// An imported poll has its newest text, so its votes may be for earlier options.
    fn of(message: &TargetMessage, emoji: &str, is_imported: bool) -> Self {
        match &message.poll {
            Some(poll) if is_vote(emoji) && (poll.has_option(emoji) || is_imported) => Self::Vote,
            Some(_) if shape(emoji).eq(CLOSING.chars()) => Self::Closing,
            _ => Self::Plain,
        }
    }
}

/// Turns a request to remove another user's reaction into a command in that user's name, as clients expect its event to be.
pub fn in_name_of_its_user(append: &mut Append) {
    let Some(user) = append.facts.get().and_then(|facts| facts.reaction_of) else { return };
    let moderator = if append.authority == Authority::App { APP } else { append.sender };
    let key = xxh3_128(&[&append.sender.to_bytes(), append.temp_id.as_bytes()].concat());
    append.temp_id = server_temp_id(format_args!("moderated:{key:032x}"));
    (append.sender, append.authority, append.origin) = (user, Authority::App, None);
    append
        .facts
        .change(|facts| (facts.withdrawal, facts.former_ids) = (Some(Withdrawal::Moderator(moderator)), Vec::new()));
}

/// The other ids of the sender's person, whose votes the command depends on.
pub fn other_voters(append: &Append, emoji: &str) -> impl Iterator<Item = UserId> {
    let facts = append.facts.get().filter(|_| is_vote(emoji));
    let merge_target = facts
        .and_then(|it| if let Withdrawal::Merge(merge_target) = it.withdrawal? { Some(merge_target) } else { None });
    facts.into_iter().flat_map(|it| it.former_ids.iter().copied()).chain(merge_target)
}

/// Whether the command adds or removes a vote.
pub fn votes(context: &mut CommandContext<'_, '_>, append: &Append) -> bool {
    let Action::React { message, emoji, .. } = &append.action else { return false };
    let message = context.details.target(context.id, *message);
    message.is_some_and(|it| Meaning::of(it, emoji, false) == Meaning::Vote)
}

/// Commits the events that must precede the reaction's event, and returns the reaction's event. A shadowed reaction
/// changes no count, but its sender gets an event that looks as if it did.
pub fn decide(
    context: &mut CommandContext<'_, '_>,
    append: &Append,
    (id, emoji, change): (EventId, &str, ReactionChange),
    is_shadowed: bool,
) -> Result<NewEvent, Refusal> {
    allow_moderator(context, append, id)?;
    let moderates = context.conversation.allows(append, Act::Moderate);
    let settings = context.conversation.settings.get();
    let rule = match settings.map(|it| it.reactions).unwrap_or_default() {
        AllowedReactions::Unset if context.config.text_reactions => AllowedReactions::Any,
        rule => rule,
    };
    let is_allowed =
        append.authority == Authority::App || rule.include(emoji, settings.map_or(&[], |it| &it.reaction_list));
    let message = target(context, append, id)?;
    let reaction = Reaction { user: append.sender, emoji: message.spelling(append.sender, emoji), change };
    let meaning = Meaning::of(message, emoji, append.is_imported());
    let breaks_rules = match check_poll(message, append, &reaction, (meaning, moderates)) {
        // History from elsewhere is taken as it was.
        Err(_) if append.is_imported() => true,
        checked => checked.map(|()| false)?,
    };
    if meaning == Meaning::Plain && change == ReactionChange::Add && !is_allowed {
        let expected = if rule == AllowedReactions::Listed { "those in its `reaction_list`" } else { "one emoji" };
        return Err(Refusal::NotAllowed(format!("this conversation allows as a reaction only {expected}")));
    }
    if !is_shadowed {
        check_change(message, &reaction, meaning, append.is_imported())?;
    }

    let earlier = if breaks_rules { Vec::new() } else { implied(message, append, &reaction, meaning) };
    let breaks_rules = breaks_rules || append.is_imported() && !earlier.is_empty() && meaning == Meaning::Vote;
    let meaning = if breaks_rules { Meaning::Plain } else { meaning };
    if is_shadowed {
        return Ok(apply(&mut message.clone(), id, &reaction, meaning));
    }
    for implied in earlier.into_iter().filter(|_| !append.is_imported()) {
        let new = write(context, id, &implied, meaning)?;
        let action = Action::React { message: id, emoji: implied.emoji, change: implied.change };
        let facts = Open::new(AppendFacts { on_behalf: true, ..AppendFacts::default() });
        commit(context, &Append { sender: implied.user, facts, ..by_server(context, "poll", action) }, 0, new);
    }
    write(context, id, &reaction, meaning)
}

/// Every edit voids a poll's votes. So it is refused where that would come as a surprise, or where
/// readers would disagree on the votes.
pub fn allow_edit(context: &mut CommandContext<'_, '_>, append: &Append, edit: &NewEvent) -> Result<(), Refusal> {
    let Some(message) =
        edit.target.filter(|_| !append.is_imported()).and_then(|it| context.details.target(context.id, it.id))
    else {
        return Ok(());
    };
    let has_votes = message.counts.keys().any(|it| is_vote(it));
    let reason = match (&message.poll, &append.action) {
        (Some(_), Action::SetAppData { .. }) if has_votes => "a change of `app_data` would void the poll's votes",
        (None, _) if (has_votes || message.has_stray_close()) && poll_of(&edit.body).is_some() => {
            "the message cannot become a poll, because it has reactions that would count as votes or close it"
        }
        _ => return Ok(()),
    };
    Err(Refusal::NotAllowed(reason.into()))
}

fn allow_moderator(context: &mut CommandContext<'_, '_>, append: &Append, id: EventId) -> Result<(), Refusal> {
    let Some(moderator) = append.moderator().filter(|user| *user != APP) else { return Ok(()) };
    let relation = context.conversation.relation_by_id(moderator);
    context.conversation.permit(relation, Act::RemoveOthersReaction)?;
    if append.is(Treatment::Shadowed) {
        return Err(Refusal::NotAllowed("you must be an admin to do this".into()));
    }
    if context.conversation.is_closed() {
        return Err(Refusal::NotAllowed("the conversation is closed".into()));
    }
    let first_seq = context.conversation.history_of(moderator, Authority::Member).ok_or(Refusal::NotFound)?.first_seq;
    let message = target(context, append, id)?;
    if message.kind == EventKind::Message && message.seq >= first_seq { Ok(()) } else { Err(Refusal::NotFound) }
}

fn check_poll(
    message: &TargetMessage,
    append: &Append,
    Reaction { user, emoji, change }: &Reaction,
    (meaning, moderates): (Meaning, bool),
) -> Result<(), Refusal> {
    let is_closed = message.state.closed;
    if let Some(Withdrawal::Merge(merge_target)) = append.withdrawal() {
        let has_both = meaning == Meaning::Vote && !is_closed && message.votes_of(merge_target).next().is_some();
        return has_both.then_some(()).ok_or_else(|| Refusal::NoChange("the reaction stays".into()));
    }
    let is_of_server = append.withdrawal() == Some(Withdrawal::Erasure)
        || append.is_imported() && append.facts.get().is_some_and(|facts| facts.on_behalf);
    match (meaning, change) {
        (Meaning::Vote, ReactionChange::Remove) if is_of_server => Ok(()),
        (Meaning::Vote, _) if is_closed => Err(Refusal::NotAllowed("the poll is closed".into())),
        (Meaning::Plain, ReactionChange::Add) if message.poll.is_some() && is_vote(emoji) => {
            Err(Refusal::NotAllowed("the poll has no such option; it may have been edited".into()))
        }
        (Meaning::Closing, ReactionChange::Add) if append.is_imported() => {
            (*user == message.sender || is_closed).then_some(()).ok_or(Refusal::Forbidden)
        }
        (Meaning::Closing, ReactionChange::Add) if is_closed => {
            Err(Refusal::NoChange("the poll is already closed".into()))
        }
        (Meaning::Closing, ReactionChange::Add) if !append.is_by(message.sender) && !moderates => {
            Err(Refusal::NotAllowed("only its author or an admin can close a poll".into()))
        }
        (Meaning::Closing, ReactionChange::Remove) if *user == message.sender => {
            Err(Refusal::NoChange("a closed poll stays closed".into()))
        }
        _ => Ok(()),
    }
}

/// A poll's own reactions have no limit, and count against none. So others cannot crowd them out.
fn check_change(
    message: &TargetMessage,
    reaction: &Reaction,
    meaning: Meaning,
    is_imported: bool,
) -> Result<(), Refusal> {
    let Reaction { user, emoji, change } = reaction;
    let is_limited = |emoji: &&String| Meaning::of(message, emoji, false) == Meaning::Plain;
    let is_exempt = meaning != Meaning::Plain && !(is_imported && is_limited(&emoji));
    match (change, message.has_reaction(*user, emoji)) {
        (ReactionChange::Add, true) => Err(Refusal::NoChange("you have already added this reaction".into())),
        (ReactionChange::Remove, false) => Err(Refusal::NoChange("you have not added this reaction".into())),
        (ReactionChange::Remove, true) => Ok(()),
        _ if is_exempt => Ok(()),
        _ if message.reactions.get(user).into_iter().flatten().filter(is_limited).count()
            >= REACTIONS_PER_USER_MAX as usize =>
        {
            Err(Refusal::LimitReached(format!(
                "a user can add at most {REACTIONS_PER_USER_MAX} reactions to a message"
            )))
        }
        _ if !message.counts.contains_key(emoji)
            && message.counts.keys().filter(is_limited).count() >= REACTIONS_PER_MESSAGE_MAX as usize =>
        {
            Err(Refusal::LimitReached(format!(
                "a message can have at most {REACTIONS_PER_MESSAGE_MAX} different reactions"
            )))
        }
        _ => Ok(()),
    }
}

/// The changes that this reaction implies: the removal of the votes that it replaces, or the close in the author's name.
fn implied(message: &TargetMessage, append: &Append, reaction: &Reaction, meaning: Meaning) -> Vec<Reaction> {
    match (meaning, reaction.change) {
        (Meaning::Vote, ReactionChange::Add) => {
            let is_single = message.poll.as_ref().is_some_and(|poll| !poll.multiple);
            let users = other_voters(append, &reaction.emoji).chain(is_single.then_some(reaction.user));
            let removal =
                |user| move |emoji: &String| Reaction { user, emoji: emoji.clone(), change: ReactionChange::Remove };
            users.flat_map(|user| message.votes_of(user).map(removal(user))).collect()
        }
        (Meaning::Closing, ReactionChange::Add) if reaction.user != message.sender && !message.state.closed => {
            vec![Reaction { user: message.sender, emoji: reaction.emoji.clone(), change: ReactionChange::Add }]
        }
        _ => Vec::new(),
    }
}

/// Applies a reaction, and adds its rows to the batch.
fn write(
    context: &mut CommandContext<'_, '_>,
    id: EventId,
    reaction: &Reaction,
    meaning: Meaning,
) -> Result<NewEvent, Refusal> {
    let (slot, conversation) = (context.slot, context.id);
    let message = context.details.target(conversation, id).ok_or(Refusal::Internal)?;
    let stored_state = |message: &TargetMessage| message.has_result.then_some(message.state.closed);
    let before = stored_state(message);
    let new = apply(message, id, reaction, meaning);
    let (seq, is_closed) = (message.seq, stored_state(message));
    if is_closed != before {
        context.draft.batch.polls.push(WrittenPoll { slot, conversation, seq, is_closed });
    }
    let &Reaction { user, ref emoji, change } = reaction;
    context.draft.reaction(WrittenReaction {
        slot,
        conversation,
        message_seq: seq,
        user,
        emoji: emoji.clone(),
        change,
    });
    Ok(new)
}

/// Applies a reaction to the message, and returns its event.
///
/// The stored counts are the poll's result (`has_result`) from its first vote on, until a vote's emoji arrives as a
/// plain reaction, which bypasses the rules of polls. A poll whose votes were stored as such therefore has no stored
/// result, and clients count its votes from the log.
fn apply(message: &mut TargetMessage, id: EventId, reaction: &Reaction, meaning: Meaning) -> NewEvent {
    let &Reaction { user, ref emoji, change } = reaction;
    match meaning {
        Meaning::Plain => message.has_result &= !is_vote(emoji),
        _ if !message.has_result && !message.counts.keys().any(|it| is_vote(it)) => {
            (message.has_result, message.state.voters) = (true, 0);
        }
        _ => {}
    }
    message.state.closed |= meaning == Meaning::Closing && change == ReactionChange::Add;
    let (tally, body) = (message.react(user, emoji, change), ReactionBody { emoji: emoji.clone(), change });
    let body =
        if message.has_result && meaning != Meaning::Plain { tally.encode_with(body) } else { encode_reaction(&body) };
    let target = Some(Target { id, seq: message.seq });
    NewEvent { kind: EventKind::Reaction, body, target, changing: Vec::new(), audience: DeliverTo::Usual }
}
