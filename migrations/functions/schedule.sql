-- === Scheduled messages ===
-- One lane writes them, so what a function has read stays as it is. Each may be repeated.

-- Answers 'done'; 'over' where the message is on its way, sent or cancelled; or 'full'.
CREATE OR REPLACE FUNCTION set_scheduled(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_user uuid, p_conversation uuid, p_temp_id text, p_peer uuid, p_thread uuid, p_mentions_all boolean, p_body bytea,
    p_hash bigint, p_at bigint, p_places bigint, p_bytes bigint
) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    old    schedule;
    others record;
    chosen bigint;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    EXECUTE format('SELECT * FROM schedule WHERE slot = %1$s AND user_id = $1 AND conversation_id = $2 AND temp_id = $3', p_slot)
        INTO old USING p_user, p_conversation, p_temp_id;
    IF old.state IN ('waiting', 'sending', 'sent') AND old.payload_hash = p_hash AND old.send_at_ms = p_at THEN
        RETURN 'done';
    ELSIF old.state IN ('sending', 'sent', 'cancelled') THEN
        RETURN 'over';
    END IF;
    EXECUTE format('SELECT count(*) AS places, coalesce(sum(length(body)), 0) AS bytes, '
                   '(array_agg(place ORDER BY changed_at_ms) FILTER (WHERE body IS NULL))[1] AS finished '
                   'FROM schedule WHERE slot = %1$s AND user_id = $1 AND place IS DISTINCT FROM $2', p_slot)
        INTO others USING p_user, old.place;
    chosen := coalesce(old.place, CASE WHEN others.places < p_places THEN others.places ELSE others.finished END);
    IF chosen IS NULL OR others.bytes + length(p_body) > p_bytes THEN
        RETURN 'full';
    END IF;
    PERFORM release_copied_files(p_slot, p_conversation, ARRAY[old.body], p_now);
    INSERT INTO schedule VALUES (p_slot, p_user, chosen, 'waiting', p_conversation, p_temp_id, p_peer, p_thread, p_mentions_all,
                                 p_body, p_hash, p_at, p_at, p_now, NULL)
        ON CONFLICT (slot, user_id, place) DO UPDATE SET
            state = 'waiting', conversation_id = p_conversation, temp_id = p_temp_id, peer_id = p_peer, thread_id = p_thread,
            mentions_all = p_mentions_all, body = p_body, payload_hash = p_hash, send_at_ms = p_at, due_at_ms = p_at,
            changed_at_ms = p_now, failure = NULL;
    RETURN 'done';
END $$;

-- The same, with the message's condition, which p_hash covers.
CREATE OR REPLACE FUNCTION set_scheduled_if(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_user uuid, p_conversation uuid, p_temp_id text, p_peer uuid, p_thread uuid, p_mentions_all boolean, p_body bytea,
    p_hash bigint, p_at bigint, p_places bigint, p_bytes bigint, p_if_last bigint
) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    outcome text := set_scheduled(p_node, p_lane, p_incarnation, p_token, p_slot, p_epoch, p_now, p_user, p_conversation, p_temp_id,
                                  p_peer, p_thread, p_mentions_all, p_body, p_hash, p_at, p_places, p_bytes);
BEGIN
    IF outcome = 'done' THEN
        EXECUTE format('UPDATE schedule SET if_last_message_no = $4 WHERE slot = %1$s AND user_id = $1 AND conversation_id = $2 '
                       'AND temp_id = $3 AND if_last_message_no IS DISTINCT FROM $4', p_slot)
            USING p_user, p_conversation, p_temp_id, p_if_last;
    END IF;
    RETURN outcome;
END $$;

-- Answers 'done'; 'over' where the message is on its way or sent; or 'unknown'.
CREATE OR REPLACE FUNCTION cancel_scheduled(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_user uuid, p_conversation uuid, p_temp_id text
) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    old schedule;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    EXECUTE format('SELECT * FROM schedule WHERE slot = %1$s AND user_id = $1 AND conversation_id = $2 AND temp_id = $3', p_slot)
        INTO old USING p_user, p_conversation, p_temp_id;
    IF old.state IS NULL THEN
        RETURN 'unknown';
    ELSIF old.state IN ('sending', 'sent') THEN
        RETURN 'over';
    END IF;
    PERFORM release_copied_files(p_slot, p_conversation, ARRAY[old.body], p_now);
    EXECUTE format($q$UPDATE schedule SET state = 'cancelled', body = NULL, due_at_ms = NULL, changed_at_ms = $3
                      WHERE slot = %1$s AND user_id = $1 AND place = $2$q$, p_slot) USING p_user, old.place, p_now;
    RETURN 'done';
END $$;

-- Messages that are due, in order. They cannot be changed any more, and are due again at p_again unless they are settled before. Those of a
-- disabled user come with a failure. A sender's postponed messages come with the next one to that conversation, which must not overtake them.
CREATE OR REPLACE FUNCTION claim_scheduled(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_again bigint, p_limit bigint
) RETURNS SETOF schedule LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    RETURN QUERY EXECUTE format($q$
        WITH first AS MATERIALIZED (
            SELECT user_id, place, conversation_id, send_at_ms FROM schedule WHERE slot = %1$s AND due_at_ms <= $1
            ORDER BY due_at_ms, send_at_ms, changed_at_ms, place LIMIT $3
        ), due AS MATERIALIZED (
            SELECT user_id, place FROM first
            UNION SELECT s.user_id, s.place FROM first f JOIN schedule s ON s.slot = %1$s AND s.user_id = f.user_id
                WHERE s.conversation_id = f.conversation_id AND s.state = 'waiting' AND s.send_at_ms <= f.send_at_ms AND s.due_at_ms > s.send_at_ms
        ), claimed AS (
            UPDATE schedule s SET state = 'sending', due_at_ms = $2,
                failure = (SELECT 'forbidden' FROM profile p WHERE p.slot = %1$s AND p.user_id = s.user_id AND p.disabled)
            FROM due WHERE s.slot = %1$s AND s.user_id = due.user_id AND s.place = due.place RETURNING s.*
        )
        SELECT * FROM claimed ORDER BY send_at_ms, changed_at_ms, place
    $q$, p_slot) USING p_now, p_again, p_limit;
END $$;

-- What has become of claimed messages: without a failure, they are sent.
CREATE OR REPLACE FUNCTION settle_scheduled(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    s_user uuid[], s_conversation uuid[], s_temp_id text[], s_failure text[]
) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    EXECUTE format($q$
        UPDATE schedule s SET state = CASE WHEN x.failure IS NULL THEN 'sent' ELSE 'failed' END,
            body = CASE WHEN x.failure IS NOT NULL THEN s.body END, failure = x.failure, due_at_ms = NULL, changed_at_ms = $5
        FROM unnest($1, $2, $3, $4) AS x (user_id, conversation_id, temp_id, failure)
        WHERE s.slot = %1$s AND s.user_id = x.user_id AND s.conversation_id = x.conversation_id AND s.temp_id = x.temp_id
            AND s.state = 'sending'
    $q$, p_slot) USING s_user, s_conversation, s_temp_id, s_failure, p_now;
END $$;

-- Claimed messages that were refused for now. Until their new time they can be changed and cancelled again.
CREATE OR REPLACE FUNCTION postpone_scheduled(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    s_user uuid[], s_conversation uuid[], s_temp_id text[], s_due bigint[]
) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    EXECUTE format($q$
        UPDATE schedule s SET state = 'waiting', due_at_ms = x.due
        FROM unnest($1, $2, $3, $4) AS x (user_id, conversation_id, temp_id, due)
        WHERE s.slot = %1$s AND s.user_id = x.user_id AND s.conversation_id = x.conversation_id AND s.temp_id = x.temp_id
            AND s.state = 'sending'
    $q$, p_slot) USING s_user, s_conversation, s_temp_id, s_due;
END $$;

-- When each slot has a message due next, in their order; NULL for never.
CREATE OR REPLACE FUNCTION next_scheduled(p_slots integer[]) RETURNS SETOF bigint LANGUAGE plpgsql AS $$
DECLARE
    s integer;
BEGIN
    FOREACH s IN ARRAY p_slots LOOP
        RETURN QUERY EXECUTE format('SELECT min(due_at_ms) FROM schedule WHERE slot = %s', s);
    END LOOP;
END $$;
