//! The list of conversations.

use tertulia_client::{ConversationId, ConversationSummary};

#[derive(Debug, Default)]
pub struct Conversations {
    pub items: Vec<ConversationSummary>,
    pub is_read: bool,
    pub cursor: Option<ConversationId>,
}

impl Conversations {
    /// Replaces the list. Pinned conversations come first, and archived ones last.
    pub fn take(&mut self, mut items: Vec<ConversationSummary>) {
        items.retain(|item| !item.kept.is_hidden_at(item.last_seq));
        items.sort_by_key(|item| (item.kept.archived, !item.kept.pinned));
        (self.items, self.is_read) = (items, true);
        if self.cursor.is_none() {
            self.cursor = self.items.first().map(|item| item.id);
        }
    }

    pub fn find(&self, id: ConversationId) -> Option<&ConversationSummary> {
        self.items.iter().find(|item| item.id == id)
    }

    pub fn place(&self) -> Option<usize> {
        self.cursor.and_then(|cursor| self.items.iter().position(|item| item.id == cursor))
    }

    /// Moves the cursor by `lines`, stopping at the ends of the list.
    pub fn go(&mut self, lines: isize) {
        let Some(last) = self.items.len().checked_sub(1) else { return };
        let place = self.place().map_or(0, |place| place.saturating_add_signed(lines).min(last));
        self.cursor = Some(self.items[place].id);
    }

    pub fn selected(&self) -> Option<&ConversationSummary> {
        self.cursor.and_then(|cursor| self.find(cursor))
    }
}
