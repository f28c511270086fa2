-- The id of the backup that was in use last, and the recovery device of one that the user has made since.
ALTER TABLE encryption_account ADD COLUMN former_backup_id TEXT;
ALTER TABLE encryption_account ADD COLUMN accepted_recovery_id BLOB;
-- The last backup that the app's secret has opened, and when the server last had the backup in use.
ALTER TABLE encryption_account ADD COLUMN supplied_backup_id TEXT;
ALTER TABLE encryption_account ADD COLUMN backup_seen_at_ms INTEGER;

-- The session that a queued message gives.
ALTER TABLE encryption_queue ADD COLUMN gives TEXT;

-- Whether the requester reports to the server what it cannot read. Its request then says nothing of messages that are marked as read.
ALTER TABLE encryption_requests ADD COLUMN reports INTEGER NOT NULL DEFAULT 0;
ALTER TABLE encryption_unreadable ADD COLUMN reports INTEGER NOT NULL DEFAULT 0;
