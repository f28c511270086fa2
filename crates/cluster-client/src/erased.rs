//! Asks all nodes about exports and erasures, and evicts erased users' external ids from this process's cache.

use std::time::Duration;

use tertulia_shard_map::UserId;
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

    /// Keeps evicting erased users' external ids from the cache. Each erasure evicts twice: a fetch that was under way
    /// can undo the first time, and later the app may enable the user again.
    pub async fn forget_erased(&self) {
        let mut known: Vec<ListedErasure> = Vec::new();
        let mut recent: Vec<UserId> = Vec::new();
        loop {
            sleep(ASK_EVERY).await;
            let erased = self.ask_all_nodes(call::personal::Erased).await.concat();
            let new: Vec<UserId> = erased.iter().filter(|it| !known.contains(it)).map(|it| it.user).collect();
            for &user in new.iter().chain(&recent) {
                user.forget_text();
                self.stored_texts().forget(user);
            }
            (known, recent) = (erased, new);
        }
    }
}
