-- A recovery device only receives keys. It is in no safety number and in no list of devices.
ALTER TABLE encryption_devices ADD COLUMN is_recovery INTEGER NOT NULL DEFAULT 0;
-- It is known only from its own messages.
ALTER TABLE encryption_devices ADD COLUMN was_never_listed INTEGER NOT NULL DEFAULT 0;
-- The identity key of the recovery device of the last backup, while none is in use.
ALTER TABLE encryption_account ADD COLUMN former_recovery_key TEXT;

-- The conversation whose new messages wait until the server has taken or refused this one.
ALTER TABLE encryption_queue ADD COLUMN holds_up BLOB;

-- It came from the backup or the recovery device, where whoever has the secret could have put it.
ALTER TABLE encryption_inbound ADD COLUMN is_restored INTEGER NOT NULL DEFAULT 0;
-- It is backed up although it has decrypted nothing, within a budget.
ALTER TABLE encryption_inbound ADD COLUMN is_unused INTEGER NOT NULL DEFAULT 0;
CREATE INDEX encryption_inbound_unused ON encryption_inbound (user_id) WHERE is_unused;
UPDATE encryption_inbound SET is_backed_up = 0, is_unused = 1 WHERE (session_id, user_id, device_id) IN (
    SELECT session_id, user_id, device_id FROM (
        SELECT *, row_number() OVER (PARTITION BY user_id) AS place FROM encryption_inbound WHERE is_backed_up = 3
    ) WHERE place <= 1000 ORDER BY place LIMIT 20000
);

-- A message of it is older than this device.
ALTER TABLE encryption_missing ADD COLUMN is_older INTEGER NOT NULL DEFAULT 0;
-- The user has blocked its owner, so it is not requested.
ALTER TABLE encryption_missing ADD COLUMN is_held INTEGER NOT NULL DEFAULT 0;
-- It has come, and those who were asked have yet to be notified.
ALTER TABLE encryption_missing ADD COLUMN is_found INTEGER NOT NULL DEFAULT 0;
CREATE INDEX encryption_missing_held ON encryption_missing (user_id) WHERE is_held;

-- The requester lacks the session below this index. NULL: all of it.
ALTER TABLE encryption_requests ADD COLUMN before_index INTEGER;

-- Who cannot read the messages below an index, in a session of this user.
CREATE TABLE encryption_unreadable (
    place        INTEGER PRIMARY KEY AUTOINCREMENT,
    session_id   TEXT    NOT NULL,
    user_id      BLOB    NOT NULL,
    before_index INTEGER NOT NULL,
    UNIQUE (session_id, user_id)
);
