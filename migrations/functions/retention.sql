-- === Retention ===

-- The time at which an event was committed, also an imported one.
CREATE OR REPLACE FUNCTION committed_at_ms(p_event uuid) RETURNS bigint LANGUAGE sql IMMUTABLE AS $$
    SELECT ('x' || left(replace(p_event::text, '-', ''), 12))::bit(48)::bigint
$$;

-- Follows commit_events in its statement, where the batch has conversations with rules of their own. t_*: the events that have a timer.
-- w_*: the conversations' rules, when they are to be looked at (NULL: as before), and whether a timer may wait for readers.
CREATE OR REPLACE FUNCTION commit_expiry(
    t_slot integer[], t_conversation uuid[], t_seq bigint[], t_timer_s integer[], p_unread_ms bigint,
    w_slot integer[], w_conversation uuid[], w_keep_ms bigint[], w_keep_messages bigint[], w_due bigint[], w_read_at bigint[]
) RETURNS void LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    x       record;
    slowest uuid;
    marks   bigint[];
BEGIN
    PERFORM pg_advisory_xact_lock_shared(content_lock(), s) FROM unnest(t_slot || w_slot) AS s;
    FOR x IN SELECT * FROM unnest(t_slot, t_conversation, t_seq, t_timer_s) AS t (slot, conversation, seq, timer_s) LOOP
        WITH timed AS (
            UPDATE event e SET timer_s = x.timer_s WHERE e.slot = x.slot AND e.conversation_id = x.conversation AND e.seq = x.seq
            RETURNING e.kind, e.created_at_ms, e.sender_id, abs(e.timer_s) * 1000::bigint AS keep_ms)
        INSERT INTO expiry (slot, conversation_id, kind, seq, due_at_ms, keep_ms, sender_id)
            SELECT x.slot, x.conversation, @timer, x.seq, created_at_ms + keep_ms, NULL, NULL FROM timed WHERE kind IN (@message, @shadowed_message) AND x.timer_s > 0
            UNION ALL SELECT x.slot, x.conversation, @unread_timer, x.seq, created_at_ms + p_unread_ms + keep_ms, keep_ms, sender_id
                FROM timed WHERE kind IN (@message, @shadowed_message) AND x.timer_s < 0;
    END LOOP;
    INSERT INTO expiry AS y (slot, conversation_id, kind, keep_ms, keep_messages, due_at_ms)
        SELECT w.slot, w.conversation, @retention_rules, w.keep_ms, w.keep_messages, w.due
        FROM unnest(w_slot, w_conversation, w_keep_ms, w_keep_messages, w_due) AS w (slot, conversation, keep_ms, keep_messages, due)
        WHERE w.due IS NOT NULL
        ON CONFLICT (slot, conversation_id, kind, seq, file) DO UPDATE SET
            keep_ms = excluded.keep_ms, keep_messages = excluded.keep_messages, due_at_ms = least(y.due_at_ms, excluded.due_at_ms)
        WHERE (y.keep_ms, y.keep_messages, y.due_at_ms)
            IS DISTINCT FROM (excluded.keep_ms, excluded.keep_messages, least(y.due_at_ms, excluded.due_at_ms));
    -- A timer starts when all members but the sender have read its message: so the two who have read least decide.
    -- A large group waits for nobody.
    FOR x IN SELECT * FROM unnest(w_slot, w_conversation, w_read_at) AS w (slot, conversation, read_at) WHERE w.read_at IS NOT NULL LOOP
        SELECT (array_agg(s.user_id ORDER BY s.mark))[1], array_agg(s.mark ORDER BY s.mark) INTO slowest, marks FROM (
            SELECT m.user_id, greatest(m.read_seq, m.joined_seq - 1) AS mark FROM @members m
            WHERE m.slot = x.slot AND m.conversation_id = x.conversation
              AND NOT (SELECT c.large FROM conversation c WHERE c.slot = x.slot AND c.id = x.conversation)
            ORDER BY 2 LIMIT 2) s;
        UPDATE expiry y SET kind = @timer, due_at_ms = least(y.due_at_ms, x.read_at + y.keep_ms), keep_ms = NULL, sender_id = NULL
            WHERE y.slot = x.slot AND y.conversation_id = x.conversation AND y.kind = @unread_timer AND y.seq <= coalesce(marks[2], 9223372036854775807)
              AND (slowest IS NULL OR y.seq <= marks[1] OR y.sender_id = slowest);
    END LOOP;
END $$;

-- When each slot has a timer or a conversation due next, in their order; NULL for never.
CREATE OR REPLACE FUNCTION next_expiry(p_slots integer[]) RETURNS SETOF bigint LANGUAGE plpgsql AS $$
DECLARE
    s integer;
BEGIN
    FOREACH s IN ARRAY p_slots LOOP
        RETURN QUERY EXECUTE format('SELECT min((SELECT min(y.due_at_ms) FROM expiry y WHERE y.slot = %s AND y.kind = k)) '
                                    'FROM unnest(ARRAY[1, 2, 3, 5, 6]::smallint[]) AS k', s);
    END LOOP;
END $$;

-- The place of a conversation's kind in arrays of rules: direct, group, large group.
CREATE OR REPLACE FUNCTION rule_place(p_kind smallint, p_large boolean) RETURNS integer LANGUAGE sql IMMUTABLE AS $$
    SELECT p_kind + p_large::integer
$$;

-- The previous release's commit_events calls this until a node has replaced it.
CREATE OR REPLACE FUNCTION is_under_retention(p_slot integer, p_conversation uuid) RETURNS boolean
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
BEGIN
    RETURN EXISTS (SELECT 1 FROM expiry y WHERE y.slot = p_slot AND y.conversation_id = p_conversation AND y.kind = @retention_rules)
        OR EXISTS (SELECT 1 FROM conversation c, slot_cursor k, unnest(ARRAY[1, 4]) AS before
                   WHERE c.slot = p_slot AND c.id = p_conversation AND k.slot = p_slot AND starts_with(k.consumer, 'retention ')
                     AND split_part(k.consumer, ' ', before + rule_place(c.kind, c.large)) <> '0');
END $$;

-- Finds the conversations to which the configured rules apply, with a cursor over the slot's log. The cursor is named after the rules, so
-- other rules begin at the start of the log; p_cursor is NULL where there are none. True where the log has more.
CREATE OR REPLACE FUNCTION follow_log_for_retention(
    p_slot integer, p_now bigint, p_cursor text, p_keep_ms bigint[], p_keep_messages bigint[], p_limit integer
) RETURNS boolean LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    after uuid;
    seen  bigint;
BEGIN
    DELETE FROM slot_cursor k WHERE k.slot = p_slot AND starts_with(k.consumer, 'retention ') AND k.consumer IS DISTINCT FROM p_cursor;
    IF p_cursor IS NULL THEN
        RETURN false;
    END IF;
    INSERT INTO slot_cursor VALUES (p_slot, p_cursor, '00000000-0000-0000-0000-000000000000') ON CONFLICT DO NOTHING;
    SELECT k.event_id INTO after FROM slot_cursor k WHERE k.slot = p_slot AND k.consumer = p_cursor;
    WITH page AS MATERIALIZED (
        SELECT e.id, e.conversation_id, e.created_at_ms, e.message_no FROM event e WHERE e.slot = p_slot AND e.id > after ORDER BY e.id LIMIT p_limit
    ), found AS (
        SELECT p.conversation_id, CASE WHEN p.message_no > p_keep_messages[rule_place(c.kind, c.large)] THEN p_now
                                       ELSE p.created_at_ms + p_keep_ms[rule_place(c.kind, c.large)] END AS due
        FROM (SELECT conversation_id, min(created_at_ms) AS created_at_ms, max(message_no) AS message_no FROM page GROUP BY 1) p
        JOIN conversation c ON c.slot = p_slot AND c.id = p.conversation_id
        -- The rule of a group changes when it becomes large, and then applies to its older events too.
        UNION ALL SELECT c.id, p_now FROM conversation c
        WHERE c.slot = p_slot AND c.id = ANY (ARRAY(SELECT DISTINCT conversation_id FROM page)) AND c.large
          AND p_keep_ms[3] IS NOT NULL AND p_keep_ms[3] IS DISTINCT FROM p_keep_ms[2]
    ), woken AS (
        INSERT INTO expiry AS y (slot, conversation_id, kind, due_at_ms)
            SELECT p_slot, conversation_id, @retention_rules, min(due) FROM found WHERE due IS NOT NULL GROUP BY conversation_id
            ON CONFLICT (slot, conversation_id, kind, seq, file) DO UPDATE SET due_at_ms = excluded.due_at_ms
            WHERE y.due_at_ms IS NULL OR excluded.due_at_ms < y.due_at_ms
    )
    SELECT count(*), (array_agg(id ORDER BY id DESC))[1] INTO seen, after FROM page;
    IF seen > 0 THEN
        UPDATE slot_cursor k SET event_id = after WHERE k.slot = p_slot AND k.consumer = p_cursor;
    END IF;
    RETURN seen = p_limit;
END $$;

-- Raises a conversation's floor over up to p_limit events that have expired or disappeared, and deletes up to as many rows below it whose
-- retry window is over. No event above p_horizon expires: a consumer of the log has yet to read it. due_at_ms: when there is more to do.
CREATE OR REPLACE FUNCTION expire_conversation(
    c conversation, p_now bigint, p_keep_ms bigint, p_keep_messages bigint, p_retry_ms bigint, p_pause_ms bigint, p_horizon uuid,
    p_limit integer, OUT expired bigint, OUT removed bigint, OUT due_at_ms bigint
) LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    newest       record;
    x            record;
    cut          bigint := c.floor_seq;
    new_floor    bigint;
    is_cut_short boolean := false;
    new_removed  bigint := c.removed_seq;
BEGIN
    IF c.purged_seq IS NOT NULL THEN
        expired := purge_conversation(c, p_now, p_limit);
        removed := 0;
        due_at_ms := p_now;
        RETURN;
    END IF;
    SELECT e.seq, e.message_no INTO newest FROM event e WHERE e.slot = c.slot AND e.conversation_id = c.id ORDER BY e.seq DESC LIMIT 1;
    FOR x IN SELECT e.id, e.seq, e.created_at_ms, e.kind IN (@message, @shadowed_message) AND e.deleted_at_ms IS NULL AS has_content,
                    e.created_at_ms <= p_now - p_keep_ms OR e.timer_s IS NOT NULL AND e.deleted_at_ms IS NOT NULL
                        OR newest.message_no > p_keep_messages AND e.message_no <= newest.message_no - p_keep_messages AS has_expired
             FROM event e WHERE e.slot = c.slot AND e.conversation_id = c.id AND e.seq > c.floor_seq ORDER BY e.seq LIMIT p_limit
    LOOP
        IF x.has_expired AND x.id <= p_horizon THEN
            cut := x.seq;
            due_at_ms := NULL;
        ELSE
            due_at_ms := least(due_at_ms, CASE WHEN x.has_expired THEN p_now ELSE x.created_at_ms + p_keep_ms END);
            EXIT WHEN x.has_expired OR x.has_content;
        END IF;
        is_cut_short := x.seq = c.floor_seq + p_limit;
    END LOOP;
    new_floor := greatest(c.floor_seq, least(cut, newest.seq - 1));
    FOR x IN SELECT e.seq, committed_at_ms(e.id) + p_retry_ms AS until_ms FROM event e
             WHERE e.slot = c.slot AND e.conversation_id = c.id AND e.seq > c.removed_seq AND e.seq <= new_floor ORDER BY e.seq LIMIT p_limit
    LOOP
        IF x.until_ms > p_now THEN
            due_at_ms := least(due_at_ms, x.until_ms);
            EXIT;
        END IF;
        new_removed := x.seq;
    END LOOP;
    IF cut > c.floor_seq THEN
        PERFORM empty_events(c.slot, c.id, ARRAY(SELECT generate_series(c.floor_seq + 1, cut)), p_now, new_removed);
    END IF;
    expired := new_floor - c.floor_seq;
    removed := new_removed - c.removed_seq;
    IF expired > 0 THEN
        PERFORM empty_settings(c.slot, c.id, ARRAY(SELECT generate_series(greatest(c.floor_seq, new_removed) + 1, new_floor)));
        PERFORM note_trimmed(c.slot, c.id, new_floor, p_now);
    END IF;
    IF cut > new_floor THEN
        PERFORM note_expired(c.slot, c.id, ARRAY[cut], p_now);
    END IF;
    IF removed > 0 THEN
        PERFORM note_removed(c.slot, c.id, new_removed);
        DELETE FROM event e WHERE e.slot = c.slot AND e.conversation_id = c.id AND e.seq > c.removed_seq AND e.seq <= new_removed;
        PERFORM note_emptied(c.slot, c.id, ARRAY(SELECT generate_series(c.removed_seq + 1, new_removed)));
    END IF;
    IF expired > 0 OR removed > 0 THEN
        UPDATE conversation u SET floor_seq = new_floor, removed_seq = new_removed, emptyings = u.emptyings + 1
            WHERE u.slot = c.slot AND u.id = c.id;
    END IF;
    -- What expires during a pause goes together.
    IF is_cut_short AND expired > 0 OR removed = p_limit THEN
        due_at_ms := p_now;
    ELSIF due_at_ms IS NOT NULL THEN
        due_at_ms := greatest(due_at_ms, p_now + p_pause_ms);
    END IF;
END $$;

-- One step of retention in a slot, over about p_limit events: what deletions have left, timers, and then conversations. It may be repeated. The arrays have the
-- configured rules by rule_place. p_consumers: those whose cursors an event must be behind before it expires.
CREATE OR REPLACE FUNCTION expire_slot(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_cursor text, p_keep_ms bigint[], p_keep_messages bigint[], p_retry_ms bigint, p_pause_ms bigint, p_consumers text[], p_limit integer,
    OUT disappeared bigint, OUT expired bigint, OUT removed bigint, OUT next_ms bigint
) LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan SET lock_timeout = '250ms' AS $$
DECLARE
    -- Looking at a conversation takes as long as emptying so many events.
    visit    constant integer := 25;
    budget   integer := p_limit;
    has_more boolean;
    horizon  uuid;
    x        record;
    done     record;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    PERFORM lock_content(p_slot);
    disappeared := 0; expired := 0; removed := 0;
    FOR x IN SELECT y.conversation_id, y.seq FROM expiry y WHERE y.slot = p_slot AND y.kind = @being_emptied AND y.due_at_ms IS NOT NULL
             ORDER BY y.due_at_ms LIMIT 1
    LOOP
        DELETE FROM expiry y WHERE y.slot = p_slot AND y.conversation_id = x.conversation_id AND y.kind = @being_emptied AND y.seq = x.seq;
        PERFORM note_emptied(p_slot, x.conversation_id, x.seq || empty_changes(p_slot, x.conversation_id, ARRAY[x.seq], p_now, p_limit));
    END LOOP;
    FOR x IN SELECT t.conversation_id, array_agg(t.seq) AS seqs FROM unnest(ARRAY[2, 3]::smallint[]) AS k, LATERAL (
                 SELECT * FROM expiry y WHERE y.slot = p_slot AND y.kind = k AND y.due_at_ms <= p_now ORDER BY y.due_at_ms LIMIT p_limit) t
             GROUP BY 1 ORDER BY min(t.due_at_ms) LIMIT p_limit / visit + 1
    LOOP
        PERFORM empty_events(p_slot, x.conversation_id, x.seqs, p_now);
        PERFORM note_expired(p_slot, x.conversation_id, x.seqs, p_now);
        DELETE FROM expiry y WHERE y.slot = p_slot AND y.conversation_id = x.conversation_id AND y.kind IN (@timer, @unread_timer) AND y.seq = ANY (x.seqs);
        INSERT INTO expiry AS y (slot, conversation_id, kind, due_at_ms) VALUES (p_slot, x.conversation_id, @retention_rules, p_now + p_pause_ms)
            ON CONFLICT (slot, conversation_id, kind, seq, file) DO UPDATE SET due_at_ms = excluded.due_at_ms
            WHERE y.due_at_ms IS NULL OR excluded.due_at_ms < y.due_at_ms;
        disappeared := disappeared + cardinality(x.seqs);
        budget := budget - visit - cardinality(x.seqs);
    END LOOP;
    has_more := follow_log_for_retention(p_slot, p_now, p_cursor, p_keep_ms, p_keep_messages, p_limit * 4);
    SELECT coalesce(k.event_id, '00000000-0000-0000-0000-000000000000') INTO horizon
        FROM unnest(p_consumers) AS wanted LEFT JOIN slot_cursor k ON k.slot = p_slot AND k.consumer = wanted ORDER BY 1 LIMIT 1;
    FOR x IN SELECT c AS conversation, c.id, least(y.keep_ms, p_keep_ms[rule_place(c.kind, c.large)]) AS keep_ms,
                    least(y.keep_messages, p_keep_messages[rule_place(c.kind, c.large)]) AS keep_messages
             FROM expiry y JOIN conversation c ON c.slot = p_slot AND c.id = y.conversation_id
             WHERE y.slot = p_slot AND y.kind = @retention_rules AND y.due_at_ms <= p_now ORDER BY y.due_at_ms LIMIT p_limit / visit + 1
    LOOP
        EXIT WHEN budget <= 0;
        done := expire_conversation(x.conversation, p_now, x.keep_ms, x.keep_messages, p_retry_ms, p_pause_ms, horizon, p_limit);
        UPDATE expiry y SET due_at_ms = done.due_at_ms WHERE y.slot = p_slot AND y.conversation_id = x.id AND y.kind = @retention_rules;
        expired := expired + done.expired;
        removed := removed + done.removed;
        budget := budget - visit - greatest(done.expired, done.removed);
    END LOOP;
    next_ms := least(CASE WHEN has_more THEN p_now END, (SELECT next_expiry(ARRAY[p_slot])));
END $$;

-- Up to p_limit files of these slots that were released before p_before.
CREATE OR REPLACE FUNCTION released_files(p_slots integer[], p_before bigint, p_limit integer) RETURNS SETOF expiry
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    s     integer;
    given integer;
BEGIN
    FOREACH s IN ARRAY p_slots LOOP
        RETURN QUERY SELECT * FROM expiry y WHERE y.slot = s AND y.kind = @released_file AND y.due_at_ms <= p_before ORDER BY y.due_at_ms LIMIT p_limit;
        GET DIAGNOSTICS given = ROW_COUNT;
        p_limit := p_limit - given;
        EXIT WHEN p_limit <= 0;
    END LOOP;
END $$;

-- Those of the files that a message in these slots names, sent, scheduled, held or reported. First it brings file_use up to date, by p_limit
-- events at most. NULL where that was not enough, or a slot is not here: nothing is known then.
CREATE OR REPLACE FUNCTION files_in_use(p_slots integer[], p_files text[], p_limit integer) RETURNS text[]
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    s     integer;
    after uuid;
    seen  integer;
    used  text[] := '{}';
BEGIN
    FOR s IN SELECT unnest(p_slots) ORDER BY 1 LOOP
        IF NOT slot_is_here(s) THEN
            RETURN NULL;
        END IF;
        -- Before the log, to which a scheduled message goes.
        used := used || ARRAY(SELECT file FROM schedule m, files_named(m.body) AS file WHERE m.slot = s AND file = ANY (p_files))
            || ARRAY(SELECT file FROM report r, unnest(r.messages || r.particulars) AS copy, files_named(copy) AS file
                     WHERE r.slot = s AND file = ANY (p_files));
        INSERT INTO file_use_cursor VALUES (s, '00000000-0000-0000-0000-000000000000') ON CONFLICT DO NOTHING;
        SELECT k.event_id INTO after FROM file_use_cursor k WHERE k.slot = s FOR UPDATE;
        WITH page AS MATERIALIZED (
            SELECT e.id, e.conversation_id, CASE WHEN e.kind IN (@edit, @shadowed_edit) THEN e.target_seq ELSE e.seq END AS seq,
                   CASE WHEN e.kind IN (@message, @edit, @shadowed_message, @shadowed_edit) THEN e.body END AS body
            FROM event e WHERE e.slot = s AND e.id > after ORDER BY e.id LIMIT p_limit
        ), noted AS (
            INSERT INTO file_use SELECT md5(file)::uuid, conversation_id, seq, s FROM page, files_named(body) AS file ON CONFLICT DO NOTHING
        )
        SELECT count(*), (array_agg(id ORDER BY id DESC))[1] INTO seen, after FROM page;
        UPDATE file_use_cursor k SET event_id = after WHERE k.slot = s AND seen > 0;
        p_limit := p_limit - seen;
        IF p_limit <= 0 OR NOT slot_is_here(s) THEN
            RETURN NULL;
        END IF;
        CONTINUE WHEN NOT EXISTS (SELECT 1 FROM file_use u WHERE u.file = ANY (ARRAY(SELECT md5(unnest(p_files))::uuid)) AND u.slot + 0 = s);
        WITH uses AS MATERIALIZED (
            SELECT u.*, wanted, EXISTS (SELECT 1 FROM event e, files_named(e.body) AS named
                                        WHERE e.slot = s AND e.conversation_id = u.conversation_id AND e.seq = u.seq AND named = wanted) AS holds
            FROM unnest(p_files) AS wanted JOIN file_use u ON u.file = md5(wanted)::uuid AND u.slot + 0 = s
        ), ended AS (
            DELETE FROM file_use u USING uses WHERE (u.file, u.conversation_id, u.seq) = (uses.file, uses.conversation_id, uses.seq) AND NOT uses.holds
        )
        SELECT used || ARRAY(SELECT DISTINCT wanted FROM uses WHERE holds) INTO used;
    END LOOP;
    RETURN used;
END $$;

-- These released files are removed, or another message names them. One that was released again since stays released.
CREATE OR REPLACE FUNCTION settle_files(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint,
    f_conversation uuid[], f_seq bigint[], f_file text[], f_at bigint[]
) RETURNS void LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    PERFORM pg_advisory_xact_lock(content_lock(), p_slot);
    DELETE FROM expiry y USING unnest(f_conversation, f_seq, f_file, f_at) AS f (conversation, seq, file, at)
        WHERE y.slot = p_slot AND y.conversation_id = f.conversation AND y.kind = @released_file AND y.seq = f.seq AND y.file = f.file AND y.due_at_ms = f.at;
    -- A move finds changes by the rows that are left.
    UPDATE expiry y SET kind = y.kind WHERE y.slot = p_slot AND y.conversation_id = ANY (f_conversation) AND y.kind = @retention_rules;
END $$;

-- Releases files that may never get a message. Their times may be in the future.
CREATE OR REPLACE FUNCTION release_uploads(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint,
    f_conversation uuid[], f_seq bigint[], f_file text[], f_at bigint[]
) RETURNS void LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    INSERT INTO expiry AS y (slot, conversation_id, kind, seq, file, due_at_ms)
        SELECT DISTINCT p_slot, f.conversation, @released_file, f.seq, f.file, f.at
        FROM unnest(f_conversation, f_seq, f_file, f_at) AS f (conversation, seq, file, at)
        ON CONFLICT (slot, conversation_id, kind, seq, file) DO UPDATE SET due_at_ms = least(y.due_at_ms, excluded.due_at_ms);
END $$;
