//! People who use a cluster in rounds while it is upgraded.

use std::collections::BTreeSet;

use tertulia_shard_map::{ConversationId, DirectPair, EventId, Seq, UserId};
use tertulia_test_support::{
    Cluster, DEADLINE, Device, FakeFcm, actor::message_in, client::message, device::Held, eventually, within,
};
use tertulia_wire::{
    ReactionChange,
    client::{Command, CreateConversation, DeleteMessage, EditMessage, ReactToMessage},
};

/// What [`Friends::live`] adds to the group's log.
const EVENTS_PER_ROUND: u64 = 5;

/// Ana, Bea and Caro, who have a group, and Dora, who is away and has a phone.
pub struct Friends {
    ana: Device,
    bea: Device,
    caro: Device,
    dora: UserId,
    group: ConversationId,
    rounds: u64,
    /// Messages of which Dora's phone is to be notified.
    for_dora: Vec<EventId>,
}

impl Friends {
    pub async fn meet(cluster: &Cluster) -> Self {
        let mut ana = Device::new(cluster, 1, "ana", 1).await;
        let bea = Device::new(cluster, 2, "bea", 2).await;
        let caro = Device::new(cluster, 1, "caro", 3).await;
        let dora = cluster.login_with_phone("dora").await.user;
        let group = "01JDDDDDDDDDDDDDDDDDDDDDDD".parse().expect("an id");
        ana.say(Command::Create(CreateConversation {
            conversation_id: Some(group),
            temp_id: "group".into(),
            name: "friends".into(),
            user_ids: vec![bea.user(), caro.user()],
            settings: None,
        }));
        ana.catch_up().await;
        Self { ana, bea, caro, dora, group, rounds: 0, for_dora: Vec::new() }
    }

    /// Everything that people do, once, until all of them have it.
    pub async fn live(&mut self) {
        self.rounds += 1;
        let (group, round) = (self.group, self.rounds);
        let named = |what: &str| format!("{what} {round}");
        for what in ["kept", "deleted"] {
            self.ana.say(Command::Send(message_in(group, &named(what), &named(what))));
        }
        self.ana.say(Command::Send(message(self.dora, &named("to dora"), &named("are you there?"))));
        self.ana.catch_up().await;
        let direct = DirectPair::new(self.ana.user(), self.dora).conversation_id();
        self.for_dora.push(held(&self.ana, direct, &named("to dora")).id);

        let [kept, deleted] = ["kept", "deleted"].map(|what| held(&self.ana, group, &named(what)).id);
        self.ana.say(Command::Edit(EditMessage::plain(group, kept, named("edit"), named("edited"))));
        let (conversation_id, message_id, temp_id) = (group, deleted, named("delete"));
        self.ana.say(Command::Delete(DeleteMessage::new(conversation_id, message_id, temp_id)));
        let (message_id, temp_id, emoji, change) = (kept, named("react"), "👍".into(), ReactionChange::Add);
        self.bea.say(Command::React(ReactToMessage::new(conversation_id, message_id, temp_id, emoji, change)));
        self.ana.catch_up().await;
        self.bea.catch_up().await;

        let last = Seq::new(1 + round * EVENTS_PER_ROUND);
        for device in [&mut self.ana, &mut self.bea, &mut self.caro] {
            within("all to have all of it", DEADLINE, async {
                while device.events(group).last().is_none_or(|event| event.seq < last) {
                    device.catch_up().await;
                }
            })
            .await;
        }
        within("caro to have read it", DEADLINE, async {
            while self.caro.rows().get(&group).is_none_or(|row| row.read_seq < last) {
                self.caro.read(group);
                self.caro.catch_up().await;
            }
        })
        .await;
    }

    pub async fn dora_is_notified(&self, fcm: &FakeFcm) {
        eventually("dora's phone to be notified of every message", async || {
            let notified: BTreeSet<String> = fcm.sent().iter().map(|sent| sent.data["event_id"].clone()).collect();
            self.for_dora.iter().all(|id| notified.contains(&id.to_string())).then_some(())
        })
        .await;
    }

    /// For nobody anything is lost, doubled or in another order.
    pub async fn check(&self, cluster: &Cluster) {
        let seqs: Vec<u64> = (1..=1 + self.rounds * EVENTS_PER_ROUND).collect();
        for (name, device) in [("ana", &self.ana), ("bea", &self.bea), ("caro", &self.caro)] {
            let history = cluster.connect(1, name).await.history(self.group).await;
            let history: Vec<Held> = history.into_iter().map(Held::from).collect();
            assert_eq!(history.iter().map(|event| event.seq.get()).collect::<Vec<_>>(), seqs, "{name}");
            assert_eq!(device.events(self.group), history, "{name}'s device has what the cluster has");
            assert_eq!(device.refused(), [], "{name}");
        }
    }
}

/// What the device holds under this `temp_id`.
fn held(device: &Device, conversation: ConversationId, temp_id: &str) -> Held {
    let found = device.events(conversation).into_iter().find(|event| event.temp_id == temp_id);
    found.unwrap_or_else(|| panic!("{temp_id:?} is acked, and not held"))
}
