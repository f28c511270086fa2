//! Who owns a store and its slots, and the schema that a slot needs before it serves.

pub(super) mod adopt;
pub(super) mod backfill;
pub(super) mod claim;
pub(super) mod fence;
pub(super) mod layout;
pub(super) mod lease;
pub(super) mod partitions;
pub(super) mod schema;
pub(super) mod unset_keys;
