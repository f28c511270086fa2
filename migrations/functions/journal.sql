-- === The journal of marks ===
-- See docs/adr/0059-marks-go-to-a-journal.md. A node's rows have only marks of slots that it owns, because lock_owners applies them.

-- One slot's marks. By key and place, they are in the order of their ids.
CREATE OR REPLACE FUNCTION journaled_marks(p_slot integer)
RETURNS TABLE (key uuid, place integer, conversation_id uuid, user_id uuid, standing_id uuid, delivered_seq bigint, read_seq bigint,
               read_message_no bigint) LANGUAGE sql STABLE AS $$
    SELECT j.key, i, j.conversation_id[i], j.user_id[i], j.standing_id[i], j.delivered_seq[i], j.read_seq[i], j.read_message_no[i]
    FROM mark_journal j CROSS JOIN unnest(array_positions(j.slot, p_slot)) AS i
$$;

-- Moves the marks of these nodes to member: those of one lane, or of all if p_lane is NULL. The caller has locked the lanes.
CREATE OR REPLACE FUNCTION apply_journal(p_nodes bigint[], p_lane smallint) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    IF NOT EXISTS (SELECT 1 FROM mark_journal j WHERE j.node = ANY (p_nodes)) THEN
        RETURN;
    END IF;
    -- As check_fence does, for a move's last comparison.
    IF EXISTS (SELECT 1 FROM slot_fence f WHERE f.publications <> '{}') THEN
        PERFORM set_config('tertulia.copying', 'on', true);
    END IF;
    -- Never inserts, as in commit_events. The recovery of a cluster disowns slots without locking them, hence the join.
    WITH taken AS (DELETE FROM mark_journal j WHERE j.node = ANY (p_nodes) AND j.lane = coalesce(p_lane, j.lane) RETURNING *),
    newest AS (
        SELECT t.node, s.slot, s.conversation, s.user_id, (array_agg(s.id ORDER BY s.id DESC))[1] AS id, max(s.delivered) AS delivered,
               max(s.read) AS read, max(s.read_message_no) AS read_message_no
        FROM taken t, unnest(t.slot, t.conversation_id, t.user_id, t.standing_id, t.delivered_seq, t.read_seq, t.read_message_no)
            AS s (slot, conversation, user_id, id, delivered, read, read_message_no)
        GROUP BY s.slot, s.conversation, s.user_id, t.node)
    INSERT INTO member AS m (slot, conversation_id, user_id, role, joined_seq, left_seq, standing_id, delivered_seq, read_seq, read_message_no)
        SELECT n.slot, n.conversation, n.user_id, 0, 1, 0, n.id, n.delivered, n.read, n.read_message_no
        FROM newest n JOIN slot_fence f ON f.slot = n.slot AND f.node = n.node
        ON CONFLICT (slot, conversation_id, user_id) DO UPDATE SET
            standing_id = excluded.standing_id,
            delivered_seq = greatest(m.delivered_seq, excluded.delivered_seq),
            read_seq = greatest(m.read_seq, excluded.read_seq),
            read_message_no = greatest(m.read_message_no, excluded.read_message_no)
        WHERE m.standing_id IS NULL OR m.standing_id < excluded.standing_id;
END $$;

-- Follows commit_events in its statement. Deletes the rows p_trimmed, whose marks that has written, or else applies all of the lane's rows.
-- Then adds a row under each of j_keys, for each 100 of the marks j_*. It may be repeated.
CREATE OR REPLACE FUNCTION commit_journal(
    p_node bigint, p_lane smallint, p_applies_all boolean, p_trimmed uuid[], j_keys uuid[],
    j_slot integer[], j_conversation uuid[], j_user uuid[], j_id uuid[], j_delivered bigint[], j_read bigint[], j_read_message_no bigint[]
) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    IF p_applies_all THEN
        PERFORM apply_journal(ARRAY[p_node], p_lane);
    ELSIF cardinality(p_trimmed) > 0 THEN
        DELETE FROM mark_journal j WHERE j.key = ANY (p_trimmed) AND j.node = p_node AND j.lane = p_lane;
    END IF;
    INSERT INTO mark_journal
        SELECT j_keys[n], p_node, p_lane, j_slot[a:b], j_conversation[a:b], j_user[a:b], j_id[a:b], j_delivered[a:b], j_read[a:b],
               j_read_message_no[a:b]
        FROM generate_subscripts(j_keys, 1) AS n, LATERAL (VALUES (n * 100 - 99, n * 100)) AS part (a, b)
        ON CONFLICT DO NOTHING;
END $$;
