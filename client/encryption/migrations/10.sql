-- The sign-ins of the devices that this one has begun to remove. The server forgets them with the devices' keys.
CREATE TABLE encryption_removals (
    device_id      BLOB PRIMARY KEY,
    sign_in_id     BLOB NOT NULL,
    refresh_passes INTEGER NOT NULL,
    is_finished    INTEGER NOT NULL
) WITHOUT ROWID;
