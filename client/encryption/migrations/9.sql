-- The user's recovery device that was closed last, as the server has listed it.
ALTER TABLE encryption_users ADD COLUMN closed_recovery_id BLOB;
