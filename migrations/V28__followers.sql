-- Nothing is rewritten, but each table is locked for a moment. Rather than keep a running cluster waiting, this fails, and the node tries
-- again.
SET LOCAL lock_timeout = '500ms';

-- Set if the row is that of a room's present or former follower, who is no member: the end of their grant, or the largest bigint if they
-- need none. Following takes no event, so joined_seq and left_seq are the newest events at its start and end.
ALTER TABLE member ADD COLUMN follows_until_ms bigint;
