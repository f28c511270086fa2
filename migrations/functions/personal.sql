-- === Exports, erasures and merges ===
-- One lane writes their jobs, so what a function has read stays as it is. Each may be repeated.

-- Whether the user was erased, and the app has not enabled them again.
CREATE OR REPLACE FUNCTION is_erased(p_slot integer, p_user uuid) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    answer boolean;
BEGIN
    EXECUTE format('SELECT EXISTS (SELECT 1 FROM personal_job j JOIN profile p USING (slot, user_id) '
                   'WHERE j.slot = %s AND j.user_id = $1 AND j.kind = @erasure AND p.disabled)', p_slot) INTO answer USING p_user;
    RETURN answer;
END $$;

-- Replaces the user's job of this kind by one that is due.
CREATE OR REPLACE FUNCTION renew_personal_job(p_slot integer, p_user uuid, p_kind smallint, p_started bigint) RETURNS personal_job
LANGUAGE sql AS $$
    INSERT INTO personal_job AS j VALUES (p_slot, p_user, p_kind, p_started, NULL, 0, NULL, NULL)
        ON CONFLICT (slot, user_id, kind) DO UPDATE SET
            started_at_ms = p_started, ended_at_ms = NULL, due_at_ms = 0, lease = NULL, progress = NULL
        RETURNING j.*
$$;

-- Returns the running job of this kind, new or not; nothing for the export of a user who is being erased.
CREATE OR REPLACE FUNCTION start_personal_job(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_user uuid, p_kind smallint
) RETURNS SETOF personal_job LANGUAGE plpgsql AS $$
DECLARE
    running personal_job;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    EXECUTE format('SELECT * FROM personal_job WHERE slot = %1$s AND user_id = $1 AND kind <= $2 AND ended_at_ms IS NULL '
                   'ORDER BY kind LIMIT 1', p_slot) INTO running USING p_user, p_kind;
    IF running.kind IS NULL THEN
        RETURN NEXT renew_personal_job(p_slot, p_user, p_kind, p_now);
    ELSIF running.kind = p_kind THEN
        RETURN NEXT running;
    END IF;
END $$;

-- Returns the user's merge. A new one begins if there is none, or if p_replaces.
CREATE OR REPLACE FUNCTION start_merge(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_user uuid, p_progress bytea, p_replaces boolean
) RETURNS SETOF personal_job LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    INSERT INTO personal_job VALUES (p_slot, p_user, 3, p_now, NULL, 0, NULL, p_progress)
        ON CONFLICT (slot, user_id, kind) DO UPDATE SET
            started_at_ms = p_now, ended_at_ms = NULL, due_at_ms = 0, lease = NULL, progress = p_progress WHERE p_replaces;
    RETURN QUERY EXECUTE format('SELECT * FROM personal_job WHERE slot = %1$s AND user_id = $1 AND kind = @merge', p_slot) USING p_user;
END $$;

-- Leases the job that has been due longest, or returns the one that has this lease.
CREATE OR REPLACE FUNCTION claim_personal_job(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_lease bigint, p_due bigint
) RETURNS SETOF personal_job LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    RETURN QUERY EXECUTE format($q$
        UPDATE personal_job SET lease = $2, due_at_ms = $3 WHERE slot = %1$s AND (user_id, kind) = (
            SELECT user_id, kind FROM personal_job WHERE slot = %1$s AND due_at_ms IS NOT NULL AND (due_at_ms <= $1 OR lease = $2)
            ORDER BY lease IS DISTINCT FROM $2, due_at_ms, started_at_ms LIMIT 1)
        RETURNING *
    $q$, p_slot) USING p_now, p_lease, p_due;
END $$;

-- Returns the job, if it has this lease. Without p_due it ends; a save that comes late does not bring it back.
CREATE OR REPLACE FUNCTION save_personal_job(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_user uuid, p_kind smallint, p_lease bigint, p_progress bytea, p_due bigint
) RETURNS SETOF personal_job LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    RETURN QUERY EXECUTE format($q$
        UPDATE personal_job SET progress = $5, due_at_ms = $6, ended_at_ms = CASE WHEN $6 IS NULL THEN coalesce(ended_at_ms, $1) END
        WHERE slot = %1$s AND user_id = $2 AND kind = $3 AND lease = $4 AND (ended_at_ms IS NULL OR $6 IS NULL) RETURNING *
    $q$, p_slot) USING p_now, p_user, p_kind, p_lease, p_progress, p_due;
    IF FOUND AND p_due IS NULL THEN
        PERFORM note_job_ended(p_slot, p_user, p_kind, p_now);
    END IF;
END $$;

-- Starts, and returns, the listed erasures that this store does not have. Also those that ran in the hour before p_lost_at: another
-- store may have lost its part of them.
CREATE OR REPLACE FUNCTION repeat_erasures(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    e_user uuid[], e_started bigint[], p_lost_at bigint
) RETURNS SETOF personal_job LANGUAGE plpgsql AS $$
DECLARE
    x record;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    FOR x IN EXECUTE format($q$
        SELECT e.user_id, greatest(e.started, j.started_at_ms) AS started
        FROM (SELECT user_id, max(started) AS started FROM unnest($1, $2) AS u (user_id, started) GROUP BY user_id) e
        LEFT JOIN personal_job j ON j.slot = %1$s AND j.user_id = e.user_id AND j.kind = @erasure
        WHERE j.user_id IS NULL OR j.started_at_ms < e.started
            OR CASE WHEN j.ended_at_ms BETWEEN $3 - 3600000 AND $3 THEN is_erased(%1$s, e.user_id) END
    $q$, p_slot) USING e_user, e_started, p_lost_at
    LOOP
        RETURN NEXT renew_personal_job(p_slot, x.user_id, 1::smallint, x.started);
    END LOOP;
END $$;

-- When each slot has a job due next, in their order; NULL for never.
CREATE OR REPLACE FUNCTION next_personal_jobs(p_slots integer[]) RETURNS SETOF bigint LANGUAGE plpgsql AS $$
DECLARE
    s integer;
BEGIN
    FOREACH s IN ARRAY p_slots LOOP
        RETURN QUERY EXECUTE format('SELECT min(due_at_ms) FROM personal_job WHERE slot = %s', s);
    END LOOP;
END $$;

-- Deletes rows of a user's own slot, and returns how many of each table. A move replicates these deletions like any write, but its last
-- comparison looks for them only in shared tables.
CREATE OR REPLACE FUNCTION erase_own_rows(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint, p_user uuid
) RETURNS TABLE (place text, removed bigint) LANGUAGE plpgsql AS $$
BEGIN
    -- Before the fence: a take-over must not wait for the indexer.
    PERFORM lock_search();
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    FOREACH place IN ARRAY ARRAY['device', 'notice', 'key_device', 'key_message', 'key_backup', 'schedule', 'user_text'] LOOP
        EXECUTE format('DELETE FROM %1$I WHERE slot = %2$s AND user_id = $1', place, p_slot) USING p_user;
        GET DIAGNOSTICS removed = ROW_COUNT;
        RETURN NEXT;
    END LOOP;
    EXECUTE format('DELETE FROM personal_job WHERE slot = %1$s AND user_id = $1 AND kind = @export', p_slot) USING p_user;
    place := 'search_name';
    DELETE FROM search_name n WHERE n.slot = p_slot AND n.user_id = p_user;
    GET DIAGNOSTICS removed = ROW_COUNT;
    RETURN NEXT;
END $$;

-- The start of the keys of a user's files. It has the id as a ULID.
CREATE OR REPLACE FUNCTION files_prefix(p_user uuid) RETURNS text LANGUAGE sql IMMUTABLE AS $$
    SELECT 'attachments/' || string_agg(substr('0123456789ABCDEFGHJKMNPQRSTVWXYZ', substring(bits FROM 5 * i + 1 FOR 5)::bit(5)::integer + 1, 1), '' ORDER BY i) || '/'
    FROM (SELECT B'00' || ('x' || replace(p_user::text, '-', ''))::bit(128) AS bits) id, generate_series(0, 25) AS i
$$;

-- Erases what others have of a user in a slot. A message for a device is emptied, because its queue must have no hole.
CREATE OR REPLACE FUNCTION erase_rows_of_others(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint, p_user uuid
) RETURNS TABLE (place text, removed bigint) LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    place := 'key_message';
    EXECUTE format('UPDATE key_message SET body = %2$L WHERE slot = %1$s AND sender_id = $1 AND body <> %2$L', p_slot, '') USING p_user;
    GET DIAGNOSTICS removed = ROW_COUNT;
    RETURN NEXT;
    RETURN QUERY SELECT 'report'::text, erase_from_reports(p_slot, p_user);
    -- A key has the file's name. The erasure itself deletes these files.
    DELETE FROM expiry y WHERE y.slot = p_slot AND y.kind = @released_file AND y.due_at_ms IS NOT NULL
        AND starts_with(y.file, (SELECT files_prefix(p_user)));
END $$;

-- Removes what a slot's reports have copied from these conversations. A held message is its sender's, and waits for its moderator.
CREATE OR REPLACE FUNCTION erase_evidence(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint, p_conversations uuid[]
) RETURNS TABLE (place text, removed bigint) LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    place := 'report';
    PERFORM release_copied_files(p_slot, r.id, r.messages, p_now)
        FROM report r WHERE r.slot = p_slot AND r.conversation_id = ANY (p_conversations) AND cardinality(r.messages) > 0;
    UPDATE report r SET authors = '{}', messages = '{}', particulars = CASE WHEN r.kind = 'held' THEN r.particulars END
        WHERE r.slot = p_slot AND r.conversation_id = ANY (p_conversations)
          AND (cardinality(r.messages) > 0 OR r.kind <> 'held' AND r.particulars IS NOT NULL);
    GET DIAGNOSTICS removed = ROW_COUNT;
    RETURN NEXT;
END $$;

-- Removes these messages from the evidence of a slot's reports. A copy begins with its format, a map's header, the key "id" and its value.
CREATE OR REPLACE FUNCTION erase_copies(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint, p_messages uuid[]
) RETURNS TABLE (place text, removed bigint) LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    ids bytea[] := ARRAY(SELECT uuid_send(id) FROM unnest(p_messages) AS id);
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    place := 'report';
    UPDATE report r SET (authors, messages) = (
            SELECT coalesce(array_agg(m.author ORDER BY m.number), '{}'), coalesce(array_agg(m.message ORDER BY m.number), '{}')
            FROM unnest(r.authors, r.messages) WITH ORDINALITY AS m (author, message, number)
            WHERE substring(m.message FROM 8 FOR 16) <> ALL (ids))
        WHERE r.slot = p_slot AND EXISTS (SELECT 1 FROM unnest(r.messages) AS m WHERE substring(m FROM 8 FOR 16) = ANY (ids));
    GET DIAGNOSTICS removed = ROW_COUNT;
    RETURN NEXT;
END $$;

-- Empties what deletions have left of a user's events in a stretch of a log: reactions, shadowed events (kinds 129 to 132), edits (2) that
-- a later one has replaced, words in the search index, and the hashes of payloads, with which a guess at a short message could be confirmed.
CREATE OR REPLACE FUNCTION erase_derived_rows(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint, p_user uuid,
    p_conversation uuid, p_after bigint, p_up_to bigint
) RETURNS TABLE (place text, removed bigint) LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    seqs    bigint[];
    emptied bigint;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    PERFORM lock_content(p_slot);
    seqs := ARRAY(SELECT e.seq FROM event e WHERE e.slot = p_slot AND e.conversation_id = p_conversation AND e.seq > p_after
                      AND e.seq <= p_up_to AND e.sender_id = p_user AND e.kind IN (@message, @edit, @reaction, @shadowed_message, @shadowed_edit, @shadowed_reaction));
    UPDATE event e SET body = '', deleted_at_ms = CASE WHEN e.kind = @shadowed_message THEN p_now END
        WHERE e.slot = p_slot AND e.conversation_id = p_conversation AND e.seq = ANY (seqs) AND e.body <> ''
          AND (e.kind >= @shadowed_message OR e.kind = @edit AND EXISTS (SELECT 1 FROM event x WHERE x.slot = p_slot AND x.conversation_id = p_conversation
                                                          AND x.target_seq = e.target_seq AND x.kind = @edit AND x.seq > e.seq));
    GET DIAGNOSTICS emptied = ROW_COUNT;
    UPDATE conversation c SET emptyings = c.emptyings + 1 WHERE c.slot = p_slot AND c.id = p_conversation AND emptied > 0;
    RETURN QUERY SELECT 'event'::text, emptied + empty_events(p_slot, p_conversation, seqs, p_now);
    PERFORM note_expired(p_slot, p_conversation, seqs, p_now);
    UPDATE event e SET payload_hash = 0
        WHERE e.slot = p_slot AND e.conversation_id = p_conversation AND e.seq = ANY (seqs) AND e.payload_hash <> 0;
    PERFORM note_emptied(p_slot, p_conversation, seqs);
    place := 'search_message';
    DELETE FROM search_message m WHERE m.conversation_id = p_conversation AND m.seq = ANY (seqs);
    GET DIAGNOSTICS removed = ROW_COUNT;
    RETURN NEXT;
END $$;

-- Gives an update of a conversation's settings a body without the user's words. p_body is NULL if retention has deleted the update.
CREATE OR REPLACE FUNCTION rewrite_update(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint, p_user uuid,
    p_conversation uuid, p_seq bigint, p_body bytea
) RETURNS TABLE (place text, removed bigint) LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    PERFORM lock_content(p_slot);
    place := 'event';
    -- It may have expired since it was read.
    IF EXISTS (SELECT 1 FROM conversation c WHERE c.slot = p_slot AND c.id = p_conversation AND c.floor_seq >= p_seq) THEN
        p_body := without_settings(p_body);
    END IF;
    UPDATE event e SET body = p_body, payload_hash = CASE WHEN e.sender_id = p_user THEN 0 ELSE e.payload_hash END
        WHERE e.slot = p_slot AND e.conversation_id = p_conversation AND e.seq = p_seq AND e.kind IN (@created, @updated) AND e.body NOT IN (p_body, '\x0180');
    GET DIAGNOSTICS removed = ROW_COUNT;
    UPDATE conversation c SET emptyings = c.emptyings + 1 WHERE c.slot = p_slot AND c.id = p_conversation;
    PERFORM note_emptied(p_slot, p_conversation, ARRAY[p_seq]);
    RETURN NEXT;
END $$;
