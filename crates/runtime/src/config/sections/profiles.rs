//! `[profiles]`: what users can show to others.

use serde::{Deserialize, Deserializer};
use tertulia_wire::client::PublicField;

use crate::config::Domain;

#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct ProfilesConfig {
    /// `None` allows all fields, but not to replace a name that the app has given.
    #[serde(deserialize_with = "list")]
    pub users_edit: Option<Vec<PublicField>>,
    /// `None` acts like an empty list, except that a node refuses to upgrade a store that has pictures.
    #[serde(deserialize_with = "list")]
    pub picture_hosts: Option<Vec<Domain>>,
}

/// An empty variable is an empty list, and does not unset the key.
fn list<'de, D: Deserializer<'de>, T: Deserialize<'de>>(deserializer: D) -> Result<Option<Vec<T>>, D::Error> {
    Vec::deserialize(deserializer).map(Some)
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
