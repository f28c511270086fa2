//! Adds an event of any kind to a batch, with its position and its recipients.

use std::sync::Arc;

use bytes::Bytes;
use tertulia_shard_map::UserId;
use tertulia_wire::{
    EventKind, EventRecord, Since, Target,
    cluster::{Append, DeliverEntry, DeliverEvent, GroupSize, Membership, Recipient},
};

use super::{
    conversation::Existence,
    expiry::{self, Cause},
    log::{Decision, Due, Scene},
    rights::APP,
};
use crate::store::{
    self, StoredPosition, WrittenMember,
    entry::{LogEntry, Reach, mentions},
};

/// What is particular to an event.
pub(super) struct NewEvent {
    pub kind: EventKind,
    pub body: Bytes,
    pub target: Option<Target>,
    /// Those whose membership it changes.
    pub changing: Vec<Recipient>,
    /// Whether every member is a recipient, or only those concerned.
    pub audience: Audience,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Audience {
    /// As the group's size says.
    Usual,
    /// All of them, although the group is large: it has only just become so, or all are mentioned.
    Everybody,
    /// Only those whose membership it changes.
    Changing,
}

/// Takes the next seq for an event, and drafts it.
pub(super) fn commit(scene: &mut Scene<'_, '_>, append: &Append, payload_hash: i64, new: NewEvent) -> Decision {
    let id = scene.next_id();
    if scene.id.is_direct() && scene.conversation.last_seq.get() == 0 {
        (scene.conversation.created_by, scene.conversation.created_at_ms) = (append.sender, scene.at_ms);
        if scene.conversation.existence == Existence::Stored || scene.draft.creates(scene.id) {
            scene.draft.conversation(scene.conversation.written(scene.id));
        }
    }
    begin(scene);
    let NewEvent { kind, body, target, changing, audience } = new;
    let conversation = &mut *scene.conversation;
    let seq = conversation.last_seq.next();
    let (on_behalf, silent) = append.terms.get().map_or((false, false), |terms| (terms.on_behalf, terms.silent));
    let message_no =
        if kind.counts_as_message() && !silent { conversation.message_no.next() } else { conversation.message_no };
    conversation.appended(StoredPosition { seq, message_no, kind, sender: append.sender });
    let timer = match (kind.behind_shadow().unwrap_or(kind), target) {
        // Counted from its own time, today's timer would remove old history at once.
        (EventKind::Message, _) if append.is_imported() => append.terms.get().and_then(|it| it.imported_timer),
        (EventKind::Message, _) => conversation.timer(),
        (EventKind::Edit, Some(target)) => scene.details.target(scene.id, target.id).and_then(|message| message.timer),
        _ => None,
    };
    let record = EventRecord {
        id,
        conversation: scene.id,
        seq,
        message_no,
        kind,
        sender: append.sender,
        created_at_ms: scene.at_ms,
        temp_id: append.temp_id.clone(),
        body,
        target,
        since: (timer.is_some() || on_behalf || silent)
            .then(|| Box::new(Since { timer, on_behalf, silent, ..Since::default() })),
    };
    let event = DeliverEvent { record: record.clone(), view: conversation.view(), origin: append.origin, trace: None };
    let reach =
        if conversation.is_large() && audience != Audience::Changing { Reach::Interested } else { Reach::Recipients };
    let recipients = recipients(scene, &record, &changing, audience);
    let entry = LogEntry { entry: DeliverEntry::Event(event), recipients, reach };
    let is_by_outsider = append.sender != APP && scene.conversation.member(append.sender).is_none();
    scene.draft.event(store::NewEvent { slot: scene.slot, record, payload_hash, is_by_outsider }, entry);
    expiry::note(scene, Cause::Event { timer });
    Decision::Commit(Due::Event(scene.draft.batch.events.len() - 1))
}

fn recipients(
    scene: &mut Scene<'_, '_>,
    record: &EventRecord,
    changing: &[Recipient],
    audience: Audience,
) -> Arc<[Recipient]> {
    if audience == Audience::Changing {
        return changing.into();
    }
    let conversation = &mut *scene.conversation;
    let size = if conversation.is_large() { GroupSize::Large } else { GroupSize::Small };
    let may_be_withheld = record.kind == EventKind::Edit;
    if changing.is_empty() && size == GroupSize::Small && !may_be_withheld {
        return conversation.everybody();
    }
    let stays: Vec<UserId> = if size == GroupSize::Small || audience == Audience::Everybody {
        // What is remembered is newer than what was looked up.
        let stored = scene.details.everybody(scene.id).unwrap_or_default().iter().copied();
        conversation.present().map(|(user, _)| user).chain(stored.filter(|user| !conversation.knows(*user))).collect()
    } else {
        // Whom it mentions is to be notified of it.
        let mentioned = mentions(record.kind, &record.body).users.into_iter().filter(|user| *user != record.sender);
        let concerned = std::iter::once(record.sender).chain(mentioned);
        concerned.filter(|user| conversation.member(*user).is_some()).collect()
    };
    let stays = stays.into_iter().filter(|user| !changing.iter().any(|it| it.user == *user)).map(|user| {
        let membership = conversation.member(user).map(|it| Membership::of_member(it.first_seq(), record, size));
        Recipient { user, membership: membership.unwrap_or(Membership::Stays) }
    });
    stays.chain(changing.iter().copied()).collect()
}

/// Has a direct conversation that exists only in memory created with the batch. That one was there before its first event,
/// because of a block, leaves no trace.
pub(super) fn begin(scene: &mut Scene<'_, '_>) {
    if scene.conversation.existence == Existence::Stored || !scene.id.is_direct() || scene.draft.creates(scene.id) {
        return;
    }
    scene.draft.conversation(scene.conversation.written(scene.id));
    for (user, member) in scene.conversation.present() {
        scene.draft.member(WrittenMember {
            slot: scene.slot,
            conversation: scene.id,
            user,
            role: member.role,
            joined_seq: member.joined_seq,
            left_seq: None,
        });
    }
}
