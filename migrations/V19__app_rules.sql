-- Nothing is rewritten, but each table is locked for a moment. Rather than keep a running cluster waiting, this fails, and the node tries
-- again.
SET LOCAL lock_timeout = '500ms';

-- A message that has taken no message_no.
ALTER TABLE event ADD COLUMN silent boolean NOT NULL DEFAULT false;

ALTER TABLE member
    -- The first event that the member may read, if that is not joined_seq.
    ADD COLUMN first_seq   bigint,
    -- The user has cleared the history up to here. It outlasts the membership.
    ADD COLUMN cleared_seq bigint NOT NULL DEFAULT 0;

ALTER TABLE conversation
    -- The latest event that deleted it. floor_seq rises to just below it at once.
    ADD COLUMN deleted_seq bigint NOT NULL DEFAULT 0,
    -- Set while events before the deletion still have their content: those up to here have none.
    ADD COLUMN purged_seq  bigint;

-- The pending webhooks of a user's jobs of one kind, each by its job's start, and when to offer them next. NULL if there are none.
ALTER TABLE personal_job ADD COLUMN untold bigint[], ADD COLUMN offer_at_ms bigint;
