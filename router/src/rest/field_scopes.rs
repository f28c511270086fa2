//! The scopes that single fields need beside that of their route: to be written, and to be in the response to a write.

use tertulia_runtime::config::{
    Access::{Read, Write},
    Resource, Scope,
};
use tertulia_wire::client::{Command, ErrorCode, Event, SettingsChange};

use super::{Problem, caller::AsApp};

/// What an event can have that its command has not written, and its caller may not read.
pub struct Unreadable {
    settings: bool,
    app_data: bool,
}

impl Unreadable {
    pub fn remove_from(&self, event: &mut Event) {
        event.settings.take_if(|_| self.settings);
        event.app_data.take_if(|_| self.app_data);
    }
}

impl AsApp {
    /// Each of the `fields` is a name, and whether the request sets it.
    pub fn allow(&self, resource: Resource, fields: &[(&str, bool)]) -> Result<(), Problem> {
        match fields.iter().find(|(_, is_set)| *is_set) {
            Some((field, _)) if !self.has(resource, Write) => {
                let scope = Scope { resource, access: Write };
                Err(Problem::new(ErrorCode::Forbidden, format!("`{field}` needs an API key with the scope `{scope}`")))
            }
            _ => Ok(()),
        }
    }

    pub(super) fn allow_command(&self, command: &Command) -> Result<(), Problem> {
        let (app_data, locked) = match command {
            Command::Send(it) => {
                self.allow(Resource::Answers, &[("answer", it.answer.is_some()), ("parts", it.parts.is_some())])?;
                (&it.app_data, it.locked)
            }
            Command::Edit(it) => (&it.app_data, it.locked),
            Command::Create(it) => return it.settings.iter().try_for_each(|it| self.allow_settings(it)),
            Command::Update(it) => {
                let allow =
                    if it.conversation_id.is_direct() { Self::allow_direct_settings } else { Self::allow_settings };
                return it.change.settings.iter().try_for_each(|it| allow(self, it));
            }
            _ => return Ok(()),
        };
        self.allow(Resource::AppData, &[("app_data", app_data.is_some())])?;
        self.allow(Resource::Ownership, &[("locked", locked)])
    }

    pub fn allow_direct_settings(&self, change: &SettingsChange) -> Result<(), Problem> {
        self.allow(Resource::AppData, &[("picture_url", change.picture_url.is_some())])?;
        self.allow_settings(change)
    }

    fn allow_settings(&self, change: &SettingsChange) -> Result<(), Problem> {
        let app_data = [
            ("app_data", change.app_data.is_some()),
            ("title", change.title.is_some()),
            ("locked", change.locked.is_some()),
            ("hidden_until_message", change.hidden_until_message.is_some()),
        ];
        let encryption = [
            ("encryption", change.encryption.is_some()),
            ("encryption_on", change.encryption_on.is_some()),
            ("encrypted", change.encrypted == Some(true) && !self.has(Resource::AppData, Write)),
        ];
        self.allow(Resource::AppData, &app_data)?;
        self.allow(Resource::Encryption, &encryption)?;
        let ownership = [("app_owned", change.app_owned.is_some()), ("belongs_to", change.belongs_to.is_some())];
        self.allow(Resource::Ownership, &ownership)?;
        let rooms = [
            ("audience", change.audience.is_some()),
            ("audience_may", change.audience_may.is_some()),
            ("audience_rate", change.audience_rate.is_some()),
            ("visitors", change.visitors.is_some()),
            ("writers_follow", change.writers_follow.is_some()),
            ("mentioned_follow", change.mentioned_follow.is_some()),
        ];
        self.allow(Resource::Rooms, &rooms)?;
        self.allow(Resource::Teams, &[("team", change.team.is_some())])?;
        Ok(self.moderation().pictures().check(change.picture_url.as_ref())?)
    }

    pub fn unreadable_in_ack(&self, command: &Command) -> Unreadable {
        let keeps_app_data = matches!(command, Command::Edit(it) if it.app_data.is_none());
        Unreadable {
            settings: !matches!(command, Command::Create(_)) && !self.has(Resource::Conversations, Read),
            app_data: keeps_app_data && !self.has(Resource::Messages, Read) && !self.has(Resource::AppData, Read),
        }
    }
}
