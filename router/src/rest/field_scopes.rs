//! The scopes that single fields need beside that of their route: to be written, and to be in the response to a write.

use tertulia_runtime::config::{
    Access::{Read, Write},
    Resource, Scope,
};
use tertulia_wire::{
    client::{Command, ErrorCode, Event, SettingsChange},
    setting_access::{Setting, SettingScope},
};

use super::{Problem, caller::AsApp};

/// The fields to remove from the event in a write's response: the command did not write them, and the caller lacks the
/// scope to read them.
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

/// `None` if the scope of the route is enough.
pub(super) const fn resource_of(scope: SettingScope) -> Option<Resource> {
    match scope {
        SettingScope::Conversations => None,
        SettingScope::AppData => Some(Resource::AppData),
        SettingScope::Encryption => Some(Resource::Encryption),
        SettingScope::Ownership => Some(Resource::Ownership),
        SettingScope::Rooms => Some(Resource::Rooms),
        SettingScope::Teams => Some(Resource::Teams),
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
            Command::Create(it) => {
                return it.settings.iter().try_for_each(|it| self.allow_settings(it, |setting| setting.scope));
            }
            Command::Update(it) => {
                let is_direct = it.conversation_id.is_direct();
                let scope = |setting: &Setting| if is_direct { setting.direct_scope } else { setting.scope };
                return it.change.settings.iter().try_for_each(|it| self.allow_settings(it, scope));
            }
            _ => return Ok(()),
        };
        self.allow(Resource::AppData, &[("app_data", app_data.is_some())])?;
        self.allow(Resource::Ownership, &[("locked", locked)])
    }

    pub fn allow_settings(
        &self,
        change: &SettingsChange,
        scope_of: impl Fn(&Setting) -> SettingScope,
    ) -> Result<(), Problem> {
        // The scope `app-data` also allows `encrypted`.
        let may_set_encrypted = change.encrypted != Some(true) || self.has(Resource::AppData, Write);
        for setting in change.settings().filter(|it| it.name() != "encrypted" || !may_set_encrypted) {
            if let Some(resource) = resource_of(scope_of(setting)) {
                self.allow(resource, &[(setting.name(), true)])?;
            }
        }
        Ok(())
    }

    pub fn unreadable_in_ack(&self, command: &Command) -> Unreadable {
        let keeps_app_data = matches!(command, Command::Edit(it) if it.app_data.is_none());
        Unreadable {
            settings: !matches!(command, Command::Create(_)) && !self.has(Resource::Conversations, Read),
            app_data: keeps_app_data && !self.has(Resource::Messages, Read) && !self.has(Resource::AppData, Read),
        }
    }
}
