//! Push devices and notices: what users have been notified of, and their notification preferences.

use tertulia_runtime::clock;
use tertulia_shard_map::{ConversationId, DeviceId, Epoch, EventId, Seq, Slot, UserId};
use tertulia_wire::{
    Open, SignIn, SignOuts,
    client::{Notify, ProfileFields},
    cluster::{DeviceOptions, Mute, NotificationDevice, Platform, PushPreferences, QuietHours, RowFields},
};
use tokio_postgres::{Row, types::ToSql};
use uuid::Uuid;

use crate::store::{
    Store, StoreError,
    connections::meter::Query,
    connections::planned::planned_for_once,
    conversation::history::{owner, size},
    conversation::record::open,
    conversation_column, conversation_from, counter, event_from, slot_column, user_column,
};
use crate::time_zones;

/// The pseudo conversation id under which a user's global preferences are stored.
pub(in crate::store) const ALL: ConversationId = ConversationId::from_u128(0);

/// Checks the fence, and reads a user's active devices by the primary key's (slot, user_id). `$columns` follow its own
/// [`DEVICE_COLUMNS`] in each row.
macro_rules! devices {
    ($columns:literal, $joins:literal) => {
        concat!(
            "SELECT ",
            owner!(),
            ", d.device_id, d.platform, d.token, d.app_version, d.registered_at_ms, d.sign_in, p.fields, d.options",
            $columns,
            " FROM (VALUES (1)) one LEFT JOIN profile p ON p.slot = $1 AND p.user_id = $5 ",
            $joins,
            " LEFT JOIN device d ON d.slot = $1 AND d.user_id = $5 AND d.state = 1"
        )
    };
}
const DEVICE_COLUMNS: usize = 9;
pub(in crate::store) const DEVICES: &str = devices!("", "");
/// Checks the fence, and reads notices by the primary key's (slot, user_id).
const NOTICES: &str = "SELECT EXISTS (SELECT 1 FROM slot_fence f WHERE f.slot = $1 AND f.epoch = $2 AND f.node = $3 \
                              AND f.incarnation = $4) AS owner, \
            n.conversation_id, n.muted_until_ms, n.quiet_from, n.quiet_to, n.utc_offset, n.time_zone, n.previews \
     FROM (VALUES (1)) one LEFT JOIN notice n ON n.slot = $1 AND n.user_id = $5 \
         AND (n.quiet_from IS NOT NULL OR n.previews IS NOT NULL OR n.muted_until_ms > $6)";
/// Checks the fence, and reads the inbox rows that may hold a mute themselves.
const KEPT: &str = "SELECT EXISTS (SELECT 1 FROM slot_fence f WHERE f.slot = $1 AND f.epoch = $2 AND f.node = $3 \
                           AND f.incarnation = $4) AS owner, i.conversation_id, i.fields \
     FROM (VALUES (1)) one LEFT JOIN inbox i ON i.slot = $1 AND i.user_id = $5 AND i.fields IS NOT NULL";
/// Reads a user's devices together with the [`NoticeFacts`], by primary keys.
pub(in crate::store) const FACTS: &str = devices!(
    ", a.quiet_from, a.quiet_to, a.utc_offset, a.time_zone, a.previews IS FALSE, i.read_seq, i.last_seq, i.fields, \
       (SELECT n.muted_until_ms FROM notice n WHERE n.slot = $1 AND n.user_id = $5 AND n.conversation_id = $6), \
       EXISTS (SELECT 1 FROM block b WHERE b.slot = $1 AND b.user_id = $5 AND b.other_id = $7 AND b.by_user), p.disabled IS TRUE, \
       i.large IS TRUE",
    "LEFT JOIN notice a ON a.slot = $1 AND a.user_id = $5 AND a.conversation_id = $8 \
     LEFT JOIN inbox i ON i.slot = $1 AND i.user_id = $5 AND i.conversation_id = $6"
);
/// A slot's users who have an active device. Scans all of the slot's devices, once per take-over.
const USERS: &str = "SELECT DISTINCT d.user_id FROM device d WHERE d.slot = $1 AND d.state = 1";
/// For users with a device, the conversations with unread events after their last notification. A large group's row
/// reflects the newest event that concerns the user. Paged in primary key order, because times change between pages.
/// Runs once per take-over.
const UNNOTIFIED: &str = "SELECT i.user_id, i.conversation_id, greatest(coalesce(n.handled_seq, 0), i.read_seq), \
            i.large, i.last_seq, i.last_event_id, i.last_at_ms \
     FROM (SELECT x.user_id, min(x.active_since_ms) AS since FROM device x WHERE x.slot = $1 AND x.state = 1 \
               AND x.user_id >= $3 GROUP BY x.user_id) d \
     JOIN inbox i ON i.slot = $1 AND i.user_id = d.user_id \
     LEFT JOIN notice n ON n.slot = $1 AND n.user_id = i.user_id AND n.conversation_id = i.conversation_id \
     WHERE i.left_seq IS NULL AND i.last_message_no > i.read_message_no \
       AND i.last_seq > coalesce(n.handled_seq, 0) AND i.last_at_ms > greatest($2, d.since) \
       AND (i.user_id, i.conversation_id) > ($3, $4) \
     ORDER BY i.user_id, i.conversation_id LIMIT $5";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DeviceState {
    Active,
    Removed,
    /// The push service has reported the device's token as invalid.
    Gone,
}

impl DeviceState {
    pub(in crate::store) const fn column(self) -> i16 {
        match self {
            Self::Active => 1,
            Self::Removed => 2,
            Self::Gone => 3,
        }
    }
}

#[derive(Clone, PartialEq, Eq)]
pub struct StoredDevice {
    pub user: UserId,
    pub device: DeviceId,
    pub platform: Platform,
    pub state: DeviceState,
    pub token: String,
    pub app_version: String,
    pub registered_at_ms: i64,
    /// `None` if it was stored without one.
    pub sign_in: Option<SignIn>,
    pub options: Open<DeviceOptions>,
}

/// Omits the push token, which is a secret.
impl std::fmt::Debug for StoredDevice {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("StoredDevice").field("device", &self.device).field("state", &self.state).finish_non_exhaustive()
    }
}

impl StoredDevice {
    pub(in crate::store) const fn platform_column(&self) -> i16 {
        match self.platform {
            Platform::Ios => 1,
            Platform::Android => 2,
            Platform::Web => 3,
        }
    }

    /// The device's record after it is deactivated.
    pub fn ended(self, state: DeviceState) -> Self {
        Self { state, token: String::new(), options: Open::default(), ..self }
    }

    pub fn is_signed_out(&self, sign_outs: &SignOuts) -> bool {
        self.sign_in.map_or_else(|| sign_outs.cuts_off(Some(self.registered_at_ms)), |it| sign_outs.refuses(&it))
    }

    pub fn for_worker(self) -> NotificationDevice {
        NotificationDevice { device: self.device, platform: self.platform, token: self.token, options: self.options }
    }
}

/// An update of a user's notification state for a conversation. `handled` never decreases, and `None` leaves a field
/// unchanged.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WrittenNotice {
    pub user: UserId,
    pub conversation: ConversationId,
    pub handled: Seq,
    pub muted_until_ms: Option<i64>,
    pub quiet: Option<QuietHours>,
    /// Written whenever `quiet` is.
    pub time_zone: Option<String>,
    pub previews: Option<bool>,
    /// The newest message sent to a device that supports withdrawing notifications.
    pub shown: Option<Seq>,
}

impl WrittenNotice {
    pub const fn handled(user: UserId, conversation: ConversationId, handled: Seq) -> Self {
        Self {
            user,
            conversation,
            handled,
            muted_until_ms: None,
            quiet: None,
            time_zone: None,
            previews: None,
            shown: None,
        }
    }

    pub fn muted(user: UserId, mute: Mute) -> Self {
        Self { muted_until_ms: Some(mute.until_ms), ..Self::handled(user, mute.conversation, Seq::ZERO) }
    }

    pub fn quiet(user: UserId, quiet: QuietHours) -> Self {
        Self { quiet: Some(quiet), ..Self::handled(user, ALL, Seq::ZERO) }
    }

    pub fn previews(user: UserId, previews: bool) -> Self {
        Self { previews: Some(previews), ..Self::handled(user, ALL, Seq::ZERO) }
    }

    pub fn shown(user: UserId, conversation: ConversationId, seq: Seq) -> Self {
        Self { shown: Some(seq), ..Self::handled(user, conversation, Seq::ZERO) }
    }
}

/// A user's notification preferences.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StoredNotice {
    pub quiet: QuietHours,
    pub mutes: Vec<Mute>,
    pub preferences: PushPreferences,
}

/// The facts that decide whether a user is notified of a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NoticeFacts {
    pub muted_until_ms: i64,
    pub quiet: QuietHours,
    /// The user has blocked the sender.
    pub blocked: bool,
    /// The app's back end has disabled the user, or a sanction bars the user from signing in.
    pub disabled: bool,
    pub read_seq: Seq,
    /// The newest event that has reached the user's inbox row.
    pub last_seq: Seq,
    pub hides_previews: bool,
    pub notify: Notify,
}

/// A conversation in which a user with a device may need notifications for events after `after`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Unnotified {
    pub user: UserId,
    pub conversation: ConversationId,
    pub after: Seq,
    /// The newest event in the user's inbox row.
    pub last: Seq,
    /// Set in a large group, where only the row's newest event concerns the user.
    pub only: Option<UnnotifiedEvent>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UnnotifiedEvent {
    pub seq: Seq,
    pub id: EventId,
    pub created_at_ms: i64,
}

impl Store {
    /// A user's active devices. Signed-out ones are omitted even if their rows are not updated yet.
    pub async fn devices(&self, slot: Slot, epoch: Epoch, user: UserId) -> Result<Vec<StoredDevice>, StoreError> {
        let (mut devices, sign_outs) = self.devices_and_sign_outs(slot, epoch, user).await?;
        devices.retain(|device| !device.is_signed_out(&sign_outs));
        Ok(devices)
    }

    /// The devices whose rows are active, and the user's sign-outs, from one snapshot.
    pub async fn devices_and_sign_outs(
        &self,
        slot: Slot,
        epoch: Epoch,
        user: UserId,
    ) -> Result<(Vec<StoredDevice>, SignOuts), StoreError> {
        let rows = self.ask(Query::Notifications, DEVICES, &self.claim(slot, epoch).and(&[&user_column(user)])).await?;
        let (devices, profile) = devices_and_profile(&rows, user)?;
        Ok((devices, profile.sign_outs))
    }

    /// A user's notices. Only mutes that end after `now_ms` are included.
    pub async fn notices(
        &self,
        slot: Slot,
        epoch: Epoch,
        user: UserId,
        now_ms: i64,
    ) -> Result<StoredNotice, StoreError> {
        let (claim, user) = (self.claim(slot, epoch), user_column(user));
        let rows = self.ask(Query::Notifications, NOTICES, &claim.and(&[&user, &now_ms])).await?;
        check_owner(&rows)?;
        let mut found = StoredNotice::default();
        for row in &rows {
            let Some(id) = row.try_get::<_, Option<Uuid>>(1)? else { continue };
            let conversation = ConversationId::from_bytes(id.into_bytes());
            if conversation == ALL {
                found.quiet = quiet(row, 3, row.try_get(6)?)?;
                found.preferences = PushPreferences { time_zone: row.try_get(6)?, previews: row.try_get(7)? };
            } else if let Some(until_ms) = row.try_get::<_, Option<i64>>(2)? {
                found.mutes.push(Mute { conversation, until_ms });
            }
        }
        let rows = self.ask(Query::Notifications, KEPT, &claim.and(&[&user])).await?;
        check_owner(&rows)?;
        for row in &rows {
            let Some(until_ms) = kept_mute(row, 2)? else { continue };
            let conversation = conversation_from(row.try_get(1)?);
            found.mutes.retain(|mute| mute.conversation != conversation);
            found.mutes.extend((until_ms > now_ms).then_some(Mute { conversation, until_ms }));
        }
        Ok(found)
    }

    /// The facts, and the user's [`devices`](Self::devices).
    pub async fn notice_facts(
        &self,
        slot: Slot,
        epoch: Epoch,
        user: UserId,
        conversation: ConversationId,
        sender: UserId,
    ) -> Result<(NoticeFacts, Vec<StoredDevice>), StoreError> {
        let key = self.key((slot, epoch), &[user.into(), conversation.into(), sender.into(), ALL.into()]);
        let rows = self.ask_one((Query::Notifications, FACTS), key).await?;
        let (mut devices, profile) = devices_and_profile(&rows, user)?;
        devices.retain(|device| !device.is_signed_out(&profile.sign_outs));
        let (row, first) = (&rows[0], DEVICE_COLUMNS);
        let seq = |column| row.try_get::<_, Option<i64>>(column).map(|seq| Seq::new(counter(seq.unwrap_or(0))));
        let facts = NoticeFacts {
            quiet: quiet(row, first, row.try_get(first + 3)?)?,
            hides_previews: row.try_get(first + 4)?,
            read_seq: seq(first + 5)?,
            last_seq: seq(first + 6)?,
            muted_until_ms: kept_mute(row, first + 7)?.or(row.try_get(first + 8)?).unwrap_or(0),
            notify: open::<RowFields>(row, first + 7)?.value().notify(size(row.try_get(first + 11)?)),
            blocked: row.try_get(first + 9)?,
            disabled: row.try_get(first + 10)? || profile.sanctions.ban(clock::unix_ms()).is_some(),
        };
        Ok((facts, devices))
    }

    /// The slot's users who have a device.
    pub async fn device_users(&self, slot: Slot) -> Result<Vec<UserId>, StoreError> {
        let client = self.loader().await?;
        let slot = slot_column(slot);
        let rows = client.query(&planned_for_once(&client, USERS, slot).await?, &[&slot]).await?;
        rows.iter().map(|row| user(row, 0)).collect()
    }

    /// A page of the conversations in which the slot's users with devices have pending notifications newer than
    /// `since_ms`. `after` is the last item of the previous page. A page shorter than `limit` is the last.
    pub async fn unnotified(
        &self,
        slot: Slot,
        since_ms: i64,
        after: Option<Unnotified>,
        limit: usize,
    ) -> Result<Vec<Unnotified>, StoreError> {
        let (after_user, after_conversation) =
            after.map_or((Uuid::nil(), Uuid::nil()), |it| (user_column(it.user), conversation_column(it.conversation)));
        let client = self.loader().await?;
        let slot = slot_column(slot);
        let statement = planned_for_once(&client, UNNOTIFIED, slot).await?;
        let params: [&(dyn ToSql + Sync); 5] = [&slot, &since_ms, &after_user, &after_conversation, &(limit as i64)];
        let rows = client.query(&statement, &params).await?;
        let unnotified = |row: &Row| {
            let conversation = ConversationId::from_bytes(row.try_get::<_, Uuid>(1)?.into_bytes());
            let newest = UnnotifiedEvent {
                seq: Seq::new(counter(row.try_get(4)?)),
                id: event_from(row.try_get(5)?),
                created_at_ms: row.try_get(6)?,
            };
            let only = row.try_get::<_, bool>(3)?.then_some(newest);
            let after = Seq::new(counter(row.try_get(2)?));
            Ok(Unnotified { user: user(row, 0)?, conversation, after, last: newest.seq, only })
        };
        rows.iter().map(unnotified).collect()
    }
}

pub(in crate::store) fn device_column(device: DeviceId) -> Uuid {
    Uuid::from_bytes(device.to_bytes())
}

/// The mute stored in an inbox row, which takes precedence over the one in the `notice` table.
fn kept_mute(row: &Row, column: usize) -> Result<Option<i64>, StoreError> {
    Ok(open(row, column)?.get().and_then(RowFields::muted_until_ms))
}

pub(in crate::store) fn check_owner(rows: &[Row]) -> Result<(), StoreError> {
    match rows.first().ok_or(StoreError::Unreadable("notice"))?.try_get(0)? {
        true => Ok(()),
        false => Err(StoreError::NotOwner),
    }
}

pub(in crate::store) fn user(row: &Row, index: usize) -> Result<UserId, StoreError> {
    Ok(UserId::from_bytes(row.try_get::<_, Uuid>(index)?.into_bytes()))
}

/// Reads the columns of [`devices!`].
fn devices_and_profile(rows: &[Row], user: UserId) -> Result<(Vec<StoredDevice>, ProfileFields), StoreError> {
    check_owner(rows)?;
    let devices = rows.iter().filter_map(|row| device(row, user).transpose()).collect::<Result<_, _>>()?;
    Ok((devices, open::<ProfileFields>(&rows[0], 7)?.value()))
}

/// `None` for the all-NULL row that the outer join returns when there is no device.
fn device(row: &Row, user: UserId) -> Result<Option<StoredDevice>, StoreError> {
    let Some(id) = row.try_get::<_, Option<Uuid>>(1)? else { return Ok(None) };
    let platform = match row.try_get::<_, i16>(2)? {
        1 => Platform::Ios,
        2 => Platform::Android,
        3 => Platform::Web,
        _ => return Err(StoreError::Unreadable("platform")),
    };
    Ok(Some(StoredDevice {
        user,
        device: DeviceId::from_bytes(id.into_bytes()),
        platform,
        state: DeviceState::Active,
        token: row.try_get(3)?,
        app_version: row.try_get(4)?,
        registered_at_ms: row.try_get(5)?,
        sign_in: open::<Option<SignIn>>(row, 6)?.value(),
        options: open(row, 8)?,
    }))
}

/// Reads quiet hours. If a time zone is set, its current offset replaces the stored one.
fn quiet(row: &Row, first: usize, zone: Option<&str>) -> Result<QuietHours, StoreError> {
    let minute = |index| -> Result<i16, StoreError> { Ok(row.try_get::<_, Option<i16>>(first + index)?.unwrap_or(0)) };
    let positive = |minute: i16| u16::try_from(minute).unwrap_or(0);
    let utc_offset = zone.and_then(|it| time_zones::utc_offset(it, clock::unix_ms())).unwrap_or(minute(2)?);
    Ok(QuietHours { from_minute: positive(minute(0)?), to_minute: positive(minute(1)?), utc_offset })
}
