-- === Other roles' access ===
--
-- A store may share its schema with an application, whose default privileges then apply to the store's objects too. These functions
-- touch neither the application's objects nor the default privileges.

-- The store's tables, with their partitions. crates/connect reads this list too, between the file's first braces.
CREATE OR REPLACE FUNCTION store_tables() RETURNS oid[] LANGUAGE sql STABLE AS $$
    SELECT array_agg(c.oid) FROM pg_class c
    WHERE c.relkind IN ('r', 'p') AND c.relnamespace = quote_ident(current_schema())::regnamespace
      AND CASE WHEN c.relispartition THEN regexp_replace(c.relname, '_[sg][0-9]+$', '') ELSE c.relname END = ANY ('{
        accepted_damage, audit, ban, block, changed_unit, conversation, device, emptied_block, event, expiry, file_use, file_use_cursor,
        inbox, involvement, involvement_cursor, key_backup, key_device, key_message, lane, mark_journal, member, move_marker, notice,
        personal_job, profile, reaction, refinery_schema_history, report, schedule, search_conversation, search_message, search_name,
        search_name_due, search_name_slot, slot_cursor, slot_fence, slot_move, store_identity, team_user, tertulia_schema_history,
        typed_conversation, user_text }')
$$;

-- Who has privileges on these tables and functions, besides their owners. `is_usual` says that the role also has some on the log or, for a
-- function, on slot_parents.
CREATE OR REPLACE FUNCTION store_grants(p_objects oid[]) RETURNS TABLE (object text, grantee text, is_usual boolean)
LANGUAGE sql STABLE AS $$
    SELECT DISTINCT o.name, coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC'), a.grantee IN (SELECT u.grantee FROM aclexplode(o.usual) u)
    FROM (SELECT 'TABLE ' || c.oid::regclass, c.relowner, c.relacl, coalesce(m.relacl, acldefault('r', m.relowner))
          FROM pg_class c, pg_class m WHERE c.oid = ANY (p_objects) AND m.oid = 'event'::regclass
          UNION ALL
          SELECT 'FUNCTION ' || p.oid::regprocedure, p.proowner, coalesce(p.proacl, acldefault('f', p.proowner)),
                 coalesce(m.proacl, acldefault('f', m.proowner))
          FROM pg_proc p, pg_proc m WHERE p.oid = ANY (p_objects) AND m.oid = 'slot_parents'::regproc
         ) o (name, owner, acl, usual), aclexplode(o.acl) a
    WHERE a.grantee <> o.owner
$$;

-- Takes back what objects that were just created got by default. In a store that is not new, a role that the operator has let in keeps it.
CREATE OR REPLACE FUNCTION revoke_default_grants(p_objects oid[], p_is_new_store boolean DEFAULT false) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    granted record;
BEGIN
    FOR granted IN SELECT * FROM store_grants(p_objects) g WHERE p_is_new_store OR NOT g.is_usual LOOP
        EXECUTE format('REVOKE ALL ON %s FROM %s CASCADE', granted.object, granted.grantee);
    END LOOP;
END $$;

-- For operators: takes all privileges on the store's tables from a role, or from PUBLIC.
CREATE OR REPLACE FUNCTION revoke_store_access(p_role text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE format('REVOKE ALL ON %s FROM %s CASCADE', array_to_string(store_tables()::regclass[], ', '),
                   CASE WHEN p_role = 'PUBLIC' THEN p_role ELSE quote_ident(p_role) END);
END $$;
