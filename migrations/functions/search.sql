-- === Search ===
-- Custom plans: with the slot as a constant, a statement locks the partitions of that slot alone.
-- p_folding is the version of the caller's folding. What was indexed with another counts as not indexed, and is overwritten.

-- The index has one writer at a time, until its transaction ends. So indexing takes one core of a store at most. "search" in ASCII.
CREATE OR REPLACE FUNCTION lock_search() RETURNS void LANGUAGE sql AS $$
    SELECT pg_advisory_xact_lock(x'736561726368'::bigint)
$$;

-- Whether the slot's data here is the newest: a slot that has left stays sealed, and one that is coming has no owner yet.
CREATE OR REPLACE FUNCTION slot_is_here(p_slot integer) RETURNS boolean LANGUAGE sql STABLE AS $$
    SELECT EXISTS (SELECT 1 FROM slot_fence f WHERE f.slot = p_slot AND f.node <> 0 AND NOT f.sealed)
$$;

-- The first event that a member may read and has not cleared.
CREATE OR REPLACE FUNCTION first_seq_of(m member) RETURNS bigint LANGUAGE sql IMMUTABLE AS $$
    SELECT greatest(@m_granted_seq, m.cleared_seq + 1)
$$;

-- Those of the conversations that the user is a member of. One whose slot is not here has no first_seq.
CREATE OR REPLACE FUNCTION search_scope(p_user uuid, p_slots integer[], p_ids uuid[], p_folding integer)
RETURNS TABLE (slot integer, id uuid, first_seq bigint, is_indexed boolean) LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    want record;
BEGIN
    FOR want IN SELECT w.slot, array_agg(w.id) AS ids FROM unnest(p_slots, p_ids) AS w (slot, id) GROUP BY w.slot LOOP
        IF NOT slot_is_here(want.slot) THEN
            RETURN QUERY SELECT want.slot, unnest(want.ids), NULL::bigint, false;
            CONTINUE;
        END IF;
        RETURN QUERY SELECT m.slot, m.conversation_id, first_seq_of(m), EXISTS (
                SELECT 1 FROM search_conversation c
                WHERE c.id = m.conversation_id AND c.from_seq < first_seq_of(m) AND c.searched_at > now() - interval '1 day' AND c.folding = p_folding
                  AND NOT EXISTS (SELECT 1 FROM event e WHERE e.slot = want.slot AND e.conversation_id = c.id AND e.seq > c.to_seq) OFFSET 0)
            FROM @readers_ever m WHERE m.slot = want.slot AND m.conversation_id = ANY (want.ids) AND m.user_id = p_user AND @m_may_read
              -- A conversation without events only records a block, which the blocked user must not notice.
              AND EXISTS (SELECT 1 FROM event e WHERE e.slot = want.slot AND e.conversation_id = m.conversation_id OFFSET 0);
    END LOOP;
END $$;

-- Moves the conversations' cursors on by about p_bytes, first over what is new and then back in time, as far as p_first_seqs. Returns the
-- messages, as they are now, which the caller must index in the same transaction; and a row without a message for each conversation that is done.
CREATE OR REPLACE FUNCTION search_unindexed(p_slots integer[], p_ids uuid[], p_first_seqs bigint[], p_bytes integer, p_folding integer)
RETURNS TABLE (conversation uuid, message uuid, message_seq bigint, message_body bytea) LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    event_bytes constant integer := 256;
    of_slot integer;
    first_seq bigint;
    c search_conversation;
    x record;
BEGIN
    PERFORM lock_search();
    FOR of_slot, conversation, first_seq IN SELECT * FROM unnest(p_slots, p_ids, p_first_seqs) LOOP
        INSERT INTO search_conversation SELECT conversation, of_slot, e.seq, e.seq, e.seq, now(), p_folding FROM event e
            WHERE e.slot = of_slot AND e.conversation_id = conversation AND slot_is_here(of_slot) ORDER BY e.seq DESC LIMIT 1
            ON CONFLICT (id) DO UPDATE SET searched_at = now() RETURNING * INTO c;
        IF c.folding <> p_folding THEN
            c.from_seq := c.to_seq;
        END IF;
        FOR x IN SELECT e.seq AS event_seq, m.id, m.seq, m.body FROM (
                    (SELECT n.seq, n.kind, n.target_seq FROM event n
                     WHERE n.slot = of_slot AND n.conversation_id = c.id AND n.seq > c.to_seq ORDER BY n.seq LIMIT p_bytes / event_bytes + 1)
                    UNION ALL
                    (SELECT o.seq, o.kind, NULL FROM event o
                     WHERE o.slot = of_slot AND o.conversation_id = c.id AND o.seq BETWEEN first_seq AND c.from_seq
                     ORDER BY o.seq DESC LIMIT p_bytes / event_bytes + 1)) e
                 LEFT JOIN LATERAL (SELECT * FROM event m WHERE m.slot = of_slot AND m.conversation_id = c.id
                     AND m.seq = CASE WHEN e.kind = @message THEN e.seq WHEN e.kind IN (@edit, @delete, @shadowed_delete) THEN e.target_seq END AND m.kind = @message LIMIT 1) m ON true
                 ORDER BY e.seq <= c.to_seq, abs(e.seq - c.to_seq)
        LOOP
            c.from_seq := least(c.from_seq, x.event_seq - 1);
            c.to_seq := greatest(c.to_seq, x.event_seq);
            IF x.seq <= c.from_seq THEN
                -- A change to a message before the indexed range. Its text may be there from an earlier folding.
                DELETE FROM search_message s WHERE s.conversation_id = c.id AND s.seq = x.seq;
            ELSIF x.id IS NOT NULL THEN
                message := x.id; message_seq := x.seq; message_body := x.body;
                RETURN NEXT;
            END IF;
            p_bytes := p_bytes - event_bytes - coalesce(octet_length(x.body), 0);
            EXIT WHEN p_bytes <= 0;
        END LOOP;
        IF p_bytes > 0 THEN
            -- Nothing readable is left, also where retention has deleted the start of the log.
            c.from_seq := least(c.from_seq, first_seq - 1);
        END IF;
        UPDATE search_conversation s SET from_seq = c.from_seq, to_seq = c.to_seq, folding = p_folding WHERE s.id = c.id;
        EXIT WHEN p_bytes <= 0;
        RETURN QUERY SELECT conversation, NULL::uuid, NULL::bigint, NULL::bytea;
    END LOOP;
END $$;

-- The highest ranks below (p_score, p_id) among messages that have all of p_parts. The score is how many of p_merits they have.
-- Each is read from the log, and only for a member.
CREATE OR REPLACE FUNCTION search_messages(
    p_user uuid, p_slots integer[], p_ids uuid[], p_first_seqs bigint[],
    p_terms tsquery, p_parts text[], p_merits text[], p_score integer, p_id uuid, p_limit integer
) RETURNS TABLE (score integer, found_event event) LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan SET enable_bitmapscan = on AS $$
DECLARE
    hit record;
BEGIN
    FOR hit IN SELECT * FROM (
            SELECT s.conversation_id, s.seq, s.id, array_position(p_ids, s.conversation_id) AS place,
                   (SELECT count(*)::integer FROM unnest(p_merits) AS merit WHERE s.folded LIKE merit) AS score
            FROM search_message s WHERE s.terms @@ p_terms AND s.folded LIKE ALL (p_parts) OFFSET 0) h
        WHERE h.seq >= p_first_seqs[h.place] AND (p_id IS NULL OR (h.score, h.id) < (p_score, p_id))
        ORDER BY h.score DESC, h.id DESC LIMIT p_limit
    LOOP
        RETURN QUERY SELECT hit.score, e FROM event e JOIN @readers_ever m USING (slot, conversation_id)
            WHERE e.slot = p_slots[hit.place] AND e.conversation_id = hit.conversation_id AND e.seq = hit.seq
              AND m.user_id = p_user AND m.left_seq IS NULL AND first_seq_of(m) <= e.seq;
    END LOOP;
END $$;

-- Takes up to p_limit users out of the index of names, and returns the names that the caller must put there in the same transaction.
CREATE OR REPLACE FUNCTION search_unindexed_names(p_limit integer, p_folding integer) RETURNS TABLE (slot integer, user_id uuid, name text)
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
#variable_conflict use_column
DECLARE
    of_slot integer;
    users uuid[];
BEGIN
    PERFORM lock_search();
    FOR of_slot IN SELECT * FROM search_slots_due(p_folding) LIMIT 32 LOOP
        INSERT INTO search_name_slot AS n VALUES (of_slot, p_folding)
            ON CONFLICT (slot) DO UPDATE SET folding = p_folding WHERE n.folding <> p_folding;
        IF FOUND THEN
            INSERT INTO search_name_due SELECT p.slot, p.user_id FROM profile p WHERE p.slot = of_slot;
        END IF;
        WITH taken AS (DELETE FROM search_name_due WHERE ctid = ANY (ARRAY(SELECT ctid FROM search_name_due d WHERE d.slot = of_slot LIMIT p_limit))
                       RETURNING user_id)
            SELECT ARRAY(SELECT user_id FROM taken) INTO users;
        DELETE FROM search_name n WHERE n.slot = of_slot AND n.user_id = ANY (users);
        RETURN QUERY SELECT p.slot, p.user_id, p.name FROM profile p
            WHERE p.slot = of_slot AND p.user_id = ANY (users) AND p.name IS NOT NULL AND NOT p.disabled;
        p_limit := p_limit - cardinality(users);
        EXIT WHEN p_limit <= 0;
    END LOOP;
END $$;

-- Slots whose names are not all indexed.
CREATE OR REPLACE FUNCTION search_slots_due(p_folding integer) RETURNS SETOF integer LANGUAGE sql STABLE AS $$
    SELECT f.slot FROM slot_fence f WHERE f.node <> 0 AND NOT f.sealed
        AND (NOT EXISTS (SELECT 1 FROM search_name_slot n WHERE n.slot = f.slot AND n.folding = p_folding)
             OR EXISTS (SELECT 1 FROM search_name_due d WHERE d.slot = f.slot))
$$;

CREATE OR REPLACE FUNCTION search_people(p_beginning text, p_limit integer) RETURNS TABLE (ending text, found_profile profile)
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan SET enable_sort = off AS $$
DECLARE
    hit search_name;
    seen uuid[] := '{}';
BEGIN
    FOR hit IN SELECT * FROM search_name n WHERE starts_with(n.ending, p_beginning) ORDER BY n.ending, n.user_id LOOP
        CONTINUE WHEN hit.user_id = ANY (seen) OR NOT slot_is_here(hit.slot);
        RETURN QUERY SELECT hit.ending, p FROM profile p WHERE p.slot = hit.slot AND p.user_id = hit.user_id AND NOT p.disabled;
        seen := seen || hit.user_id;
        EXIT WHEN cardinality(seen) >= p_limit;
    END LOOP;
END $$;

-- Removes a slot's texts that were edited or deleted, its names unless they are wanted, and conversations that were not searched for p_days.
-- Of a slot that has left, everything. False where more is to be removed.
CREATE OR REPLACE FUNCTION tidy_search(p_slot integer, p_days integer, p_keeps_names boolean) RETURNS boolean
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    has_left boolean := NOT EXISTS (SELECT 1 FROM slot_fence f WHERE f.slot = p_slot AND f.node <> 0);
    events bigint := 20000;
    c search_conversation;
BEGIN
    PERFORM lock_search();
    IF has_left OR NOT p_keeps_names THEN
        DELETE FROM search_name_slot WHERE slot = p_slot;
        DELETE FROM search_name_due WHERE slot = p_slot;
        DELETE FROM search_name WHERE slot = p_slot;
    END IF;
    FOR c IN SELECT * FROM search_conversation WHERE slot = p_slot AND (has_left OR searched_at < now() - make_interval(days => p_days)) LOOP
        c.from_seq := least(c.from_seq, (SELECT min(seq) - 1 FROM search_message WHERE conversation_id = c.id));
        DELETE FROM search_message WHERE conversation_id = c.id AND seq <= c.from_seq + events;
        IF c.from_seq + events < c.to_seq THEN
            UPDATE search_conversation SET from_seq = greatest(from_seq, c.from_seq + events) WHERE id = c.id;
            RETURN false;
        END IF;
        DELETE FROM search_conversation WHERE id = c.id;
        events := events - (c.to_seq - c.from_seq);
    END LOOP;
    WITH passed AS (
        UPDATE search_conversation s SET tidied_seq = since.seq FROM search_conversation o, LATERAL (
                SELECT max(e.seq) AS seq, array_agg(e.target_seq) FILTER (WHERE e.kind IN (@edit, @delete, @shadowed_delete)) AS replaced FROM event e
                WHERE e.slot = p_slot AND e.conversation_id = o.id AND e.seq > greatest(o.tidied_seq, o.to_seq)) since
            WHERE o.slot = p_slot AND s.id = o.id AND since.seq IS NOT NULL RETURNING s.id, since.replaced)
    DELETE FROM search_message m USING (SELECT id, unnest(replaced) AS seq FROM passed) old WHERE m.conversation_id = old.id AND m.seq = old.seq;
    -- Retention may have removed a deletion's event before it was seen here.
    DELETE FROM search_message m USING search_conversation s JOIN conversation v USING (slot, id)
        WHERE s.slot = p_slot AND v.removed_seq > 0 AND m.conversation_id = s.id AND m.seq <= v.removed_seq;
    RETURN true;
END $$;
