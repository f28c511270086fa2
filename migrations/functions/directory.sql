-- === Lists of all conversations and users ===
-- typed_conversation has every conversation under its type, and some under types that they do not have, or no longer. Readers check the
-- settings. So the table is only added to, and holds no text.

CREATE OR REPLACE FUNCTION type_key(p_type bytea) RETURNS bytea LANGUAGE sql IMMUTABLE AS $$
    SELECT substr(sha256(p_type), 1, 8)
$$;

-- The key of each text that follows the MessagePack string "type" in a conversation's settings, at any depth.
CREATE OR REPLACE FUNCTION type_keys(p_settings bytea) RETURNS SETOF bytea LANGUAGE plpgsql IMMUTABLE STRICT AS $$
DECLARE
    field constant bytea := '\xa474797065';
    rest  bytea := p_settings || '\x0000'::bytea;
    head  integer;
BEGIN
    WHILE position(field IN rest) > 0 LOOP
        rest := substr(rest, position(field IN rest) + length(field));
        head := get_byte(rest, 0);
        -- A fixstr that is not empty, or a str 8.
        IF head BETWEEN 161 AND 191 THEN
            RETURN NEXT type_key(substr(rest, 2, head - 160));
        ELSIF head = 217 THEN
            RETURN NEXT type_key(substr(rest, 3, get_byte(rest, 1)));
        END IF;
    END LOOP;
END $$;

-- Up to p_limit ids from these slots, in order, beginning at p_first in the first. p_table is 'profile' or 'conversation'; with p_type,
-- conversations that cannot have it may be left out. A last row without an id names the slot before which time ran out.
CREATE OR REPLACE FUNCTION directory_ids(p_table text, p_type bytea, p_slots integer[], p_first uuid, p_limit integer)
RETURNS TABLE (in_slot integer, listed uuid) LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    -- Each slot may lock a partition.
    slots_max constant integer := 256;
    deadline  constant timestamptz := clock_timestamp() + interval '500 ms';
    ids       uuid[];
BEGIN
    FOR place IN 1 .. cardinality(p_slots) LOOP
        in_slot := p_slots[place];
        IF place > slots_max OR place > 1 AND clock_timestamp() > deadline THEN
            RETURN NEXT;
            RETURN;
        ELSIF p_table = 'profile' THEN
            ids := ARRAY(SELECT p.user_id FROM profile p WHERE p.slot = in_slot AND p.user_id >= p_first ORDER BY 1 LIMIT p_limit);
        ELSIF (CASE WHEN p_type IS NOT NULL THEN index_involvements(in_slot, 1000) END) THEN
            ids := ARRAY(SELECT t.conversation_id FROM typed_conversation t
                         WHERE t.slot = in_slot AND t.type_key = type_key(p_type) AND t.conversation_id >= p_first ORDER BY 1 LIMIT p_limit);
        ELSE
            ids := ARRAY(SELECT c.id FROM conversation c WHERE c.slot = in_slot AND c.id >= p_first ORDER BY 1 LIMIT p_limit);
        END IF;
        -- After the read, because a move may have removed the rows meanwhile.
        IF NOT slot_is_here(in_slot) THEN
            RAISE EXCEPTION USING ERRCODE = 'TT003', MESSAGE = 'the slot is not in this store', DETAIL = in_slot;
        END IF;
        RETURN QUERY SELECT in_slot, unnest(ids);
        p_limit := p_limit - cardinality(ids);
        EXIT WHEN p_limit = 0;
        p_first := '00000000-0000-0000-0000-000000000000';
    END LOOP;
END $$;
