//! Schemas of single fields, with the limits of `wire::limits`. JSON Schema counts characters and the protocol counts
//! bytes, so a value that the schema rejects is also invalid in the protocol. Violations that a schema cannot express
//! are answered with 422.

use tertulia_shard_map::{QueuePosition, Rev, Seq, UserId};
use tertulia_wire::{
    client::{FileAttachment, SendMessage},
    limits,
};
use utoipa::{
    PartialSchema, ToSchema,
    openapi::{
        Array, ArrayBuilder, KnownFormat, Object, ObjectBuilder, OneOf, OneOfBuilder, Ref, RefOr, Schema, SchemaFormat,
        schema::{AdditionalProperties, SchemaType, Type},
    },
};

/// A single line, without control characters.
const NO_CONTROLS: &str = r"^[^\u0000-\u001f\u007f-\u009f]*$";

/// Text from a push service or the app. NUL is the only character that a store cannot hold.
const NO_NUL: &str = r"^[^\u0000]*$";

/// Data for end-to-end encryption, such as base64 or JSON.
const PRINTABLE_ASCII: &str = "^[ -~]*$";

/// Also allows `null`, which means absent.
fn or_null(schema: ObjectBuilder, kind: Type) -> ObjectBuilder {
    schema.schema_type(SchemaType::from_iter([kind, Type::Null]))
}

fn list_or_null(schema: ArrayBuilder) -> ArrayBuilder {
    schema.schema_type(SchemaType::from_iter([Type::Array, Type::Null]))
}

fn text(max_bytes: usize) -> ObjectBuilder {
    ObjectBuilder::new().schema_type(Type::String).min_length(Some(1)).max_length(Some(max_bytes))
}

fn line(max_bytes: usize) -> ObjectBuilder {
    text(max_bytes).pattern(Some(NO_CONTROLS))
}

pub fn page_limit(max: u32, default: u32) -> ObjectBuilder {
    ObjectBuilder::new()
        .schema_type(Type::Integer)
        .format(Some(SchemaFormat::KnownFormat(KnownFormat::Int32)))
        .minimum(Some(1))
        .maximum(Some(max))
        .default(Some(default.into()))
        .description(Some("The maximum number of items in the page."))
}

fn users(max: usize) -> ArrayBuilder {
    ArrayBuilder::new().items(reference::<UserId>()).min_items(Some(1)).max_items(Some(max))
}

pub fn sanction_reason() -> ObjectBuilder {
    line(tertulia_wire::sanctions::REASON_BYTES).description(Some("Shown to the user, except for a shadow sanction."))
}

pub fn temp_id() -> ObjectBuilder {
    line(limits::TEMP_ID_BYTES)
        .examples(["01K8ZN2B7E9T5R1M0V3A6S8XQD"])
        .description(Some("An idempotency key. Choose it once, and send the same one with every retry."))
}

pub fn name() -> ObjectBuilder {
    line(limits::NAME_BYTES)
}

pub fn direct_key() -> ObjectBuilder {
    or_null(line(limits::DIRECT_KEY_BYTES), Type::String).description(Some(
        "Names a further conversation of the pair, such as that of an order. Both users can read it.",
    ))
}

pub fn optional_name() -> ObjectBuilder {
    or_null(name(), Type::String).description(Some("Once set, it replaces the `name` of the token."))
}

pub fn optional_avatar_url() -> ObjectBuilder {
    or_null(ObjectBuilder::new(), Type::String)
        .max_length(Some(limits::AVATAR_URL_BYTES))
        .pattern(Some(r"^(https?://[^\u0000-\u001f\u007f-\u009f]*)?$"))
        .description(Some("An http or https URL; empty for none."))
}

pub fn device_token() -> ObjectBuilder {
    text(limits::DEVICE_TOKEN_BYTES).pattern(Some(NO_NUL))
}

pub fn app_version() -> ObjectBuilder {
    text(limits::APP_VERSION_BYTES).pattern(Some(NO_NUL)).min_length(None).examples(["4.2.0"])
}

fn opaque(max_bytes: usize) -> ObjectBuilder {
    text(max_bytes).pattern(Some(PRINTABLE_ASCII))
}

pub fn public_key() -> ObjectBuilder {
    opaque(limits::KEY_BYTES).description(Some("Opaque to the server."))
}

pub fn key_id() -> ObjectBuilder {
    opaque(limits::KEY_ID_BYTES).examples(["AAAAAQ"])
}

pub fn key_device_name() -> ObjectBuilder {
    or_null(name(), Type::String)
        .description(Some("A name that other users can see. Unchanged if omitted."))
        .examples(["Ana's phone"])
}

pub fn key_users() -> ArrayBuilder {
    users(limits::KEYS_QUERY_USERS_MAX)
}

pub fn encrypted_members() -> ArrayBuilder {
    users(limits::ENCRYPTED_MEMBERS_MAX as usize)
}

pub fn device_message() -> ObjectBuilder {
    opaque(limits::DEVICE_MESSAGE_BYTES).description(Some("Opaque to the server."))
}

pub fn queue_limit() -> ObjectBuilder {
    page_limit(limits::DEVICE_QUEUE_PAGE_MAX, limits::DEVICE_QUEUE_PAGE_DEFAULT)
}

/// The body of the backup's header or of an entry.
pub fn backup_body() -> ObjectBuilder {
    const { assert!(limits::BACKUP_HEADER_BYTES == limits::BACKUP_ENTRY_BYTES) };
    opaque(limits::BACKUP_ENTRY_BYTES).description(Some("Opaque to the server."))
}

pub fn backup_condition() -> ObjectBuilder {
    let header = ObjectBuilder::new().max_length(Some(limits::BACKUP_HEADER_BYTES)).pattern(Some(PRINTABLE_ASCII));
    or_null(header, Type::String)
        .description(Some("Fail with `conflict` unless the backup has this header, or, if this is empty, none."))
}

pub fn backup_entry_id() -> ObjectBuilder {
    opaque(limits::BACKUP_ENTRY_ID_BYTES)
}

pub fn backup_limit() -> ObjectBuilder {
    page_limit(limits::BACKUP_PAGE_MAX, limits::BACKUP_PAGE_DEFAULT)
}

pub fn emoji() -> ObjectBuilder {
    line(limits::EMOJI_BYTES).examples(["👍"])
}

/// The alternative forms of a message body. Each allows `null` for the fields of the others.
pub fn message() -> OneOf {
    let RefOr::T(Schema::Object(send)) = SendMessage::schema() else { unreachable!("a struct is an object") };
    let mut base = ObjectBuilder::new().additional_properties(Some(AdditionalProperties::FreeForm(false)));
    for (name, schema) in send.properties.into_iter().filter(|(name, _)| name != "conversation_id" && name != "to") {
        base = base.property(name, nullable(schema));
    }
    // The limits that a schema can state.
    let base = base.property("temp_id", temp_id()).required("temp_id").property("attachments", attachments());
    let base = base.property("placeholders", placeholders()).property("mentions", mentions());
    let content = text(limits::CONTENT_BYTES).description(Some("Plain text.")).examples(["¿Qué tal?"]);
    let sealed = || {
        [
            ("ciphertext", text(limits::CIPHERTEXT_BYTES).description(Some("Opaque to the server."))),
            ("nonce", text(limits::CRYPTO_FIELD_BYTES)),
            ("tag", text(limits::CRYPTO_FIELD_BYTES)),
            ("key_version", text(limits::CRYPTO_FIELD_BYTES)),
            ("algorithm", text(limits::CRYPTO_FIELD_BYTES)),
        ]
    };
    let null = || ObjectBuilder::new().schema_type(Type::Null);
    let base =
        sealed().into_iter().fold(base.property("content", null()), |base, (name, _)| base.property(name, null()));
    let base = base.build();
    let form = |title: &str| ObjectBuilder::from(base.clone()).title(Some(title));

    let plain = form("PlainTextMessage").property("content", content).required("content");
    let encrypted = sealed()
        .into_iter()
        .fold(form("EncryptedMessage"), |form, (name, schema)| form.property(name, schema).required(name));
    let files = form("AttachmentsMessage")
        .property("attachments", attachments().schema_type(Type::Array).min_items(Some(1)))
        .required("attachments");
    let answer = form("AnswerWithoutText")
        .property("attachments", attachments().max_items(Some(0)))
        .property("answer", utoipa::openapi::Ref::from_schema_name("AnswerInfo"))
        .required("answer");
    OneOfBuilder::new()
        .item(plain)
        .item(encrypted)
        .item(files)
        .item(answer)
        .description(Some("A message: plain text, or encrypted, or attachments, or an answer without them."))
        .build()
}

/// Lets a list or a flag be `null`, as the schema of an `Option` does by itself.
fn nullable(mut schema: RefOr<Schema>) -> RefOr<Schema> {
    if let RefOr::T(Schema::Object(Object { schema_type, .. }) | Schema::Array(Array { schema_type, .. })) = &mut schema
        && let SchemaType::Type(kind) = schema_type
    {
        *schema_type = SchemaType::from_iter([kind.clone(), Type::Null]);
    }
    schema
}

/// The id of a new group. Unlike a direct conversation's id, it is a real ULID.
pub fn group_id() -> ObjectBuilder {
    or_null(ObjectBuilder::new(), Type::String)
        .pattern(Some("^[0-3][0-9A-HJKMNP-TV-Za-hjkmnp-tv-z]{25}$"))
        .description(Some("A new ULID for the group. If omitted, it is derived from the creator and `temp_id`."))
}

pub fn mentions() -> ArrayBuilder {
    list_or_null(users(limits::MENTIONS_MAX)).min_items(None).description(Some("The users to notify."))
}

pub fn signal_name() -> ObjectBuilder {
    line(limits::SIGNAL_NAME_BYTES).examples(["call.offer"])
}

pub fn signal_data() -> ObjectBuilder {
    let (bytes, depth) = (limits::SIGNAL_DATA_BYTES, limits::CUSTOM_DEPTH_MAX);
    or_null(ObjectBuilder::new(), Type::Object)
        .additional_properties(Some(AdditionalProperties::FreeForm(true)))
        .description(Some(format!("The app's own JSON object: up to {bytes} bytes, nested up to {depth} deep.")))
}

pub fn signal_users() -> ArrayBuilder {
    list_or_null(users(limits::SIGNAL_USERS_MAX)).description(Some("Only these members receive it."))
}

pub fn approval_id() -> ObjectBuilder {
    line(limits::APPROVAL_ID_BYTES)
}

pub fn stream_offset() -> ObjectBuilder {
    let number = ObjectBuilder::new().schema_type(Type::Integer).minimum(Some(0)).maximum(Some(limits::CONTENT_BYTES));
    number.description(Some("The number of Unicode code points before `text`."))
}

pub fn stream_text() -> ObjectBuilder {
    text(limits::CONTENT_BYTES).min_length(None).description(Some("Empty text keeps the stream from expiring."))
}

pub fn group_users() -> ArrayBuilder {
    users(limits::GROUP_CHANGE_USERS_MAX)
}

pub fn first_members() -> ArrayBuilder {
    list_or_null(group_users()).min_items(None).description(Some("The first members, besides the creator."))
}

pub fn profile_users() -> ArrayBuilder {
    users(limits::PROFILES_MAX)
}

pub fn history_limit() -> ObjectBuilder {
    page_limit(limits::HISTORY_PAGE_MAX, limits::HISTORY_PAGE_DEFAULT)
}

pub fn sync_limit() -> ObjectBuilder {
    page_limit(limits::SYNC_PAGE_MAX, limits::SYNC_PAGE_DEFAULT)
}

pub fn directory_cursor() -> ObjectBuilder {
    let description = "`next_cursor` from the previous page. Treat it as opaque.";
    ObjectBuilder::new().schema_type(Type::String).pattern(Some("^d1[0-9a-f]{36}$")).description(Some(description))
}

pub fn conversation_type() -> ObjectBuilder {
    ObjectBuilder::new().schema_type(Type::String).min_length(Some(1)).max_length(Some(limits::CONVERSATION_TYPE_BYTES))
}

pub fn team() -> ObjectBuilder {
    ObjectBuilder::new().schema_type(Type::String).min_length(Some(1)).max_length(Some(limits::TEAM_BYTES))
}

pub fn members_limit() -> ObjectBuilder {
    page_limit(limits::MEMBERS_PAGE_MAX, limits::MEMBERS_PAGE_DEFAULT)
}

pub fn blocks_limit() -> ObjectBuilder {
    page_limit(limits::BLOCKS_PAGE_MAX, limits::BLOCKS_PAGE_DEFAULT)
}

/// The limits to add to the schema of the protocol's attachment type.
pub fn attachment_limits() -> [(&'static str, ObjectBuilder); 8] {
    let number = |max: i64| ObjectBuilder::new().minimum(Some(0)).maximum(Some(max));
    let pixels =
        || or_null(number(u32::MAX.into()), Type::Integer).description(Some("For an image or a video, in pixels."));
    [
        ("size_bytes", number(i64::MAX).schema_type(Type::Integer)),
        ("width", pixels()),
        ("height", pixels()),
        ("duration_ms", or_null(number(i64::MAX), Type::Integer).description(Some("For a video or a recording."))),
        ("key", line(limits::ATTACHMENT_KEY_BYTES).description(Some("The file's storage key."))),
        ("name", line(limits::ATTACHMENT_NAME_BYTES).description(Some("The file's display name."))),
        ("content_type", line(limits::CONTENT_TYPE_BYTES).description(Some("A media type: `image/jpeg`."))),
        (
            "receipt",
            or_null(line(limits::ATTACHMENT_RECEIPT_BYTES), Type::String).description(Some(
                "From the response that completed the upload, or from the message that is forwarded.",
            )),
        ),
    ]
}

pub fn filename() -> ObjectBuilder {
    line(limits::ATTACHMENT_NAME_BYTES)
        .examples(["the cat.jpg"])
        .description(Some("The file's display name. A sanitized form is used in the file's key."))
}

pub fn media_type() -> ObjectBuilder {
    text(limits::CONTENT_TYPE_BYTES)
        .min_length(None)
        .examples(["image/jpeg"])
        .description(Some("An allowed media type. Parameters are dropped. If it is empty, the file name decides."))
}

pub fn file_bytes() -> ObjectBuilder {
    ObjectBuilder::new()
        .schema_type(Type::Integer)
        .format(Some(SchemaFormat::KnownFormat(KnownFormat::Int64)))
        .minimum(Some(1))
        .maximum(Some(i64::MAX))
        .description(Some("The file's exact size in bytes."))
}

pub fn attachment_index() -> ObjectBuilder {
    let max = u32::try_from(limits::ATTACHMENTS_MAX - 1).unwrap_or(u32::MAX);
    ObjectBuilder::new().schema_type(Type::Integer).minimum(Some(0)).maximum(Some(max))
}

pub fn ticket() -> ObjectBuilder {
    or_null(line(limits::ATTACHMENT_RECEIPT_BYTES), Type::String)
        .description(Some("Returned with the upload URL. Not needed for a completed file."))
}

fn placeholders() -> ArrayBuilder {
    let placeholder = or_null(text(limits::PLACEHOLDER_BYTES), Type::String).pattern(Some("^[A-Za-z0-9+/=]+$"));
    list_or_null(ArrayBuilder::new())
        .items(placeholder)
        .max_items(Some(limits::ATTACHMENTS_MAX))
        .description(Some("A base64 ThumbHash or null for each attachment, to show while it loads."))
}

pub fn attachments() -> ArrayBuilder {
    list_or_null(ArrayBuilder::new()).items(reference::<FileAttachment>()).max_items(Some(limits::ATTACHMENTS_MAX))
}

// Schemas of parameters. Unlike optional fields of a body, these cannot be `null`.

fn reference<T: ToSchema>() -> Ref {
    Ref::from_schema_name(T::name())
}

pub fn seq() -> Ref {
    reference::<Seq>()
}

pub fn rev() -> Ref {
    reference::<Rev>()
}

pub fn queue_position() -> Ref {
    reference::<QueuePosition>()
}

pub fn user_id() -> Ref {
    reference::<UserId>()
}
