-- Nothing is rewritten, but the table is locked for a moment. Rather than keep a running cluster waiting, this fails, and the node tries
-- again.
SET LOCAL lock_timeout = '500ms';

-- When the device last published its keys, which it does on each connection. NULL if that is not known.
ALTER TABLE key_device ADD COLUMN used_at_ms bigint;
