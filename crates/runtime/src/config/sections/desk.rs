//! `[desk]`: who may sign in to the desk for moderators and support, and with which role.

use serde::Deserialize;

use crate::config::Secret;

/// `[desk]`. Without `issuer` and `dev_sign_in` there is no desk.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct DeskConfig {
    pub issuer: Option<String>,
    pub client_id: Option<String>,
    pub client_secret: Option<Secret>,
    pub url: Option<String>,
    pub scopes: Vec<String>,
    pub id_claim: String,
    pub groups_claim: String,
    pub session_key: Option<Secret>,
    pub session_minutes: u32,
    pub barred: Vec<String>,
    pub dev_sign_in: bool,
    pub support: RoleHolders,
    pub moderator: RoleHolders,
    pub admin: RoleHolders,
}

/// `[desk.ROLE]`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct RoleHolders {
    pub people: Vec<String>,
    pub groups: Vec<String>,
}

impl Default for DeskConfig {
    fn default() -> Self {
        Self {
            issuer: None,
            client_id: None,
            client_secret: None,
            url: None,
            scopes: vec!["email".to_owned(), "profile".to_owned()],
            id_claim: "email".to_owned(),
            groups_claim: "groups".to_owned(),
            session_key: None,
            session_minutes: 240,
            barred: Vec::new(),
            dev_sign_in: false,
            support: RoleHolders::default(),
            moderator: RoleHolders::default(),
            admin: RoleHolders::default(),
        }
    }
}

impl DeskConfig {
    pub const fn is_on(&self) -> bool {
        self.issuer.is_some() || self.dev_sign_in
    }
}
