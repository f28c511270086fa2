-- Nothing is rewritten, but each table is locked for a moment. Rather than keep a running cluster waiting, this fails, and the node tries
-- again.
SET LOCAL lock_timeout = '500ms';

-- As in dm:send. NULL for a message without a condition.
ALTER TABLE schedule ADD COLUMN if_last_message_no bigint;

-- The users who are banned from a group, who banned each, and when. NULL if there are none.
ALTER TABLE conversation ADD COLUMN banned uuid[], ADD COLUMN banned_by uuid[], ADD COLUMN banned_at_ms bigint[];

-- The conversations that may have a type: see functions/directory.sql. It is filled with involvement, and like that is not moved.
CREATE TABLE typed_conversation (
    slot            integer NOT NULL,
    type_key        bytea   NOT NULL,
    conversation_id uuid    NOT NULL,
    PRIMARY KEY (slot, type_key, conversation_id)
);
DELETE FROM involvement_cursor;
