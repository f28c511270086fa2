-- === The conversations of a user ===
-- Commits add members to `involvement`, and senders, banned users and the user in `belongs_to` who are no members. A slot that was moved
-- here, or written before schema V27, is indexed by the first export, erasure, merge or list by type or team.
-- That also fills typed_conversation and team_user.

-- The setting of that name, or NULL.
CREATE OR REPLACE FUNCTION belongs_to(p_settings bytea) RETURNS uuid LANGUAGE plpgsql IMMUTABLE STRICT AS $$
BEGIN
    RETURN encode(substr(stored_field(p_settings, 'belongs_to'), 3), 'hex')::uuid;
END $$;

-- The previous release's commit_events calls this until a node has replaced it.
CREATE OR REPLACE FUNCTION belongs_to_somebody(p_slot integer, p_conversation uuid) RETURNS boolean
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
BEGIN
    RETURN (SELECT belongs_to(c.settings) FROM conversation c WHERE c.slot = p_slot AND c.id = p_conversation) IS NOT NULL;
END $$;

-- Indexes the slot's next range of ids, of conversations and of users, and
-- returns whether all are indexed. It gives way to commits and moves.
CREATE OR REPLACE FUNCTION index_involvements(p_slot integer, p_conversations integer) RETURNS boolean
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan SET lock_timeout = '100ms' AS $$
DECLARE
    members_max constant integer := 50000;
    users_max   constant integer := 2000;
    first_id    uuid;
    end_id      uuid;
    ids         uuid[];
BEGIN
    IF EXISTS (SELECT 1 FROM involvement_cursor k WHERE k.slot = p_slot AND k.next_id IS NULL) THEN
        RETURN true;
    END IF;
    INSERT INTO involvement_cursor AS k VALUES (p_slot, '00000000-0000-0000-0000-000000000000')
        ON CONFLICT (slot) DO UPDATE SET next_id = k.next_id RETURNING k.next_id INTO first_id;
    end_id := (SELECT p.user_id FROM profile p WHERE p.slot = p_slot AND p.user_id >= first_id ORDER BY 1 OFFSET users_max LIMIT 1);
    INSERT INTO team_user SELECT p_slot, type_keys(p.fields), p.user_id
        FROM (SELECT * FROM profile x WHERE x.slot = p_slot AND x.user_id >= first_id ORDER BY x.user_id LIMIT users_max) p ON CONFLICT DO NOTHING;
    ids := ARRAY(SELECT page.id FROM (
        SELECT c.id, sum(c.members) OVER (ORDER BY c.id) - c.members AS before FROM conversation c
        WHERE c.slot = p_slot AND c.id >= first_id AND (c.id < end_id OR end_id IS NULL) ORDER BY c.id LIMIT p_conversations) page
        WHERE page.before < members_max ORDER BY page.id);
    -- One probe of (conversation_id, sender_id, temp_id) for each sender.
    WITH RECURSIVE sender (conversation, id) AS (
        SELECT c, (SELECT e.sender_id FROM event e WHERE e.slot = p_slot AND e.conversation_id = c ORDER BY e.sender_id LIMIT 1) FROM unnest(ids) AS c
        UNION ALL SELECT s.conversation, (SELECT e.sender_id FROM event e
                WHERE e.slot = p_slot AND e.conversation_id = s.conversation AND e.sender_id > s.id ORDER BY e.sender_id LIMIT 1)
            FROM sender s WHERE s.id IS NOT NULL)
    INSERT INTO involvement SELECT p_slot, s.id, s.conversation FROM sender s WHERE s.id IS NOT NULL
        UNION SELECT p_slot, m.user_id, m.conversation_id FROM @readers_ever m WHERE m.slot = p_slot AND m.conversation_id = ANY (ids)
        UNION SELECT p_slot, b.user_id, b.conversation_id FROM ban b WHERE b.slot = p_slot AND b.conversation_id = ANY (ids)
        UNION SELECT p_slot, unnest(array_remove(ARRAY[belongs_to(c.settings)], NULL)), c.id
            FROM conversation c WHERE c.slot = p_slot AND c.id = ANY (ids)
        ON CONFLICT DO NOTHING;
    INSERT INTO typed_conversation SELECT p_slot, type_keys(c.settings), c.id FROM conversation c WHERE c.slot = p_slot AND c.id = ANY (ids)
        ON CONFLICT DO NOTHING;
    UPDATE involvement_cursor k
        SET next_id = least(end_id, (SELECT c.id FROM conversation c WHERE c.slot = p_slot AND c.id > ids[cardinality(ids)] ORDER BY c.id LIMIT 1))
        WHERE k.slot = p_slot RETURNING k.next_id INTO first_id;
    -- Last, because a move may have removed the rows meanwhile.
    IF NOT slot_is_here(p_slot) THEN
        RAISE object_not_in_prerequisite_state;
    END IF;
    RETURN first_id IS NULL;
EXCEPTION WHEN lock_not_available OR object_not_in_prerequisite_state THEN
    RETURN false;
END $$;
