-- The id of the backup that was in use last, and the recovery device of one that the user has made since.
ALTER TABLE encryption_account ADD COLUMN former_backup_id TEXT;
ALTER TABLE encryption_account ADD COLUMN accepted_recovery_id BLOB;
-- The recovery device, and so the header, of the backup in use when the app's secret first opened it.
ALTER TABLE encryption_account ADD COLUMN supplied_recovery_id BLOB;

-- The session that a queued message gives.
ALTER TABLE encryption_queue ADD COLUMN gives TEXT;
