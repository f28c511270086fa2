-- === Emptying events ===
-- The one way in which content goes without an event. The caller has checked the fence, and empties one slot in a transaction. Custom
-- plans: with the slot as a constant, a statement locks the partitions of that slot alone.

-- The advisory lock of a slot's content, with the slot's number: "gone" in ASCII. Who empties has it alone. A commit shares it if it changes
-- rows that exist, so that it neither gives content to what was just emptied nor waits for rows in another order.
CREATE OR REPLACE FUNCTION content_lock() RETURNS integer LANGUAGE sql IMMUTABLE AS $$ SELECT x'676f6e65'::integer $$;

-- Also keeps out whoever indexes for search (lock_search), who may have read what is about to go.
CREATE OR REPLACE FUNCTION lock_content(p_slot integer) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM pg_advisory_xact_lock_shared(x'736561726368'::bigint);
    PERFORM pg_advisory_xact_lock(content_lock(), p_slot);
END $$;

-- The keys of the bucket's files in a message's body: the values of "k" before "n", as `Attachment` in crates/wire/src/event/body.rs is stored.
CREATE OR REPLACE FUNCTION files_named(p_body bytea) RETURNS SETOF text LANGUAGE sql IMMUTABLE AS $$
    SELECT found[1] FROM regexp_matches(
        CASE WHEN position('\xa16bd9'::bytea IN p_body) > 0 THEN encode(p_body, 'escape') END,
        '\\241k\\331.{1,4}(attachments/[0-9A-Z]{26}/[0-9A-Z]{26}/[A-Za-z0-9_-][A-Za-z0-9_.-]{0,95})\\241n', 'g') AS found
$$;

-- These messages and their edits are about to lose their content. A file of theirs goes unless another message names it. Only the newest
-- edits are read: each edit has released the files of the version before it.
CREATE OR REPLACE FUNCTION release_files(p_slot integer, p_conversation uuid, p_messages bigint[], p_now bigint) RETURNS void
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan SET enable_seqscan = off SET enable_bitmapscan = off AS $$
BEGIN
    INSERT INTO expiry (slot, conversation_id, kind, seq, file, due_at_ms)
        SELECT DISTINCT p_slot, p_conversation, @released_file, e.seq, file, p_now FROM (
            SELECT m.seq, m.body FROM event m WHERE m.slot = p_slot AND m.conversation_id = p_conversation AND m.seq = ANY (p_messages)
            UNION ALL SELECT message, change.body FROM unnest(p_messages) AS message, LATERAL (
                SELECT x.body FROM event x WHERE x.slot = p_slot AND x.conversation_id = p_conversation AND x.target_seq = message
                    AND target_role(x.kind, x.body) = 2 ORDER BY x.seq + 0 DESC LIMIT changes_at_once()) change
        ) e, files_named(e.body) AS file
        ON CONFLICT (slot, conversation_id, kind, seq, file) DO UPDATE SET due_at_ms = greatest(excluded.due_at_ms, expiry.due_at_ms + 1);
END $$;

-- Has a move of the slot, if there is one, compare these events and their reactions again.
CREATE OR REPLACE FUNCTION note_emptied(p_slot integer, p_conversation uuid, p_seqs bigint[]) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    IF EXISTS (SELECT 1 FROM pg_publication_rel r WHERE r.prrelid = to_regclass('event_s' || p_slot)) THEN
        INSERT INTO emptied_block SELECT DISTINCT p_slot, p_conversation, seq / 256 FROM unnest(p_seqs) AS seq
            ON CONFLICT (slot, conversation_id, block) DO UPDATE SET block = excluded.block;
    ELSE
        DELETE FROM emptied_block WHERE slot = p_slot;
    END IF;
END $$;

-- How many edits and reactions of a deleted message its commit empties.
CREATE OR REPLACE FUNCTION changes_at_once() RETURNS integer LANGUAGE sql IMMUTABLE AS 'SELECT 250';

-- Empties up to p_limit edits and reactions of messages that have lost their content, and returns their seqs. A message that has more gets
-- a row of kind @being_emptied in `expiry`: readers then hide the rest, until expire_slot has emptied it.
CREATE OR REPLACE FUNCTION empty_changes(p_slot integer, p_conversation uuid, p_messages bigint[], p_now bigint, p_limit integer)
RETURNS bigint[] LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan SET enable_seqscan = off SET enable_bitmapscan = off AS $$
DECLARE
    emptied bigint[];
    deleted bigint;
BEGIN
    emptied := ARRAY(
        SELECT change.seq FROM unnest(ARRAY[2, 4]) AS role, unnest(p_messages) AS message, LATERAL (
            SELECT x.seq FROM event x WHERE x.slot = p_slot AND x.conversation_id = p_conversation AND x.target_seq = message
                AND target_role(x.kind, x.body) = role ORDER BY x.seq + 0 DESC LIMIT p_limit) change LIMIT p_limit);
    IF cardinality(emptied) > 0 THEN
        UPDATE event e SET body = '' WHERE e.slot = p_slot AND e.conversation_id = p_conversation AND e.seq = ANY (emptied);
    END IF;
    DELETE FROM reaction r WHERE r.slot = p_slot AND r.ctid = ANY (ARRAY(
        SELECT x.ctid FROM reaction x WHERE x.slot = p_slot AND x.conversation_id = p_conversation AND x.message_seq = ANY (p_messages) LIMIT p_limit));
    GET DIAGNOSTICS deleted = ROW_COUNT;
    IF p_limit IN (cardinality(emptied), deleted) THEN
        INSERT INTO expiry (slot, conversation_id, kind, seq, due_at_ms) SELECT p_slot, p_conversation, @being_emptied, message, p_now
            FROM unnest(p_messages) AS message
            WHERE EXISTS (SELECT 1 FROM event x WHERE x.slot = p_slot AND x.conversation_id = p_conversation AND x.target_seq = message
                              AND target_role(x.kind, x.body) IN (2, 4) OFFSET 0)
               OR EXISTS (SELECT 1 FROM reaction r WHERE r.slot = p_slot AND r.conversation_id = p_conversation AND r.message_seq = message OFFSET 0)
            ON CONFLICT DO NOTHING;
    END IF;
    RETURN emptied;
END $$;

-- Empties those of the events that are messages, also shadowed ones (129), or reactions,
-- and returns how many rows of the log lost their content. It may be repeated.
-- A message then reads as deleted at p_now. Its edits, its reactions, its text in the search index and the conversation's cached pages go
-- with it, and its files are released. A reaction takes its sender's other reactions to that message along. Messages up to p_removed_seq
-- are not rewritten: the caller deletes them.
CREATE OR REPLACE FUNCTION empty_events(p_slot integer, p_conversation uuid, p_seqs bigint[], p_now bigint, p_removed_seq bigint DEFAULT 0)
RETURNS bigint LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    messages bigint[];
    changes  bigint[];
    targets  bigint[];
    users    uuid[];
    emptied  bigint[];
    message  bigint;
BEGIN
    PERFORM lock_content(p_slot);
    SELECT array_agg(e.seq) FILTER (WHERE e.kind IN (@message, @shadowed_message)), coalesce(array_agg(e.seq) FILTER (WHERE e.kind IN (@message, @shadowed_message) AND e.body <> ''), '{}'),
           array_agg(e.seq) FILTER (WHERE e.kind IN (@edit, @reaction, @shadowed_edit, @shadowed_reaction) AND e.body <> '')
        INTO messages, emptied, changes
        FROM event e WHERE e.slot = p_slot AND e.conversation_id = p_conversation AND e.seq = ANY (p_seqs);
    IF messages IS NOT NULL THEN
        PERFORM release_files(p_slot, p_conversation, messages, p_now);
        IF p_removed_seq < ANY (emptied) THEN
            UPDATE event e SET body = '', deleted_at_ms = p_now, reaction_emojis = NULL, reaction_counts = NULL, voter_count = 0,
                    poll_closed = NULL
                WHERE e.slot = p_slot AND e.conversation_id = p_conversation
                  AND e.seq = ANY (ARRAY(SELECT seq FROM unnest(emptied) AS seq WHERE seq > p_removed_seq));
        END IF;
        emptied := emptied || empty_changes(p_slot, p_conversation, messages, p_now, 4 * changes_at_once());
        DELETE FROM search_message s WHERE s.conversation_id = p_conversation AND s.seq = ANY (messages);
    END IF;
    IF changes IS NOT NULL THEN
        WITH own AS (
            SELECT e.seq, e.kind, e.target_seq, e.sender_id, EXISTS (
                SELECT 1 FROM expiry y WHERE y.slot = p_slot AND y.conversation_id = p_conversation AND y.kind = @being_emptied AND y.seq = e.target_seq) AS is_pending
            FROM event e WHERE e.slot = p_slot AND e.conversation_id = p_conversation AND e.seq = ANY (changes) AND e.body <> '')
        SELECT array_agg(seq) FILTER (WHERE is_pending), array_agg(target_seq) FILTER (WHERE kind = @reaction AND NOT is_pending),
               array_agg(sender_id) FILTER (WHERE kind = @reaction AND NOT is_pending) INTO changes, targets, users FROM own;
        changes := changes || ARRAY(
            SELECT x.seq FROM event x WHERE x.slot = p_slot AND x.conversation_id = p_conversation AND x.target_seq = ANY (targets)
                AND target_role(x.kind, x.body) = 4 AND x.kind = @reaction AND (x.target_seq, x.sender_id) IN (SELECT * FROM unnest(targets, users)));
        UPDATE event e SET body = '' WHERE e.slot = p_slot AND e.conversation_id = p_conversation AND e.seq = ANY (changes);
        emptied := emptied || changes;
        FOR message IN WITH removed AS (
            DELETE FROM reaction r WHERE r.slot = p_slot AND r.conversation_id = p_conversation AND r.message_seq = ANY (targets)
                AND r.user_id = ANY (users) AND (r.message_seq, r.user_id) IN (SELECT * FROM unnest(targets, users)) RETURNING r.message_seq)
            SELECT e.seq FROM event e WHERE e.slot = p_slot AND e.conversation_id = p_conversation
                AND e.seq = ANY (ARRAY(SELECT * FROM removed)) AND e.reply_count IS NOT NULL
        LOOP
            PERFORM count_responses(p_slot, p_conversation, message);
        END LOOP;
    END IF;
    IF cardinality(emptied) > 0 THEN
        UPDATE conversation c SET emptyings = c.emptyings + 1 WHERE c.slot = p_slot AND c.id = p_conversation;
        PERFORM note_emptied(p_slot, p_conversation, emptied || messages || targets);
    END IF;
    RETURN cardinality(emptied);
END $$;

-- The offset after the MessagePack value at p_at. Bodies have no floats and no extension types.
CREATE OR REPLACE FUNCTION msgpack_end(p_bytes bytea, p_at integer) RETURNS integer LANGUAGE plpgsql IMMUTABLE AS $$
DECLARE
    pending integer := 1;
    head    integer;
    size    integer;
BEGIN
    WHILE pending > 0 LOOP
        head := get_byte(p_bytes, p_at);
        size := CASE WHEN head BETWEEN 128 AND 159 THEN head % 16 WHEN head BETWEEN 160 AND 191 THEN head - 160
                     WHEN head BETWEEN 204 AND 211 THEN 1 << (head % 4) ELSE 0 END;
        FOR place IN 1 .. CASE WHEN head IN (196, 217) THEN 1 WHEN head IN (197, 218, 220, 222) THEN 2
                               WHEN head IN (198, 219, 221, 223) THEN 4 ELSE 0 END LOOP
            p_at := p_at + 1;
            size := size * 256 + get_byte(p_bytes, p_at);
        END LOOP;
        IF head BETWEEN 128 AND 143 OR head IN (222, 223) THEN
            pending := pending + 2 * size;
        ELSIF head BETWEEN 144 AND 159 OR head IN (220, 221) THEN
            pending := pending + size;
        ELSE
            p_at := p_at + size;
        END IF;
        p_at := p_at + 1;
        pending := pending - 1;
    END LOOP;
    RETURN p_at;
END $$;

-- The encoded value of a field of a body, or of stored open fields: a version byte and a map. NULL if there is none.
CREATE OR REPLACE FUNCTION stored_field(p_bytes bytea, p_name bytea) RETURNS bytea LANGUAGE plpgsql IMMUTABLE STRICT AS $$
DECLARE
    bytes  constant bytea := p_bytes || ''::bytea;
    wanted constant bytea := set_byte('\x00', 0, 160 + length(p_name)) || p_name;
    start  integer;
    middle integer;
    finish integer;
BEGIN
    IF position(wanted IN bytes) = 0 THEN
        RETURN NULL;
    END IF;
    start := CASE get_byte(bytes, 1) WHEN 222 THEN 4 ELSE 2 END;
    WHILE start < length(bytes) LOOP
        middle := msgpack_end(bytes, start);
        finish := msgpack_end(bytes, middle);
        IF substr(bytes, start + 1, middle - start) = wanted THEN
            RETURN substr(bytes, middle + 1, finish - middle);
        END IF;
        start := finish;
    END LOOP;
    RETURN NULL;
END $$;

-- A GroupBody of crates/wire without its name (n) and settings (s).
CREATE OR REPLACE FUNCTION without_settings(p_body bytea) RETURNS bytea LANGUAGE plpgsql IMMUTABLE STRICT AS $$
DECLARE
    body   constant bytea := p_body || ''::bytea;
    kept   bytea := '\x0180';
    start  integer := 2;
    finish integer;
BEGIN
    WHILE start < length(body) LOOP
        finish := msgpack_end(body, start + 2);
        IF chr(get_byte(body, start + 1)) NOT IN ('n', 's') THEN
            kept := set_byte(kept, 1, get_byte(kept, 1) + 1) || substr(body, start + 1, finish - start);
        END IF;
        start := finish;
    END LOOP;
    RETURN kept;
END $$;

-- Takes names and settings from those of the events that are creations (5), renamings (6) or updates (10). The feed still needs the
-- members, and an erasure needs to know who changed which setting.
CREATE OR REPLACE FUNCTION empty_settings(p_slot integer, p_conversation uuid, p_seqs bigint[]) RETURNS void
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
BEGIN
    UPDATE event e SET body = without_settings(e.body)
        WHERE e.slot = p_slot AND e.conversation_id = p_conversation AND e.seq = ANY (p_seqs) AND e.kind IN (@created, @renamed, @updated);
    IF FOUND THEN
        PERFORM note_emptied(p_slot, p_conversation, p_seqs);
    END IF;
END $$;
