ALTER TABLE messages ADD COLUMN silent INTEGER NOT NULL DEFAULT 0;
-- Messages that are gone, or may mention somebody.
CREATE INDEX messages_counted ON messages (conversation_id, seq) WHERE kind = 1 AND coalesce(deleted_at_ms, extra) IS NOT NULL;

ALTER TABLE conversations ADD COLUMN cleared_seq INTEGER NOT NULL DEFAULT 0;  -- no event up to here is stored
ALTER TABLE conversations ADD COLUMN deleted_seq INTEGER NOT NULL DEFAULT 0;  -- the last deletion
ALTER TABLE conversations ADD COLUMN newcomer_seq INTEGER NOT NULL DEFAULT 0; -- the user joined here, and may read the past
ALTER TABLE conversations ADD COLUMN direct_key TEXT;                         -- the first `key` seen in the settings
ALTER TABLE conversations ADD COLUMN counted TEXT;                            -- JSON: the counts of the last preview

-- Earlier releases ignored deletions, clearings and the new settings, so their rows are fetched once more.
ALTER TABLE sync_state ADD COLUMN rereads INTEGER NOT NULL DEFAULT 0;
UPDATE sync_state SET rereads = rev > 0;
