-- Nothing is rewritten, but the table is locked for a moment. Rather than keep a running cluster waiting, this fails, and the node tries
-- again.
SET LOCAL lock_timeout = '500ms';

-- The sign-in with which the device last published its keys, like `device.sign_in`. NULL if that was below level 19.
ALTER TABLE key_device ADD COLUMN sign_in bytea;
