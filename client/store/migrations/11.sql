-- The server's time minus the device's, and the server's time when that was last stored. NULL until a server has sent its time.
ALTER TABLE sync_state ADD COLUMN clock_offset_ms INTEGER;
ALTER TABLE sync_state ADD COLUMN clock_at_ms INTEGER;
-- The server's time since which the device may lack changes. NULL while it has all.
ALTER TABLE sync_state ADD COLUMN behind_since_ms INTEGER;

-- While messages that the read mark has passed may have to be reported as unreadable: how far the server may have the mark.
ALTER TABLE conversations ADD COLUMN held_mark_seq INTEGER;

-- Reports of who cannot read, in JSON. A sent one stays for a while, so that it is not made again.
CREATE TABLE unreadable_reports (
    place INTEGER PRIMARY KEY,
    conversation_id BLOB NOT NULL,
    report TEXT NOT NULL,
    is_sent INTEGER NOT NULL DEFAULT 0,
    UNIQUE (conversation_id, report)
);

-- Earlier releases dropped `unreadable` from kept states, so they are fetched once more.
UPDATE sync_state SET rereads = rev > 0;
