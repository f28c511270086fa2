-- === Bans from groups ===

-- Follows commit_events in its statement. b_at is NULL where a ban is lifted. Of several changes for one user, the last counts.
CREATE OR REPLACE FUNCTION commit_bans(b_slot integer[], b_conversation uuid[], b_user uuid[], b_by uuid[], b_at bigint[])
RETURNS void LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    x record;
BEGIN
    FOR x IN SELECT DISTINCT b.slot, b.conversation FROM unnest(b_slot, b_conversation) AS b (slot, conversation) LOOP
        UPDATE conversation c SET (banned, banned_by, banned_at_ms) = (
            SELECT array_agg(newest.user_id), array_agg(newest.by_id), array_agg(newest.at_ms)
            FROM (SELECT DISTINCT ON (ban.user_id) ban.*
                  FROM (SELECT o.*, 0 AS place FROM unnest(c.banned, c.banned_by, c.banned_at_ms) AS o (user_id, by_id, at_ms)
                        UNION ALL SELECT n.user_id, n.by_id, n.at_ms, n.place
                            FROM unnest(b_conversation, b_user, b_by, b_at) WITH ORDINALITY AS n (conversation, user_id, by_id, at_ms, place)
                            WHERE n.conversation = x.conversation) ban
                  ORDER BY ban.user_id, ban.place DESC) newest
            WHERE newest.at_ms IS NOT NULL)
        WHERE c.slot = x.slot AND c.id = x.conversation;
    END LOOP;
    INSERT INTO involvement SELECT * FROM unnest(b_slot, b_user, b_conversation) ON CONFLICT DO NOTHING;
    -- Otherwise banning and lifting made-up ids would fill the table.
    FOR x IN SELECT b.slot, b.conversation, array_agg(b.user_id) AS users
             FROM unnest(b_slot, b_conversation, b_user, b_at) AS b (slot, conversation, user_id, at_ms) WHERE b.at_ms IS NULL GROUP BY 1, 2 LOOP
        DELETE FROM involvement v WHERE v.slot = x.slot AND v.conversation_id = x.conversation
            AND v.user_id = ANY (ARRAY(SELECT unnest(x.users)
                                       EXCEPT SELECT unnest(c.banned) FROM conversation c WHERE c.slot = x.slot AND c.id = x.conversation))
            AND NOT EXISTS (SELECT 1 FROM member m WHERE m.slot = x.slot AND m.conversation_id = x.conversation AND m.user_id = v.user_id OFFSET 0)
            AND NOT EXISTS (SELECT 1 FROM event e WHERE e.slot = x.slot AND e.conversation_id = x.conversation AND e.sender_id = v.user_id OFFSET 0);
    END LOOP;
END $$;

-- The same, with whether only the back end can lift each ban.
CREATE OR REPLACE FUNCTION commit_lockable_bans(b_slot integer[], b_conversation uuid[], b_user uuid[], b_by uuid[], b_at bigint[], b_locked boolean[])
RETURNS void LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    x record;
BEGIN
    PERFORM commit_bans(b_slot, b_conversation, b_user, b_by, b_at);
    FOR x IN SELECT slot, conversation, array_agg(user_id) AS changed, array_agg(user_id) FILTER (WHERE is_locked) AS locked
             FROM (SELECT DISTINCT ON (conversation, user_id) *
                   FROM unnest(b_slot, b_conversation, b_user, b_locked) WITH ORDINALITY AS b (slot, conversation, user_id, is_locked, place)
                   ORDER BY conversation, user_id, place DESC) newest GROUP BY slot, conversation LOOP
        UPDATE conversation c SET locked_bans = nullif(ARRAY(SELECT unnest(c.locked_bans) EXCEPT SELECT unnest(x.changed)) || x.locked, '{}')
        WHERE c.slot = x.slot AND c.id = x.conversation AND (c.locked_bans IS NOT NULL OR x.locked IS NOT NULL);
    END LOOP;
END $$;
