//! Permissions, clearing history, the badge, and lists of reactions and online members.

use tertulia_client::MessageId;

use crate::{
    ConversationChange, TertuliaClient, TertuliaError,
    client::{Fallible, id, ids, user},
};

/// Which conversations users may create themselves. The app's back end creates the others.
#[derive(Debug, Clone, uniffi::Record)]
pub struct Permissions {
    pub users_open_direct: bool,
    pub users_create_groups: bool,
}

/// A page of results of `reactions`.
#[derive(Debug, Clone, uniffi::Record)]
pub struct ReactionPage {
    pub users: Vec<UserReactions>,
    pub has_more: bool,
}

/// All reactions of one user to a message.
#[derive(Debug, Clone, uniffi::Record)]
pub struct UserReactions {
    pub user_id: String,
    pub emojis: Vec<String>,
}

#[uniffi::export]
impl TertuliaClient {
    // --- Conversations ---

    /// Which conversations users may create themselves. None until this client has connected.
    pub fn permissions(&self) -> Option<Permissions> {
        let tertulia_client::Permissions { users_open_direct, users_create_groups } = self.0.permissions()?;
        Some(Permissions { users_open_direct, users_create_groups })
    }

    /// The conversation's policy for encryption, or else the cluster's: `never`, `allowed`, `required` or `unset`.
    pub fn encryption_policy(&self, conversation_id: String) -> Fallible<String> {
        Ok(self.0.encryption_policy(id(&conversation_id)?)?.as_str().to_owned())
    }

    /// Like `create_group`, with the settings that it begins with.
    pub fn create_group_with(
        &self,
        name: String,
        member_ids: Vec<String>,
        settings: ConversationChange,
    ) -> Fallible<String> {
        let mut change = settings.read()?;
        let settings = change.settings.take().unwrap_or_default();
        if change != tertulia_client::ConversationChange::default() {
            let reason = "`settings`: `name`, `pin`, `unpin` and `withdraw` do not apply to a new group".to_owned();
            return Err(TertuliaError::Refused { code: "bad_request".to_owned(), reason });
        }
        Ok(self.0.create_group_with(&name, ids(&member_ids)?, settings)?.to_string())
    }

    /// Permanently removes the history so far for this user: here at once, also offline, and then on all devices.
    pub fn clear_history(&self, conversation_id: String) -> Fallible<()> {
        Ok(self.0.clear_history(id(&conversation_id)?)?)
    }

    /// The number for the app's icon: the unread messages that would notify the user, in the conversations that are
    /// neither muted nor hidden.
    pub fn badge(&self) -> Fallible<u64> {
        Ok(self.0.badge()?)
    }

    /// The server's time in milliseconds since 1970. Compute and compare `muted_until_ms` with it: the device's clock
    /// can be hours off.
    pub fn server_time_ms(&self) -> Fallible<i64> {
        Ok(self.0.server_time_ms()?)
    }

    /// Lists who reacted to a message, or only with `emoji`. For the next page, pass the last user as `after_id`. Needs
    /// a connection.
    #[uniffi::method(default(emoji = None, after_id = None))]
    pub fn reactions(
        &self,
        message_id: i64,
        emoji: Option<String>,
        after_id: Option<String>,
    ) -> Fallible<ReactionPage> {
        let page = self.0.reactions(MessageId(message_id), emoji, after_id.as_deref().map(user).transpose()?)?;
        let users = page.users.into_iter().map(|it| UserReactions { user_id: it.user_id.text(), emojis: it.emojis });
        Ok(ReactionPage { users: users.collect(), has_more: page.has_more })
    }

    /// Lists the members who are online, except in a large group. Needs a connection.
    pub fn online_members(&self, conversation_id: String) -> Fallible<Vec<String>> {
        Ok(self.0.online_members(id(&conversation_id)?)?.iter().map(|id| id.text()).collect())
    }
}
