//! Asks all nodes about exports and erasures, and evicts erased users' external ids from this process's cache.

use std::time::Duration;

use tertulia_wire::cluster::{
    ListedErasure, PersonalCall,
    call::{self, Request},
};
use tokio::time::sleep;

use super::{Routes, ask::ask_each};

const ASK_EVERY: Duration = Duration::from_secs(2);
const ANSWER_TIMEOUT: Duration = Duration::from_secs(5);

impl Routes {
    /// Calls every node, and returns the answers that arrive in time.
    pub async fn ask_all_nodes<R: Request<Enum = PersonalCall> + Clone>(&self, request: R) -> Vec<R::Reply> {
        ask_each(self.connected_nodes(), request, ANSWER_TIMEOUT).await
    }

    /// Keeps evicting erased users' external ids from the cache. Each erasure evicts only once, because the app may
    /// enable the user again.
    pub async fn forget_erased(&self) {
        let mut known: Vec<ListedErasure> = Vec::new();
        loop {
            sleep(ASK_EVERY).await;
            let erased = self.ask_all_nodes(call::personal::Erased).await.concat();
            for erasure in erased.iter().filter(|it| !known.contains(it)) {
                erasure.user.forget_text();
                self.stored_texts().forget(erasure.user);
            }
            known = erased;
        }
    }
}
