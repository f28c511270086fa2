//! Names and descriptions of the routing metrics.

use metrics::{describe_counter, describe_gauge};

pub const HOLDS: &str = "tertulia_routing_holds_total";
pub const RETRIES: &str = "tertulia_routing_retries_total";
pub const MAP_VERSION: &str = "tertulia_routing_map_version";
pub const MAPS_REFUSED: &str = "tertulia_routing_maps_refused_total";
pub const LINKS_UP: &str = "tertulia_routing_links_up";

/// Gives every metric its description, for the scraper.
pub fn describe() {
    describe_counter!(HOLDS, "Commands held for a retry, by the {reason} of the first failure");
    describe_counter!(RETRIES, "Command retries, by the {reason} the previous attempt failed");
    describe_gauge!(MAP_VERSION, "Version of the shard map in use");
    describe_counter!(MAPS_REFUSED, "Shard maps rejected, by {reason}");
    describe_gauge!(LINKS_UP, "Nodes that this process has a live connection to");
}
