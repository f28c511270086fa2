-- === Partitions ===

-- The tables that have rows of slots. Making, moving, comparing and dropping a slot all go by this list.
CREATE OR REPLACE FUNCTION slot_parents() RETURNS text[] LANGUAGE sql IMMUTABLE AS $$
    SELECT ARRAY['conversation', 'member', 'event', 'reaction', 'inbox', 'block', 'profile', 'device', 'notice',
                 'key_device', 'key_message', 'key_backup', 'schedule', 'user_text', 'audit', 'expiry', 'report',
                 'personal_job', 'ban']
$$;

-- The slots' partitions. Only the log has any.
CREATE OR REPLACE FUNCTION slot_leaves(p_slots integer[]) RETURNS SETOF text LANGUAGE sql STABLE AS $$
    SELECT 'event_s' || slot FROM unnest(p_slots) AS slot
$$;

-- Where a slot's partition of a table belongs: to the table, or, in a cluster of many slots, to a group of 64, which is itself a partition of it. To
-- attach one, Postgres reads the bounds of all that its parent has, so without groups the time to make a store grows with the square of its slots.
--
-- A store that has partitions of a group's slots already keeps them as they are.
CREATE OR REPLACE FUNCTION slot_parent(p_table text, p_slot integer) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    first_slot integer := p_slot / 64 * 64;
    grouped    text := p_table || '_g' || p_slot / 64;
BEGIN
    IF to_regclass(grouped) IS NOT NULL THEN
        RETURN grouped;
    END IF;
    IF coalesce((SELECT slots FROM store_identity), 0) <= 256
        OR EXISTS (SELECT 1 FROM generate_series(first_slot, first_slot + 63) AS s
                   WHERE s <> p_slot AND to_regclass(p_table || '_s' || s) IS NOT NULL) THEN
        RETURN p_table;
    END IF;
    EXECUTE format('CREATE TABLE %I (LIKE %I INCLUDING ALL) PARTITION BY LIST (slot)', grouped, p_table);
    PERFORM revoke_default_grants(ARRAY[grouped::regclass::oid]);
    EXECUTE format('ALTER TABLE %I ATTACH PARTITION %I FOR VALUES IN (%s)', p_table, grouped,
                   (SELECT string_agg(s::text, ', ') FROM generate_series(first_slot, first_slot + 63) AS s));
    RETURN grouped;
END $$;

-- Makes a slot's partition if it is missing: created standalone, then attached, which locks the parent only against
-- other attachments.
CREATE OR REPLACE FUNCTION create_slot(p_slot integer) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    leaf text := 'event_s' || p_slot;
BEGIN
    -- The caller may have waited for an advisory lock while another node made these tables. to_regclass answers from this session's cache,
    -- which Postgres refreshes when a table is locked, and not after an advisory lock.
    LOCK TABLE slot_fence IN ROW EXCLUSIVE MODE;
    IF to_regclass(leaf) IS NULL THEN
        EXECUTE format('CREATE TABLE %I (LIKE event INCLUDING ALL)', leaf);
        PERFORM revoke_default_grants(ARRAY[leaf::regclass::oid]);
        EXECUTE format('ALTER TABLE %I ADD PRIMARY KEY (conversation_id, seq)', leaf);
        EXECUTE format('CREATE UNIQUE INDEX %I ON %I (conversation_id, sender_id, temp_id)', leaf || '_temp_id', leaf);
        EXECUTE format('CREATE UNIQUE INDEX %I ON %I (id)', leaf || '_id', leaf);
        EXECUTE 'CREATE INDEX ' || index_of_targets(p_slot);
        EXECUTE format('ALTER TABLE %I ATTACH PARTITION %I FOR VALUES IN (%s)', slot_parent('event', p_slot), leaf, p_slot);
    END IF;
    INSERT INTO slot_fence (slot) VALUES (p_slot) ON CONFLICT DO NOTHING;
    IF FOUND THEN
        INSERT INTO involvement_cursor (slot) VALUES (p_slot) ON CONFLICT DO NOTHING;
    END IF;
END $$;
