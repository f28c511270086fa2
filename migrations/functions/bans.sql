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
END $$;
