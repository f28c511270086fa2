-- === What members may read of the past, and deleted conversations ===

-- Follows commit_events in its statement. a_*: members who have cleared their history, or whose membership since a_joined may read all of it.
-- d_*: the events that delete their conversations, in order.
CREATE OR REPLACE FUNCTION commit_past(
    a_slot integer[], a_conversation uuid[], a_user uuid[], a_joined bigint[], a_cleared bigint[],
    d_slot integer[], d_conversation uuid[], d_seq bigint[]
) RETURNS void LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    x record;
BEGIN
    FOR x IN SELECT a.slot, a.conversation, a.joined, a.cleared, array_agg(a.user_id) AS users
             FROM unnest(a_slot, a_conversation, a_user, a_joined, a_cleared) AS a (slot, conversation, user_id, joined, cleared) GROUP BY 1, 2, 3, 4
    LOOP
        UPDATE member m SET first_seq = CASE WHEN m.joined_seq = x.joined THEN 1 ELSE m.first_seq END, cleared_seq = greatest(m.cleared_seq, x.cleared)
            WHERE m.slot = x.slot AND m.conversation_id = x.conversation AND m.user_id = ANY (x.users);
    END LOOP;
    FOR x IN SELECT * FROM unnest(d_slot, d_conversation, d_seq) AS d (slot, conversation, seq) LOOP
        -- A pair may have met again in the same batch.
        UPDATE member m SET left_seq = x.seq
            WHERE m.slot = x.slot AND m.conversation_id = x.conversation AND m.left_seq IS NULL AND m.joined_seq < x.seq;
        UPDATE conversation c SET deleted_seq = x.seq, floor_seq = x.seq - 1, emptyings = c.emptyings + 1,
                purged_seq = coalesce(c.purged_seq, greatest(c.removed_seq, c.deleted_seq)), ban_count = 0
            WHERE c.slot = x.slot AND c.id = x.conversation;
        DELETE FROM ban b WHERE b.slot = x.slot AND b.conversation_id = x.conversation;
    END LOOP;
END $$;

-- Empties the next p_limit events before a conversation's deletion, and returns how many that were. Creations, renamings and
-- updates get a body without fields.
CREATE OR REPLACE FUNCTION purge_conversation(c conversation, p_now bigint, p_limit integer) RETURNS bigint
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    up_to bigint := least(c.purged_seq + p_limit, c.deleted_seq - 1);
    seqs  bigint[] := ARRAY(SELECT generate_series(c.purged_seq + 1, up_to));
BEGIN
    PERFORM empty_events(c.slot, c.id, seqs, p_now);
    UPDATE event e SET body = '\x0180' WHERE e.slot = c.slot AND e.conversation_id = c.id AND e.seq = ANY (seqs) AND e.kind IN (@created, @renamed, @updated);
    PERFORM note_emptied(c.slot, c.id, seqs);
    DELETE FROM search_message s WHERE s.conversation_id = c.id AND s.seq = ANY (seqs);
    DELETE FROM expiry y WHERE y.slot = c.slot AND y.conversation_id = c.id AND y.kind IN (@timer, @unread_timer) AND y.seq = ANY (seqs);
    UPDATE conversation u SET purged_seq = nullif(up_to, c.deleted_seq - 1) WHERE u.slot = c.slot AND u.id = c.id;
    PERFORM note_trimmed(c.slot, c.id, up_to, p_now);
    RETURN cardinality(seqs);
END $$;
