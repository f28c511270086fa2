//! `[profiles]`: what users can show to others.

use serde::Deserialize;
use tertulia_wire::client::PublicField;

use crate::config::Domain;

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct ProfilesConfig {
    pub users_edit: Vec<PublicField>,
    /// `None` allows any host.
    pub picture_hosts: Option<Vec<Domain>>,
}

impl Default for ProfilesConfig {
    fn default() -> Self {
        Self { users_edit: PublicField::ALL.to_vec(), picture_hosts: None }
    }
}

impl ProfilesConfig {
    pub fn is_locked(&self, field: PublicField) -> bool {
        !self.users_edit.contains(&field)
    }
}

impl crate::config::Config {
    /// The one list that `profiles.picture_hosts` and `push.picture_hosts` form.
    pub fn picture_hosts(&self) -> Vec<Domain> {
        self.profiles.picture_hosts.iter().flatten().chain(&self.push.picture_hosts).cloned().collect()
    }
}
