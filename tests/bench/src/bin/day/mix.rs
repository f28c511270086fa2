//! How often each action happens.

use clap::Args;
use serde::{Deserialize, Serialize};

/// A rate counts messages, and the mix runs once for so many.
pub const MESSAGES: f64 = 10.0;

#[derive(Debug, Default, Clone, Copy, Args, Serialize, Deserialize)]
pub struct Mix {
    /// Messages to an app in the foreground.
    #[arg(long, default_value_t = 5.0)]
    pub delivered: f64,
    /// Messages to a phone that is offline, and gets a push notification.
    #[arg(long, default_value_t = 5.0)]
    pub notified: f64,
    /// Messages to a group chat of ten, whose offline members are notified.
    #[arg(long, default_value_t = 0.0)]
    pub to_groups: f64,
    /// Apps that come to the foreground. As many leave it.
    #[arg(long, default_value_t = 4.0)]
    pub foregrounds: f64,
    /// Chats that are opened.
    #[arg(long, default_value_t = 4.0)]
    pub chats: f64,
    #[arg(long, default_value_t = 1.0)]
    pub reactions: f64,
    /// Apps that start on a new device.
    #[arg(long, default_value_t = 0.01)]
    pub first_starts: f64,
}

/// One measurement. Its costs are divided by `per_s`, which counts `what`.
#[derive(Clone, Copy, Serialize)]
pub struct Load {
    pub what: &'static str,
    pub per_s: u32,
    pub seconds: u64,
    #[serde(skip)]
    pub mix: Mix,
}

impl Load {
    /// Each action alone. Foregrounds and chats come first, while they still find the news that the mix has left.
    pub fn each_action(self) -> [Self; 6] {
        let (none, per_s) = (Mix::default(), self.per_s);
        let actions = [
            ("foregrounds", per_s, Mix { foregrounds: MESSAGES, ..none }),
            ("chats", per_s, Mix { chats: MESSAGES, ..none }),
            ("reactions", per_s, Mix { reactions: MESSAGES, ..none }),
            ("delivered messages", per_s, Mix { delivered: MESSAGES, ..none }),
            ("notified messages", per_s, Mix { notified: MESSAGES, ..none }),
            ("first starts", per_s.div_ceil(10), Mix { first_starts: MESSAGES, ..none }),
        ];
        actions.map(|(what, per_s, mix)| Self { what, per_s, mix, ..self })
    }

    pub fn idle(self) -> Self {
        Self { what: "idle seconds", per_s: 1, mix: Mix::default(), ..self }
    }
}
