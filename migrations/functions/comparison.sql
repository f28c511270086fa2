-- === Comparing ===
-- A unit is the rows of one table, slot and key (a conversation or a user), of events and reactions also of one block of 256 seqs. Of each:
-- how many rows, and the sum of their hashes, which does not depend on their order.

-- The column by which the rows of a table make units.
CREATE OR REPLACE FUNCTION unit_key(p_parent text) RETURNS text LANGUAGE sql IMMUTABLE AS $$
    SELECT CASE WHEN p_parent = 'conversation' THEN 'id'
                WHEN p_parent = 'audit' THEN 'chain'
                WHEN p_parent IN ('member', 'event', 'reaction', 'expiry', 'ban') THEN 'conversation_id' ELSE 'user_id' END
$$;

-- The column by which they make blocks; NULL where all rows of a key are one unit.
CREATE OR REPLACE FUNCTION unit_seq(p_parent text) RETURNS text LANGUAGE sql IMMUTABLE AS $$
    SELECT CASE p_parent WHEN 'event' THEN 'seq' WHEN 'reaction' THEN 'message_seq' WHEN 'audit' THEN 'seq' END
$$;

-- Where the slots' data stand: every change after this is in changed_units of it.
CREATE OR REPLACE FUNCTION slot_positions(p_slots integer[]) RETURNS TABLE (slot integer, event uuid, xid bigint)
LANGUAGE plpgsql AS $$
DECLARE
    s integer;
BEGIN
    FOREACH s IN ARRAY p_slots LOOP
        slot := s;
        xid := pg_snapshot_xmin(pg_current_snapshot())::text::bigint;
        EXECUTE format('SELECT id FROM event_s%s ORDER BY id DESC LIMIT 1', s) INTO event;
        event := coalesce(event, '00000000-0000-0000-0000-000000000000');
        RETURN NEXT;
    END LOOP;
END $$;

CREATE OR REPLACE FUNCTION all_units(p_slots integer[])
RETURNS TABLE (parent text, slot integer, key uuid, block bigint, rows bigint, hash numeric) LANGUAGE plpgsql AS $$
DECLARE
    s integer;
BEGIN
    FOREACH s IN ARRAY p_slots LOOP
        RETURN QUERY EXECUTE (
            SELECT string_agg(format('SELECT %1$L::text, %2$s, %3$s, %4$s / 256, count(*), sum(hashtextextended(t::text, 0)) '
                                     'FROM %1$I t WHERE t.slot = %2$s GROUP BY 3, 4', p, s, unit_key(p), coalesce(unit_seq(p), '0::bigint')),
                              ' UNION ALL ')
            FROM unnest(slot_parents()) AS p);
    END LOOP;
END $$;

-- The trigger of shared tables, for commits that write a slot which is being copied.
CREATE OR REPLACE FUNCTION note_change() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO changed_unit AS c
        SELECT f.slot, TG_TABLE_NAME, (to_jsonb(coalesce(NEW, OLD)) ->> unit_key(TG_TABLE_NAME))::uuid, pg_backend_pid(),
               pg_current_xact_id()::text::bigint
        FROM slot_fence f WHERE f.slot = coalesce(NEW.slot, OLD.slot) AND f.publications <> '{}'
        ON CONFLICT (slot, parent, key, writer) DO UPDATE SET xid = excluded.xid WHERE c.xid <> excluded.xid;
    RETURN NULL;
END $$;

-- Whether a row may have been written within the last p_age transactions. An age is slightly negative if the writer began after the reader,
-- and very negative if it has wrapped around.
CREATE OR REPLACE FUNCTION is_recent(p_xmin xid, p_age integer) RETURNS boolean LANGUAGE sql STABLE AS $$
    SELECT age(p_xmin) <= p_age AND age(p_xmin) > -10000000
$$;

-- The units that may have changed since. Events by id; what an edit, a deletion or a reaction did to earlier ones, by their
-- target; bans, by the events that change them; what was changed without an event, by emptied_block. Everything else is in changed_unit.
CREATE OR REPLACE FUNCTION changed_units(p_slots integer[], p_events uuid[], p_xids bigint[])
RETURNS TABLE (parent text, slot integer, key uuid, block bigint) LANGUAGE plpgsql AS $$
DECLARE
    x record;
BEGIN
    FOR x IN SELECT * FROM unnest(p_slots, p_events, p_xids) AS p (slot, event, xid) LOOP
        RETURN QUERY EXECUTE format($q$
            WITH new AS MATERIALIZED (SELECT conversation_id, seq, kind, target_seq FROM event_s%1$s WHERE id > $1)
            SELECT DISTINCT 'event', %1$s, conversation_id, seq / 256 FROM new
            UNION SELECT 'event', %1$s, conversation_id, target_seq / 256 FROM new WHERE target_seq IS NOT NULL
            UNION SELECT 'event', %1$s, e.conversation_id, e.seq / 256 FROM new JOIN event_s%1$s e
                ON e.conversation_id = new.conversation_id AND e.target_seq = new.target_seq AND new.kind IN (@delete, @shadowed_delete)
            UNION SELECT 'ban', %1$s, conversation_id, 0 FROM new WHERE kind IN (@left, @updated)
            UNION SELECT 'ban', slot, conversation_id, 0 FROM emptied_block WHERE slot = %1$s AND block = 0 AND is_recent(xmin, $2)
            UNION SELECT 'reaction', %1$s, conversation_id, target_seq / 256 FROM new WHERE target_seq IS NOT NULL
            UNION SELECT 'audit', %1$s, chain, seq / 256 FROM audit
                WHERE seq > coalesce((SELECT seq FROM audit WHERE slot = 0 AND NOT is_recent(xmin, $2) ORDER BY seq DESC LIMIT 1), 0)
                  AND slot = 0 AND slot = %1$s
            UNION SELECT p, %1$s, conversation_id, block FROM emptied_block b, unnest(ARRAY['event', 'reaction']) AS p
                WHERE b.slot = %1$s AND is_recent(b.xmin, $2)
            UNION SELECT parent, slot, key, 0 FROM changed_unit WHERE slot = %1$s AND xid >= $3
        $q$, x.slot) USING x.event, age((x.xid % 4294967296)::text::xid), x.xid;
    END LOOP;
END $$;

-- Some units as they are now; one that is not there is missing from the result.
CREATE OR REPLACE FUNCTION some_units(p_parents text[], p_slots integer[], p_keys uuid[], p_blocks bigint[])
RETURNS TABLE (parent text, slot integer, key uuid, block bigint, rows bigint, hash numeric) LANGUAGE plpgsql AS $$
DECLARE
    x record;
BEGIN
    FOR x IN SELECT u.parent, u.slot, array_agg(u.key) AS keys, array_agg(u.block) AS blocks
             FROM unnest(p_parents, p_slots, p_keys, p_blocks) AS u (parent, slot, key, block) GROUP BY u.parent, u.slot
    LOOP
        RETURN QUERY EXECUTE format(
            CASE WHEN unit_seq(x.parent) IS NOT NULL THEN $q$
                SELECT %1$L, %2$s, u.key, u.block, count(*), sum(hashtextextended(t::text, 0))
                FROM unnest($1, $2) AS u (key, block) JOIN %1$I t
                    ON t.slot = %2$s AND t.%4$s = u.key AND t.%3$s >= u.block * 256 AND t.%3$s < (u.block + 1) * 256
                GROUP BY u.key, u.block
            $q$ ELSE $q$
                SELECT %1$L, %2$s, u.key, u.block, count(*), sum(hashtextextended(t::text, 0))
                FROM unnest($1, $2) AS u (key, block) JOIN %1$I t ON t.slot = %2$s AND t.%3$s = u.key
                GROUP BY u.key, u.block
            $q$ END,
            x.parent, x.slot, coalesce(unit_seq(x.parent), unit_key(x.parent)), unit_key(x.parent))
            USING x.keys, x.blocks;
    END LOOP;
END $$;
