//! The job of `room:watch`.

use std::{
    fmt,
    sync::{Arc, Weak},
};

use tertulia_cluster_client::{HoldReason, Key};
use tertulia_shard_map::{ConversationId, Seq, UserId};
use tertulia_wire::cluster::{ConversationRead, Reader, Refusal};
use tokio::{sync::oneshot, time::timeout_at};

use super::{
    Rooms, Subscription,
    viewers::{Arrival, Viewer},
};
use crate::{
    commands::{Failure, Steps},
    limits::{LimitKey, Limits},
    session::PushQueue,
};

#[derive(Clone)]
pub struct RoomWatch {
    rooms: Rooms,
    subscription: Weak<Subscription>,
    wants_totals: bool,
}

impl Rooms {
    pub fn watch(&self, subscription: &Arc<Subscription>, wants_totals: bool) -> RoomWatch {
        RoomWatch { rooms: self.clone(), subscription: Arc::downgrade(subscription), wants_totals }
    }
}

impl RoomWatch {
    /// Returns once the room has admitted the session, or the session has given up its subscription.
    pub async fn begin(self, steps: &Steps<'_>, limits: &Limits, queue: Arc<PushQueue>) -> Result<(), Failure> {
        let Some((room, user)) =
            self.subscription.upgrade().map(|subscription| (subscription.room, subscription.user()))
        else {
            return Ok(());
        };
        let reader = Reader::Member(user.unwrap_or(UserId::from_u128(queue.id.to_u128())));
        if let Some(key) = LimitKey::read(reader).filter(|key| limits.counts(*key)) {
            limits.admit(key).await.map_err(Failure::Limited)?;
        }
        let Self { wants_totals, .. } = self;
        let mut viewer = Viewer {
            subscription: self.subscription.clone(),
            queue,
            user,
            member_at: None,
            has_page: false,
            wants_totals,
        };
        if self.enter(steps, room, viewer.clone()).await? {
            return Ok(());
        }
        // A member may watch without being in the audience. Asking here keeps outsiders from delaying the room's driver.
        viewer.member_at = member_at(steps, room, user).await?;
        let is_admitted = viewer.member_at.is_some() && self.enter(steps, room, viewer).await?;
        if is_admitted { Ok(()) } else { Err(Failure::Refused(Refusal::NotFound)) }
    }

    async fn enter(&self, steps: &Steps<'_>, room: ConversationId, viewer: Viewer) -> Result<bool, Failure> {
        let (admitted, answer) = oneshot::channel();
        self.rooms.enter(room, Arrival { viewer, admitted });
        match timeout_at(steps.deadline, answer).await {
            Ok(answer) => Ok(answer.is_ok() || self.subscription.strong_count() == 0),
            Err(_) => Err(Failure::Hold(HoldReason::NotServing)),
        }
    }
}

/// The room's last `seq`, if the user is a member.
pub(super) async fn member_at(
    steps: &Steps<'_>,
    room: ConversationId,
    user: Option<UserId>,
) -> Result<Option<Seq>, Failure> {
    let Some(reader) = user.map(Reader::Member) else { return Ok(None) };
    match steps.ask(Key::Conversation(room), ConversationRead { conversation: room, reader }).await {
        Err(Failure::Refused(Refusal::NotFound)) => Ok(None),
        found => Ok(Some(found?).filter(|it| !it.is_follower).map(|it| it.last_seq)),
    }
}

impl fmt::Debug for RoomWatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RoomWatch").finish_non_exhaustive()
    }
}

impl PartialEq for RoomWatch {
    fn eq(&self, other: &Self) -> bool {
        self.subscription.ptr_eq(&other.subscription)
    }
}
