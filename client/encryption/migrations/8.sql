-- The recovery key of the backup in use, encrypted, until the user confirms that they have saved it.
ALTER TABLE encryption_account ADD COLUMN unconfirmed_key TEXT;
-- That of a backup which this device has asked the server to start. The response may never arrive.
ALTER TABLE encryption_account ADD COLUMN begun_key TEXT;
