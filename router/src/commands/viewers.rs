//! Lets a room's audience read without being members. The extra calls are made only after a read has found no
//! membership.

use tertulia_cluster_client::Key;
use tertulia_runtime::clock::unix_ms;
use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::cluster::{Call, CallReply, Reader, Refusal, RoomRules, ThreadRead, call};

use super::{Failure, Steps};

const NOT_FOUND: Failure = Failure::Refused(Refusal::NotFound);

impl Steps<'_> {
    /// Repeats a call that was refused as `NotFound`, if it is a read by a room's viewer.
    pub(super) async fn repeat_as_viewer(&self, key: Key, mut call: Call) -> Result<CallReply, Failure> {
        let (room, reader) = match &mut call {
            Call::History(read) | Call::Thread(ThreadRead { history: read, .. }) => {
                (read.conversation, &mut read.reader)
            }
            Call::Conversation(read) => (read.conversation, &mut read.reader),
            _ => return Err(NOT_FOUND),
        };
        *reader = self.viewer(room, *reader).await?;
        Ok(self.routes.hold(key, &call, self.deadline, self.trace).await.0.into_answer()?)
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
