//! What a device asks for when it registers.

use serde::{Deserialize, Serialize};

/// The service through which a device is notified.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum PushProvider {
    Fcm,
    Apns,
    Expo,
    Webhook,
    WebPush,
}

impl PushProvider {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Fcm => "fcm",
            Self::Apns => "apns",
            Self::Expo => "expo",
            Self::Webhook => "webhook",
            Self::WebPush => "webpush",
        }
    }
}

/// The optional fields of a device's registration. Those that it did not set are absent.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct DeviceOptions {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub provider: Option<PushProvider>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub app: Option<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub sandbox: bool,
    /// In lower case, such as `es-mx`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub language: Option<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub events: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub withdraw: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub draws: Option<bool>,
}

/// The language, script and region of a BCP 47 tag or of a POSIX or Java locale, in lower case. `None` if it is neither.
pub fn language_tag(text: &str) -> Option<String> {
    let mut parts = text.trim().split(['.', '@']).next()?.split(['-', '_']);
    let language =
        parts.next().filter(|it| (2..=3).contains(&it.len()) && it.bytes().all(|byte| byte.is_ascii_alphabetic()))?;
    let is_subtag = |it: &&str| (2..=8).contains(&it.len()) && it.bytes().all(|byte| byte.is_ascii_alphanumeric());
    // Java writes the script last.
    let script = text.split_once("_#").and_then(|(_, rest)| rest.split(['-', '_']).next()).filter(is_subtag);
    let parts: Vec<&str> = std::iter::once(language).chain(script).chain(parts.take_while(is_subtag)).take(3).collect();
    Some(parts.join("-").to_ascii_lowercase())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Open;

    #[test]
    fn system_locales_are_normalized_to_language_tags() {
        for (given, tag) in [
            ("es", "es"),
            (" es-419 ", "es-419"),
            ("pt_BR.UTF-8", "pt-br"),
            ("en_US@rg=eszzzz", "en-us"),
            ("de-DE-u-mu-celsius", "de-de"),
            ("zh_CN_#Hans", "zh-hans-cn"),
            ("zh-Hant-TW-more-and-more", "zh-hant-tw"),
        ] {
            assert_eq!(language_tag(given).as_deref(), Some(tag));
        }
        for wrong in ["", "Spanish", "e\0", "é", "-es"] {
            assert_eq!(language_tag(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn device_options_match_their_golden_bytes() {
        let options = DeviceOptions { provider: Some(PushProvider::WebPush), events: true, ..DeviceOptions::default() };
        assert_eq!(Open::new(options).bytes(), Some(&b"\x01\x82\xa8provider\xa7webpush\xa6events\xc3"[..]));
    }
}
