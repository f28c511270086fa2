//! The settings of a conversation that hold a user's own words.

use serde::{Deserialize, Serialize};

use crate::{Custom, settings::SettingsChange};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum WrittenSetting {
    Description,
    PictureUrl,
    Custom,
    AppData,
}

impl WrittenSetting {
    pub const ALL: &[Self] = &[Self::Description, Self::PictureUrl, Self::Custom, Self::AppData];
    /// The settings that are cleared when the user who set them is erased. A group keeps its description and name.
    pub const ERASED: &[Self] = &[Self::PictureUrl, Self::Custom, Self::AppData];

    pub const fn name(self) -> &'static str {
        match self {
            Self::Description => "description",
            Self::PictureUrl => "picture_url",
            Self::Custom => "custom",
            Self::AppData => "app_data",
        }
    }

    /// Whether an update's `changed` list has this setting.
    pub fn is_among(self, changed: &[String]) -> bool {
        changed.iter().any(|name| name == self.name())
    }

    /// The change that clears this setting.
    pub fn clearing(self) -> SettingsChange {
        let none = SettingsChange::default();
        match self {
            Self::Description => SettingsChange { description: Some(String::new()), ..none },
            Self::PictureUrl => SettingsChange { picture_url: Some(String::new()), ..none },
            Self::Custom => SettingsChange { custom: Some(Custom::default()), ..none },
            Self::AppData => SettingsChange { app_data: Some(Custom::default()), ..none },
        }
    }
}
