-- The server's last closed_recovery_id for this user.
ALTER TABLE encryption_users ADD COLUMN closed_recovery_id BLOB;
