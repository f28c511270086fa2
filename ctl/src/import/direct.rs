//! Translates the lines of direct conversations that the app has opened.

use tertulia_shard_map::DirectPair;
use tertulia_wire::{
    EventKind,
    client::SettingsChange,
    cluster::{Action, ImportAction, ImportEntry, OPENED, OpenDirect},
};

use super::translate::{Declared, Translator, reason};
use crate::lines::{ConversationLine, UpdateLine};

impl Translator {
    pub(super) fn direct(&mut self, line: &ConversationLine, pair: DirectPair) -> Result<Declared, String> {
        let opening = OpenDirect::new(pair, line.key.clone(), SettingsChange::default());
        opening.validate().map_err(reason)?;
        let id = opening.conversation();
        self.direct_keys.extend(opening.key.map(|key| (id, key)));
        Ok(Declared::Direct(id, pair))
    }

    /// An update with `opens`.
    pub(super) fn opening(&mut self, line: UpdateLine) -> Result<ImportEntry, String> {
        let Some(&Declared::Direct(id, pair)) = self.conversations.get(line.conversation.0.as_str()) else {
            return Err("`opens`: expected a direct conversation whose line came before".to_owned());
        };
        if line.name.is_some() || line.pin.is_some() || line.unpin.is_some() {
            return Err("`opens`: not allowed with `name`, `pin` or `unpin`".to_owned());
        }
        let header = self.header(&line.conversation, &line.at, line.sender.as_ref(), line.id.as_ref())?;
        let opening = OpenDirect::new(pair, self.direct_keys.get(&id).cloned(), line.settings.unwrap_or_default());
        opening.validate().map_err(reason)?;
        let action = ImportAction::Group(Action::OpenDirect(Box::new(opening)));
        Ok(header.entry(EventKind::Updated, &[OPENED.as_bytes()], action))
    }
}
