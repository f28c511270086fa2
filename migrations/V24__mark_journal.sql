-- Marks that a busy lane has committed and not yet written to member: see functions/journal.sql. A row has up to 100 of them, as parallel
-- arrays in the order of their ids. A lane's keys grow, and no id in a row is above its key.
--
-- Rows live for seconds. So they are neither compressed nor toasted, and vacuum does not lock the table to shorten it.
CREATE TABLE mark_journal (
    key             uuid      NOT NULL,
    node            bigint    NOT NULL,
    lane            smallint  NOT NULL,
    slot            integer[] NOT NULL,
    conversation_id uuid[]    NOT NULL,
    user_id         uuid[]    NOT NULL,
    standing_id     uuid[]    NOT NULL,
    delivered_seq   bigint[]  NOT NULL,
    read_seq        bigint[]  NOT NULL,
    read_message_no bigint[]  NOT NULL,
    PRIMARY KEY (key, node, lane)
) WITH (toast_tuple_target = 8160, vacuum_truncate = false, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 200);
