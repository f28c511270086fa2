//! The open conversation's draft and unread mark, which sync to the user's other devices.

use tertulia_client::{Kept, KeptChange};

use super::{Composer, Effect, Intent, Thread};

impl Thread {
    fn kept_draft(&self) -> &str {
        self.summary.as_ref().map_or("", |summary| &summary.kept.draft)
    }

    /// Applies the synced state before a page is loaded. A synced draft never replaces text that was typed here, and
    /// opening a conversation clears its unread mark.
    pub(super) fn follow(&mut self, kept: &Kept) -> Option<Effect> {
        if self.intent == Intent::New && kept.draft != self.kept_draft() && self.composer.text() == self.kept_draft() {
            self.composer = Composer::default();
            self.composer.insert(&kept.draft);
        }
        let change = KeptChange { marked_unread: Some(false), ..KeptChange::default() };
        (kept.marked_unread && !self.is_read).then_some(Effect::Keep { conversation: self.id, change })
    }

    /// Saves the input as a draft. A command is never saved, because it may contain a recovery key.
    pub(super) fn keep_draft(&self) -> Option<Effect> {
        let text = self.composer.text();
        let is_draft = self.intent == Intent::New && !text.trim_start().starts_with('/');
        let change = KeptChange { draft: Some(text.to_owned()), ..KeptChange::default() };
        (is_draft && text != self.kept_draft()).then_some(Effect::Keep { conversation: self.id, change })
    }
}
