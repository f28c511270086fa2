-- === Reports ===
-- One lane writes them, apart from erasures. Each function may be repeated.

-- Answers 'done'; 'conflict' where the id was filed with another payload; or 'full' where p_most of the user's wait already. Reports, held
-- messages and removals are counted apart.
CREATE OR REPLACE FUNCTION file_report(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_id uuid, p_user uuid, p_kind text, p_subject uuid, p_conversation uuid, p_message uuid, p_reason text, p_verified boolean,
    p_hash bigint, p_comment text, p_particulars bytea, p_authors uuid[], p_messages bytea[], p_since bigint, p_most bigint
) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    is_removal boolean := p_kind = 'removal';
    known      bigint;
    waiting    bigint;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    EXECUTE format('SELECT payload_hash FROM report WHERE slot = %1$s AND id = $1', p_slot) INTO known USING p_id;
    IF known IS NOT NULL THEN
        RETURN CASE WHEN known = p_hash THEN 'done' ELSE 'conflict' END;
    END IF;
    EXECUTE format('SELECT count(*) FROM report WHERE slot = %s AND %s', p_slot, CASE p_kind
            WHEN 'removal' THEN $q$subject_id = $1 AND state = 'removal' AND is_pending$q$
            WHEN 'held' THEN $q$subject_id = $1 AND state = 'open' AND kind = 'held'$q$
            ELSE $q$state = 'open' AND user_id = $1 AND kind <> 'held'$q$ END)
        INTO waiting USING p_user;
    IF waiting >= p_most THEN
        RETURN 'full';
    END IF;
    INSERT INTO report (slot, id, user_id, kind, state, subject_id, conversation_id, message_id, reason, verified, payload_hash,
                        created_at_ms, comment, particulars, authors, messages, since_ms, is_pending, untold, due_at_ms)
        VALUES (p_slot, p_id, p_user, p_kind, CASE WHEN is_removal THEN 'removal' ELSE 'open' END, p_subject, p_conversation, p_message,
                p_reason, p_verified, p_hash, p_now, p_comment, p_particulars, p_authors, p_messages, p_since, is_removal,
                CASE WHEN is_removal THEN 0 ELSE 1 END, p_now);
    RETURN 'done';
END $$;

-- Changes nothing unless the report is open: the first resolution stands.
CREATE OR REPLACE FUNCTION resolve_report(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_id uuid, p_outcome text, p_note text, p_by text, p_evidence_until bigint
) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    EXECUTE format($q$
        UPDATE report SET state = 'resolved', ended_at_ms = $2, outcome = $3, note = $4, resolved_by = $5, evidence_until_ms = $6,
            is_pending = $3 = 'released', untold = untold | 2::smallint, due_at_ms = $2
        WHERE slot = %1$s AND id = $1 AND state = 'open'
    $q$, p_slot) USING p_id, p_now, p_outcome, p_note, p_by, p_evidence_until;
END $$;

-- Rows that have work. They are due again at p_again unless they are settled before. The released message of a disabled user comes with a
-- failure.
CREATE OR REPLACE FUNCTION claim_reports(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_again bigint, p_limit bigint
) RETURNS SETOF report LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    RETURN QUERY EXECUTE format($q$
        WITH due AS MATERIALIZED (SELECT id FROM report WHERE slot = %1$s AND due_at_ms <= $1 ORDER BY due_at_ms LIMIT $3)
        UPDATE report r SET due_at_ms = $2, failure = CASE WHEN r.is_pending AND r.kind = 'held' THEN (
            SELECT 'forbidden' FROM profile p WHERE p.slot = %1$s AND p.user_id = r.user_id AND p.disabled) ELSE r.failure END
        FROM due WHERE r.slot = %1$s AND r.id = due.id RETURNING r.*
    $q$, p_slot) USING p_now, p_again, p_limit;
END $$;

-- A report or a schedule is about to lose these copies of messages. A file of theirs goes unless another message names it.
CREATE OR REPLACE FUNCTION release_copied_files(p_slot integer, p_holder uuid, p_copies bytea[], p_now bigint) RETURNS void
LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO expiry (slot, conversation_id, kind, file, due_at_ms)
        SELECT DISTINCT p_slot, p_holder, @released_file, file, p_now FROM unnest(p_copies) AS copy, files_named(copy) AS file
        ON CONFLICT DO NOTHING;
END $$;

-- What has become of a claimed row. It names only what was done, because the report may have been resolved or erased meanwhile. p_told has the
-- webhooks that are final, and p_ended says that the pending work is over. Work that remains is due at p_next, unless something has
-- replaced the claim's p_again. Evidence whose time is over is dropped here.
CREATE OR REPLACE FUNCTION settle_report(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_id uuid, p_told smallint, p_ended boolean, p_message uuid, p_failure text, p_removed bigint, p_at_conversation uuid,
    p_at_temp_id text, p_again bigint, p_next bigint
) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    r report;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    EXECUTE format('SELECT * FROM report WHERE slot = %1$s AND id = $1 FOR UPDATE', p_slot) INTO r USING p_id;
    r.untold := r.untold & ~p_told;
    IF r.is_pending AND r.kind = 'removal' AND p_removed IS NOT NULL THEN
        r.removed := p_removed;
        r.at_conversation := p_at_conversation;
        r.at_temp_id := p_at_temp_id;
    END IF;
    IF r.is_pending AND p_ended THEN
        r.is_pending := false;
        r.message_id := p_message;
        r.failure := p_failure;
        r.ended_at_ms := coalesce(r.ended_at_ms, p_now);
        r.untold := r.untold | 2;
    END IF;
    r.due_at_ms := CASE WHEN r.is_pending OR r.untold <> 0 THEN CASE WHEN r.due_at_ms = p_again THEN p_next ELSE least(r.due_at_ms, p_next) END
                        WHEN r.authors IS NOT NULL AND r.evidence_until_ms > p_now THEN r.evidence_until_ms END;
    IF NOT r.is_pending AND r.evidence_until_ms <= p_now THEN
        PERFORM release_copied_files(p_slot, p_id, r.messages || r.particulars, p_now);
    END IF;
    EXECUTE format($q$
        UPDATE report SET untold = ($1).untold, removed = ($1).removed, at_conversation = ($1).at_conversation,
            at_temp_id = ($1).at_temp_id, is_pending = ($1).is_pending, message_id = ($1).message_id, failure = ($1).failure,
            ended_at_ms = ($1).ended_at_ms, due_at_ms = ($1).due_at_ms %2$s
        WHERE slot = %1$s AND id = ($1).id
    $q$, p_slot, CASE WHEN NOT r.is_pending AND r.evidence_until_ms <= p_now
                      THEN ', comment = NULL, particulars = NULL, authors = NULL, messages = NULL' END) USING r;
END $$;

-- When each slot has work next, in their order; NULL for never.
CREATE OR REPLACE FUNCTION next_reports_due(p_slots integer[]) RETURNS SETOF bigint LANGUAGE plpgsql AS $$
DECLARE
    s integer;
BEGIN
    FOREACH s IN ARRAY p_slots LOOP
        RETURN QUERY EXECUTE format('SELECT min(due_at_ms) FROM report WHERE slot = %s', s);
    END LOOP;
END $$;

-- The first p_limit reports of some slots after a position, without their evidence. It reads at most as many from each slot's index. Any node
-- may call it; it raises TT003 if a slot's newest data is not in this store.
CREATE OR REPLACE FUNCTION list_reports(
    p_slots integer[], p_state text, p_subject uuid, p_is_newest_first boolean, p_after_ms bigint, p_after_id uuid, p_limit bigint
) RETURNS SETOF report LANGUAGE plpgsql AS $$
DECLARE
    sorted text := CASE WHEN p_is_newest_first THEN 'ORDER BY created_at_ms DESC, id DESC' ELSE 'ORDER BY created_at_ms, id' END;
    wanted text := concat('state = $1', CASE WHEN p_subject IS NOT NULL THEN ' AND subject_id = $2' END,
        CASE WHEN p_after_id IS NOT NULL THEN format(' AND (created_at_ms, id) %s ($3, $4)', CASE WHEN p_is_newest_first THEN '<' ELSE '>' END) END);
    away   text := (SELECT string_agg(s::text, ',') FROM unnest(p_slots) AS s WHERE NOT slot_is_here(s));
    r      report;
BEGIN
    IF away IS NOT NULL THEN
        RAISE EXCEPTION USING ERRCODE = 'TT003', MESSAGE = 'slots are not here', DETAIL = away;
    END IF;
    FOR r IN EXECUTE format('SELECT * FROM (%s) found %s LIMIT $5',
            (SELECT string_agg(format('(SELECT * FROM report WHERE slot = %s AND %s %s LIMIT $5)', s, wanted, sorted), ' UNION ALL ') FROM unnest(p_slots) AS s),
            sorted)
        USING p_state, p_subject, p_after_ms, p_after_id, p_limit
    LOOP
        r.particulars := NULL;
        r.messages := NULL;
        RETURN NEXT r;
    END LOOP;
END $$;

-- Erases a user from a slot's reports, and returns how many rows changed. Any slot may have some. The caller has checked its fence in the
-- same transaction. Ids stay, as in the log; so does what others wrote in reports about others.
CREATE OR REPLACE FUNCTION erase_from_reports(p_slot integer, p_user uuid) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
    about   bigint;
    besides bigint;
BEGIN
    -- The erasure itself deletes the user's own files.
    PERFORM release_copied_files(p_slot, r.id, array_agg(m.message), (extract(epoch FROM now()) * 1000)::bigint)
        FROM report r, unnest(r.authors, r.messages) AS m (author, message)
        WHERE r.slot = p_slot AND r.subject_id = p_user AND m.author <> p_user GROUP BY r.id;
    -- Reports about the user lose all their text, and the user's held messages are never sent.
    EXECUTE format($q$
        UPDATE report SET comment = NULL, particulars = NULL, authors = NULL, messages = NULL, note = NULL
        WHERE slot = %1$s AND subject_id = $1 AND (authors IS NOT NULL OR note IS NOT NULL)
    $q$, p_slot) USING p_user;
    GET DIAGNOSTICS about = ROW_COUNT;
    EXECUTE format($q$
        UPDATE report SET state = 'resolved', outcome = 'discarded', resolved_by = 'erasure', ended_at_ms = $2, evidence_until_ms = $2,
            untold = untold | 2::smallint, due_at_ms = 0
        WHERE slot = %1$s AND subject_id = $1 AND state = 'open' AND kind = 'held'
    $q$, p_slot) USING p_user, (extract(epoch FROM now()) * 1000)::bigint;
    EXECUTE format($q$
        UPDATE report r SET comment = CASE WHEN r.user_id <> $1 THEN r.comment END, (authors, messages) = (
            SELECT coalesce(array_agg(m.author ORDER BY m.place), '{}'), coalesce(array_agg(m.message ORDER BY m.place), '{}')
            FROM unnest(r.authors, r.messages) WITH ORDINALITY AS m (author, message, place) WHERE m.author <> $1)
        WHERE r.slot = %1$s AND ($1 = ANY (r.authors) OR r.user_id = $1 AND r.comment IS NOT NULL)
    $q$, p_slot) USING p_user;
    GET DIAGNOSTICS besides = ROW_COUNT;
    -- With a hash, a guess at a short message or comment could be confirmed.
    EXECUTE format($q$UPDATE report SET payload_hash = 0 WHERE slot = %s AND user_id = $1 AND kind <> 'removal' AND payload_hash <> 0$q$, p_slot)
        USING p_user;
    RETURN about + besides;
END $$;
