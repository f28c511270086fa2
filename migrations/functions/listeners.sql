-- === Who is notified ===
-- See docs/adr/0077-large-groups-notify-once-a-minute.md.

-- Follows commit_events in its statement. c_*: members' choices, in order, each for the membership since c_joined. s_*: the messages that
-- `message.unread` skips. Like commit_followers, it never inserts.
CREATE OR REPLACE FUNCTION commit_choices(
    c_slot integer[], c_conversation uuid[], c_user uuid[], c_joined bigint[], c_listens boolean[],
    s_slot integer[], s_conversation uuid[], s_user uuid[], s_seq bigint[]
) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    IF cardinality(c_slot) > 0 THEN
        INSERT INTO member AS m (slot, conversation_id, user_id, joined_seq, listens, role, left_seq)
            SELECT DISTINCT ON (1, 2, 3) c.slot, c.conversation, c.user_id, c.joined, c.listens, 0, 0
            FROM unnest(c_slot, c_conversation, c_user, c_joined, c_listens) WITH ORDINALITY AS c (slot, conversation, user_id, joined, listens, place)
            ORDER BY 1, 2, 3, c.place DESC
            ON CONFLICT (slot, conversation_id, user_id) DO UPDATE SET listens = excluded.listens WHERE m.joined_seq = excluded.joined_seq;
    END IF;
    IF cardinality(s_slot) > 0 THEN
        INSERT INTO member AS m (slot, conversation_id, user_id, skipped_seq, role, joined_seq, left_seq)
            SELECT s.slot, s.conversation, s.user_id, max(s.seq), 0, 1, 0
            FROM unnest(s_slot, s_conversation, s_user, s_seq) AS s (slot, conversation, user_id, seq) GROUP BY 1, 2, 3
            ON CONFLICT (slot, conversation_id, user_id) DO UPDATE SET skipped_seq = greatest(m.skipped_seq, excluded.skipped_seq);
    END IF;
END $$;

-- Follows expire_slot in its statement. Returns what that has noted for the feed: conversations, and the highest seq of each.
CREATE OR REPLACE FUNCTION expired_at(p_slot integer, p_now bigint, OUT conversations uuid[], OUT seqs bigint[])
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
BEGIN
    SELECT coalesce(array_agg(n.conversation_id), '{}'), coalesce(array_agg(n.seq), '{}') INTO conversations, seqs
        FROM (SELECT y.conversation_id, max(y.seq) AS seq FROM expiry y
              WHERE y.slot = p_slot AND y.kind = @feed_note AND y.due_at_ms > p_now * 1000 AND y.file <> 'job' GROUP BY 1) n;
END $$;
