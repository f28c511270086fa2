-- Nothing is rewritten, but each table is locked for a moment. Rather than keep a running cluster waiting, this fails, and the node tries
-- again.
SET LOCAL lock_timeout = '500ms';

-- The sender had not seen all earlier messages, so the event does not mark them as read.
ALTER TABLE event ADD COLUMN keeps_unread boolean NOT NULL DEFAULT false;
