-- JSON: the files that are uploaded so far. While it is set, the command has stand-ins for attachments and is never sent.
ALTER TABLE outbox ADD COLUMN uploading TEXT;

-- The bytes come last, so that the other columns are read without them.
CREATE TABLE outbox_files (
    place            INTEGER NOT NULL REFERENCES outbox ON DELETE CASCADE,
    position         INTEGER NOT NULL, -- among the message's attachments
    name             TEXT    NOT NULL,
    content_type     TEXT    NOT NULL,
    width            INTEGER,
    height           INTEGER,
    duration_ms      INTEGER,
    thumbnail_type   TEXT,
    thumbnail_width  INTEGER,
    thumbnail_height INTEGER,
    thumbnail        BLOB,
    bytes            BLOB    NOT NULL,
    PRIMARY KEY (place, position)
);
CREATE TRIGGER outbox_files_scrub AFTER DELETE ON outbox_files BEGIN
    UPDATE sync_state SET scrub_at_ms = 0 WHERE scrub_at_ms IS NULL;
END;

-- This device's push registration, and earlier ones that the server has yet to remove.
CREATE TABLE push_devices (
    device_id    BLOB    NOT NULL PRIMARY KEY,
    registration TEXT,                       -- JSON: the request's body. NULL: remove the device
    answered     INTEGER NOT NULL DEFAULT 0,
    refusal      TEXT
);
