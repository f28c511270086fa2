//! Builds a notification for FCM's HTTP v1 API.
//!
//! It includes only the block for the device's own platform.
//!
//! If the app draws its own notifications on Android, the payload has no `notification`, because FCM would have the
//! system show it.

use std::time::SystemTime;

use serde_json::{Value, json};
use tertulia_runtime::config::AndroidMessages;

use crate::push::{
    Notification, Platform, Push, Target, apns,
    data::{CHANNEL, SOUND, data, fit},
};

/// Below FCM's limit of 4,096 bytes, with room for the keys that it adds on the way to Apple. The token does not count.
const REQUEST_BYTES_MAX: usize = 3840;

/// The app's settings that shape a payload.
pub(super) struct App {
    /// The scheme of the app's deep links.
    pub scheme: String,
    /// The URL of a conversation in the web app, with a `{conversation}` placeholder.
    pub page_url: Option<String>,
    pub android: AndroidMessages,
}

pub(super) fn request(target: &Target, push: Push<'_>, app: &App, now: SystemTime) -> String {
    fit(push, REQUEST_BYTES_MAX + target.token.len(), |push| json!({"message": message(target, push, app, now)}))
}

fn message(target: &Target, push: Push<'_>, app: &App, now: SystemTime) -> Value {
    let address = if is_installation_id(&target.token) { "fid" } else { "token" };
    let mut message = json!({address: target.token, "data": data(target, push, &app.scheme)});
    let ttl_s = push.ttl_s();
    match target.platform {
        // Android lowers the priority of an app whose urgent pushes show nothing. There is no `collapse_key`, because
        // every data message must arrive.
        Platform::Android => {
            let priority = if matches!(push, Push::Show(_)) { "HIGH" } else { "NORMAL" };
            message["android"] = json!({"priority": priority, "ttl": format!("{ttl_s}s")});
        }
        Platform::Ios => {
            let payload = json!({"aps": apns::aps(target, push), "link": message["data"]["link"]});
            message["apns"] = json!({"headers": apns::headers(push, now), "payload": payload});
        }
        Platform::Web => message["webpush"] = json!({"headers": {"TTL": ttl_s.to_string(), "Urgency": "high"}}),
    }
    let draws = target.route.draws.unwrap_or(app.android == AndroidMessages::Data);
    match push {
        Push::Show(it) if target.platform == Platform::Android && draws => {
            add_for_app(&mut message["data"], target, it);
        }
        Push::Show(it) => add_for_system(&mut message, target.platform, it, app),
        Push::Withdraw(_) | Push::Badge(_) => {}
    }
    message
}

/// A Firebase installation id is 22 characters of base64url, whose first four bits are 0111. A registration token is far longer.
fn is_installation_id(token: &str) -> bool {
    token.len() == 22
        && token.starts_with(['c', 'd', 'e', 'f'])
        && token.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
}

/// Adds what an app needs to draw the notification itself.
fn add_for_app(data: &mut Value, target: &Target, it: &Notification) {
    data["title"] = json!(it.title);
    data["image"] = json!(it.image);
    if target.names_provider() {
        // The names that `expo-notifications` reads. It would parse `body` as the data, which a sender could then forge.
        data["message"] = json!(it.body);
        data["channelId"] = json!(CHANNEL);
        data["tag"] = json!(it.conversation);
        data["badge"] = json!(it.item_count().map(|count| count.to_string()));
    } else {
        data["body"] = json!(it.body);
        data["channel"] = json!(CHANNEL);
    }
}

/// Adds what makes the system show the notification.
fn add_for_system(message: &mut Value, platform: Platform, it: &Notification, app: &App) {
    message["notification"] = json!({"title": it.title, "body": it.body, "image": it.image});
    let conversation = it.conversation.to_string();
    match platform {
        // The tag makes a conversation's next notification replace this one.
        Platform::Android => {
            message["android"]["notification"] = json!({
                "channel_id": CHANNEL, "sound": SOUND, "tag": conversation, "notification_count": it.item_count(),
            });
        }
        Platform::Ios => message["apns"]["fcm_options"] = json!(it.image.as_ref().map(|url| json!({"image": url}))),
        // With a topic, the service keeps only a conversation's last message for an offline browser.
        Platform::Web => {
            message["webpush"]["headers"]["Topic"] = json!(conversation);
            if let Some(page) = app.page_url.as_ref().filter(|_| !it.is_test) {
                message["webpush"]["fcm_options"] = json!({"link": page.replace("{conversation}", &conversation)});
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, UNIX_EPOCH};

    use tertulia_shard_map::Seq;

    use super::*;
    use crate::push::{Route, badge_i32};

    const CONVERSATION: &str = "01J00000000000000000000001";
    const EVENT: &str = "01J00000000000000000000002";

    fn message(platform: Platform, image: Option<&str>) -> Value {
        drawn_by(AndroidMessages::Notification, platform, image)
    }

    fn drawn_by(android: AndroidMessages, platform: Platform, image: Option<&str>) -> Value {
        to_token("token-1", android, platform, image)
    }

    #[test]
    fn an_installation_id_is_sent_as_fid() {
        let id = "cAbC-dEf_0123456789xyz";
        let address = |token: &str| {
            let sent = to_token(token, AndroidMessages::Notification, Platform::Android, None);
            json!([sent["message"]["fid"], sent["message"]["token"]])
        };
        let token = format!("{id}:APA91b");
        assert_eq!([address(id), address(&token)], [json!([id, null]), json!([null, token])]);
    }

    fn to_token(token: &str, android: AndroidMessages, platform: Platform, image: Option<&str>) -> Value {
        let target = Target { device: "d".to_owned(), platform, token: token.to_owned(), route: Route::default() };
        let notification = Notification {
            conversation: CONVERSATION.parse().unwrap(),
            event: EVENT.parse().unwrap(),
            seq: Seq::new(7),
            title: "Ana".to_owned(),
            body: "hola".to_owned(),
            image: image.map(str::to_owned),
            badge: 3,
            unread_here: 2,
            is_direct: true,
            user: "bea".to_owned(),
            carried: None,
            is_test: false,
            expires_in: None,
        };
        let page_url = (platform == Platform::Web).then(|| "https://chat.test/c/{conversation}".to_owned());
        let app = App { scheme: "tertulia".to_owned(), page_url, android };
        let now = UNIX_EPOCH + Duration::from_secs(1_000);
        serde_json::from_str(&request(&target, Push::Show(&notification), &app, now)).unwrap()
    }

    fn data() -> Value {
        json!({
            "type": "message",
            "conversation_id": CONVERSATION,
            "event_id": EVENT,
            "seq": "7",
            "badge": "3",
            "link": format!("tertulia://chat/{CONVERSATION}"),
        })
    }

    #[test]
    fn the_android_payload_has_a_notification_data_and_android_options() {
        let expected = json!({"message": {
            "token": "token-1",
            "notification": {"title": "Ana", "body": "hola", "image": "https://cdn.test/ana.png"},
            "data": data(),
            "android": {
                "priority": "HIGH",
                "ttl": "86400s",
                "notification": {
                    "channel_id": "messages",
                    "sound": "default",
                    "tag": CONVERSATION,
                    "notification_count": 2,
                },
            },
        }});
        assert_eq!(message(Platform::Android, Some("https://cdn.test/ana.png")), expected);
    }

    #[test]
    fn the_data_only_setting_moves_the_notification_into_data_on_android_only() {
        let mut data = data();
        for (key, value) in
            [("title", "Ana"), ("body", "hola"), ("image", "https://cdn.test/ana.png"), ("channel", "messages")]
        {
            data[key] = json!(value);
        }
        let android = json!({"priority": "HIGH", "ttl": "86400s"});
        let expected = json!({"message": {"token": "token-1", "data": data, "android": android}});
        let drawn = |platform| drawn_by(AndroidMessages::Data, platform, Some("https://cdn.test/ana.png"));
        assert_eq!(drawn(Platform::Android), expected);
        // On the other platforms the system still shows the notification.
        for platform in [Platform::Ios, Platform::Web] {
            assert_eq!(drawn(platform), message(platform, Some("https://cdn.test/ana.png")));
        }
    }

    #[test]
    fn the_ios_payload_has_apns_headers_a_badge_and_a_link() {
        let expected = json!({"message": {
            "token": "token-1",
            "notification": {"title": "Ana", "body": "hola"},
            "data": data(),
            "apns": {
                "headers": {
                    "apns-priority": "10", "apns-push-type": "alert", "apns-expiration": "87400", "apns-collapse-id": EVENT,
                },
                "payload": {
                    "aps": {"badge": 3, "sound": "default", "thread-id": CONVERSATION},
                    "link": format!("tertulia://chat/{CONVERSATION}"),
                },
            },
        }});
        assert_eq!(message(Platform::Ios, None), expected);
    }

    #[test]
    fn the_ios_payload_with_an_image_sets_mutable_content() {
        let message = message(Platform::Ios, Some("https://cdn.test/ana.png"));
        assert_eq!(message["message"]["apns"]["payload"]["aps"]["mutable-content"], 1);
        assert_eq!(message["message"]["apns"]["fcm_options"], json!({"image": "https://cdn.test/ana.png"}));
    }

    #[test]
    fn the_web_payload_has_webpush_headers_and_a_link() {
        let expected = json!({"message": {
            "token": "token-1",
            "notification": {"title": "Ana", "body": "hola"},
            "data": data(),
            "webpush": {
                "headers": {"TTL": "86400", "Urgency": "high", "Topic": CONVERSATION},
                "fcm_options": {"link": format!("https://chat.test/c/{CONVERSATION}")},
            },
        }});
        assert_eq!(message(Platform::Web, None), expected);
    }

    #[test]
    fn a_badge_count_is_clamped_to_i32_max() {
        assert_eq!((badge_i32(0), badge_i32(u64::MAX)), (0, i32::MAX));
    }
}
