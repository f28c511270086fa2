//! Decides the step of an account merge that transfers one user's membership to the other (ADR 36).
//!
//! It uses only kinds of events that every client knows. A group gets `Joined` and `Left`, in one commit. A direct
//! conversation gets `Updated`, and is closed: its id belongs to the old pair.

use tertulia_shard_map::{MessageNo, Seq, UserId};
use tertulia_wire::{
    EventKind, GroupBody, GroupMember, Replacement, Role,
    client::Continuation,
    cluster::{Append, HandOver, Membership, Recipient, Refusal, Standing},
};

use super::{
    commit::{DeliverTo, commit},
    context::{CommandContext, Decision},
    conversation::Member,
    group::{change, write},
    listeners, past,
    standing::stamp,
};
use crate::store::{MemberPast, entry::staying};

pub fn decide(
    context: &mut CommandContext<'_, '_>,
    append: &Append,
    it: &HandOver,
    payload_hash: i64,
) -> Result<Decision, Refusal> {
    let HandOver { from, into, .. } = *it;
    let gone =
        *context.conversation.member(from).ok_or_else(|| Refusal::NoChange("the user is not a member".into()))?;
    let (successor, replacement) = successor(context, it, &gone)?;
    let blockers: Vec<Standing> =
        context.conversation.present().map(|(_, member)| member.standing).filter(|own| own.blocks_peer).collect();
    if blockers.iter().any(|own| !it.blocks_carried.contains(&own.user)) {
        return Err(Refusal::Conflict);
    }

    let was_member = context.conversation.member(into).is_some();
    let everybody_before = context.id.is_direct().then(|| context.conversation.everybody());
    context.conversation.member_count -= u64::from(was_member);
    past::set_member(context, into, successor);
    write(context, into, successor.role, successor.joined_seq, None);
    let decision = match context.id.is_direct() {
        true => close(context, append, payload_hash, (&gone, replacement)),
        false => replace(context, append, payload_hash, (&gone, replacement), successor.role),
    };
    context.draft.conversation(context.conversation.written(context.id));
    if let Some(everybody) = everybody_before {
        for own in blockers {
            stamp(context, Standing { blocks_peer: false, ..own }, everybody.clone(), None);
        }
    }
    if successor.standing.delivered_seq > Seq::ZERO {
        stamp(context, successor.standing, staying([into]), None);
    }
    Ok(decision)
}

/// The membership and the inbox row of `into`: the higher role and watermarks of the two users, and the earlier start.
fn successor(context: &CommandContext<'_, '_>, it: &HandOver, gone: &Member) -> Result<(Member, Replacement), Refusal> {
    let conversation = &*context.conversation;
    let own = conversation.member(it.into).unwrap_or(gone);
    // In a group, an inbox row's read mark is at least its user's `joined_seq`. A lower mark means that the rows lag
    // behind the log, and the true mark is unknown.
    let last_joined = if context.id.is_direct() { Seq::ZERO } else { gone.joined_seq.max(own.joined_seq) };
    let is_known = (last_joined..=conversation.last_seq).contains(&it.read);
    let by_rows: (Seq, MessageNo) = if !is_known {
        (conversation.last_seq, conversation.message_no)
    } else {
        let message_no = conversation.message_no_at(it.read).or_else(|| context.details.position(context.id, it.read));
        (it.read, message_no.ok_or(Refusal::Internal)?)
    };
    let marked = |member: &Member| (member.standing.read_seq, member.standing.read_message_no);
    let by_marks = marked(gone).max(marked(own));
    let in_row = by_rows.max(by_marks);
    // Others see a watermark, and it starts timers. A group's row is no proof of reading: its position can be that of a
    // joining, also one inherited in an earlier merge.
    let (read_seq, read_message_no) = if context.id.is_direct() { in_row } else { by_marks };
    let delivered_seq = read_seq.max(gone.standing.delivered_seq).max(own.standing.delivered_seq);
    let member = Member {
        role: gone.role.max(own.role),
        joined_seq: gone.joined_seq.min(own.joined_seq),
        past: MemberPast { reads_all: gone.past.reads_all || own.past.reads_all, ..own.past },
        standing: Standing { user: it.into, delivered_seq, read_seq, read_message_no, blocks_peer: false },
    };
    let has_receipts = !conversation.is_large() && !conversation.is_blocked();
    let of_others = |watermark: fn(&Standing) -> Seq| {
        let others = conversation.present().filter(|(user, _)| has_receipts && ![it.from, it.into].contains(user));
        others.map(|(_, other)| watermark(&other.standing)).max().unwrap_or_default()
    };
    let replacement = Replacement {
        from: it.from,
        into: it.into,
        joined_seq: member.granted_seq(),
        read_seq: in_row.0,
        read_message_no: in_row.1,
        others_delivered_seq: of_others(|standing| standing.delivered_seq),
        others_read_seq: of_others(|standing| standing.read_seq),
    };
    Ok((member, replacement))
}

/// Transfers a group membership, with a `Joined` and a `Left` event.
fn replace(
    context: &mut CommandContext<'_, '_>,
    append: &Append,
    payload_hash: i64,
    (gone, replacement): (&Member, Replacement),
    role: Role,
) -> Decision {
    let Replacement { from, into, .. } = replacement;
    let body = |user, role| GroupBody {
        members: vec![GroupMember { user, role }],
        replacement: Some(replacement),
        ..GroupBody::default()
    };
    let settings_seq = context.conversation.settings.get().map(|it| it.seq);
    let joined = GroupBody { settings_seq, notify: listeners::of_newcomers(context.conversation), ..body(into, role) };
    context.conversation.may_listen = None;
    let joined = change(EventKind::Joined, &joined, vec![joins(into)], DeliverTo::Usual);
    commit(context, &Append { temp_id: format!("{}+", append.temp_id), ..append.clone() }, payload_hash, joined);
    part(context, from, gone);
    context.details.forget_seniority(context.id);
    let left = change(EventKind::Left, &body(from, Role::Member), vec![leaves(from)], DeliverTo::Usual);
    commit(context, append, payload_hash, left)
}

/// Closes a direct conversation of the merged user, and records where it continues.
fn close(
    context: &mut CommandContext<'_, '_>,
    append: &Append,
    payload_hash: i64,
    (gone, replacement): (&Member, Replacement),
) -> Decision {
    let Replacement { from, into, .. } = replacement;
    part(context, from, gone);
    // Falls back to `into` for a conversation between the two merged users, or of a user with themselves.
    let peer = context.conversation.present().map(|(user, _)| user).find(|user| *user != into).unwrap_or(into);
    let seq = context.conversation.last_seq.next();
    context
        .conversation
        .settings
        .change(|it| (it.seq, it.continued_in) = (seq, Some(Continuation::between(into, peer, it.key.as_deref()))));
    let body = GroupBody {
        settings: context.conversation.settings.clone(),
        changed: vec!["continued_in".to_owned()],
        replacement: Some(replacement),
        ..GroupBody::default()
    };
    let updated = change(EventKind::Updated, &body, vec![joins(into), leaves(from)], DeliverTo::Usual);
    commit(context, append, payload_hash, updated)
}

/// Ends the user's membership at the next seq.
fn part(context: &mut CommandContext<'_, '_>, user: UserId, member: &Member) {
    let left_seq = context.conversation.last_seq.next();
    context.conversation.set_member(user, None);
    write(context, user, member.role, member.joined_seq, Some(left_seq));
}

const fn joins(user: UserId) -> Recipient {
    Recipient { user, membership: Membership::Joins }
}

const fn leaves(user: UserId) -> Recipient {
    Recipient { user, membership: Membership::Leaves }
}
