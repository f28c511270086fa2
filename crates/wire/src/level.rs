//! Cluster levels. A level stands for the fields, kinds and calls that a cluster may use once all its processes support them.
//!
//! Each release adds one level, and the code knows two. Whatever the previous release would misread is marked with [`LEVEL`], and is
//! neither written nor sent below it.

use tertulia_shard_map::Level;

/// The level of this release.
pub const LEVEL: Level = Level::new(20);

/// The level of the previous release, and the lowest at which this one serves. A cluster below it must be stopped as a whole and started
/// with this release, which then raises the level and migrates the data.
pub const OLDEST: Level = Level::new(19);
