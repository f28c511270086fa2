//! Decides the step of a merge that gives one user's place in a conversation to another (ADR 36).
//!
//! It uses only kinds of events that every client knows. A group gets `Joined` and `Left`, in one commit. A direct conversation
//! gets `Updated`, and is closed: its id belongs to the old pair.

use tertulia_shard_map::{MessageNo, Seq, UserId};
use tertulia_wire::{
    EventKind, GroupBody, GroupMember, Role, Succession,
    client::Continuation,
    cluster::{Append, HandOver, Membership, Recipient, Refusal, Standing},
};

use super::{
    commit::{Audience, commit},
    conversation::Member,
    group::{change, write},
    log::{Decision, Scene},
    past,
    standing::stamp,
};
use crate::store::{MemberPast, entry::staying};

pub(super) fn decide(
    scene: &mut Scene<'_, '_>,
    append: &Append,
    it: &HandOver,
    payload_hash: i64,
) -> Result<Decision, Refusal> {
    let HandOver { from, into, .. } = *it;
    let gone = *scene.conversation.member(from).ok_or_else(|| Refusal::NoChange("the user is not a member".into()))?;
    let heir = heir(scene, it, &gone)?;
    let Standing { read_seq, read_message_no, .. } = heir.standing;
    let succession = Succession { from, into, joined_seq: heir.granted_seq(), read_seq, read_message_no };
    let blockers: Vec<Standing> =
        scene.conversation.present().map(|(_, member)| member.standing).filter(|own| own.blocks_peer).collect();
    if blockers.iter().any(|own| !it.blocks_carried.contains(&own.user)) {
        return Err(Refusal::Conflict);
    }

    let was_member = scene.conversation.member(into).is_some();
    let everybody_before = scene.id.is_direct().then(|| scene.conversation.everybody());
    scene.conversation.member_count -= u64::from(was_member);
    past::set_member(scene, into, heir);
    write(scene, into, heir.role, heir.joined_seq, None);
    let decision = match scene.id.is_direct() {
        true => close(scene, append, payload_hash, (&gone, succession)),
        false => replace(scene, append, payload_hash, (&gone, succession), heir.role),
    };
    scene.draft.conversation(scene.conversation.written(scene.id));
    if let Some(everybody) = everybody_before {
        for own in blockers {
            stamp(scene, Standing { blocks_peer: false, ..own }, everybody.clone(), None);
        }
    }
    if heir.standing.delivered_seq > Seq::ZERO {
        stamp(scene, heir.standing, staying([into]), None);
    }
    Ok(decision)
}

/// The membership of `into`: the higher role and watermarks of the two users, and the earlier start.
fn heir(scene: &Scene<'_, '_>, it: &HandOver, gone: &Member) -> Result<Member, Refusal> {
    let conversation = &*scene.conversation;
    let own = conversation.member(it.into).unwrap_or(gone);
    // In a group a row has read at least its user's joining. If these have not, they lag, and what was read is not known.
    let lags = !scene.id.is_direct() && it.read < gone.joined_seq.max(own.joined_seq);
    let by_rows: (Seq, MessageNo) = if lags || it.read > conversation.last_seq {
        (conversation.last_seq, conversation.message_no)
    } else {
        let message_no = conversation.message_no_at(it.read).or_else(|| scene.details.position(scene.id, it.read));
        (it.read, message_no.ok_or(Refusal::Internal)?)
    };
    let marked = |member: &Member| (member.standing.read_seq, member.standing.read_message_no);
    let (read_seq, read_message_no) = by_rows.max(marked(gone)).max(marked(own));
    let delivered_seq = read_seq.max(gone.standing.delivered_seq).max(own.standing.delivered_seq);
    Ok(Member {
        role: gone.role.max(own.role),
        joined_seq: gone.joined_seq.min(own.joined_seq),
        past: MemberPast { reads_all: gone.past.reads_all || own.past.reads_all, ..own.past },
        standing: Standing { user: it.into, delivered_seq, read_seq, read_message_no, blocks_peer: false },
    })
}

/// In a group.
fn replace(
    scene: &mut Scene<'_, '_>,
    append: &Append,
    payload_hash: i64,
    (gone, succession): (&Member, Succession),
    role: Role,
) -> Decision {
    let Succession { from, into, .. } = succession;
    let body = |user, role| GroupBody {
        members: vec![GroupMember { user, role }],
        succession: Some(succession),
        ..GroupBody::default()
    };
    let joined = GroupBody { settings_seq: scene.conversation.settings.get().map(|it| it.seq), ..body(into, role) };
    let joined = change(EventKind::Joined, &joined, vec![joins(into)], Audience::Usual);
    commit(scene, &Append { temp_id: format!("{}+", append.temp_id), ..append.clone() }, payload_hash, joined);
    part(scene, from, gone);
    scene.details.forget_seniority(scene.id);
    let left = change(EventKind::Left, &body(from, Role::Member), vec![leaves(from)], Audience::Usual);
    commit(scene, append, payload_hash, left)
}

/// In a direct conversation.
fn close(
    scene: &mut Scene<'_, '_>,
    append: &Append,
    payload_hash: i64,
    (gone, succession): (&Member, Succession),
) -> Decision {
    let Succession { from, into, .. } = succession;
    part(scene, from, gone);
    // There is no other in the conversation of the two merged users, or in a user's notes.
    let peer = scene.conversation.present().map(|(user, _)| user).find(|user| *user != into).unwrap_or(into);
    let seq = scene.conversation.last_seq.next();
    scene
        .conversation
        .settings
        .change(|it| (it.seq, it.continued_in) = (seq, Some(Continuation::between(into, peer, it.key.as_deref()))));
    let body = GroupBody {
        settings: scene.conversation.settings.clone(),
        changed: vec!["continued_in".to_owned()],
        succession: Some(succession),
        ..GroupBody::default()
    };
    let updated = change(EventKind::Updated, &body, vec![joins(into), leaves(from)], Audience::Usual);
    commit(scene, append, payload_hash, updated)
}

/// The next event is the user's last.
fn part(scene: &mut Scene<'_, '_>, user: UserId, member: &Member) {
    let left_seq = scene.conversation.last_seq.next();
    scene.conversation.set_member(user, None);
    write(scene, user, member.role, member.joined_seq, Some(left_seq));
}

const fn joins(user: UserId) -> Recipient {
    Recipient { user, membership: Membership::Joins }
}

const fn leaves(user: UserId) -> Recipient {
    Recipient { user, membership: Membership::Leaves }
}
