//! Lets a room's audience read without being members. The extra calls are made only after a read has found no
//! membership.

use tertulia_cluster_client::Key;
use tertulia_runtime::clock::unix_ms;
use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::cluster::{
    Reader, Refusal, RoomRules,
    call::{self, Request},
};

use super::{Failure, Steps};

const NOT_FOUND: Failure = Failure::Refused(Refusal::NotFound);

impl Steps<'_> {
    /// Asks the conversation's owner. If the reader is no member, it asks again for them as a viewer.
    pub(super) async fn ask_as_member_or_viewer<R: Request>(
        &self,
        conversation: ConversationId,
        reader: Reader,
        request: impl Fn(Reader) -> R,
    ) -> Result<R::Reply, Failure> {
        let key = Key::Conversation(conversation);
        match self.ask(key, request(reader)).await {
            Err(Failure::Refused(Refusal::NotFound)) => {
                self.ask(key, request(Box::pin(self.viewer(conversation, reader)).await?)).await
            }
            other => other,
        }
    }

    /// The reader as a viewer. Fails as `NotFound` unless the conversation is a room that admits them.
    pub(super) async fn viewer(&self, room: ConversationId, reader: Reader) -> Result<Reader, Failure> {
        let user = reader.user().filter(|_| !room.is_direct()).ok_or(NOT_FOUND)?;
        let person = self.routes.profile(user, self.deadline, self.trace).await?.ok_or(NOT_FOUND)?.person(user, room);
        let rules = self.rules_for(room, person.ids().copied().collect()).await?;
        if rules.admit(&person, unix_ms()) { Ok(Reader::Viewer(user)) } else { Err(NOT_FOUND) }
    }

    /// Fetches a room's rules. They include the bans of these ids, but may omit other bans.
    pub async fn rules_for(&self, room: ConversationId, ids: Vec<UserId>) -> Result<RoomRules, Failure> {
        self.ask(Key::Conversation(room), call::rooms::RulesFor { room, ids }).await
    }
}
