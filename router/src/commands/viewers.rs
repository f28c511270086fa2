//! Lets a room's audience read. Only a read that has found no membership pays for this.

use tertulia_cluster_client::Key;
use tertulia_runtime::clock::unix_ms;
use tertulia_shard_map::ConversationId;
use tertulia_wire::cluster::{Answer, Call, ROOMS, Reader, Refusal, ThreadRead, call};

use super::{Failure, Steps};

const NOT_FOUND: Failure = Failure::Refused(Refusal::NotFound);

impl Steps<'_> {
    /// Repeats a call that was refused as `NotFound`, if it is a read by a room's viewer.
    pub(super) async fn repeat_as_viewer(&self, key: Key, mut call: Call) -> Result<Answer, Failure> {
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
        let user = reader.user().filter(|_| !room.is_direct() && self.routes.level() >= ROOMS).ok_or(NOT_FOUND)?;
        let rules = self.ask(Key::Conversation(room), call::rooms::Rules { room }).await?;
        let profile = self.routes.profile(user, self.deadline, self.trace).await?.ok_or(NOT_FOUND)?;
        if rules.admit(&profile.person(user, room), unix_ms()) { Ok(Reader::Viewer(user)) } else { Err(NOT_FOUND) }
    }
}
