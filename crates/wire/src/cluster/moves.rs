//! The progress of live moves, as their driver reports it.

use std::fmt;

use serde::{Deserialize, Serialize};
use tertulia_shard_map::MoveId;

/// A move that is under way.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MoveProgress {
    pub id: MoveId,
    pub stage: MoveStage,
    pub slots: u32,
    pub slots_copied: u32,
    pub slots_compared: u32,
    /// The bytes copied so far. Like `bytes_total`, it excludes indexes and later writes.
    pub bytes: u64,
    pub bytes_total: u64,
    /// The rows copied so far, as the source estimates them.
    pub rows: u64,
    pub rows_total: u64,
    /// The amount of the source's WAL that has not reached the target.
    pub lag_bytes: Option<u64>,
    /// The time since the current driver took on the move.
    pub elapsed_ms: u64,
    /// The estimated remaining copy time.
    pub left_ms: Option<u64>,
    /// The error that is holding the move up. It is retried.
    pub error: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum MoveStage {
    Preparing,
    Copying,
    CatchingUp,
    Comparing,
    Sealed,
    CleaningUp,
}

impl MoveProgress {
    pub fn new(id: MoveId) -> Self {
        Self {
            id,
            stage: MoveStage::Preparing,
            slots: 0,
            slots_copied: 0,
            slots_compared: 0,
            bytes: 0,
            bytes_total: 0,
            rows: 0,
            rows_total: 0,
            lag_bytes: None,
            elapsed_ms: 0,
            left_ms: None,
            error: None,
        }
    }
}

impl fmt::Display for MoveStage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Preparing => "preparing",
            Self::Copying => "copying",
            Self::CatchingUp => "catching up",
            Self::Comparing => "comparing",
            Self::Sealed => "sealed",
            Self::CleaningUp => "cleaning up",
        })
    }
}
