//! Leaves out the pictures that routers hide. An import would make them the back end's, and so show them.

use std::sync::Arc;

use tertulia_runtime::config::{Config, Domain};
use tertulia_wire::client::ConversationSettings;

/// The hosts on which users may have pictures.
#[derive(Debug, Clone, Default)]
pub struct Pictures(Arc<[Domain]>);

impl Pictures {
    pub fn new(config: &Config) -> Self {
        Self(config.profiles.picture_hosts().into())
    }

    pub fn hides(&self, url: &str, is_from_app: bool) -> bool {
        !(is_from_app || url.is_empty() || self.0.iter().any(|it| it.serves(url)))
    }

    /// Returns whether the settings had such a picture.
    pub fn hide_in(&self, settings: &mut ConversationSettings) -> bool {
        let is_hidden = self.hides(&settings.picture_url, settings.picture_from_app);
        if is_hidden {
            settings.picture_url.clear();
        }
        is_hidden
    }
}

/// What the export's summary calls them.
pub const HIDDEN: &str = "pictures on hosts that are not listed";
