//! Two users who chat throughout. One sends, and the other has a session on each router.

use std::time::Duration;

use tertulia_test_support::{Client, Cluster};
use tokio::{
    sync::oneshot::{self, error::TryRecvError},
    task::JoinHandle,
    time::interval,
};

use super::stage::{PACED, PLAIN};

const PACE: Duration = Duration::from_millis(100);

pub struct Bystanders {
    stop: oneshot::Sender<()>,
    chat: JoinHandle<()>,
}

impl Bystanders {
    pub async fn start(cluster: &Cluster) -> Self {
        let ana = cluster.connect(PLAIN, "ana").await;
        let mut bea = Vec::new();
        for router in PLAIN..=PACED {
            bea.push(cluster.connect(router, "bea").await);
        }
        let (stop, stopped) = oneshot::channel();
        Self { stop, chat: tokio::spawn(chat(ana, bea, stopped)) }
    }

    pub async fn have_lost_nothing(self) {
        drop(self.stop);
        self.chat.await.expect("the bystanders have chatted without a fault");
    }
}

async fn chat(mut ana: Client, mut bea: Vec<Client>, mut stopped: oneshot::Receiver<()>) {
    let (mut sent, mut turns) = (Vec::new(), interval(PACE));
    while stopped.try_recv() == Err(TryRecvError::Empty) {
        turns.tick().await;
        let message = ana.send(bea[0].user(), &format!("t{}", sent.len()), "still here").await;
        for session in &mut bea {
            // A push may come twice.
            while session.new_message().await.id != message.id {}
        }
        sent.push(message);
    }
    assert!(sent.len() > 1, "they did not chat meanwhile");
    assert_eq!(ana.history(sent[0].conversation_id).await, sent);
}
