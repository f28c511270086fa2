-- === Reads of a slot's log ===
-- A statement that names a partition needs a plan for each slot and connection. One that calls these functions has one plan for all slots.
-- They read in their caller's snapshot, and find nothing in a slot that this store does not have. See docs/adr/0075-one-plan-for-all-slots.md.

CREATE OR REPLACE FUNCTION has_log(p_slot integer) RETURNS boolean LANGUAGE sql STABLE AS $$
    SELECT to_regclass('event_s' || p_slot::text) IS NOT NULL
$$;

-- The newest p_most of a conversation's events after p_after and up to p_last, newest first. With p_messages_for, only the messages that
-- this user sees. It is the one frequent read of a partition, so each of the first 256 slots has a branch, whose plan Postgres keeps.
DO $define$
DECLARE
    query constant text := 'SELECT * FROM event_s%s WHERE conversation_id = $2 AND seq > $3 AND seq <= $4 '
        'AND ($6 IS NULL OR kind = @message OR kind = @shadowed_message AND sender_id = $6) ORDER BY seq DESC LIMIT $5';
    branches text;
BEGIN
    SELECT string_agg(format('WHEN %s THEN CASE p_slot %s END CASE;', high, (
               SELECT string_agg(format('WHEN %s THEN RETURN QUERY %s;', slot, format(query, slot)), ' ')
               FROM generate_series(high * 16, high * 16 + 15) AS slot)), E'\n')
        INTO branches FROM generate_series(0, 15) AS high;
    EXECUTE format($function$
        CREATE OR REPLACE FUNCTION log_range(
            p_slot integer, p_conversation uuid, p_after bigint, p_last bigint, p_most bigint, p_messages_for uuid DEFAULT NULL
        ) RETURNS SETOF event LANGUAGE plpgsql STABLE ROWS 10 AS $$
        BEGIN
            CASE (CASE WHEN p_after < p_last AND has_log(p_slot) THEN p_slot / 16 ELSE -1 END)
                WHEN -1 THEN RETURN;
                %s
                ELSE RETURN QUERY EXECUTE format(%L, p_slot) USING p_slot, p_conversation, p_after, p_last, p_most, p_messages_for;
            END CASE;
        END $$
    $function$, branches, query);
END $define$;

CREATE OR REPLACE FUNCTION newest_events(p_slot integer, p_conversation uuid, p_most bigint) RETURNS SETOF event LANGUAGE sql STABLE AS $$
    SELECT * FROM log_range(p_slot, p_conversation, 0, 9223372036854775807, p_most)
$$;

CREATE OR REPLACE FUNCTION event_at(p_slot integer, p_conversation uuid, p_seq bigint) RETURNS SETOF event LANGUAGE sql STABLE AS $$
    SELECT * FROM log_range(p_slot, p_conversation, p_seq - 1, p_seq, 1)
$$;

-- The functions below plan their statement at each call, which takes about five times as long as log_range.

CREATE OR REPLACE FUNCTION event_with_id(p_slot integer, p_id uuid) RETURNS SETOF event LANGUAGE plpgsql STABLE STRICT ROWS 1 AS $$
BEGIN
    IF has_log(p_slot) THEN
        RETURN QUERY EXECUTE format('SELECT * FROM event_s%s WHERE id = $1', p_slot) USING p_id;
    END IF;
END $$;

CREATE OR REPLACE FUNCTION event_with_key(p_slot integer, p_conversation uuid, p_sender uuid, p_temp_id text) RETURNS SETOF event
LANGUAGE plpgsql STABLE STRICT ROWS 1 AS $$
BEGIN
    IF has_log(p_slot) THEN
        RETURN QUERY EXECUTE format('SELECT * FROM event_s%s WHERE conversation_id = $1 AND sender_id = $2 AND temp_id = $3 COLLATE "C"', p_slot)
            USING p_conversation, p_sender, p_temp_id;
    END IF;
END $$;

-- Those of the users who have an event in the conversation.
CREATE OR REPLACE FUNCTION senders_among(p_slot integer, p_conversation uuid, p_users uuid[]) RETURNS SETOF uuid
LANGUAGE plpgsql STABLE STRICT ROWS 10 AS $$
BEGIN
    IF cardinality(p_users) > 0 AND has_log(p_slot) THEN
        RETURN QUERY EXECUTE format('SELECT u FROM unnest($2) u, LATERAL (SELECT FROM event_s%s '
                                    'WHERE conversation_id = $1 AND sender_id = u ORDER BY temp_id LIMIT 1) e', p_slot) USING p_conversation, p_users;
    END IF;
END $$;

-- Whether the user has a message in a direct conversation after p_after, also a shadowed one, or the back end has opened it: the
-- opening's temp_id says so. The newest events usually decide it.
CREATE OR REPLACE FUNCTION has_accepted(p_slot integer, p_conversation uuid, p_user uuid, p_after bigint) RETURNS boolean
LANGUAGE plpgsql STABLE STRICT AS $$
DECLARE
    app     constant uuid := '00000000-0000-0000-0000-000000000000';
    opening constant text := chr(2) || 'opened:';
    accepts boolean;
    oldest  bigint;
BEGIN
    SELECT bool_or(e.sender_id = p_user AND e.kind IN (@message, @shadowed_message) OR e.sender_id = app AND starts_with(e.temp_id, opening)),
           min(e.seq)
        INTO accepts, oldest FROM log_range(p_slot, p_conversation, p_after, 9223372036854775807, 8) e;
    IF NOT accepts AND oldest > p_after + 1 THEN
        EXECUTE format('SELECT EXISTS (SELECT FROM event_s%1$s WHERE conversation_id = $1 AND sender_id = $2 AND seq + 0 > $3 '
                       '                   AND kind IN (@message, @shadowed_message)) '
                       '    OR EXISTS (SELECT FROM event_s%1$s WHERE conversation_id = $1 AND sender_id = $4 AND seq + 0 > $3 '
                       '                   AND starts_with(temp_id, $5 COLLATE "C"))', p_slot)
            INTO accepts USING p_conversation, p_user, p_after, app, opening;
    END IF;
    RETURN accepts IS true;
END $$;

-- The number of replies and the newest one, for each of the messages that has some. p_counts is NULL for a message without counts.
CREATE OR REPLACE FUNCTION newest_replies(p_slot integer, p_conversation uuid, p_seqs bigint[], p_counts bigint[])
RETURNS TABLE (thread_seq bigint, replies bigint, reply_id uuid, reply_seq bigint, reply_by uuid, reply_at bigint)
LANGUAGE plpgsql STABLE STRICT ROWS 10 AS $$
DECLARE
    of_message constant text := format('FROM event_s%s y WHERE y.conversation_id = $1 AND y.target_seq = m.seq '
                                       'AND target_role(y.kind, y.body) = 1 AND y.kind = @message ORDER BY y.seq + 0 DESC', p_slot);
BEGIN
    RETURN QUERY EXECUTE format('SELECT m.seq, coalesce(m.replies, (SELECT count(*) FROM (SELECT %1$s) each)), newest.* '
                                'FROM unnest($2, $3) AS m (seq, replies), '
                                'LATERAL (SELECT y.id, y.seq, y.sender_id, y.created_at_ms %1$s LIMIT 1) newest', of_message)
        USING p_conversation, p_seqs, p_counts;
END $$;

-- Whether an event has deleted the message.
CREATE OR REPLACE FUNCTION has_deletion(p_slot integer, p_conversation uuid, p_seq bigint) RETURNS boolean LANGUAGE plpgsql STABLE STRICT AS $$
DECLARE
    deletion bigint;
BEGIN
    EXECUTE format('SELECT seq FROM event_s%s WHERE conversation_id = $1 AND target_seq = $2 AND target_role(kind, body) = 3 '
                   'ORDER BY seq + 0 LIMIT 1', p_slot) INTO deletion USING p_conversation, p_seq;
    RETURN deletion IS NOT NULL;
END $$;

-- One reply to a message whose row retention has deleted.
CREATE OR REPLACE FUNCTION reply_to_removed(p_slot integer, p_conversation uuid, p_id uuid) RETURNS SETOF event
LANGUAGE plpgsql STABLE STRICT ROWS 1 AS $$
DECLARE
    removed constant bigint := (SELECT c.removed_seq FROM conversation c WHERE c.slot = p_slot AND c.id = p_conversation);
BEGIN
    IF removed > 0 AND has_log(p_slot) THEN
        RETURN QUERY EXECUTE format('SELECT * FROM event_s%s WHERE conversation_id = $1 AND target_id = $2 AND target_seq <= $3 AND kind = @message '
                                    'ORDER BY target_seq LIMIT 1', p_slot) USING p_conversation, p_id, removed;
    END IF;
END $$;
