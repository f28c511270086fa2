//! Accepts variations between JSON libraries: `7.0` for `7`, and `null` for an absent field.

use serde_json::Value;

/// 2^63. A whole `f64` below it fits an `i64`, as every number of the protocol does.
const I64_BELOW: f64 = 9_223_372_036_854_775_808.0;

/// Normalises the value for decoding, and returns whether that changed it.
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
            // `custom` is the app's own data, and must stay unchanged.
            let ours = fields.iter_mut().filter(|(name, _)| *name != "custom");
            ours.fold(has_lost, |changed, (_, field)| settle(field) | changed)
        }
        _ => false,
    }
}
