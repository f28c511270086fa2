//! Decides changes to members' standings (watermarks and blocks), and who receives a typing indicator.

use std::sync::Arc;

use tertulia_shard_map::{Seq, SessionId};
use tertulia_wire::cluster::{
    Append, Authority, Block, BlockChange, CallReply, DeliverEntry, DeliverStanding, DeliverTyping, Mark, Marked,
    Recipient, Refusal, Standing, Typing,
};

use super::{
    commit::begin,
    context::{CommandContext, Decision, Due},
    conversation::Kind,
    expiry::{self, Cause},
    past,
    rights::Act,
};
use crate::store::entry::{LogEntry, Reach, staying};

pub fn mark(context: &mut CommandContext<'_, '_>, mark: &Mark) -> Result<Decision, Refusal> {
    let conversation = &mut *context.conversation;
    conversation.permit(conversation.relation(mark.user, Authority::Member), Act::Mark)?;
    let reader = *conversation.reader(mark.user).ok_or(Refusal::NotFound)?;
    let old = reader.standing;
    // Do not reveal a conversation that exists only because of a block.
    if conversation.last_seq.get() == 0 {
        return Err(Refusal::NotFound);
    }
    if mark.delivered.max(mark.read) > conversation.last_seq {
        return Err(Refusal::Invalid(format!("`seq` must be at most {}, the newest event's", conversation.last_seq)));
    }
    let mut new = old;
    if mark.read > old.read_seq {
        new.read_seq = mark.read;
        let remembered = conversation.message_no_at(mark.read);
        new.read_message_no =
            remembered.or_else(|| context.details.position(context.id, mark.read)).ok_or(Refusal::Internal)?;
    }
    new.delivered_seq = old.delivered_seq.max(mark.delivered).max(new.read_seq);
    let answer = CallReply::Mark(Marked { delivered: new.delivered_seq, read: new.read_seq });
    let has_cleared = past::clear(context, mark);
    if new == old && !has_cleared {
        return Ok(Decision::Known(answer));
    }
    // The senders of messages that a newcomer cannot read get no receipt. No keys are shared for the past.
    let first_readable = if context.is_encrypted() { reader.joined_seq } else { reader.granted_seq() };
    let hidden_to = Seq::new(first_readable.get().saturating_sub(1));
    let conversation = &mut *context.conversation;
    let news_after = if new.read_seq > old.read_seq { old.read_seq } else { old.delivered_seq };
    let recipients = match &conversation.kind {
        Kind::Direct(_) => conversation.everybody(),
        Kind::Group { .. } if conversation.is_large() || conversation.follower(mark.user).is_some() => {
            staying([mark.user])
        }
        Kind::Group { .. } => {
            let others =
                conversation.senders_after(news_after.max(hidden_to)).into_iter().filter(|user| *user != mark.user);
            let others = others.filter(|user| conversation.member(*user).is_some());
            staying(std::iter::once(mark.user).chain(others))
        }
    };
    stamp(context, new, recipients, mark.origin);
    if new.read_seq > old.read_seq {
        expiry::note(context, Cause::Reading);
    }
    Ok(Decision::Commit(Due::Answer(answer)))
}

/// Whether the append's event must leave messages unread, because they come after what its sender has seen. If so, the
/// sender's read mark moves only to that position. Call it before the event is added.
pub fn keep_unread(context: &mut CommandContext<'_, '_>, append: &Append) -> bool {
    let conversation = &*context.conversation;
    let Some((seen, member)) = append.seen_seq().zip(conversation.reader(append.sender)) else {
        return append.facts.get().is_some_and(|facts| facts.imported_keeps_unread);
    };
    let seen = seen.min(conversation.last_seq);
    if seen <= member.standing.read_seq {
        return member.standing.read_message_no < conversation.message_no;
    }
    let seen_no = conversation.message_no_at(seen).or_else(|| context.details.position(context.id, seen));
    if seen_no == Some(conversation.message_no) {
        return false;
    }
    let (conversation, user) = (context.id, append.sender);
    // The write does not depend on the mark, which fails without a change if its position was not looked up.
    let _ = mark(context, &Mark { conversation, user, origin: None, delivered: seen, read: seen, cleared: Seq::ZERO });
    true
}

pub fn block(context: &mut CommandContext<'_, '_>, block: &Block) -> Result<Decision, Refusal> {
    let is_pair = matches!(context.conversation.kind, Kind::Direct(pair)
        if pair.contains(block.user) && pair.contains(block.peer) && block.user != block.peer);
    if !is_pair {
        return Err(Refusal::Invalid("the id does not match the direct conversation of these two users".into()));
    }
    // After an account merge, blocks belong to the conversation that continues this one.
    if context.conversation.continuation().is_some() && block.change == BlockChange::Unblock {
        return Ok(Decision::Known(CallReply::Block));
    }
    context.conversation.require_open()?;
    let standing = |user| context.conversation.member(user).map(|member| member.standing).ok_or(Refusal::Internal);
    let (mut own, peer) = (standing(block.user)?, standing(block.peer)?);
    let blocks = block.change == BlockChange::Block;
    if own.blocks_peer == blocks {
        // Nothing changes, but the commit must still check that this node owns the slot and its cache is current.
        context.touch();
        return Ok(Decision::Commit(Due::Answer(CallReply::Block)));
    }
    own.blocks_peer = blocks;
    context.draft.batch.block_changes.push(context.id);
    context.conversation.set_standing(own);
    let both = context.conversation.everybody();
    stamp(context, own, both, block.origin);
    if !blocks {
        // Send the user the peer's watermarks, which the block has hidden. The peer is not notified.
        stamp(context, peer, staying([block.user]), None);
    }
    begin(context);
    Ok(Decision::Commit(Due::Answer(CallReply::Block)))
}

/// Adds a member's new standing to the batch and to the cache.
pub fn stamp(
    context: &mut CommandContext<'_, '_>,
    standing: Standing,
    recipients: Arc<[Recipient]>,
    origin: Option<SessionId>,
) {
    context.conversation.set_standing(standing);
    let id = context.next_id();
    let view = context.conversation.view();
    let entry = DeliverEntry::Standing(DeliverStanding {
        id,
        conversation: context.id,
        view,
        standing,
        origin,
        following: None,
    });
    context.draft.standing(context.slot, LogEntry { entry, recipients, reach: Reach::Recipients });
}

/// Forwards a typing indicator to the other members, unless the conversation is blocked, closed or large.
pub fn typing(context: &mut CommandContext<'_, '_>, typing: &Typing) -> Decision {
    let conversation = &mut *context.conversation;
    let is_forwarded = conversation.last_seq.get() > 0
        && !conversation.is_large()
        && !conversation.is_blocked()
        && !conversation.is_closed()
        && conversation.permit(conversation.relation_by_id(typing.user), Act::Type).is_ok();
    if !is_forwarded {
        return Decision::Known(CallReply::Typing);
    }
    let others = conversation.present().map(|(user, _)| user).filter(|user| *user != typing.user);
    Decision::Typing(DeliverTyping { typing: typing.clone(), recipients: others.collect() })
}
