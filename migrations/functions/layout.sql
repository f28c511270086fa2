-- === The layout of a store ===
-- See docs/adr/0051-only-the-log-is-partitioned.md. The first migrations create partitioned tables, and share_tables replaces all but the log.

-- Nodes of the previous release call this.
CREATE OR REPLACE FUNCTION tables_are_shared() RETURNS boolean LANGUAGE sql STABLE AS $$
    SELECT c.relkind = 'r' FROM pg_class c WHERE c.relname = 'inbox' AND pg_table_is_visible(c.oid)
$$;

-- Converts the store, and returns false if it was converted before. No node serves from it yet, and no move has its tables.
CREATE OR REPLACE FUNCTION share_tables() RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    tables     text[] := array_remove(array_remove(slot_parents(), 'event'), 'ban');
    dependents text[];
    definition text;
    dropped    text;
    parent     text;
BEGIN
    -- SCHEMA_LOCK of node/src/store/ownership/schema.rs.
    PERFORM pg_advisory_xact_lock(x'74657274756c6961'::bigint);
    IF tables_are_shared() THEN
        RETURN false;
    END IF;
    EXECUTE format('LOCK TABLE %s', array_to_string(tables, ', '));

    -- Functions that take or return a table's rows.
    SELECT array_agg(pg_get_functiondef(f.id)), string_agg(f.id::regprocedure::text, ', ') INTO dependents, dropped
        FROM (SELECT DISTINCT d.objid FROM pg_depend d JOIN pg_class c ON c.reltype = d.refobjid
              WHERE d.classid = 'pg_proc'::regclass AND d.refclassid = 'pg_type'::regclass AND c.oid = ANY (tables::regclass[])) f (id);
    EXECUTE 'DROP FUNCTION ' || dropped;
    FOREACH parent IN ARRAY tables LOOP
        PERFORM share_table(parent);
    END LOOP;
    FOREACH definition IN ARRAY dependents LOOP
        EXECUTE definition;
    END LOOP;
    PERFORM revoke_default_grants(string_to_array(dropped, ', ')::regprocedure[]::oid[]);

    CREATE INDEX ON member (slot, standing_id) WHERE standing_id IS NOT NULL;
    CREATE INDEX ON key_message (sender_id, slot) WHERE body <> '';
    CREATE INDEX ON schedule (slot, due_at_ms) WHERE due_at_ms IS NOT NULL;
    CREATE UNIQUE INDEX ON audit (id);
    CREATE INDEX ON expiry (slot, kind, due_at_ms) WHERE due_at_ms IS NOT NULL;
    CREATE INDEX ON report (state, slot, created_at_ms, id);
    CREATE INDEX ON report (subject_id, slot, state, created_at_ms, id);
    CREATE INDEX ON report (slot, due_at_ms) WHERE due_at_ms IS NOT NULL;
    CREATE INDEX ON personal_job (slot, due_at_ms) WHERE due_at_ms IS NOT NULL;
    RETURN true;
END $$;

-- Replaces a partitioned table by a plain one with the same rows, primary key, owner and privileges.
CREATE OR REPLACE FUNCTION share_table(p_table text) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    primary_key text := (SELECT pg_get_constraintdef(k.oid) FROM pg_constraint k WHERE k.conrelid = p_table::regclass AND k.contype = 'p');
    -- Tables whose rows change often leave room on their pages.
    fill_factor integer := CASE WHEN p_table IN ('member', 'inbox', 'key_device', 'key_message') THEN 70 ELSE 100 END;
    before      record;
    granted     record;
    copied      bigint;
    dependents  text;
BEGIN
    SELECT c.relowner, c.relacl INTO before FROM pg_class c WHERE c.oid = p_table::regclass;
    EXECUTE format('ALTER TABLE %I RENAME TO partitioned', p_table);
    EXECUTE format('CREATE TABLE %I (LIKE partitioned INCLUDING ALL EXCLUDING INDEXES) WITH (fillfactor = %s)', p_table, fill_factor);
    PERFORM revoke_default_grants(ARRAY[p_table::regclass::oid]);
    EXECUTE format('INSERT INTO %I SELECT * FROM partitioned', p_table);
    GET DIAGNOSTICS copied = ROW_COUNT;
    DROP TABLE partitioned;
    EXECUTE format('ALTER TABLE %I ADD %s, OWNER TO %s', p_table, primary_key, before.relowner::regrole);
    FOR granted IN SELECT * FROM aclexplode(before.relacl) LOOP
        EXECUTE format('GRANT %s ON %I TO %s', granted.privilege_type, p_table, coalesce(nullif(granted.grantee, 0)::regrole::text, 'PUBLIC'));
    END LOOP;
    IF unit_seq(p_table) IS NULL THEN
        EXECUTE format($q$CREATE TRIGGER note_change AFTER INSERT OR UPDATE OR DELETE ON %I FOR EACH ROW
                          WHEN (current_setting('tertulia.copying', true) = 'on') EXECUTE FUNCTION note_change()$q$, p_table);
    END IF;
    -- Statistics that say "empty" give worse plans than none.
    IF copied > 0 THEN
        EXECUTE format('ANALYZE %I', p_table);
    END IF;
-- Nodes log only an error's message.
EXCEPTION WHEN dependent_objects_still_exist THEN
    GET STACKED DIAGNOSTICS dependents = PG_EXCEPTION_DETAIL;
    RAISE EXCEPTION 'drop what depends on the table %: %', p_table, dependents;
END $$;
