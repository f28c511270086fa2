//! Checks a device's registration against the push services that the cluster has. Pure.

use tertulia_runtime::config::PushConfig;
use tertulia_wire::cluster::{DeviceOptions, Platform, PushProvider, language_tag};

/// The options as they are stored, or what is wrong with them.
pub(super) fn checked(
    config: &PushConfig,
    platform: Platform,
    token: &str,
    mut options: DeviceOptions,
) -> Result<DeviceOptions, String> {
    if let Some(language) = options.language.take().filter(|it| !it.is_empty()) {
        let tag = language_tag(&language).ok_or("`language`: expected a language tag, such as `es` or `pt-BR`")?;
        options.language = Some(tag);
    }
    let app = options.app.as_deref();
    let is_subscription = platform == Platform::Web && token.trim_start().starts_with('{');
    let provider = options.provider.unwrap_or(if is_subscription { PushProvider::WebPush } else { PushProvider::Fcm });
    // A cluster without any push service may get one later, so it takes the devices that name none.
    if options.provider.is_some() || config.providers(app).is_none_or(|all| !all.is_empty()) {
        config.check_device(provider, app)?;
    }
    mismatch(provider, platform, token).map_or(Ok(options), |why| Err(why.to_owned()))
}

/// Finds a token of another service, to which nothing would ever arrive.
fn mismatch(provider: PushProvider, platform: Platform, token: &str) -> Option<&'static str> {
    let is_expo =
        ["ExponentPushToken[", "ExpoPushToken["].iter().any(|it| token.starts_with(it)) && token.ends_with(']');
    let is_hex = token.len().is_multiple_of(2) && token.bytes().all(|byte| byte.is_ascii_hexdigit());
    Some(match provider {
        PushProvider::Apns | PushProvider::Fcm if is_expo => "`token`: this is an Expo token; use the provider expo",
        PushProvider::Fcm if is_hex && token.len() >= 64 => "`token`: this is an APNs token; use the provider apns",
        PushProvider::Apns if platform != Platform::Ios => "`platform`: the provider apns needs `ios`",
        PushProvider::Apns if !is_hex => "`token`: expected the APNs device token, in hexadecimal digits",
        PushProvider::Expo if !is_expo => "`token`: expected an Expo token, as in ExponentPushToken[…]",
        PushProvider::WebPush if platform != Platform::Web => "`platform`: the provider webpush needs `web`",
        PushProvider::WebPush if !token.trim_start().starts_with('{') => "`token`: expected a subscription, as JSON",
        _ => return None,
    })
}
