//! What JSON libraries write in more than one way: `7.0` for `7`, and `null` for a field that is not there.

use serde_json::Value;

/// 2^63: below it a whole `f64` is an `i64`, which every number of the protocol is.
const I64_BELOW: f64 = 9_223_372_036_854_775_808.0;

/// Brings it into the one way that types are read from. Whether it was in another.
pub fn settle(value: &mut Value) -> bool {
    match value {
        Value::Number(number) => {
            let whole = number.as_f64().filter(|it| number.is_f64() && it.fract() == 0.0 && it.abs() < I64_BELOW);
            if let Some(whole) = whole {
                *value = Value::from(whole as i64);
            }
            whole.is_some()
        }
        Value::Array(items) => items.iter_mut().fold(false, |changed, item| settle(item) | changed),
        Value::Object(fields) => {
            let before = fields.len();
            fields.retain(|_, field| !field.is_null());
            let has_lost = fields.len() < before;
            // An app's own object stays as it came.
            let ours = fields.iter_mut().filter(|(name, _)| *name != "custom");
            ours.fold(has_lost, |changed, (_, field)| settle(field) | changed)
        }
        _ => false,
    }
}
