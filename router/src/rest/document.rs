//! The OpenAPI document: all routes with their handlers, and what they have in common.
//!
//! Parameters, bodies and responses are described beside the handlers. Authentication and error responses follow from
//! the route, and are added here.

mod setters;

use tertulia_runtime::config::Access;
use utoipa::{
    OpenApi,
    openapi::{
        self, Content, HeaderBuilder, HttpMethod, ObjectBuilder, Ref, RefOr, Required, Response, ResponseBuilder,
        path::{Operation, ParameterIn, PathItem},
        schema::{Schema, Type},
        security::{HttpAuthScheme, HttpBuilder, SecurityRequirement, SecurityScheme},
        tag::TagBuilder,
    },
};
use utoipa_axum::{router::OpenApiRouter, routes};

use super::{
    Api,
    app::{
        attachments as app_attachments, audit as app_audit, conversations as app_conversations, live as app_live,
        messages as app_messages, personal as app_personal, reports as app_reports, sanctions as app_sanctions,
        sessions as app_sessions, users as app_users,
    },
    bans,
    problem::{MEDIA_TYPE, ProblemBody},
    schemas::attachment_limits,
    scopes, socket_payloads,
    user::{
        attachments, blocks, conversations, devices,
        keys::{backup, devices as key_devices, messages as device_messages},
        live, members, messages, profiles, relayed, schedule, settings, sync, threads,
    },
};

const USER_TOKEN: &str = "user_token";
const API_KEY: &str = "api_key";

const TAGS: &[(&str, &str)] = &[
    ("Conversations", "The conversation list; creating and changing groups."),
    ("Messages", "The log of a conversation: messages, edits, deletions, reactions."),
    ("Attachments", "Files attached to messages. Requires a bucket."),
    ("Members", "The members of a conversation, and their roles."),
    ("Receipts", "Delivery and read receipts."),
    ("Sync", "The changes since the last sync."),
    ("Users", "Profiles, sessions and signing out."),
    ("Blocks", "The users that a user has blocked."),
    ("Reports", "Reporting messages, users and conversations to the app's moderators."),
    ("Devices", "Devices for push notifications, and mutes."),
    ("Keys", "For end-to-end encryption: devices' public keys, messages from device to device, a backup of keys."),
    ("App: conversations", "For the app's back end, with an API key: any group and its members."),
    ("App: messages", "For the app's back end, with an API key: any conversation's messages."),
    ("App: attachments", "For the app's back end, with an API key: upload and download attachments."),
    ("App: reports", "For moderators and the app's back end: reports, held messages, and removing a user's messages."),
    ("App: users", "For the app's back end, with an API key: names, pictures, who may sign in."),
    ("App: feed", "For the app's back end, with an API key: every event of every conversation."),
    ("App: audit", "For the app's back end, with an API key: what operators, staff and API keys did."),
];

/// The error responses, by status.
const PROBLEMS: [(&str, &str); 12] = [
    ("400", "Malformed request"),
    ("401", "Missing or invalid credentials"),
    (
        "403",
        "Not allowed, blocked, the user is disabled, or the API key lacks the scope or is not allowed from this address",
    ),
    ("404", "Not found, or not visible to this user"),
    ("408", "Timed out reading the request body"),
    ("409", "Conflict, no change, or limit reached"),
    ("413", "The body is too large"),
    ("415", "The body is not JSON"),
    ("422", "Invalid value in the request"),
    ("429", "Rate limit exceeded or server overloaded; retry later"),
    ("500", "Internal server error; retry later"),
    ("503", "Service unavailable; retry later"),
];

#[derive(OpenApi)]
#[openapi(
    info(
        title = "Tertulia",
        description = "Tertulia's commands over HTTP. Live events come over the WebSocket protocol. \
                       Every change has a `temp_id` as its idempotency key, so it is safe to retry. Errors follow \
                       RFC 9457; a request that fails with a `retryable` error may succeed later.",
        license(name = "Apache-2.0", identifier = "Apache-2.0")
    ),
    components(schemas(ProblemBody))
)]
struct Base;

/// The routes, and the document that describes them.
pub fn routes() -> (axum::Router<Api>, openapi::OpenApi) {
    let router = OpenApiRouter::with_openapi(Base::openapi())
        .routes(routes!(conversations::list_conversations, conversations::create_conversation))
        .routes(routes!(conversations::get_conversation, conversations::rename_conversation))
        .routes(routes!(conversations::leave_conversation))
        .routes(routes!(settings::update_conversation))
        .routes(routes!(settings::join_conversation))
        .routes(routes!(settings::keep_conversation))
        .routes(routes!(messages::list_messages, messages::send_message))
        .routes(routes!(messages::send_direct_message))
        .routes(routes!(messages::edit_message, messages::delete_message))
        .routes(routes!(messages::react))
        .routes(routes!(threads::list_threads))
        .routes(routes!(super::user::lists::get_badge))
        .routes(routes!(super::user::lists::list_reactions))
        .routes(routes!(super::user::lists::list_online))
        .routes(routes!(schedule::schedule_message, schedule::list_scheduled))
        .routes(routes!(schedule::cancel_scheduled))
        .routes(routes!(threads::get_thread))
        .routes(routes!(live::send_signal))
        .routes(routes!(live::append_stream, live::list_streams))
        .routes(routes!(live::cancel_stream))
        .routes(routes!(super::user::answers::stop_answer))
        .routes(routes!(super::user::answers::decide_approval))
        .routes(routes!(super::user::answers::retry_answer))
        .routes(routes!(attachments::announce_attachment))
        .routes(routes!(attachments::complete_attachment))
        .routes(routes!(attachments::get_attachment))
        .routes(routes!(members::list_members, members::add_members))
        .routes(routes!(members::remove_members))
        .routes(routes!(members::remove_member, members::set_role))
        .routes(routes!(bans::list_bans, bans::ban_users))
        .routes(routes!(bans::lift_ban))
        .routes(routes!(messages::mark_delivered))
        .routes(routes!(messages::mark_read))
        .routes(routes!(sync::sync))
        .routes(routes!(profiles::get_users))
        .routes(routes!(profiles::get_user))
        .routes(routes!(profiles::get_profile, profiles::change_profile))
        .routes(routes!(blocks::list_blocks))
        .routes(routes!(blocks::block, blocks::unblock))
        .routes(routes!(devices::register_device))
        .routes(routes!(devices::list_devices))
        .routes(routes!(devices::remove_device))
        .routes(routes!(devices::get_notifications))
        .routes(routes!(devices::set_quiet_hours))
        .routes(routes!(devices::set_previews))
        .routes(routes!(devices::mute, devices::unmute))
        .routes(routes!(key_devices::put_key_device, key_devices::remove_key_device))
        .routes(routes!(key_devices::list_key_devices))
        .routes(routes!(key_devices::query_keys))
        .routes(routes!(key_devices::query_device_ids))
        .routes(routes!(key_devices::claim_keys))
        .routes(routes!(device_messages::send_device_messages))
        .routes(routes!(device_messages::get_device_messages, device_messages::acknowledge_device_messages))
        .routes(routes!(backup::get_backup, backup::put_backup, backup::empty_backup))
        .routes(routes!(backup::put_backup_entries, backup::list_backup_entries))
        .routes(routes!(app_conversations::create_conversation_as_app))
        .routes(routes!(
            app_conversations::get_conversation_as_app,
            app_conversations::rename_conversation_as_app,
            super::app::deletion::delete_conversation_as_app
        ))
        .routes(routes!(super::app::direct::open_direct_as_app))
        .routes(routes!(app_conversations::update_conversation_as_app))
        .routes(routes!(app_conversations::list_members_as_app, app_conversations::add_members_as_app))
        .routes(routes!(app_conversations::remove_members_as_app))
        .routes(routes!(app_conversations::remove_member_as_app, app_conversations::set_role_as_app))
        .routes(routes!(bans::list_bans_as_app, bans::ban_users_as_app))
        .routes(routes!(bans::lift_ban_as_app))
        .routes(routes!(super::app::directory::list_all_conversations_as_app))
        .routes(routes!(super::app::directory::list_all_users_as_app))
        .routes(routes!(super::app::grants::grant_room_as_app, super::app::grants::revoke_grant_as_app))
        .routes(routes!(super::app::grants::grant_set_as_app, super::app::grants::revoke_set_grant_as_app))
        .routes(routes!(super::app::clearing::clear_for_former_member_as_app))
        .routes(routes!(super::app::followers::list_followers_as_app, super::app::followers::add_followers_as_app))
        .routes(routes!(super::app::followers::remove_follower_as_app))
        .routes(routes!(super::app::teams::change_team_as_app))
        .routes(routes!(app_messages::list_messages_as_app, app_messages::send_message_as_app))
        .routes(routes!(app_messages::delete_message_as_app))
        .routes(routes!(app_messages::send_direct_message_as_app))
        .routes(routes!(app_live::send_signal_as_app))
        .routes(routes!(app_live::append_stream_as_app, app_live::list_streams_as_app))
        .routes(routes!(app_live::cancel_stream_as_app))
        .routes(routes!(super::app::answers::write_answer_as_app))
        .routes(routes!(super::app::answers::stop_answer_as_app))
        .routes(routes!(super::app::answers::decide_approval_as_app))
        .routes(routes!(super::app::lists::get_badge_as_app))
        .routes(routes!(super::app::lists::list_reactions_as_app))
        .routes(routes!(super::app::lists::list_online_as_app))
        .routes(routes!(super::app::messages::get_thread_as_app))
        .routes(routes!(super::app::messages::edit_message_as_app))
        .routes(routes!(super::app::app_data::get_message_as_app))
        .routes(routes!(super::app::app_data::set_app_data_as_app))
        .routes(routes!(super::app::messages::react_as_app))
        .routes(routes!(super::app::members::set_typing_as_app))
        .routes(routes!(super::app::members::mark_delivered_as_app))
        .routes(routes!(super::app::members::mark_read_as_app))
        .routes(routes!(super::app::members::keep_conversation_as_app))
        .routes(routes!(super::app::members::list_blocks_as_app))
        .routes(routes!(super::app::members::block_as_app))
        .routes(routes!(super::app::members::unblock_as_app))
        .routes(routes!(super::app::lookups::get_users_as_app))
        .routes(routes!(super::app::lookups::list_devices_as_app))
        .routes(routes!(super::app::lookups::list_conversations_as_app))
        .routes(routes!(app_attachments::announce_attachment_as_app))
        .routes(routes!(app_attachments::complete_attachment_as_app))
        .routes(routes!(app_attachments::get_attachment_as_app))
        .routes(routes!(super::app::feed::read_feed_as_app))
        .routes(routes!(app_audit::list_audit_as_app))
        .routes(routes!(app_reports::list_reports_as_app))
        .routes(routes!(app_reports::get_report_as_app))
        .routes(routes!(app_reports::get_report_attachment_as_app))
        .routes(routes!(app_reports::resolve_report_as_app))
        .routes(routes!(app_reports::remove_messages_as_app, app_reports::list_removals_as_app))
        .routes(routes!(app_personal::erase_user_as_app, app_personal::get_erasure_as_app))
        .routes(routes!(app_personal::export_user_as_app))
        .routes(routes!(app_personal::get_export_as_app))
        .routes(routes!(app_personal::merge_user_as_app, app_personal::get_merge_as_app))
        .routes(routes!(app_sanctions::list_sanctions, app_sanctions::impose_sanction))
        .routes(routes!(app_sanctions::lift_sanction))
        .routes(routes!(app_sessions::list_sessions_as_app))
        .routes(routes!(app_sessions::sign_out_as_app))
        .routes(routes!(app_users::get_user_as_app, app_users::change_user_as_app));
    let (router, mut document) = router.merge(relayed::routes()).split_for_parts();
    complete(&mut document);
    (router, document)
}

fn complete(document: &mut openapi::OpenApi) {
    document.info.version = env!("CARGO_PKG_VERSION").to_owned();
    let tag = |(name, description): (&str, &str)| TagBuilder::new().name(name).description(Some(description)).build();
    document.tags = Some(TAGS.iter().copied().map(tag).collect());
    let components = document.components.get_or_insert_default();
    for (name, scheme) in schemes() {
        components.add_security_scheme(name, scheme);
    }
    components
        .responses
        .extend(PROBLEMS.map(|(status, description)| (status.to_owned(), problem(status, description))));
    let socket = socket_payloads::describe(components);
    limit_attachments(components.schemas.get_mut("FileAttachment"));
    forget_unknown(components.schemas.get_mut("ClientEventKind"));
    setters::describe(components.schemas.get_mut("ConversationSettings"));
    setters::describe(components.schemas.get_mut("SettingsChange"));
    document.extensions = Some([("x-socket", socket)].into_iter().collect());
    for (path, item) in &mut document.paths.paths {
        let scheme = if path.starts_with("/v1/app/") { API_KEY } else { USER_TOKEN };
        for (method, operation) in operations(item) {
            let access = if method == HttpMethod::Get { Access::Read } else { Access::Write };
            let scope = scopes::required(path, access).map(|scope| scope.to_string());
            if let Some(scope) = &scope {
                let before = operation.description.take().map(|text| text + "\n\n").unwrap_or_default();
                operation.description = Some(format!("{before}Requires the scope `{scope}`."));
            }
            operation.security = Some(vec![SecurityRequirement::new(scheme, scope)]);
            require_path(operation);
            add_problems(&method, operation);
        }
    }
}

/// Marks path parameters as required. Generators skip routes that have optional ones.
fn require_path(operation: &mut Operation) {
    for parameter in operation.parameters.iter_mut().flatten() {
        if let RefOr::T(parameter) = parameter
            && parameter.parameter_in == ParameterIn::Path
        {
            parameter.required = Required::True;
        }
    }
}

fn schemes() -> [(&'static str, SecurityScheme); 2] {
    let bearer = |description| HttpBuilder::new().scheme(HttpAuthScheme::Bearer).description(Some(description));
    let user = bearer("A user's token: a JWT, as for the WebSocket protocol.").bearer_format("JWT").build();
    let app = bearer("An API key of the app's back end, made with `tertuliactl api-key`.").build();
    [(USER_TOKEN, SecurityScheme::Http(user)), (API_KEY, SecurityScheme::Http(app))]
}

fn problem(status: &str, description: &str) -> RefOr<Response> {
    let response = ResponseBuilder::new()
        .description(description)
        .content(MEDIA_TYPE, Content::new(Some(Ref::from_schema_name("Problem"))));
    let response = if matches!(status, "429" | "503") {
        let seconds = ObjectBuilder::new().schema_type(Type::Integer).minimum(Some(1));
        response.header("Retry-After", HeaderBuilder::new().schema(Some(seconds)).description(Some("Seconds")).build())
    } else {
        response
    };
    response.build().into()
}

fn limit_attachments(schema: Option<&mut RefOr<Schema>>) {
    let Some(RefOr::T(Schema::Object(attachment))) = schema else { return };
    for (name, limits) in attachment_limits() {
        attachment.properties.insert(name.to_owned(), limits.into());
    }
}

/// Removes the fallback variant for unknown values, which the server never sends.
fn forget_unknown(schema: Option<&mut RefOr<Schema>>) {
    let Some(RefOr::T(Schema::Object(kinds))) = schema else { return };
    kinds.enum_values.iter_mut().for_each(|values| values.retain(|value| value != "unknown"));
}

fn operations(item: &mut PathItem) -> impl Iterator<Item = (HttpMethod, &mut Operation)> {
    let all = [
        (HttpMethod::Get, &mut item.get),
        (HttpMethod::Put, &mut item.put),
        (HttpMethod::Post, &mut item.post),
        (HttpMethod::Patch, &mut item.patch),
        (HttpMethod::Delete, &mut item.delete),
    ];
    all.into_iter().filter_map(|(method, operation)| Some((method, operation.as_mut()?)))
}

/// Adds the error responses that an operation can return.
fn add_problems(method: &HttpMethod, operation: &mut Operation) {
    let parameters = operation.parameters.as_deref().unwrap_or_default();
    let names_something =
        parameters.iter().any(|it| matches!(it, RefOr::T(it) if it.parameter_in == ParameterIn::Path));
    let has_body = operation.request_body.is_some();
    let is_change = !matches!(method, HttpMethod::Get);
    let mut names = vec!["401", "403", "429", "500", "503"];
    if has_body || !parameters.is_empty() {
        names.extend(["400", "422"]);
    }
    if names_something || is_change || operation.responses.responses.contains_key("404") {
        names.push("404");
    }
    if is_change {
        names.push("409");
    }
    if has_body {
        names.extend(["408", "413", "415"]);
    }
    names.sort_unstable();
    for name in names {
        operation.responses.responses.insert(name.to_owned(), Ref::from_response_name(name).into());
    }
    if let Some(RefOr::T(body)) = &mut operation.request_body {
        let is_optional = operation.operation_id.as_deref() == Some("open_direct_as_app");
        body.required = Some(if is_optional { Required::False } else { Required::True });
    }
}

#[cfg(test)]
mod tests;
