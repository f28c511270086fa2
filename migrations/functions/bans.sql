-- === Bans from groups ===

-- Forgets that these users, whose bans are lifted, have to do with the conversation, unless they have otherwise. Without this, banning and
-- lifting made-up ids would fill the table.
CREATE OR REPLACE FUNCTION forget_unbanned(p_slot integer, p_conversation uuid, p_users uuid[]) RETURNS void
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
BEGIN
    DELETE FROM involvement v WHERE v.slot = p_slot AND v.conversation_id = p_conversation AND v.user_id = ANY (p_users)
        AND NOT EXISTS (SELECT 1 FROM @readers_ever m WHERE m.slot = p_slot AND m.conversation_id = p_conversation AND m.user_id = v.user_id OFFSET 0)
        AND NOT EXISTS (SELECT 1 FROM event e WHERE e.slot = p_slot AND e.conversation_id = p_conversation AND e.sender_id = v.user_id OFFSET 0);
END $$;

-- Follows commit_events in its statement. b_at is NULL where a ban is lifted, and b_locked says that only the back end can lift it. Of several
-- changes for one user, the last counts.
CREATE OR REPLACE FUNCTION commit_lockable_bans(b_slot integer[], b_conversation uuid[], b_user uuid[], b_by uuid[], b_at bigint[], b_locked boolean[])
RETURNS void LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan SET enable_seqscan = off AS $$
DECLARE
    x       record;
    removed integer;
    added   integer;
BEGIN
    FOR x IN SELECT slot, conversation, array_agg(user_id) AS users, array_agg(by_id) AS by_ids, array_agg(at_ms) AS times,
                    array_agg(is_locked) AS locks, array_agg(user_id) FILTER (WHERE at_ms IS NULL) AS lifted
             FROM (SELECT DISTINCT ON (conversation, user_id) * FROM unnest(b_slot, b_conversation, b_user, b_by, b_at, b_locked)
                       WITH ORDINALITY AS b (slot, conversation, user_id, by_id, at_ms, is_locked, place)
                   ORDER BY conversation, user_id, place DESC) newest GROUP BY slot, conversation
    LOOP
        PERFORM pg_advisory_xact_lock_shared(content_lock(), x.slot);
        -- One by one: if its statistics are from before the bans, Postgres reads all of a conversation's to serve `= ANY`.
        DELETE FROM ban b WHERE b.ctid = ANY (ARRAY(SELECT k.ctid FROM unnest(x.users) AS u (id), LATERAL (
            SELECT o.ctid FROM ban o WHERE o.slot = x.slot AND o.conversation_id = x.conversation AND o.user_id = u.id OFFSET 0) k));
        GET DIAGNOSTICS removed = ROW_COUNT;
        INSERT INTO ban SELECT x.slot, x.conversation, b.* FROM unnest(x.users, x.by_ids, x.times, x.locks) AS b (user_id, by_id, at_ms, is_locked)
            WHERE b.at_ms IS NOT NULL;
        GET DIAGNOSTICS added = ROW_COUNT;
        UPDATE conversation c SET ban_count = c.ban_count + added - removed WHERE c.slot = x.slot AND c.id = x.conversation;
        INSERT INTO involvement SELECT x.slot, unnest(x.users), x.conversation ON CONFLICT DO NOTHING;
        PERFORM forget_unbanned(x.slot, x.conversation, x.lifted);
    END LOOP;
END $$;
