//! This device's push registration: what the app wants, and what the server has answered.

use rusqlite::{OptionalExtension, Row, TransactionBehavior};
use serde_json::Value;
use tertulia_shard_map::DeviceId;

use crate::{
    Reads, Store, StoreError,
    sql::{Id, Json},
};

/// The most pending removals. A cluster keeps no more devices than this per user.
const REMOVALS_MAX: u32 = 20;

/// The state of this device's push registration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PushStatus {
    Unregistered,
    /// The server has not confirmed the last registration or removal yet.
    Pending,
    Registered,
    /// The server refused the registration, which is not retried.
    Refused {
        reason: String,
    },
}

/// A request that the server has yet to answer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PushChange {
    pub device: DeviceId,
    /// The registration's body, or `None` to remove the device.
    pub registration: Option<Value>,
}

impl Store {
    /// Queues a registration, if one is given, and the removal of any other.
    ///
    /// # Errors
    /// If the database fails.
    pub fn want_push(&mut self, wanted: Option<(DeviceId, Value)>) -> Result<(), StoreError> {
        let transaction = self.connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
        transaction.execute("UPDATE push_devices SET registration = NULL, answered = 0, refusal = NULL", [])?;
        // Keep the oldest: the server may have those, whereas later registrations were still queued behind them.
        let trim =
            "DELETE FROM push_devices WHERE rowid NOT IN (SELECT rowid FROM push_devices ORDER BY rowid LIMIT ?1)";
        transaction.execute(trim, [REMOVALS_MAX])?;
        if let Some((device, registration)) = wanted {
            let put = "REPLACE INTO push_devices (device_id, registration) VALUES (?1, ?2)";
            transaction.execute(put, (Id(device), Json(registration)))?;
        }
        Ok(transaction.commit()?)
    }

    /// Records the server's final answer, unless the app has asked for something else meanwhile.
    ///
    /// # Errors
    /// If the database fails.
    pub fn push_answered(&mut self, change: &PushChange, refusal: Option<&str>) -> Result<(), StoreError> {
        let answered = "UPDATE push_devices SET answered = 1, refusal = ?3 WHERE device_id = ?1 AND registration = ?2";
        let removed = "DELETE FROM push_devices WHERE device_id = ?1 AND registration IS NULL";
        match &change.registration {
            Some(registration) => {
                self.connection.execute(answered, (Id(change.device), Json(registration), refusal))?
            }
            None => self.connection.execute(removed, [Id(change.device)])?,
        };
        Ok(())
    }
}

impl Reads<'_> {
    /// The oldest change that has no answer.
    ///
    /// # Errors
    /// If the database fails.
    pub fn next_push_change(self) -> Result<Option<PushChange>, StoreError> {
        let next = "SELECT device_id, registration FROM push_devices WHERE NOT answered ORDER BY rowid LIMIT 1";
        let read = |row: &Row<'_>| {
            let registration = row.get::<_, Option<Json<Value>>>(1)?.map(|it| it.0);
            Ok(PushChange { device: row.get::<_, Id<DeviceId>>(0)?.0, registration })
        };
        Ok(self.connection.query_row(next, [], read).optional()?)
    }

    /// # Errors
    /// If the database fails.
    pub fn push_status(self) -> Result<PushStatus, StoreError> {
        let sql = "SELECT min(answered), max(refusal) FROM push_devices";
        let found: (Option<bool>, Option<String>) =
            self.connection.query_row(sql, [], |row| Ok((row.get(0)?, row.get(1)?)))?;
        Ok(match found {
            (None, _) => PushStatus::Unregistered,
            (Some(false), _) => PushStatus::Pending,
            (Some(true), None) => PushStatus::Registered,
            (Some(true), Some(reason)) => PushStatus::Refused { reason },
        })
    }
}
