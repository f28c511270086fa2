//! Following rooms.

use tertulia_client::protocol::{FollowRoom, UnfollowRoom};

use crate::{
    TertuliaClient,
    client::{Fallible, id},
};

#[uniffi::export]
impl TertuliaClient {
    // --- Rooms ---

    /// Follows a room, which then appears among the conversations. Needs a connection.
    pub fn follow_room(&self, conversation_id: String) -> Fallible<()> {
        self.0.request(FollowRoom::new(id(&conversation_id)?))?;
        Ok(())
    }

    /// Stops following a room. A follower cannot leave it. Needs a connection.
    pub fn unfollow_room(&self, conversation_id: String) -> Fallible<()> {
        self.0.request(UnfollowRoom::new(id(&conversation_id)?))?;
        Ok(())
    }
}
