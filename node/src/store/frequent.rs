//! The frequent statements, for the test that checks their query plans.

use super::{
    connections::{keys::for_keys, look_up::across_slots, planned::of_slot},
    conversation::{conversations, details, duplicates, history, lists, overview, previews, threads},
    features::keys,
    user::{blocks, inbox, notices, profiles, unread_rows},
};

/// Each statement by name, as it is prepared for this slot.
pub fn frequent_statements(slot: i32) -> Vec<(&'static str, String)> {
    let claimed = [
        ("history batch", history::HISTORY_BATCH),
        ("reader's view", history::READER_VIEW),
        ("thread", threads::THREAD_BEFORE),
        ("threads", threads::THREADS),
        ("reactions", lists::REACTIONS),
        ("planned sync", inbox::PLANNED),
        ("devices", notices::DEVICES),
        ("key messages", keys::MESSAGES),
        ("backup header", keys::BACKUP_HEADER),
        ("backup entries", keys::BACKUP_ENTRIES),
    ];
    let look_ups = [
        ("conversations", conversations::LOAD),
        ("newest events", conversations::NEWEST),
        ("members", conversations::MEMBERS),
        ("targets", details::TARGETS),
        ("duplicates", duplicates::DUPLICATES),
        ("rows", inbox::ROWS),
        ("mailboxes", inbox::MAILBOXES),
        ("newest rows", inbox::NEWEST),
        ("block lists", blocks::LISTS),
        ("unread", unread_rows::ROWS),
        ("presence", blocks::SEEN),
    ];
    // With the types of the parameters after the claim.
    let of_keys = [
        ("history", history::HISTORY, "uuid uuid int bigint bigint bigint"),
        ("conversation", overview::CONVERSATION, "uuid uuid int"),
        ("previews", previews::PREVIEW, "uuid uuid int bigint bigint bigint bool bool bigint bigint bigint bytea"),
        ("intact", previews::INTACT, "uuid uuid int bigint"),
        ("facts", notices::FACTS, "uuid uuid uuid uuid"),
        ("profiles", profiles::PROFILES, "uuid"),
        ("key devices", keys::DEVICES, "uuid"),
        ("show presence", lists::SHOW_PRESENCE, "uuid uuid"),
    ];
    let claim = ["int", "bigint", "bigint", "bigint"];
    let claimed = claimed.map(|(name, sql)| (name, of_slot(sql, slot).into_owned()));
    let look_ups =
        look_ups.map(|(name, sql)| (name, across_slots(sql).unwrap_or_else(|| of_slot(sql, slot).into_owned())));
    let of_keys = of_keys.map(|(name, sql, types)| (name, for_keys(sql, claim.into_iter().chain(types.split(' ')))));
    [&claimed[..], &look_ups, &of_keys].concat()
}
