//! Requests that need the server, and block until it answers.

use std::{sync::mpsc, time::Duration};

use tertulia_client_engine::RequestFailure;
use tertulia_client_store::MessageId;
use tertulia_shard_map::{ConversationId, Seq, UserId};
use tertulia_wire::client::{
    BlockQuery, Command, ConversationQuery, ListBlocks, MembersQuery, Profile, ProfileChange, ProfileQuery,
    ReactionPage, ReactionsQuery, RelayedCommand, Reply, ReplyData, RoleName, ThreadSummary,
};

use super::{Client, ClientError};
use crate::driver::Request;

/// The timeout of a request to the server.
pub const ASK_LIMIT: Duration = Duration::from_secs(15);

/// A member of a group, as reported by the server.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct GroupMember {
    pub user: UserId,
    pub role: RoleName,
    pub delivered_seq: Seq,
    pub read_seq: Seq,
}

impl Client {
    pub(super) fn call(&self, command: Command) -> Result<Reply, ClientError> {
        let (answer, answered) = mpsc::sync_channel(1);
        self.0.requests.send(Request::Call { command: Box::new(command), answer })?;
        match answered.recv_timeout(ASK_LIMIT) {
            Ok(Ok(reply)) => Ok(reply),
            Ok(Err(RequestFailure::Refused(error))) => Err(ClientError::Refused(error)),
            Ok(Err(RequestFailure::Offline)) | Err(mpsc::RecvTimeoutError::Timeout) => Err(ClientError::Offline),
            Err(mpsc::RecvTimeoutError::Disconnected) => Err(self.0.requests.unanswered()),
        }
    }

    /// Sends a request to the server, for example to [search](crate::protocol::SearchMessages). The reply is not
    /// stored.
    ///
    /// # Errors
    /// If there is no connection, or the server refuses the request.
    pub fn request<C: RelayedCommand>(&self, command: C) -> Result<C::Reply, ClientError> {
        let command = command.into();
        // Validate first, because the server closes the connection if a command exceeds the frame limit.
        if let Command::Relayed(relayed) = &command {
            relayed.validate().map_err(ClientError::Refused)?;
        }
        C::Reply::of(self.call(command)?).ok_or(ClientError::Offline)
    }

    /// Fetches all members, with their roles and watermarks.
    ///
    /// # Errors
    /// If there is no connection, or this user is not a member.
    pub fn members(&self, conversation_id: ConversationId) -> Result<Vec<GroupMember>, ClientError> {
        let (mut members, mut after) = (Vec::new(), None);
        loop {
            let query = MembersQuery { conversation_id, after, limit: None };
            let Reply::MemberPage(page) = self.call(Command::Members(query))? else { return Err(ClientError::Offline) };
            members.extend(page.members.iter().map(|it| GroupMember {
                user: it.user_id,
                role: it.role,
                delivered_seq: it.delivered_seq,
                read_seq: it.read_seq,
            }));
            after = page.members.last().map(|it| it.user_id);
            if !page.has_more || after.is_none() {
                return Ok(members);
            }
        }
    }

    /// Fetches the members who are online.
    ///
    /// # Errors
    /// If there is no connection, this user is not a member, or the group is large.
    pub fn online_members(&self, conversation_id: ConversationId) -> Result<Vec<UserId>, ClientError> {
        match self.call(Command::Online(ConversationQuery { conversation_id }))? {
            Reply::Online(online) => Ok(online.user_ids),
            _ => Err(ClientError::Offline),
        }
    }

    /// Fetches a page of the users who reacted to a message, or only with `emoji`. Pass the last one as `after` to continue.
    ///
    /// # Errors
    /// If there is no connection, or the message is not on this device or not sent yet.
    pub fn reactions(
        &self,
        id: MessageId,
        emoji: Option<String>,
        after: Option<UserId>,
    ) -> Result<ReactionPage, ClientError> {
        let (conversation_id, message_id) = self.sent(id)?;
        let query = ReactionsQuery { conversation_id, message_id, emoji, after, limit: None };
        query.validate().map_err(ClientError::Refused)?;
        match self.call(Command::Reactions(query))? {
            Reply::ReactionPage(page) => Ok(page),
            _ => Err(ClientError::Offline),
        }
    }

    /// Changes the user's profile.
    ///
    /// # Errors
    /// If there is no connection, or the server refuses the request.
    pub fn set_profile(&self, change: ProfileChange) -> Result<Profile, ClientError> {
        match self.call(Command::SetProfile(change))? {
            Reply::Profile(profile) => Ok(profile),
            _ => Err(ClientError::Offline),
        }
    }

    /// Blocks a user.
    ///
    /// # Errors
    /// If there is no connection, or the server refuses the request.
    pub fn block(&self, user_id: UserId) -> Result<(), ClientError> {
        self.change_block(Command::Block(BlockQuery { user_id }))
    }

    /// Unblocks a user.
    ///
    /// # Errors
    /// If there is no connection, or the server refuses the request.
    pub fn unblock(&self, user_id: UserId) -> Result<(), ClientError> {
        self.change_block(Command::Unblock(BlockQuery { user_id }))
    }

    fn change_block(&self, command: Command) -> Result<(), ClientError> {
        self.call(command)?;
        self.with_keys(|keys, _| {
            keys.blocks_changed();
            Ok(())
        })
    }

    /// Fetches the users whom this user has blocked.
    ///
    /// # Errors
    /// If there is no connection.
    pub fn blocked(&self) -> Result<Vec<UserId>, ClientError> {
        let (mut users, mut after) = (Vec::new(), None);
        loop {
            let Reply::Blocks(page) = self.call(Command::Blocks(ListBlocks { after, limit: None }))? else {
                return Err(ClientError::Offline);
            };
            after = page.user_ids.last().copied();
            users.extend(page.user_ids);
            if !page.has_more || after.is_none() {
                return Ok(users);
            }
        }
    }

    /// Fetches the threads in which this user has written, with their unread counts, newest reply first.
    ///
    /// # Errors
    /// If there is no connection, or this user is not a member.
    pub fn threads(&self, conversation_id: ConversationId) -> Result<Vec<ThreadSummary>, ClientError> {
        match self.call(Command::Threads(ConversationQuery { conversation_id }))? {
            Reply::Threads(list) => Ok(list.threads),
            _ => Err(ClientError::Offline),
        }
    }

    /// Fetches a user's profile. Returns `None` if the user is a stranger, or has never signed in.
    ///
    /// # Errors
    /// If there is no connection.
    pub fn profile(&self, user: UserId) -> Result<Option<Profile>, ClientError> {
        match self.call(Command::Profiles(ProfileQuery { user_ids: vec![user] }))? {
            Reply::Profiles(mut list) => Ok(list.users.pop()),
            _ => Err(ClientError::Offline),
        }
    }
}
