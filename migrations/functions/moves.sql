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

-- In the target: empty partitions for a slot. Emptied, not dropped: that would lock the parents.
CREATE OR REPLACE FUNCTION empty_slot(p_move bigint, p_slot integer, p_fill integer) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    leaf text;
BEGIN
    PERFORM check_fill(p_move, ARRAY[p_slot], p_fill);
    PERFORM create_slot(p_slot);
    FOR leaf IN SELECT slot_leaves(ARRAY[p_slot]) LOOP
        EXECUTE format('TRUNCATE %I', leaf);
    END LOOP;
    DELETE FROM slot_cursor WHERE slot = p_slot;
END $$;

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
    DELETE FROM file_use_cursor k WHERE k.slot = ANY (p_slots);
    DELETE FROM file_use u WHERE u.slot = ANY (p_slots);
    RETURN QUERY SELECT m.slot FROM slot_move m WHERE m.slot = ANY (p_slots) AND m.move_id = p_move;
END $$;
