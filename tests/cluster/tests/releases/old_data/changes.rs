//! What today's responses deliberately say differently from those that a release gave.

use serde_json::Value;

/// Changes recorded responses into today's. It can be repeated.
pub(super) fn apply(recorded: &mut Value) {
    walk(recorded, &mut hide_forwarded_author, None);
    walk(recorded, &mut drop_unread_total, None);
    // A report's evidence has the receipts as they are stored.
    walk(recorded, &mut name_receipts_sources, Some("open_reports"));
}

fn walk(value: &mut Value, change: &mut impl FnMut(&mut Value), except: Option<&str>) {
    change(value);
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| walk(item, change, except)),
        Value::Object(fields) => {
            let included = fields.iter_mut().filter(|(name, _)| Some(name.as_str()) != except);
            included.for_each(|(_, field)| walk(field, change, except));
        }
        _ => {}
    }
}

fn hide_forwarded_author(event: &mut Value) {
    if event["forwarded_from"].is_object() {
        event["forwarded_from"]["sender_id"] = event["sender_id"].clone();
    }
}

/// It no longer counts deleted messages. Each row's `unread` and the badge are still compared.
fn drop_unread_total(list: &mut Value) {
    if let Some(fields) = list.as_object_mut() {
        fields.remove("unread_total");
    }
}

fn name_receipts_sources(event: &mut Value) {
    let (Some(conversation), Some(seq)) = (event["conversation_id"].as_str(), event["seq"].as_u64()) else { return };
    let source = format!(".{conversation}.{seq}");
    for file in event.get_mut("attachments").and_then(Value::as_array_mut).into_iter().flatten() {
        if let Some(Value::String(receipt)) = file.get_mut("receipt")
            && !receipt.contains('.')
        {
            receipt.push_str(&source);
        }
    }
}
