-- === Moves ===

CREATE OR REPLACE FUNCTION timeline() RETURNS integer LANGUAGE sql AS 'SELECT timeline_id FROM pg_control_checkpoint()';

-- In the target: begins to fill the slots' partitions for a move, and returns the number of this filling. SQLSTATE TT004:
-- a newer move has a slot, or this move is past it, or somebody owns a slot here.
CREATE OR REPLACE FUNCTION begin_fill(p_move bigint, p_slots integer[], p_source_timeline integer) RETURNS integer
LANGUAGE plpgsql AS $$
DECLARE
    number integer;
BEGIN
    INSERT INTO slot_move (slot, move_id, fill, filling, source_timeline, target_timeline)
        SELECT s, 0, 0, false, 0, 0 FROM unnest(p_slots) AS s ORDER BY s ON CONFLICT DO NOTHING;
    PERFORM 1 FROM slot_move m WHERE m.slot = ANY (p_slots) ORDER BY m.slot FOR UPDATE;
    IF EXISTS (SELECT 1 FROM slot_move m WHERE m.slot = ANY (p_slots)
                   AND (m.move_id > p_move OR (m.move_id = p_move AND NOT m.filling))) THEN
        RAISE EXCEPTION USING ERRCODE = 'TT004', MESSAGE = 'the partitions are not this filling''s';
    END IF;
    IF EXISTS (SELECT 1 FROM slot_fence f WHERE f.slot = ANY (p_slots) AND f.node <> 0) THEN
        RAISE EXCEPTION USING ERRCODE = 'TT004', MESSAGE = 'somebody owns a slot in the target';
    END IF;
    SELECT max(m.fill) + 1 INTO number FROM slot_move m WHERE m.slot = ANY (p_slots);
    UPDATE slot_move SET move_id = p_move, fill = number, filling = true, source_timeline = p_source_timeline,
        target_timeline = timeline() WHERE slot = ANY (p_slots);
    -- An earlier filling's says nothing of this one.
    DELETE FROM move_marker WHERE move_id = p_move;
    RETURN number;
END $$;

-- In the target: holds the marks until the transaction ends, where they are this filling's. TT004 where they are not.
CREATE OR REPLACE FUNCTION check_fill(p_move bigint, p_slots integer[], p_fill integer) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM 1 FROM slot_move m WHERE m.slot = ANY (p_slots) ORDER BY m.slot FOR UPDATE;
    IF (SELECT count(*) FROM slot_move m
            WHERE m.slot = ANY (p_slots) AND m.move_id = p_move AND m.fill = p_fill AND m.filling)
        <> cardinality(p_slots) THEN
        RAISE EXCEPTION USING ERRCODE = 'TT004', MESSAGE = 'the partitions are not this filling''s';
    END IF;
END $$;

-- In the target: makes a slot empty. Its partition is not dropped: that would lock the log.
CREATE OR REPLACE FUNCTION empty_slot(p_move bigint, p_slot integer, p_fill integer) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fill(p_move, ARRAY[p_slot], p_fill);
    PERFORM create_slot(p_slot);
    EXECUTE format('TRUNCATE event_s%s', p_slot);
    DELETE FROM involvement_cursor WHERE slot = p_slot;
    UPDATE slot_fence SET needs_backfill = true WHERE slot = p_slot;
    PERFORM delete_slot_rows(p_slot, NULL);
    DELETE FROM slot_cursor WHERE slot = p_slot;
END $$;

-- Deletes a slot's rows outside the log, up to p_limit in each table. Returns whether there were any.
CREATE OR REPLACE FUNCTION delete_slot_rows(p_slot integer, p_limit integer) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    shared   text;
    deleted  bigint;
    had_rows boolean := false;
BEGIN
    FOREACH shared IN ARRAY array_remove(slot_parents(), 'event') || ARRAY['involvement', 'typed_conversation', 'team_user'] LOOP
        EXECUTE format('DELETE FROM %1$I WHERE ctid = ANY (ARRAY(SELECT ctid FROM %1$I WHERE slot = $1 LIMIT $2))', shared) USING p_slot, p_limit;
        GET DIAGNOSTICS deleted = ROW_COUNT;
        had_rows := had_rows OR deleted > 0;
    END LOOP;
    RETURN had_rows;
END $$;

-- In the source: publishes the move's marker. From now on the slots' changes are recorded.
CREATE OR REPLACE FUNCTION publish_move(p_name text, p_move bigint, p_slots integer[]) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE format($q$CREATE PUBLICATION %I FOR TABLE move_marker WHERE (move_id = %s)
                      WITH (publish = 'insert, update, delete', publish_via_partition_root = true)$q$, p_name, p_move);
    PERFORM 1 FROM slot_fence f WHERE f.slot = ANY (p_slots) ORDER BY f.slot FOR UPDATE;
    UPDATE slot_fence SET publications = publications || p_name WHERE slot = ANY (p_slots);
END $$;

CREATE OR REPLACE FUNCTION unpublish_move(p_name text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE format('DROP PUBLICATION %I', p_name);
    PERFORM 1 FROM slot_fence f WHERE p_name = ANY (f.publications) ORDER BY f.slot FOR UPDATE;
    UPDATE slot_fence SET publications = array_remove(publications, p_name) WHERE p_name = ANY (publications);
END $$;

-- In the source: what a move copies, in that order, with estimated sizes. Each slot's log comes by itself, and has the slot's number.
CREATE OR REPLACE FUNCTION move_tables(p_slots integer[]) RETURNS TABLE (name text, slot integer, bytes bigint, rows bigint) LANGUAGE sql STABLE AS $$
    SELECT CASE WHEN p = 'event' THEN p || '_s' || s ELSE p END, CASE WHEN p = 'event' THEN s END,
           sum(pg_relation_size(t.id) / t.slots)::bigint, sum(pg_stat_get_live_tuples(t.id) / t.slots)::bigint
    FROM unnest(slot_parents()) AS p, unnest(p_slots) AS s, to_regclass(p || '_s' || s) AS leaf, LATERAL (
        SELECT coalesce(leaf, p::regclass),
               CASE WHEN leaf IS NULL THEN (SELECT greatest(count(*), 1.0) FROM slot_fence f WHERE f.node <> 0) ELSE 1 END) t (id, slots)
    GROUP BY 1, 2, p ORDER BY 2 NULLS FIRST, array_position(slot_parents(), p)
$$;

-- In the target: the partitions are what they are, and nobody fills them any more.
CREATE OR REPLACE FUNCTION close_fill(p_move bigint, p_slots integer[], p_fill integer) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fill(p_move, p_slots, p_fill);
    UPDATE slot_move SET filling = false WHERE slot = ANY (p_slots);
END $$;

-- In the source: the slots take no more writes. As take_slots, on behalf of the owners that the map names, and with the
-- marker in the same transaction. Returns the slots that are sealed at these epochs. Call it in autocommit only.
CREATE OR REPLACE FUNCTION seal_slots(p_move bigint, p_slots integer[], p_epochs bigint[]) RETURNS TABLE (slot integer)
LANGUAGE plpgsql SET lock_timeout = '100ms' AS $$
#variable_conflict use_column
BEGIN
    PERFORM lock_owners(p_slots);
    UPDATE slot_fence f SET epoch = want.epoch, sealed = true
        FROM unnest(p_slots, p_epochs) AS want (slot, epoch)
        WHERE f.slot = want.slot AND f.epoch < want.epoch;
    INSERT INTO move_marker (move_id) VALUES (p_move) ON CONFLICT DO NOTHING;
    RETURN QUERY SELECT f.slot FROM slot_fence f
        JOIN unnest(p_slots, p_epochs) AS want (slot, epoch) ON f.slot = want.slot AND f.epoch = want.epoch
        WHERE f.sealed;
END $$;

-- In the store that a move leaves: nobody owns the slots here, and no driver of this move or an older one may fill them
-- again. Returns the slots whose partitions are to go: those that a newer move has are left alone.
CREATE OR REPLACE FUNCTION give_up_slots(p_move bigint, p_slots integer[]) RETURNS TABLE (slot integer) LANGUAGE plpgsql AS $$
#variable_conflict use_column
BEGIN
    INSERT INTO slot_move (slot, move_id, fill, filling, source_timeline, target_timeline)
        SELECT s, 0, 0, false, 0, 0 FROM unnest(p_slots) AS s ORDER BY s ON CONFLICT DO NOTHING;
    PERFORM 1 FROM slot_move m WHERE m.slot = ANY (p_slots) ORDER BY m.slot FOR UPDATE;
    UPDATE slot_move m SET move_id = p_move, filling = false WHERE m.slot = ANY (p_slots) AND m.move_id <= p_move;
    UPDATE slot_fence f SET node = 0, incarnation = 0 FROM slot_move m
        WHERE f.slot = m.slot AND m.slot = ANY (p_slots) AND m.move_id = p_move AND f.node <> 0;
    DELETE FROM slot_cursor k USING slot_move m
        WHERE k.slot = m.slot AND m.slot = ANY (p_slots) AND m.move_id = p_move;
    DELETE FROM move_marker WHERE move_id = p_move;
    DELETE FROM search_name_slot n WHERE n.slot = ANY (p_slots);
    DELETE FROM emptied_block b WHERE b.slot = ANY (p_slots);
    DELETE FROM involvement_cursor k WHERE k.slot = ANY (p_slots);
    DELETE FROM file_use_cursor k WHERE k.slot = ANY (p_slots);
    DELETE FROM file_use u WHERE u.slot = ANY (p_slots);
    RETURN QUERY SELECT m.slot FROM slot_move m WHERE m.slot = ANY (p_slots) AND m.move_id = p_move;
END $$;

-- In the store that a move leaves: deletes some rows of a slot that this move has given up. False when there is no more to do.
CREATE OR REPLACE FUNCTION clear_slot(p_move bigint, p_slot integer) RETURNS boolean LANGUAGE plpgsql SET enable_seqscan = off AS $$
BEGIN
    PERFORM 1 FROM slot_move m JOIN slot_fence f USING (slot)
        WHERE m.slot = p_slot AND m.move_id = p_move AND NOT m.filling AND f.node = 0 FOR UPDATE OF m;
    IF NOT FOUND THEN
        RETURN false;
    END IF;
    RETURN delete_slot_rows(p_slot, 10000);
END $$;
