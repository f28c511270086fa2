//! Every metric of the router, by name. Names without the `tertulia_` prefix are kept for existing dashboards.

use metrics::{Unit, counter, describe_counter, describe_gauge, describe_histogram};
use tertulia_wire::client::{ErrorCode, Reply};

/// The command type that [`MESSAGES_SENT`] counts.
pub const SEND: &str = "dm:send";
/// An alert watches the refusals of this command type.
const HELLO: &str = "hello";
pub const MESSAGES_SENT: &str = "messages_sent_total";
/// Measured across two machines' clocks, and therefore clamped at 0.
pub const DELIVERY_LATENCY: &str = "message_delivery_latency_seconds";
pub const ACTIVE_CONNECTIONS: &str = "active_websocket_connections";

pub const CONNECTIONS_REFUSED: &str = "tertulia_router_connections_refused_total";
pub const ACCEPT_ERRORS: &str = "tertulia_router_accept_errors_total";
pub const HANDSHAKES: &str = "tertulia_router_handshakes_total";
pub const PERSONAL_JOBS: &str = "tertulia_router_personal_jobs_total";
pub const ERASURES_REPEATED: &str = "tertulia_router_erasures_repeated_total";
pub const JWKS_FETCHES: &str = "tertulia_router_jwks_fetches_total";
pub const SANCTIONS: &str = "tertulia_router_sanctions_total";
pub const SCREENED: &str = "tertulia_router_screened_total";
pub const STRANGERS: &str = "tertulia_router_strangers_total";
pub const HOOK_CALLS: &str = "tertulia_router_hook_calls_total";
pub const HOOK_LATENCY: &str = "tertulia_router_hook_seconds";
pub const MODERATION_WEBHOOKS_DROPPED: &str = "tertulia_router_moderation_webhooks_dropped_total";
pub const POLLING_SESSIONS: &str = "tertulia_router_polling_sessions";
pub const PASSED_ON: &str = "tertulia_router_passed_on_total";
pub const ORIGINS_REFUSED: &str = "tertulia_router_origins_refused_total";
pub const SESSIONS_CLOSED: &str = "tertulia_router_sessions_closed_total";
pub const COMMANDS: &str = "tertulia_router_commands_total";
pub const COMMAND_LATENCY: &str = "tertulia_router_command_latency_seconds";
pub const LIMITED: &str = "tertulia_router_rate_limited_total";
pub const LIMITS_ALONE: &str = "tertulia_router_limits_alone_total";
pub const ERRORS: &str = "tertulia_router_errors_total";
pub const REST_REQUESTS: &str = "tertulia_router_rest_requests_total";
pub const REST_LATENCY: &str = "tertulia_router_rest_latency_seconds";
pub const FEED_RECORDS: &str = "tertulia_router_feed_records_total";
pub const FEED_RESETS: &str = "tertulia_router_feed_resets_total";
pub const HELD_BYTES: &str = "tertulia_router_held_bytes";
pub const PUSHES: &str = "tertulia_router_pushes_total";
pub const DELAYED_ENVELOPES: &str = "tertulia_router_delayed_envelopes_total";
pub const PUSHES_DROPPED: &str = "tertulia_router_pushes_dropped_total";
pub const EPHEMERAL_DROPPED: &str = "tertulia_router_ephemeral_dropped_total";
pub const PUSHES_UNREADABLE: &str = "tertulia_router_pushes_unreadable_total";
pub const ROOM_VIEWERS: &str = "tertulia_router_room_viewers";
pub const ROOM_RESETS: &str = "tertulia_router_room_resets_total";
pub const VISITORS: &str = "tertulia_router_visitors";
pub const RESYNCS: &str = "tertulia_router_resyncs_total";
pub const REATTACHED: &str = "tertulia_router_reattached_total";
pub const WATCHES_RENEWED: &str = "tertulia_router_presence_watches_renewed_total";
pub const DETACHES_DROPPED: &str = "tertulia_router_detaches_dropped_total";
pub const STORAGE_REQUESTS: &str = "tertulia_router_storage_requests_total";
pub const STORAGE_LATENCY: &str = "tertulia_router_storage_latency_seconds";
pub const CLIENT_CERTIFICATE_EXPIRY_SECONDS: &str = "tertulia_router_tls_expiry_timestamp_seconds";
pub const SWEEPS: &str = "tertulia_router_upload_sweeps_total";
pub const RELEASED_FILES: &str = "tertulia_router_released_files_total";
pub const UPLOADS_SWEPT: &str = "tertulia_router_uploads_swept_total";

/// Registers the descriptions. Call once, after the recorder is installed.
pub fn describe() {
    tertulia_cluster_client::metrics::describe();
    describe_counter!(MESSAGES_SENT, "Completed message sends, by {status}: ok or the error code");
    describe_histogram!(
        DELIVERY_LATENCY,
        Unit::Seconds,
        "Time from a message's arrival at the sender's router to its write to a recipient's socket"
    );
    describe_gauge!(ACTIVE_CONNECTIONS, "Open sessions, by WebSocket or long polling");
    describe_counter!(
        CONNECTIONS_REFUSED,
        "Connections refused on accept, by {reason}: full, or address (per-address limit)"
    );
    describe_counter!(ACCEPT_ERRORS, "Failures to accept a connection, such as too many open files");
    describe_counter!(
        HANDSHAKES,
        "Session handshakes, by {outcome}: ok, full, address (per-address limit), pace (rate limit), draining, or why \
         the request was invalid"
    );
    describe_counter!(JWKS_FETCHES, "Fetches of token signing keys, by {issuer} and {outcome}: ok or failed");
    describe_gauge!(CLIENT_CERTIFICATE_EXPIRY_SECONDS, Unit::Seconds, "Expiry of router.tls_cert_file, as Unix time");
    describe_gauge!(POLLING_SESSIONS, "Sessions that use long polling");
    describe_counter!(
        PASSED_ON,
        "Requests forwarded to the router that has their polling session, by {outcome}: ok, unreachable or interrupted"
    );
    describe_counter!(ORIGINS_REFUSED, "Handshakes, polls and preflights from origins outside router.allowed_origins");
    describe_counter!(SESSIONS_CLOSED, "Sessions that ended, by {reason}");
    describe_counter!(COMMANDS, "Command replies, by command {type} and {status}: ok or the error code");
    describe_histogram!(
        COMMAND_LATENCY,
        Unit::Seconds,
        "Time from receiving a command to replying, by command {type}; executed commands only"
    );
    describe_counter!(LIMITED, "Commands rejected by a user rate limit, by {action}");
    describe_counter!(LIMITS_ALONE, "Commands checked against local rate limits because Redis was unavailable or slow");
    describe_counter!(ERRORS, "Error replies to clients, by {code}");
    describe_counter!(REST_REQUESTS, "REST requests answered, by {method}, {path} and {status}");
    describe_histogram!(
        REST_LATENCY,
        Unit::Seconds,
        "Time from receiving a REST request's headers to responding, by {method} and {path}"
    );
    describe_counter!(FEED_RECORDS, "Records returned by the feed");
    describe_counter!(FEED_RESETS, "Feed requests answered with a reset, after a restore or behind retention");
    describe_gauge!(HELD_BYTES, Unit::Bytes, "Total size of commands awaiting a reply");
    describe_counter!(PUSHES, "Pushes queued for sessions");
    describe_counter!(
        DELAYED_ENVELOPES,
        "Receipts, and replies to marks and typing, that were held for their session's next write"
    );
    describe_counter!(PUSHES_DROPPED, "Pushes dropped because a session or a crowded room fell too far behind");
    describe_counter!(EPHEMERAL_DROPPED, "Typing, presence, signals and deltas dropped for slow clients, by {what}");
    describe_gauge!(ROOM_VIEWERS, "Sessions that watch a room, counted once for each room");
    describe_counter!(
        ROOM_RESETS,
        "Viewers sent back to the newest page, by {reason}: slow (the client), gap (the router missed events) or votes (the \
         client takes no totals)"
    );
    describe_gauge!(VISITORS, "Sessions without an account");
    describe_counter!(PUSHES_UNREADABLE, "Events whose body this version cannot read");
    describe_counter!(
        RESYNCS,
        "Resync requests sent to sessions, by {reason}: overflow (slow client), owner_changed or following (of a room)"
    );
    describe_counter!(STRANGERS, "Strangers left out of requests, by {approach}: look_up, know, contact or reach");
    describe_counter!(SANCTIONS, "Sanctions, by {kind} and {change}: imposed or lifted");
    describe_counter!(
        SCREENED,
        "Writes that moderation acted on, by {action}: refused, held, masked or shadowed; and {rule}: a list, new_user, hook or sanction"
    );
    describe_counter!(
        HOOK_CALLS,
        "Moderation hook calls, by {outcome}: answered, timeout, busy (too many in flight), failed or invalid"
    );
    describe_histogram!(HOOK_LATENCY, Unit::Seconds, "Duration of moderation hook calls, including timeouts");
    describe_counter!(
        MODERATION_WEBHOOKS_DROPPED,
        "Sanction and screening webhooks dropped because the buffer for Redis was full"
    );
    describe_counter!(REATTACHED, "Sessions reattached after a slot owner change or a node reconnect");
    describe_counter!(WATCHES_RENEWED, "Presence subscriptions renewed after a slot owner change or a node reconnect");
    describe_counter!(
        DETACHES_DROPPED,
        "Detach requests dropped; the node removes the session when the router disconnects"
    );
    describe_counter!(
        STORAGE_REQUESTS,
        "Attachment store requests, by {request} and {outcome}: ok, not_found, refused, failed or unreachable"
    );
    describe_histogram!(STORAGE_LATENCY, Unit::Seconds, "Duration of attachment store requests, by {request}");
    describe_counter!(
        PERSONAL_JOBS,
        "Attempts at exports, erasures and merges, by {kind} and {outcome}: done, delayed, failed or lost to another router"
    );
    describe_counter!(ERASURES_REPEATED, "Erasures that were started again after a restore or another loss of data");
    describe_counter!(SWEEPS, "Sweeps for abandoned uploads, by {outcome}");
    describe_counter!(
        RELEASED_FILES,
        "Files of expired messages, by {outcome}: deleted, kept (used by another message) or failed"
    );
    describe_counter!(UPLOADS_SWEPT, "Abandoned uploads deleted after one day");
    // Initialise the counters that alerts use, so that the first error is an increase from 0.
    counter!(ACCEPT_ERRORS).increment(0);
    counter!(PUSHES_DROPPED).increment(0);
    counter!(COMMANDS, "type" => HELLO, "status" => ErrorCode::Unauthorized.as_str()).increment(0);
    for code in [ErrorCode::Internal, ErrorCode::Overloaded, ErrorCode::Unavailable] {
        counter!(MESSAGES_SENT, "status" => code.as_str()).increment(0);
    }
}

/// Counts one answer.
pub fn count_command(kind: &'static str, reply: &Reply) {
    let status = status(reply);
    counter!(COMMANDS, "type" => kind, "status" => status).increment(1);
    if kind == SEND {
        counter!(MESSAGES_SENT, "status" => status).increment(1);
    }
}

/// The value of the `status` label.
const fn status(reply: &Reply) -> &'static str {
    match reply {
        Reply::Error(error) => error.code.as_str(),
        _ => "ok",
    }
}
