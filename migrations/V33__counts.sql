-- Nothing is rewritten, but each table is locked for a moment. Rather than keep a running cluster waiting, this fails, and the node tries
-- again.
SET LOCAL lock_timeout = '500ms';

-- What is kept of a message's reactions and replies: see functions/responses.sql. It has no counts while reply_count is NULL.
ALTER TABLE event
    ADD COLUMN reply_count     bigint,
    ADD COLUMN reaction_emojis text[],      -- in the order of their bytes; NULL if there are none
    ADD COLUMN reaction_counts integer[],
    ADD COLUMN voter_count     integer,     -- the users who have a reaction in the form of a vote
    ADD COLUMN poll_closed     boolean,     -- NULL unless the counts are a poll's result
    ADD COLUMN poll_round      bigint;      -- the seq of the last edit that voided votes

-- The message's poll_round when the reaction was added. A vote of an earlier round is void.
ALTER TABLE reaction ADD COLUMN poll_round bigint;

-- From level 19 on, this takes the place of the arrays in conversation. It has no partitions in either layout.
CREATE TABLE ban (
    slot            integer NOT NULL,
    conversation_id uuid    NOT NULL,
    user_id         uuid    NOT NULL,
    by_id           uuid    NOT NULL,
    at_ms           bigint  NOT NULL,
    is_locked       boolean NOT NULL,       -- only the back end lifts it
    PRIMARY KEY (slot, conversation_id, user_id)
);
-- Its rows in ban.
ALTER TABLE conversation ADD COLUMN ban_count integer NOT NULL DEFAULT 0;

-- Whether the slot may have rows or an index from before level 19: see functions/backfill.sql. A new slot has none.
ALTER TABLE slot_fence ADD COLUMN needs_backfill boolean NOT NULL DEFAULT true;
ALTER TABLE slot_fence ALTER COLUMN needs_backfill SET DEFAULT false;
