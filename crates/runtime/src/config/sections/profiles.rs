//! `[profiles]`: what users can show to others.

use serde::Deserialize;
use tertulia_wire::client::PublicField;

use crate::config::Domain;

#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct ProfilesConfig {
    /// `None` allows all fields, but not to replace a name that the app has given.
    pub users_edit: Option<Vec<PublicField>>,
    /// `None` acts like an empty list, except that a node refuses to upgrade a store that has pictures.
    pub picture_hosts: Option<Vec<Domain>>,
}

impl ProfilesConfig {
    pub fn is_locked(&self, field: PublicField) -> bool {
        self.users_edit.as_ref().is_some_and(|fields| !fields.contains(&field))
    }

    pub fn lets_users_replace_names(&self) -> bool {
        self.users_edit.as_ref().is_some_and(|fields| fields.contains(&PublicField::Name))
    }

    pub fn picture_hosts(&self) -> &[Domain] {
        self.picture_hosts.as_deref().unwrap_or_default()
    }
}
