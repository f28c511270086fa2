//! A notification of a deleted message is withdrawn, also one that was under way.

use std::time::Duration;

use super::{Driver, Retry};
use crate::steps::{No, User};

/// A push that takes longer to arrive is not checked.
const UNDER_WAY: Duration = Duration::from_millis(500);

impl Driver<'_> {
    pub(super) async fn check_withdrawals(&mut self, deleted: No) {
        let message = &self.model.messages[&deleted];
        let chat = &self.model.chats[&message.chat];
        // The manual promises none in a large group, and a take-over can lose one.
        if chat.is_large || message.at < self.undisturbed_since {
            return;
        }
        let may_show = |user: &User| {
            let account = &self.model.accounts[user];
            account.can_sign_in() && account.former.is_empty() && account.merged_into.is_none() && !account.is_erased
        };
        let unread = chat.members.iter().filter(|(user, it)| it.read < message.at && may_show(user));
        let phones: Vec<String> = unread.map(|(user, _)| self.phone(*user)).collect();
        tokio::time::sleep(UNDER_WAY).await;
        let (event_id, mut retry) = (self.names.ids[&deleted].clone(), Retry::new(self.stage));
        while let Some(phone) = phones.iter().find(|phone| self.stage.observers.shows(phone, &event_id)) {
            if !retry.waits().await {
                return self.fail("a notification is not withdrawn".into(), format!("{phone} shows {event_id}"));
            }
        }
    }

    /// The push token of the user's device that takes withdrawals.
    pub(super) fn phone(&self, user: User) -> String {
        format!("{}-{user:?}", self.names.world)
    }
}
