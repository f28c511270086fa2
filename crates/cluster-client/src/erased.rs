//! Asks all nodes about exports and erasures, and forgets the texts of erased users' ids.

use std::time::Duration;

use futures_util::future::join_all;
use tertulia_runtime::rpc::{CallOptions, Client};
use tertulia_wire::cluster::{Answer, ListedErasure, PersonalAnswer, PersonalCall, SAFETY};
use tokio::time::sleep;

use super::Routes;

const ASK_EVERY: Duration = Duration::from_secs(2);
const ANSWER_WITHIN: Duration = Duration::from_secs(5);

impl Routes {
    /// The answers of those nodes that give one in time.
    pub async fn ask_all_nodes(&self, call: PersonalCall) -> Vec<PersonalAnswer> {
        if self.level() < SAFETY {
            return Vec::new();
        }
        let clients: Vec<Client> =
            self.table().clients.values().filter(|it| it.generation().is_some()).cloned().collect();
        let mut calls = Vec::new();
        for client in &clients {
            calls.push(client.call(call.clone().into(), CallOptions::within(ANSWER_WITHIN)));
        }
        let answers = join_all(calls).await.into_iter();
        answers.filter_map(|it| if let Ok(Answer::Personal(answer)) = it { Some(answer) } else { None }).collect()
    }

    /// Runs for as long as it is polled. An id is forgotten once for each erasure: the app may enable the user again.
    pub async fn forget_erased(&self) {
        let mut known: Vec<ListedErasure> = Vec::new();
        loop {
            sleep(ASK_EVERY).await;
            let mut erased = Vec::new();
            for answer in self.ask_all_nodes(PersonalCall::Erased).await {
                if let PersonalAnswer::Erased(of_node) = answer {
                    erased.extend(of_node);
                }
            }
            for erasure in erased.iter().filter(|it| !known.contains(it)) {
                erasure.user.forget_text();
                self.stored_texts().forget(erasure.user);
            }
            known = erased;
        }
    }
}
