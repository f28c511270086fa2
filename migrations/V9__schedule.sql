-- Scheduled messages, in the slot of their sender. As everywhere, no row is deleted: a user has a fixed number of places, and a new message
-- takes the one that was finished longest ago. Until then a finished row, without its content, recognises late retries.
CREATE TABLE schedule (
    slot            integer NOT NULL,
    user_id         uuid    NOT NULL,
    place           bigint  NOT NULL,
    state           text    NOT NULL CHECK (state IN ('waiting', 'sending', 'failed', 'sent', 'cancelled')),
    conversation_id uuid    NOT NULL,
    temp_id         text    NOT NULL,
    peer_id         uuid,
    thread_id       uuid,
    mentions_all    boolean NOT NULL,
    body            bytea,
    payload_hash    bigint  NOT NULL,
    send_at_ms      bigint  NOT NULL,
    -- Of the next attempt; NULL where none follows.
    due_at_ms       bigint,
    changed_at_ms   bigint  NOT NULL,
    -- An error code of the client protocol.
    failure         text,
    PRIMARY KEY (slot, user_id, place)
) PARTITION BY LIST (slot);

CREATE INDEX ON schedule (due_at_ms) WHERE due_at_ms IS NOT NULL;
