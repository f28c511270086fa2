-- === Lists of all conversations and users ===
-- typed_conversation has every conversation under each label that it has ever had: its type, byte 1 and its team, and for an open group
-- byte 2 and its team. Readers check the settings. So the table is only added to, and holds no text. team_user is the same for profiles.

CREATE OR REPLACE FUNCTION type_key(p_type bytea) RETURNS bytea LANGUAGE sql IMMUTABLE AS $$
    SELECT substr(sha256(p_type), 1, 8)
$$;

-- The texts and true flags at the top level of stored open fields, which are a version byte and a MessagePack map. A flag's value is empty.
CREATE OR REPLACE FUNCTION top_fields(p_fields bytea) RETURNS TABLE (name bytea, value bytea) LANGUAGE plpgsql IMMUTABLE STRICT AS $$
DECLARE
    -- For the markers from 0xc0 on: the bytes of the length that follows, and the further bytes that it does not count.
    length_bytes constant integer[] := '{0,0,0,0,1,2,4,1,2,4,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1,2,4,2,4,2,4}';
    fixed_bytes  constant integer[] := '{0,0,0,0,0,0,0,1,1,1,4,8,1,2,4,8,1,2,4,8,2,3,5,9,17,0,0,0,0,0,0,0}';
    bytes   constant bytea := p_fields || ''::bytea;
    place   integer := CASE get_byte(bytes, 1) WHEN 222 THEN 4 ELSE 2 END;
    -- The items that are left of a nested value.
    nested  integer := 0;
    is_name boolean := true;
    marker  integer;
    size    integer;
BEGIN
    WHILE place < length(bytes) LOOP
        marker := get_byte(bytes, place);
        place := place + 1;
        size := CASE WHEN marker BETWEEN 128 AND 159 THEN marker & 15 WHEN marker BETWEEN 160 AND 191 THEN marker & 31 ELSE 0 END;
        IF marker BETWEEN 196 AND 223 THEN
            FOR step IN 1 .. length_bytes[marker - 191] LOOP
                size := size * 256 + get_byte(bytes, place);
                place := place + 1;
            END LOOP;
            size := size + fixed_bytes[marker - 191];
        END IF;
        IF nested > 0 THEN
            nested := nested - 1;
        ELSE
            IF is_name THEN
                name := substr(bytes, place + 1, size);
            ELSIF marker BETWEEN 161 AND 191 OR marker IN (195, 217) THEN
                value := substr(bytes, place + 1, size);
                RETURN NEXT;
            END IF;
            is_name := NOT is_name;
        END IF;
        IF marker BETWEEN 128 AND 143 OR marker IN (222, 223) THEN
            nested := nested + 2 * size;
        ELSIF marker BETWEEN 144 AND 159 OR marker IN (220, 221) THEN
            nested := nested + size;
        ELSE
            place := place + size;
        END IF;
    END LOOP;
END $$;

-- The keys of the labels in a conversation's settings or a profile's fields.
CREATE OR REPLACE FUNCTION type_keys(p_settings bytea) RETURNS SETOF bytea LANGUAGE plpgsql IMMUTABLE STRICT AS $$
BEGIN
    -- Most have neither a type nor a team, and are not parsed: no such name is followed by anything but the empty text.
    IF encode(p_settings, 'hex') ~ 'a474(797065|65616d)(a[^0]|[^a])' THEN
        RETURN QUERY WITH f AS (SELECT * FROM top_fields(p_settings))
            SELECT type_key(f.value) FROM f WHERE f.name = 'type'
            UNION ALL SELECT type_key('\x01'::bytea || f.value) FROM f WHERE f.name = 'team'
            UNION ALL SELECT type_key('\x02'::bytea || f.value) FROM f, f flag WHERE f.name = 'team' AND flag.name = 'open';
    END IF;
END $$;

-- Up to p_limit ids from these slots, in order, beginning at p_first in the first. p_table is 'profile' or 'conversation'; with p_type,
-- those that cannot have that label may be left out. A last row without an id names the slot before which time ran out.
CREATE OR REPLACE FUNCTION directory_ids(p_table text, p_type bytea, p_slots integer[], p_first uuid, p_limit integer)
RETURNS TABLE (in_slot integer, listed uuid) LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    -- Each slot may lock a partition.
    slots_max constant integer := 256;
    deadline  constant timestamptz := clock_timestamp() + interval '500 ms';
    ids       uuid[];
BEGIN
    -- Without partitions, one plan serves all slots. The function's own SET undoes this when it returns.
    IF (SELECT relkind <> 'p' FROM pg_class WHERE oid = 'profile'::regclass) THEN
        SET LOCAL plan_cache_mode = force_generic_plan;
    END IF;
    FOR place IN 1 .. cardinality(p_slots) LOOP
        in_slot := p_slots[place];
        IF place > slots_max OR place > 1 AND clock_timestamp() > deadline THEN
            RETURN NEXT;
            RETURN;
        ELSIF (CASE WHEN p_type IS NULL THEN false
                    WHEN EXISTS (SELECT 1 FROM involvement_cursor k WHERE k.slot = in_slot AND k.next_id IS NULL) THEN true
                    ELSE index_involvements(in_slot, 1000) END) THEN
            IF p_table = 'profile' THEN
                ids := ARRAY(SELECT t.user_id FROM team_user t
                             WHERE t.slot = in_slot AND t.team_key = type_key(p_type) AND t.user_id >= p_first ORDER BY 1 LIMIT p_limit);
            ELSE
                ids := ARRAY(SELECT t.conversation_id FROM typed_conversation t
                             WHERE t.slot = in_slot AND t.type_key = type_key(p_type) AND t.conversation_id >= p_first ORDER BY 1 LIMIT p_limit);
            END IF;
        ELSIF p_table = 'profile' THEN
            ids := ARRAY(SELECT p.user_id FROM profile p WHERE p.slot = in_slot AND p.user_id >= p_first ORDER BY 1 LIMIT p_limit);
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
