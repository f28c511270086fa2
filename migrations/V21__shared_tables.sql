-- From here on a store has one of two layouts, and a migration must work on both: see functions/layout.sql.
--
-- Nothing is rewritten, but slot_fence is locked for a moment. Rather than keep a running cluster waiting, this fails, and the node tries
-- again.
SET LOCAL lock_timeout = '500ms';

-- The publications that copy the slot. While there is one, changed_unit records writes to its rows in shared tables.
ALTER TABLE slot_fence ADD COLUMN publications text[] NOT NULL DEFAULT '{}';

-- What a move has to compare again. Each Postgres process has rows of its own, so that no writer waits for another.
CREATE TABLE changed_unit (
    slot   integer NOT NULL,
    parent text    NOT NULL,
    key    uuid    NOT NULL,
    writer integer NOT NULL,
    xid    bigint  NOT NULL,
    PRIMARY KEY (slot, parent, key, writer)
);
CREATE INDEX ON changed_unit (slot, xid);

-- The conversations in which a user was ever a member or a sender. It can be made again from the slots' tables, so it is not moved.
CREATE TABLE involvement (
    slot            integer NOT NULL,
    user_id         uuid    NOT NULL,
    conversation_id uuid    NOT NULL,
    PRIMARY KEY (slot, user_id, conversation_id)
);

-- involvement has all of the slot's conversations before next_id, and all of them if that is NULL.
CREATE TABLE involvement_cursor (
    slot    integer PRIMARY KEY,
    next_id uuid
);
