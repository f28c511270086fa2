use tertulia_wire::cluster::{DeliverStream, Few, StreamResult};
use tokio::sync::oneshot::{self, error::TryRecvError};

use super::{super::inbox_writer::InboxWriterInputs, *};

const AWAY: StoreId = StoreId::new(1);
const HERE: StoreId = StoreId::new(2);

/// A sessions task with one slot in each of two stores, and the queues of their inbox writers.
fn sessions() -> (Sessions, [InboxWriterInputs; 2]) {
    let [(away, of_away), (here, of_here)] = [InboxWriterHandle::new(), InboxWriterHandle::new()];
    let mut sessions = Sessions {
        inbox_writers: [(AWAY, away), (HERE, here)].into_iter().collect(),
        slots: HashMap::new(),
        routers: HashMap::new(),
        slot_of: HashMap::new(),
        attached: Arc::default(),
        presence: PresenceHandle::new().0,
        notify: NotifyHandle::off(),
        large: Interest::default(),
        crowds: Crowds::default(),
        interest: InterestHandle::disconnected(),
        traces: Traces::default(),
    };
    for (slot, store) in [(1, AWAY), (2, HERE)] {
        sessions.open(Slot::new(slot), Epoch::new(1), store);
    }
    (sessions, [of_away, of_here])
}

fn deliver(sessions: &mut Sessions, to: u16, bytes: usize) -> oneshot::Receiver<Vec<StreamResult>> {
    let (reply, answer) = oneshot::channel();
    let stream = DeliverStream { from: Slot::new(9), to: Slot::new(to), previous: None, deliveries: Few::new() };
    let deliver = Deliver { entries: Vec::new(), streams: vec![stream], may_wait: true };
    sessions.deliver(deliver, DeliverReply::Local(reply), bytes, &mut Pushes::default());
    answer
}

#[test]
fn an_unavailable_store_does_not_block_delivery_to_another() {
    let (mut sessions, _waiting) = sessions();
    let all = 1 << 26;
    let mut first = deliver(&mut sessions, 1, all);
    assert_eq!(first.try_recv(), Err(TryRecvError::Empty), "it waits for its commit");
    let mut second = deliver(&mut sessions, 1, 1);
    assert_eq!(second.try_recv(), Ok(vec![StreamResult::Retry]));
    let mut other = deliver(&mut sessions, 2, all);
    assert_eq!(other.try_recv(), Err(TryRecvError::Empty));
}
