//! The Redis set of a device's users, which routers write and workers read.

use tertulia_shard_map::DeviceId;

/// Marks the set of a shared device. Users who are not in such a set may still hold the device.
pub const SHARED: &str = "shared";

/// The set's key in Redis.
pub fn key(device: DeviceId) -> String {
    format!("tertulia:device:{device}")
}
