//! The data for the app, which is the same for every push service, and how a payload is made to fit.

use serde_json::{Value, json};

use super::{Notification, Push, Target, Withdrawn};

/// The app's notification channel on Android, which its user can mute.
pub(super) const CHANNEL: &str = "messages";
pub(super) const SOUND: &str = "default";

/// An object of strings, because FCM takes no other values. `scheme` is that of the app's deep links.
pub(super) fn data(target: &Target, push: Push<'_>, scheme: &str) -> Value {
    without_nulls(match push {
        Push::Show(it) if it.is_test => json!({"type": "test", "user_id": it.user}),
        Push::Show(it) => json!({
            "type": "message",
            "user_id": (target.names_provider() || it.carried.is_some()).then_some(&it.user),
            "conversation_id": it.conversation,
            "event_id": it.event,
            "seq": it.seq.to_string(),
            "badge": it.badge.to_string(),
            "link": format!("{scheme}://chat/{}", it.conversation),
            "event": it.carried,
        }),
        Push::Badge(_) => json!({"type": "badge"}),
        Push::Withdraw(it) => {
            let (up_to_seq, event) = match it.what {
                Withdrawn::UpTo(seq) => (Some(seq.to_string()), None),
                Withdrawn::Event(event) => (None, Some(event)),
            };
            json!({
                "type": "withdraw",
                "user_id": it.user,
                "conversation_id": it.conversation,
                "badge": it.badge.to_string(),
                "up_to_seq": up_to_seq,
                "event_id": event,
            })
        }
    })
}

/// The payload as JSON text. While it exceeds `room_bytes`, the event is left out, and then the picture. The rest is
/// bounded.
pub(super) fn fit(push: Push<'_>, room_bytes: usize, payload: impl Fn(Push<'_>) -> Value) -> String {
    let encode = |push: Push<'_>| without_nulls(payload(push)).to_string();
    let whole = encode(push);
    let smaller = match push {
        Push::Show(it) if whole.len() > room_bytes => Notification { carried: None, ..it.clone() },
        _ => return whole,
    };
    let text = encode(Push::Show(&smaller));
    if text.len() <= room_bytes { text } else { encode(Push::Show(&Notification { image: None, ..smaller })) }
}

/// Leaves out the members that have no value, at any depth.
pub(super) fn without_nulls(value: Value) -> Value {
    let Value::Object(members) = value else { return value };
    let present = members.into_iter().filter(|(_, value)| !value.is_null());
    Value::Object(present.map(|(name, value)| (name, without_nulls(value))).collect())
}
