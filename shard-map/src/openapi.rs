//! OpenAPI schemas of ids and counters. Compiled only with the feature `openapi`, which the router enables.

use utoipa::{
    PartialSchema, ToSchema,
    openapi::{
        KnownFormat, ObjectBuilder, RefOr, SchemaFormat,
        schema::{Schema, Type},
    },
};

use crate::{
    AttachmentId, ConversationId, DeviceId, DeviceMessageId, EXTERNAL_ID_BYTES, EventId, InstallationId, KeyDeviceId,
    Level, MessageNo, QueuePosition, ReportId, Rev, SanctionId, Seq, SessionId, SignInId, SlotCount, UserId,
};

/// Stores keep counters as signed 64-bit integers.
const COUNTER_MAX: i64 = i64::MAX;

/// The schema of a ULID that starts with one of the characters in `first`. It is written in upper case and read in
/// either.
fn ulid(first: &str, description: &str, example: &str) -> RefOr<Schema> {
    let object = ObjectBuilder::new()
        .schema_type(Type::String)
        .pattern(Some(format!("^[{first}][0-9A-HJKMNP-TV-Za-hjkmnp-tv-z]{{25}}$")))
        .min_length(Some(26))
        .max_length(Some(26))
        .description(Some(description))
        .examples([example]);
    object.into()
}

fn user() -> RefOr<Schema> {
    let object = ObjectBuilder::new()
        .schema_type(Type::String)
        .pattern(Some(r"^[^\x00-\x1F\x7F-\x9F]+$"))
        .min_length(Some(1))
        .max_length(Some(EXTERNAL_ID_BYTES))
        .description(Some("The id of a user, as the app writes it: text of up to 128 bytes. 26 zeros: the app itself."))
        .examples(["01BX5ZZKBKACTAV9WEVGEMMVRZ", "ana@example.org"]);
    object.into()
}

fn counter(description: &str) -> RefOr<Schema> {
    let object = ObjectBuilder::new()
        .schema_type(Type::Integer)
        .format(Some(SchemaFormat::KnownFormat(KnownFormat::Int64)))
        .minimum(Some(0))
        .maximum(Some(COUNTER_MAX))
        .description(Some(description));
    object.into()
}

macro_rules! schemas {
    ($($name:ident: $schema:expr,)*) => {
        $(
            impl PartialSchema for $name {
                fn schema() -> RefOr<Schema> {
                    $schema
                }
            }

            impl ToSchema for $name {}
        )*
    };
}

schemas! {
    UserId: user(),
    ConversationId: ulid(
        "0-7",
        "The id of a conversation: a ULID for a group, derived from the two users for a direct one.",
        "6MNRABV4JAQK84KD7DKFJANS4C",
    ),
    AttachmentId: ulid("0-7", "The id of an uploaded file: a ULID.", "01K8ZN2B9P5YJ2W8D0H7G4C1FE"),
    ReportId: ulid("0-7", "The id of a report, a held message or a removal.", "3H5T8ZN2B9P5YJ2W8D0H7G4C1F"),
    EventId: ulid("0-7", "The id of an event, unique in the cluster: a ULID.", "01K8ZN2B9P5YJ2W8D0H7G4C1FE"),
    DeviceId: ulid("0-7", "The id of a device, derived from its platform and token.", "2J8MTEBM4SVJ5ZN7HWZVMQYH0F"),
    SignInId: ulid("0-7", "The id of a sign-in, from the list of sessions.", "5W3T8ZN2B9P5YJ2W8D0H7G4C1F"),
    InstallationId: ulid("0-7", "The id of an installation: a random ULID of the client's making.", "01K8ZN2B9P5YJ2W8D0H7G4C1FE"),
    SessionId: ulid("0-7", "The id of one connection.", "01K8ZN1V9T0Y6XQ6W6K3N4R0BC"),
    SanctionId: ulid("0-7", "The id of a sanction.", "3D8MTEBM4SVJ5ZN7HWZVMQYH0F"),
    KeyDeviceId: ulid("0-7", "The id of a device with keys of its own: a ULID of the device's making.", "01K8ZN2B9P5YJ2W8D0H7G4C1FE"),
    DeviceMessageId: ulid("0-7", "The id of a message to a device: a ULID of the sender's making.", "01K8ZN2B9P5YJ2W8D0H7G4C1FE"),
    QueuePosition: counter("The place of a message in the queue of a device: contiguous from 1."),
    Seq: counter("The place of an event in its conversation: contiguous from 1, the same for every reader."),
    MessageNo: counter("Messages so far in a conversation, an event itself included; edits, reactions and the like do not count."),
    Level: counter("A cluster's level, which says what commands and fields it accepts."),
    SlotCount: counter("The number of a cluster's slots: a power of two."),
    Rev: counter("How far a mailbox has changed: the cursor of delta sync."),
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_id_schema_has_a_case_insensitive_ulid_pattern() {
        let schema = serde_json::to_value(EventId::schema()).unwrap();
        assert_eq!(schema["pattern"], "^[0-7][0-9A-HJKMNP-TV-Za-hjkmnp-tv-z]{25}$");
        assert!("01bx5zzkbkactav9wevgemmvrz".parse::<EventId>().is_ok(), "either case");
        assert!("01BX5ZZKBKACTAV9WEVGEMMVRU".parse::<EventId>().is_err(), "Crockford has no U");
    }
}
