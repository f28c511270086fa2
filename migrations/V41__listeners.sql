-- Nothing is rewritten, but the table is locked for a moment. Rather than keep a running cluster waiting, this fails, and the node tries
-- again.
SET LOCAL lock_timeout = '500ms';

-- listens: whether the member has chosen to be notified of all messages. NULL if they follow the group's default.
-- skipped_seq: no message up to here begins a run for the webhook `message.unread`.
ALTER TABLE member ADD COLUMN listens boolean, ADD COLUMN skipped_seq bigint;
