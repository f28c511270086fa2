-- All functions of a store, as they are today. Nodes apply this file after the migrations, whenever it has changed: edit functions here,
-- and tables in a new migration. The functions in earlier migrations are history.
--
-- Nodes of the release before go on calling what they know. So a function whose parameters change gets a new name, and the old one stays in
-- the store, untouched, until a migration of the next release drops it. Only they call these: append_events, fold_inbox, claim_keys,
-- keep_notices.

-- === Partitions ===

-- The tables of which each slot has a partition. Making, moving, comparing and dropping a slot all go by this list.
CREATE OR REPLACE FUNCTION slot_parents() RETURNS text[] LANGUAGE sql IMMUTABLE AS $$
    SELECT ARRAY['conversation', 'member', 'event', 'reaction', 'inbox', 'block', 'profile', 'device', 'notice',
                 'key_device', 'key_message', 'key_backup', 'schedule', 'user_text', 'audit', 'expiry', 'report',
                 'personal_job']
$$;

CREATE OR REPLACE FUNCTION slot_leaves(p_slots integer[]) RETURNS SETOF text LANGUAGE sql IMMUTABLE AS $$
    SELECT format('%s_s%s', parent, slot) FROM unnest(p_slots) AS slot, unnest(slot_parents()) AS parent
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
    EXECUTE format('ALTER TABLE %I ATTACH PARTITION %I FOR VALUES IN (%s)', p_table, grouped,
                   (SELECT string_agg(s::text, ', ') FROM generate_series(first_slot, first_slot + 63) AS s));
    RETURN grouped;
END $$;

-- Makes a slot's leaves where they are missing: created standalone, then attached, which locks the parent only against
-- other attachments.
CREATE OR REPLACE FUNCTION create_slot(p_slot integer) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    parent text;
    leaf   text;
BEGIN
    -- The caller may have waited for an advisory lock while another node made these tables. to_regclass answers from this session's cache,
    -- which Postgres refreshes when a table is locked, and not after an advisory lock.
    LOCK TABLE slot_fence IN ROW EXCLUSIVE MODE;
    FOREACH parent IN ARRAY slot_parents() LOOP
        leaf := parent || '_s' || p_slot;
        CONTINUE WHEN to_regclass(leaf) IS NOT NULL;
        EXECUTE format('CREATE TABLE %I (LIKE %I INCLUDING ALL)', leaf, parent);
        IF parent = 'event' THEN
            EXECUTE format('ALTER TABLE %I ADD PRIMARY KEY (conversation_id, seq)', leaf);
            EXECUTE format('CREATE UNIQUE INDEX %I ON %I (conversation_id, sender_id, temp_id)', leaf || '_temp_id', leaf);
            EXECUTE format('CREATE UNIQUE INDEX %I ON %I (id)', leaf || '_id', leaf);
            EXECUTE format('CREATE INDEX %I ON %I (conversation_id, target_seq) WHERE target_seq IS NOT NULL',
                           leaf || '_target', leaf);
        ELSIF parent = 'member' THEN
            EXECUTE format('CREATE INDEX %I ON %I (standing_id) WHERE standing_id IS NOT NULL', leaf || '_standing', leaf);
            EXECUTE format('ALTER TABLE %I SET (fillfactor = 70)', leaf);
        ELSIF parent = 'audit' AND p_slot = 0 THEN
            EXECUTE format('CREATE UNIQUE INDEX %I ON %I (id)', leaf || '_id', leaf);
        ELSIF parent IN ('inbox', 'key_device', 'key_message') THEN
            EXECUTE format('ALTER TABLE %I SET (fillfactor = 70)', leaf);
        END IF;
        EXECUTE format('ALTER TABLE %I ATTACH PARTITION %I FOR VALUES IN (%s)', slot_parent(parent, p_slot), leaf, p_slot);
    END LOOP;
    INSERT INTO slot_fence (slot) VALUES (p_slot) ON CONFLICT DO NOTHING;
END $$;

-- === Owners and fences ===

-- Opens or re-opens a lane: waits for the batch that the lane's old connection has in flight, and refuses all later ones
-- of it. False where a newer incarnation or token has it.
CREATE OR REPLACE FUNCTION open_lane(p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint) RETURNS boolean
LANGUAGE plpgsql AS $$
BEGIN
    -- Against a taker that has locked the lanes it found: a lane that it did not see must not start before it is done.
    PERFORM 1 FROM slot_fence f WHERE f.node = p_node ORDER BY f.slot FOR SHARE;
    INSERT INTO lane AS l (node, lane, incarnation, token) VALUES (p_node, p_lane, p_incarnation, p_token)
    ON CONFLICT (node, lane) DO UPDATE SET incarnation = excluded.incarnation, token = excluded.token
        WHERE (l.incarnation, l.token) < (excluded.incarnation, excluded.token);
    RETURN FOUND;
END $$;

-- Has whoever changes owners or seals wait, until the transaction ends, for all that could still write under the old ones:
-- first the slots' fences (against another taker), then every lane of the owners found there. After this their batches in
-- flight are over, and the next ones read the new epochs.
CREATE OR REPLACE FUNCTION lock_owners(p_slots integer[]) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM 1 FROM slot_fence f WHERE f.slot = ANY (p_slots) ORDER BY f.slot FOR UPDATE;
    PERFORM 1 FROM lane l
        WHERE l.node IN (SELECT f.node FROM slot_fence f WHERE f.slot = ANY (p_slots))
        ORDER BY l.node, l.lane FOR UPDATE;
END $$;

-- Changes the owner of slots. The order of the locks is what makes a deposed owner harmless: first the slots' fences
-- (against another taker), then every lane of the owners found there (after this their batches in flight are over, and
-- the next ones read the new epochs), then the change. Returns the slots that the taker owns now. Call it in autocommit
-- only: a taker that freezes must not hold these locks.
-- A higher epoch also ends a seal: a store that slots come back to has sealed them when they left.
CREATE OR REPLACE FUNCTION take_slots(p_node bigint, p_incarnation bigint, p_slots integer[], p_epochs bigint[])
RETURNS TABLE (slot integer) LANGUAGE plpgsql SET lock_timeout = '1500ms' AS $$
#variable_conflict use_column
BEGIN
    PERFORM lock_owners(p_slots);
    UPDATE slot_fence f SET epoch = want.epoch, node = p_node, incarnation = p_incarnation, sealed = false
        FROM unnest(p_slots, p_epochs) AS want (slot, epoch)
        WHERE f.slot = want.slot AND f.epoch < want.epoch;
    RETURN QUERY SELECT f.slot FROM slot_fence f
        JOIN unnest(p_slots, p_epochs) AS want (slot, epoch) ON f.slot = want.slot AND f.epoch = want.epoch
        WHERE f.node = p_node AND f.incarnation = p_incarnation AND NOT f.sealed;
END $$;

-- The fence of every write. First the lane, FOR SHARE: from here to the commit no epoch of this owner's slots can change.
-- Then the epochs, in a statement of its own, so with a snapshot taken after the lock was granted.
-- SQLSTATEs: TT001 the lane was re-opened by another; TT002 (raised by commit_events) a duplicate or a stale seq;
-- TT003 slots that are not, or no longer, this owner's, listed in DETAIL.
CREATE OR REPLACE FUNCTION check_fence(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slots integer[], p_epochs bigint[]
) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    stale text;
BEGIN
    PERFORM 1 FROM lane l
        WHERE l.node = p_node AND l.lane = p_lane AND l.incarnation = p_incarnation AND l.token = p_token FOR SHARE;
    IF NOT FOUND THEN
        RAISE EXCEPTION USING ERRCODE = 'TT001', MESSAGE = 'the lane was opened by another';
    END IF;
    SELECT string_agg(want.slot::text, ',') INTO stale
        FROM unnest(p_slots, p_epochs) AS want (slot, epoch)
        LEFT JOIN slot_fence f ON f.slot = want.slot AND f.epoch = want.epoch
            AND f.node = p_node AND f.incarnation = p_incarnation AND NOT f.sealed
        WHERE f.slot IS NULL;
    IF stale IS NOT NULL THEN
        RAISE EXCEPTION USING ERRCODE = 'TT003', MESSAGE = 'slots fenced', DETAIL = stale;
    END IF;
END $$;

-- Where the logs of slots end, and where fan-out has come to; for who has just taken them. From the leaves: a new connection would
-- first have to learn of all partitions of a parent.
CREATE OR REPLACE FUNCTION slot_ends(p_slots integer[]) RETURNS TABLE (slot integer, last_entry uuid, mailbox_cursor uuid)
LANGUAGE plpgsql STABLE AS $$
BEGIN
    FOREACH slot IN ARRAY p_slots LOOP
        EXECUTE format('SELECT greatest((SELECT e.id FROM event_s%1$s e ORDER BY e.id DESC LIMIT 1), '
                       '(SELECT m.standing_id FROM member_s%1$s m WHERE m.standing_id IS NOT NULL '
                       'ORDER BY m.standing_id DESC LIMIT 1))', slot) INTO last_entry;
        SELECT k.event_id INTO mailbox_cursor FROM slot_cursor k
            WHERE k.slot = slot_ends.slot AND k.consumer = 'mailbox';
        RETURN NEXT;
    END LOOP;
END $$;

-- === Commits ===

-- One group commit of the append path: conversations and members that are new or changed, events with what they do to
-- earlier messages, members' standings, and cursors that moved. At most one row of each conversation, member and standing.
-- The caller assigned ids and seqs from its memory; where that was stale, or an event is a duplicate, a unique index
-- stops it and the whole batch is refused with TT002: the caller then looks closer. Call it in autocommit only.
CREATE OR REPLACE FUNCTION commit_events(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slots integer[], p_epochs bigint[],
    c_slot integer[], c_id uuid[], c_kind smallint[], c_lo uuid[], c_hi uuid[], c_name text[], c_members bigint[],
    c_large boolean[], c_by uuid[], c_at bigint[],
    m_slot integer[], m_conversation uuid[], m_user uuid[], m_role smallint[], m_joined bigint[], m_left bigint[],
    e_slot integer[], e_conversation uuid[], e_seq bigint[], e_id uuid[], e_message_no bigint[], e_kind smallint[],
    e_sender uuid[], e_at bigint[], e_temp_id text[], e_hash bigint[], e_target_seq bigint[], e_target uuid[], e_body bytea[],
    r_slot integer[], r_conversation uuid[], r_message_seq bigint[], r_user uuid[], r_emoji text[], r_add boolean[],
    s_slot integer[], s_conversation uuid[], s_user uuid[], s_id uuid[], s_delivered bigint[], s_read bigint[],
    s_read_message_no bigint[], s_blocks boolean[],
    k_slot integer[], k_consumer text[], k_event uuid[],
    c_settings bytea[]
) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    inserted bigint;
    x        record;
    was      record;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, p_slots, p_epochs);
    IF cardinality(c_slot) > 0 OR ARRAY[2, 3, 4, 130, 131]::smallint[] && e_kind THEN
        PERFORM pg_advisory_xact_lock_shared(content_lock(), s) FROM unnest(p_slots) AS s;
    END IF;
    IF cardinality(c_slot) > 0 THEN
        INSERT INTO conversation (slot, id, kind, direct_lo, direct_hi, name, members, large, created_by, created_at_ms, settings)
            SELECT * FROM unnest(c_slot, c_id, c_kind, c_lo, c_hi, c_name, c_members, c_large, c_by, c_at, c_settings)
            ON CONFLICT (slot, id) DO UPDATE SET
                name = excluded.name, members = excluded.members, large = excluded.large,
                created_by = excluded.created_by, created_at_ms = excluded.created_at_ms, settings = excluded.settings;
    END IF;
    IF cardinality(m_slot) > 0 THEN
        INSERT INTO member (slot, conversation_id, user_id, role, joined_seq, left_seq)
            SELECT * FROM unnest(m_slot, m_conversation, m_user, m_role, m_joined, m_left)
            ON CONFLICT (slot, conversation_id, user_id) DO UPDATE SET
                role = excluded.role, joined_seq = excluded.joined_seq, left_seq = excluded.left_seq;
    END IF;
    IF cardinality(e_slot) > 0 THEN
        INSERT INTO event (slot, conversation_id, seq, id, message_no, kind, sender_id, created_at_ms, temp_id, payload_hash,
                           target_seq, target_id, body)
            SELECT * FROM unnest(e_slot, e_conversation, e_seq, e_id, e_message_no, e_kind, e_sender, e_at, e_temp_id, e_hash,
                                 e_target_seq, e_target, e_body)
            ON CONFLICT DO NOTHING;
        GET DIAGNOSTICS inserted = ROW_COUNT;
        IF inserted <> cardinality(e_slot) THEN
            RAISE EXCEPTION USING ERRCODE = 'TT002', MESSAGE = 'a duplicate or a stale seq';
        END IF;
        -- Edits and deletions. On the leaf: an UPDATE through the parent would plan, and lock, every partition.
        -- 130 and 131 are their shadowed kinds. A shadowed edit changes only a shadowed message, which is 129.
        IF ARRAY[2, 3, 130, 131]::smallint[] && e_kind THEN
            FOR x IN SELECT * FROM unnest(e_slot, e_conversation, e_kind, e_at, e_target_seq, e_body)
                         AS e (slot, conversation, kind, at, target, body) WHERE e.kind IN (2, 3, 130, 131)
            LOOP
                EXECUTE format('SELECT deleted_at_ms IS NULL AS is_there, timer_s, EXISTS (SELECT files_named(body)) AS has_files '
                               'FROM event_s%s WHERE conversation_id = $1 AND seq = $2', x.slot) INTO was USING x.conversation, x.target;
                -- Only where retention applies: elsewhere files are kept.
                IF was.has_files THEN
                    IF was.timer_s IS NOT NULL
                        OR EXISTS (SELECT 1 FROM expiry y WHERE y.slot = x.slot AND y.conversation_id = x.conversation AND y.kind = 1) THEN
                        PERFORM release_files(x.slot, x.conversation, ARRAY[x.target], x.at);
                    END IF;
                END IF;
                IF x.kind IN (2, 130) AND was.is_there IS NOT true THEN
                    -- It was emptied after the edit had been decided.
                    EXECUTE format('UPDATE event_s%s SET body = %L '
                                   'WHERE conversation_id = $1 AND target_seq = $2 AND kind IN (2, 130)', x.slot, ''::bytea)
                        USING x.conversation, x.target;
                ELSIF x.kind IN (2, 130) THEN
                    EXECUTE format('UPDATE event_s%s SET body = $3, edited_at_ms = $4 '
                                   'WHERE conversation_id = $1 AND seq = $2 AND deleted_at_ms IS NULL AND kind = $5', x.slot)
                        USING x.conversation, x.target, x.body, x.at, x.kind - 1;
                ELSE
                    EXECUTE format('UPDATE event_s%s SET body = %L, deleted_at_ms = $3 '
                                   'WHERE conversation_id = $1 AND seq = $2', x.slot, ''::bytea)
                        USING x.conversation, x.target, x.at;
                    EXECUTE format('UPDATE event_s%s SET body = %L '
                                   'WHERE conversation_id = $1 AND target_seq = $2 AND kind IN (2, 130)', x.slot, ''::bytea)
                        USING x.conversation, x.target;
                    EXECUTE format('DELETE FROM reaction_s%s WHERE conversation_id = $1 AND message_seq = $2', x.slot)
                        USING x.conversation, x.target;
                END IF;
            END LOOP;
        END IF;
    END IF;
    IF cardinality(r_slot) > 0 THEN
        FOR x IN SELECT * FROM unnest(r_slot, r_conversation, r_message_seq, r_user, r_emoji, r_add)
                     AS r (slot, conversation, message_seq, user_id, emoji, added)
        LOOP
            IF x.added THEN
                -- Not to a message that was emptied after the reaction had been decided.
                EXECUTE format('INSERT INTO reaction_s%1$s (slot, conversation_id, message_seq, user_id, emoji) SELECT slot, $1, $2, $3, $4 '
                               'FROM event_s%1$s WHERE conversation_id = $1 AND seq = $2 AND deleted_at_ms IS NULL ON CONFLICT DO NOTHING', x.slot)
                    USING x.conversation, x.message_seq, x.user_id, x.emoji;
            ELSE
                EXECUTE format('DELETE FROM reaction_s%s '
                               'WHERE conversation_id = $1 AND message_seq = $2 AND user_id = $3 AND emoji = $4', x.slot)
                    USING x.conversation, x.message_seq, x.user_id, x.emoji;
            END IF;
        END LOOP;
    END IF;
    IF cardinality(s_slot) > 0 THEN
        -- Never inserts: who has a standing is a member. Were it not so, the row would be one of a member long gone.
        INSERT INTO member AS m (slot, conversation_id, user_id, role, joined_seq, left_seq, standing_id, delivered_seq,
                                 read_seq, read_message_no, blocks_peer)
            SELECT s.slot, s.conversation, s.user_id, 0, 1, 0, s.id, s.delivered, s.read, s.read_message_no, s.blocks
            FROM unnest(s_slot, s_conversation, s_user, s_id, s_delivered, s_read, s_read_message_no, s_blocks)
                AS s (slot, conversation, user_id, id, delivered, read, read_message_no, blocks)
            ON CONFLICT (slot, conversation_id, user_id) DO UPDATE SET
                standing_id = excluded.standing_id,
                delivered_seq = greatest(m.delivered_seq, excluded.delivered_seq),
                read_seq = greatest(m.read_seq, excluded.read_seq),
                read_message_no = greatest(m.read_message_no, excluded.read_message_no),
                blocks_peer = excluded.blocks_peer;
    END IF;
    IF cardinality(k_slot) > 0 THEN
        INSERT INTO slot_cursor AS k (slot, consumer, event_id)
            SELECT * FROM unnest(k_slot, k_consumer, k_event)
            ON CONFLICT (slot, consumer) DO UPDATE SET event_id = excluded.event_id WHERE k.event_id < excluded.event_id;
    END IF;
END $$;

-- One commit of the mailbox path: folded inbox rows, mirrored blocks, and profiles.
CREATE OR REPLACE FUNCTION commit_mailboxes(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slots integer[], p_epochs bigint[],
    i_slot integer[], i_user uuid[], i_conversation uuid[], i_peer uuid[], i_name text[], i_large boolean[],
    i_joined bigint[], i_left bigint[], i_last_event uuid[], i_last_seq bigint[], i_last_message_no bigint[],
    i_last_at bigint[], i_read_seq bigint[], i_read_message_no bigint[], i_others_delivered bigint[], i_others_read bigint[],
    i_rev bigint[],
    b_slot integer[], b_user uuid[], b_other uuid[], b_by_user boolean[], b_by_other boolean[],
    u_slot integer[], u_id uuid[], u_name text[], u_own_name boolean[], u_avatar text[], u_shares boolean[],
    u_disabled boolean[],
    i_fields bytea[], u_fields bytea[]
) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, p_slots, p_epochs);
    IF cardinality(i_slot) > 0 THEN
        INSERT INTO inbox (slot, user_id, conversation_id, peer_id, name, large, joined_seq, left_seq, last_event_id, last_seq,
                           last_message_no, last_at_ms, read_seq, read_message_no, others_delivered_seq, others_read_seq, rev,
                           fields)
            SELECT * FROM unnest(i_slot, i_user, i_conversation, i_peer, i_name, i_large, i_joined, i_left, i_last_event,
                                 i_last_seq, i_last_message_no, i_last_at, i_read_seq, i_read_message_no,
                                 i_others_delivered, i_others_read, i_rev, i_fields)
            ON CONFLICT (slot, user_id, conversation_id) DO UPDATE SET
                peer_id = excluded.peer_id, name = excluded.name, large = excluded.large, joined_seq = excluded.joined_seq,
                left_seq = excluded.left_seq, last_event_id = excluded.last_event_id, last_seq = excluded.last_seq,
                last_message_no = excluded.last_message_no, last_at_ms = excluded.last_at_ms,
                read_seq = excluded.read_seq, read_message_no = excluded.read_message_no,
                others_delivered_seq = excluded.others_delivered_seq, others_read_seq = excluded.others_read_seq,
                rev = excluded.rev, fields = excluded.fields;
    END IF;
    IF cardinality(b_slot) > 0 THEN
        INSERT INTO block (slot, user_id, other_id, by_user, by_other)
            SELECT * FROM unnest(b_slot, b_user, b_other, b_by_user, b_by_other)
            ON CONFLICT (slot, user_id, other_id) DO UPDATE SET by_user = excluded.by_user, by_other = excluded.by_other;
    END IF;
    IF cardinality(u_slot) > 0 THEN
        INSERT INTO profile (slot, user_id, name, own_name, avatar_url, shares_presence, disabled, fields)
            SELECT * FROM unnest(u_slot, u_id, u_name, u_own_name, u_avatar, u_shares, u_disabled, u_fields)
            ON CONFLICT (slot, user_id) DO UPDATE SET
                name = excluded.name, own_name = excluded.own_name, avatar_url = excluded.avatar_url,
                shares_presence = excluded.shares_presence, disabled = excluded.disabled, fields = excluded.fields;
        INSERT INTO search_name_due (slot, user_id) SELECT * FROM unnest(u_slot, u_id);
    END IF;
END $$;

-- One commit of notifications: devices as they are from now on, and notices, merged: the mark only grows, and what is NULL
-- stays as it is.
CREATE OR REPLACE FUNCTION commit_notices(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slots integer[], p_epochs bigint[],
    d_slot integer[], d_user uuid[], d_id uuid[], d_platform smallint[], d_state smallint[], d_token text[],
    d_app_version text[], d_at bigint[],
    n_slot integer[], n_user uuid[], n_conversation uuid[], n_handled bigint[], n_muted bigint[],
    n_quiet_from smallint[], n_quiet_to smallint[], n_utc_offset smallint[],
    d_sign_in bytea[]
) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, p_slots, p_epochs);
    IF cardinality(d_slot) > 0 THEN
        INSERT INTO device AS d (slot, user_id, device_id, platform, state, token, app_version, registered_at_ms,
                                 sign_in, active_since_ms)
            SELECT x.*, x.at FROM unnest(d_slot, d_user, d_id, d_platform, d_state, d_token, d_app_version, d_at, d_sign_in)
                AS x (slot, user_id, device_id, platform, state, token, app_version, at, sign_in)
            ON CONFLICT (slot, user_id, device_id) DO UPDATE SET
                state = excluded.state, token = excluded.token, app_version = excluded.app_version,
                registered_at_ms = excluded.registered_at_ms, sign_in = excluded.sign_in,
                active_since_ms = CASE WHEN d.state = 1 THEN d.active_since_ms ELSE excluded.active_since_ms END;
    END IF;
    IF cardinality(n_slot) > 0 THEN
        INSERT INTO notice AS n (slot, user_id, conversation_id, handled_seq, muted_until_ms, quiet_from, quiet_to,
                                 utc_offset)
            SELECT * FROM unnest(n_slot, n_user, n_conversation, n_handled, n_muted, n_quiet_from, n_quiet_to, n_utc_offset)
            ON CONFLICT (slot, user_id, conversation_id) DO UPDATE SET
                handled_seq = greatest(n.handled_seq, excluded.handled_seq),
                muted_until_ms = coalesce(excluded.muted_until_ms, n.muted_until_ms),
                quiet_from = coalesce(excluded.quiet_from, n.quiet_from),
                quiet_to = coalesce(excluded.quiet_to, n.quiet_to),
                utc_offset = coalesce(excluded.utc_offset, n.utc_offset);
    END IF;
END $$;

-- === Moves ===

CREATE OR REPLACE FUNCTION timeline() RETURNS integer LANGUAGE sql AS 'SELECT timeline_id FROM pg_control_checkpoint()';

-- In the target: begins to fill the slots' partitions for a move, and returns the number of this filling. SQLSTATE TT004:
-- a newer move has a slot, or this move is past it, or somebody owns a slot here.
CREATE OR REPLACE FUNCTION begin_fill(p_move bigint, p_slots integer[], p_source_timeline integer) RETURNS integer
LANGUAGE plpgsql AS $$
DECLARE
    number integer;
BEGIN
    INSERT INTO slot_move (slot, move_id, fill, filling, source_timeline, target_timeline)
        SELECT s, 0, 0, false, 0, 0 FROM unnest(p_slots) AS s ORDER BY s ON CONFLICT DO NOTHING;
    PERFORM 1 FROM slot_move m WHERE m.slot = ANY (p_slots) ORDER BY m.slot FOR UPDATE;
    IF EXISTS (SELECT 1 FROM slot_move m WHERE m.slot = ANY (p_slots)
                   AND (m.move_id > p_move OR (m.move_id = p_move AND NOT m.filling))) THEN
        RAISE EXCEPTION USING ERRCODE = 'TT004', MESSAGE = 'the partitions are not this filling''s';
    END IF;
    IF EXISTS (SELECT 1 FROM slot_fence f WHERE f.slot = ANY (p_slots) AND f.node <> 0) THEN
        RAISE EXCEPTION USING ERRCODE = 'TT004', MESSAGE = 'somebody owns a slot in the target';
    END IF;
    SELECT max(m.fill) + 1 INTO number FROM slot_move m WHERE m.slot = ANY (p_slots);
    UPDATE slot_move SET move_id = p_move, fill = number, filling = true, source_timeline = p_source_timeline,
        target_timeline = timeline() WHERE slot = ANY (p_slots);
    -- An earlier filling's says nothing of this one.
    DELETE FROM move_marker WHERE move_id = p_move;
    RETURN number;
END $$;

-- In the target: holds the marks until the transaction ends, where they are this filling's. TT004 where they are not.
CREATE OR REPLACE FUNCTION check_fill(p_move bigint, p_slots integer[], p_fill integer) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM 1 FROM slot_move m WHERE m.slot = ANY (p_slots) ORDER BY m.slot FOR UPDATE;
    IF (SELECT count(*) FROM slot_move m
            WHERE m.slot = ANY (p_slots) AND m.move_id = p_move AND m.fill = p_fill AND m.filling)
        <> cardinality(p_slots) THEN
        RAISE EXCEPTION USING ERRCODE = 'TT004', MESSAGE = 'the partitions are not this filling''s';
    END IF;
END $$;

-- In the target: empty partitions for a slot. Emptied, not dropped: that would lock the parents.
CREATE OR REPLACE FUNCTION empty_slot(p_move bigint, p_slot integer, p_fill integer) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    leaf text;
BEGIN
    PERFORM check_fill(p_move, ARRAY[p_slot], p_fill);
    PERFORM create_slot(p_slot);
    FOR leaf IN SELECT slot_leaves(ARRAY[p_slot]) LOOP
        EXECUTE format('TRUNCATE %I', leaf);
    END LOOP;
    DELETE FROM slot_cursor WHERE slot = p_slot;
END $$;

-- In the target: the partitions are what they are, and nobody fills them any more.
CREATE OR REPLACE FUNCTION close_fill(p_move bigint, p_slots integer[], p_fill integer) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fill(p_move, p_slots, p_fill);
    UPDATE slot_move SET filling = false WHERE slot = ANY (p_slots);
END $$;

-- In the source: the slots take no more writes. As take_slots, on behalf of the owners that the map names, and with the
-- marker in the same transaction. Returns the slots that are sealed at these epochs. Call it in autocommit only.
CREATE OR REPLACE FUNCTION seal_slots(p_move bigint, p_slots integer[], p_epochs bigint[]) RETURNS TABLE (slot integer)
LANGUAGE plpgsql SET lock_timeout = '100ms' AS $$
#variable_conflict use_column
BEGIN
    PERFORM lock_owners(p_slots);
    UPDATE slot_fence f SET epoch = want.epoch, sealed = true
        FROM unnest(p_slots, p_epochs) AS want (slot, epoch)
        WHERE f.slot = want.slot AND f.epoch < want.epoch;
    INSERT INTO move_marker (move_id) VALUES (p_move) ON CONFLICT DO NOTHING;
    RETURN QUERY SELECT f.slot FROM slot_fence f
        JOIN unnest(p_slots, p_epochs) AS want (slot, epoch) ON f.slot = want.slot AND f.epoch = want.epoch
        WHERE f.sealed;
END $$;

-- In the store that a move leaves: nobody owns the slots here, and no driver of this move or an older one may fill them
-- again. Returns the slots whose partitions are to go: those that a newer move has are left alone.
CREATE OR REPLACE FUNCTION give_up_slots(p_move bigint, p_slots integer[]) RETURNS TABLE (slot integer) LANGUAGE plpgsql AS $$
#variable_conflict use_column
BEGIN
    INSERT INTO slot_move (slot, move_id, fill, filling, source_timeline, target_timeline)
        SELECT s, 0, 0, false, 0, 0 FROM unnest(p_slots) AS s ORDER BY s ON CONFLICT DO NOTHING;
    PERFORM 1 FROM slot_move m WHERE m.slot = ANY (p_slots) ORDER BY m.slot FOR UPDATE;
    UPDATE slot_move m SET move_id = p_move, filling = false WHERE m.slot = ANY (p_slots) AND m.move_id <= p_move;
    UPDATE slot_fence f SET node = 0, incarnation = 0 FROM slot_move m
        WHERE f.slot = m.slot AND m.slot = ANY (p_slots) AND m.move_id = p_move AND f.node <> 0;
    DELETE FROM slot_cursor k USING slot_move m
        WHERE k.slot = m.slot AND m.slot = ANY (p_slots) AND m.move_id = p_move;
    DELETE FROM move_marker WHERE move_id = p_move;
    DELETE FROM search_name_slot n WHERE n.slot = ANY (p_slots);
    DELETE FROM emptied_block b WHERE b.slot = ANY (p_slots);
    DELETE FROM file_use_cursor k WHERE k.slot = ANY (p_slots);
    DELETE FROM file_use u WHERE u.slot = ANY (p_slots);
    RETURN QUERY SELECT m.slot FROM slot_move m WHERE m.slot = ANY (p_slots) AND m.move_id = p_move;
END $$;

-- === Comparing ===
-- A unit is the rows of one table, slot and key (a conversation or a user), of events and reactions also of one block of 256 seqs. Of each:
-- how many rows, and the sum of their hashes, which does not depend on their order.

-- The column by which the rows of a table make units.
CREATE OR REPLACE FUNCTION unit_key(p_parent text) RETURNS text LANGUAGE sql IMMUTABLE AS $$
    SELECT CASE WHEN p_parent = 'conversation' THEN 'id'
                WHEN p_parent = 'audit' THEN 'chain'
                WHEN p_parent IN ('member', 'event', 'reaction', 'expiry') THEN 'conversation_id' ELSE 'user_id' END
$$;

-- The column by which they make blocks; NULL where all rows of a key are one unit.
CREATE OR REPLACE FUNCTION unit_seq(p_parent text) RETURNS text LANGUAGE sql IMMUTABLE AS $$
    SELECT CASE p_parent WHEN 'event' THEN 'seq' WHEN 'reaction' THEN 'message_seq' WHEN 'audit' THEN 'seq' END
$$;

-- Where the slots' data stand: every change after this is in changed_units of it.
CREATE OR REPLACE FUNCTION slot_positions(p_slots integer[]) RETURNS TABLE (slot integer, event uuid, xid bigint)
LANGUAGE plpgsql AS $$
DECLARE
    s integer;
BEGIN
    FOREACH s IN ARRAY p_slots LOOP
        slot := s;
        xid := pg_snapshot_xmin(pg_current_snapshot())::text::bigint;
        EXECUTE format('SELECT id FROM event_s%s ORDER BY id DESC LIMIT 1', s) INTO event;
        event := coalesce(event, '00000000-0000-0000-0000-000000000000');
        RETURN NEXT;
    END LOOP;
END $$;

CREATE OR REPLACE FUNCTION all_units(p_slots integer[])
RETURNS TABLE (parent text, slot integer, key uuid, block bigint, rows bigint, hash numeric) LANGUAGE plpgsql AS $$
DECLARE
    s integer;
BEGIN
    FOREACH s IN ARRAY p_slots LOOP
        RETURN QUERY EXECUTE (
            SELECT string_agg(format('SELECT %1$L::text, %2$s, %3$s, %4$s / 256, count(*), sum(hashtextextended(t::text, 0)) '
                                     'FROM %1$s_s%2$s t GROUP BY 3, 4', p, s, unit_key(p), coalesce(unit_seq(p), '0::bigint')),
                              ' UNION ALL ')
            FROM unnest(slot_parents()) AS p);
    END LOOP;
END $$;

-- The units that may have changed since. Events by id; what an edit, a deletion or a reaction did to earlier ones, by their
-- target; everything else by the transaction that wrote the row. What was emptied or deleted without an event is in emptied_block.
CREATE OR REPLACE FUNCTION changed_units(p_slots integer[], p_events uuid[], p_xids bigint[])
RETURNS TABLE (parent text, slot integer, key uuid, block bigint) LANGUAGE plpgsql AS $$
DECLARE
    x record;
BEGIN
    FOR x IN SELECT * FROM unnest(p_slots, p_events, p_xids) AS p (slot, event, xid) LOOP
        RETURN QUERY EXECUTE format($q$
            WITH new AS MATERIALIZED (SELECT conversation_id, seq, target_seq FROM event_s%1$s WHERE id > $1)
            SELECT DISTINCT 'event', %1$s, conversation_id, seq / 256 FROM new
            UNION SELECT 'event', %1$s, conversation_id, target_seq / 256 FROM new WHERE target_seq IS NOT NULL
            UNION SELECT 'event', %1$s, e.conversation_id, e.seq / 256 FROM new JOIN event_s%1$s e
                ON e.conversation_id = new.conversation_id AND e.target_seq = new.target_seq
            UNION SELECT 'reaction', %1$s, conversation_id, target_seq / 256 FROM new WHERE target_seq IS NOT NULL
            UNION SELECT 'audit', %1$s, chain, seq / 256 FROM audit_s%1$s
                WHERE seq > coalesce((SELECT seq FROM audit_s%1$s WHERE slot = 0 AND age(xmin) > $2 ORDER BY seq DESC LIMIT 1), 0) AND slot = 0
            UNION SELECT p, %1$s, conversation_id, block FROM emptied_block b, unnest(ARRAY['event', 'reaction']) AS p
                WHERE b.slot = %1$s AND age(b.xmin) <= $2
        $q$, x.slot) || (
            SELECT string_agg(format(' UNION SELECT %1$L, %2$s, %3$s, 0 FROM %1$s_s%2$s WHERE age(xmin) <= $2', p, x.slot, unit_key(p)), '')
            FROM unnest(slot_parents()) AS p WHERE unit_seq(p) IS NULL)
        USING x.event, age((x.xid % 4294967296)::text::xid);
    END LOOP;
END $$;

-- Some units as they are now; one that is not there is missing from the result.
CREATE OR REPLACE FUNCTION some_units(p_parents text[], p_slots integer[], p_keys uuid[], p_blocks bigint[])
RETURNS TABLE (parent text, slot integer, key uuid, block bigint, rows bigint, hash numeric) LANGUAGE plpgsql AS $$
DECLARE
    x record;
BEGIN
    FOR x IN SELECT u.parent, u.slot, array_agg(u.key) AS keys, array_agg(u.block) AS blocks
             FROM unnest(p_parents, p_slots, p_keys, p_blocks) AS u (parent, slot, key, block) GROUP BY u.parent, u.slot
    LOOP
        RETURN QUERY EXECUTE format(
            CASE WHEN unit_seq(x.parent) IS NOT NULL THEN $q$
                SELECT %1$L, %2$s, u.key, u.block, count(*), sum(hashtextextended(t::text, 0))
                FROM unnest($1, $2) AS u (key, block) JOIN %1$s_s%2$s t
                    ON t.slot = %2$s AND t.%4$s = u.key AND t.%3$s >= u.block * 256 AND t.%3$s < (u.block + 1) * 256
                GROUP BY u.key, u.block
            $q$ ELSE $q$
                SELECT %1$L, %2$s, u.key, u.block, count(*), sum(hashtextextended(t::text, 0))
                FROM unnest($1, $2) AS u (key, block) JOIN %1$s_s%2$s t ON t.slot = %2$s AND t.%3$s = u.key
                GROUP BY u.key, u.block
            $q$ END,
            x.parent, x.slot, coalesce(unit_seq(x.parent), unit_key(x.parent)), unit_key(x.parent))
            USING x.keys, x.blocks;
    END LOOP;
END $$;

-- === Keys ===
-- Those that write are called in autocommit only, each for many requests at once, and answer a row for each item in their order.
-- Statements name the leaf: through the parent an UPDATE would plan, and lock, every partition.

-- Places in the ring of a device: DEVICE_QUEUE_MAX of crates/wire/src/limits.rs.
CREATE OR REPLACE FUNCTION key_places() RETURNS bigint LANGUAGE sql IMMUTABLE AS 'SELECT 1000::bigint';

-- Those that messages of one other user may have: DEVICE_QUEUE_OF_ONE_MAX there. Else anybody could keep everybody's from coming.
CREATE OR REPLACE FUNCTION key_places_of_one() RETURNS bigint LANGUAGE sql IMMUTABLE AS 'SELECT 200::bigint';

CREATE OR REPLACE FUNCTION key_place(p_position bigint) RETURNS smallint LANGUAGE sql IMMUTABLE AS
    'SELECT (p_position % 1000)::smallint';

-- The places of the positions after one, up to another.
CREATE OR REPLACE FUNCTION key_places_between(p_after bigint, p_up_to bigint) RETURNS smallint[] LANGUAGE sql IMMUTABLE AS
    'SELECT ARRAY(SELECT key_place(p) FROM generate_series(p_after + 1, p_up_to) AS p)';

-- Devices as they are from now on, with more one-time keys (k_*, of the k_device-th device). What is NULL stays as it is.
-- Outcomes: 0 done, 1 it is another device's id or was removed, 2 too many devices, 3 too many one-time keys.
CREATE OR REPLACE FUNCTION put_key_devices(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slots integer[], p_epochs bigint[],
    d_slot integer[], d_user uuid[], d_id uuid[], d_name text[], d_identity text[], d_signing text[], d_signature text[],
    f_id text[], f_key text[], f_signature text[],
    k_device bigint[], k_id text[], k_key text[], k_signature text[],
    p_devices_max bigint, p_devices_ever_max bigint, p_keys_max bigint
) RETURNS TABLE (outcome smallint, unclaimed integer) LANGUAGE plpgsql AS $$
DECLARE
    x              record;
    old            key_device;
    active         bigint;
    ever           bigint;
    new_ids        text[];
    new_keys       text[];
    new_signatures text[];
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, p_slots, p_epochs);
    FOR x IN SELECT * FROM unnest(d_slot, d_user, d_id, d_name, d_identity, d_signing, d_signature, f_id, f_key, f_signature)
                 WITH ORDINALITY AS d (slot, user_id, id, name, identity, signing, signature, f_id, f_key, f_signature, ord)
                 ORDER BY d.ord
    LOOP
        unclaimed := 0;
        EXECUTE format('SELECT * FROM key_device_s%1$s WHERE slot = %1$s AND user_id = $1 AND device_id = $2', x.slot)
            INTO old USING x.user_id, x.id;
        IF old.state IS NULL THEN
            EXECUTE format('SELECT count(*) FILTER (WHERE state = 1), count(*) FROM key_device_s%1$s '
                           'WHERE slot = %1$s AND user_id = $1', x.slot) INTO active, ever USING x.user_id;
            outcome := CASE WHEN active >= p_devices_max OR ever >= p_devices_ever_max THEN 2 ELSE 0 END;
        ELSE
            outcome := CASE WHEN old.state <> 1 OR old.identity_key <> x.identity OR old.signing_key <> x.signing THEN 1
                            ELSE 0 END;
        END IF;
        IF outcome = 0 THEN
            SELECT coalesce(old.one_time_ids, '{}') || array_agg(k.id ORDER BY k.ord),
                   coalesce(old.one_time_keys, '{}') || array_agg(k.key ORDER BY k.ord),
                   coalesce(old.one_time_signatures, '{}') || array_agg(k.signature ORDER BY k.ord)
                INTO new_ids, new_keys, new_signatures
                FROM unnest(k_device, k_id, k_key, k_signature) WITH ORDINALITY AS k (device, id, key, signature, ord)
                WHERE k.device = x.ord AND (old.state IS NULL
                    OR k.id <> ALL (old.one_time_ids) AND k.id <> ALL (old.given_ids));
            unclaimed := cardinality(new_ids);
            IF unclaimed > p_keys_max AND unclaimed > coalesce(cardinality(old.one_time_ids), 0) THEN
                outcome := 3;
            END IF;
        END IF;
        IF outcome = 0 THEN
            INSERT INTO key_device AS d (slot, user_id, device_id, state, name, identity_key, signing_key, signature,
                                         fallback_id, fallback_key, fallback_signature, one_time_ids, one_time_keys,
                                         one_time_signatures, given_ids, newest_position, acknowledged)
                VALUES (x.slot, x.user_id, x.id, 1, x.name, x.identity, x.signing, x.signature, x.f_id, x.f_key,
                        x.f_signature, new_ids, new_keys, new_signatures, '{}', 0, 0)
                ON CONFLICT (slot, user_id, device_id) DO UPDATE SET
                    name = coalesce(excluded.name, d.name), signature = excluded.signature,
                    fallback_id = coalesce(excluded.fallback_id, d.fallback_id),
                    fallback_key = coalesce(excluded.fallback_key, d.fallback_key),
                    fallback_signature = coalesce(excluded.fallback_signature, d.fallback_signature),
                    one_time_ids = excluded.one_time_ids, one_time_keys = excluded.one_time_keys,
                    one_time_signatures = excluded.one_time_signatures;
        END IF;
        RETURN NEXT;
    END LOOP;
END $$;

-- Devices that have no keys any more, get no messages, and do not come back.
CREATE OR REPLACE FUNCTION remove_key_devices(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slots integer[], p_epochs bigint[],
    d_slot integer[], d_user uuid[], d_id uuid[]
) RETURNS TABLE (is_there boolean) LANGUAGE plpgsql AS $$
DECLARE
    x       record;
    updated bigint;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, p_slots, p_epochs);
    FOR x IN SELECT * FROM unnest(d_slot, d_user, d_id) WITH ORDINALITY AS d (slot, user_id, id, ord) ORDER BY d.ord LOOP
        EXECUTE format('UPDATE key_device_s%1$s SET state = 2, name = NULL, identity_key = %2$L, signing_key = %2$L, '
                       'signature = %2$L, fallback_id = NULL, fallback_key = NULL, fallback_signature = NULL, '
                       'one_time_ids = %3$L, one_time_keys = %3$L, one_time_signatures = %3$L, given_ids = %3$L, '
                       'acknowledged = newest_position '
                       'WHERE slot = %1$s AND user_id = $1 AND device_id = $2 AND state = 1', x.slot, '', '{}')
            USING x.user_id, x.id;
        GET DIAGNOSTICS updated = ROW_COUNT;
        is_there := updated > 0;
        IF is_there THEN
            EXECUTE format('UPDATE key_message_s%1$s SET body = %2$L '
                           'WHERE slot = %1$s AND user_id = $1 AND device_id = $2 AND body <> %2$L', x.slot, '')
                USING x.user_id, x.id;
        END IF;
        RETURN NEXT;
    END LOOP;
END $$;

-- Gives out a one-time key of each device, never to be given again. It is the fallback key where there is none, where the device is to be
-- spared, or where its user has blocked the claimer, who does not notice. NULLs where there is neither. An id stays among those given for
-- as long as an upload of it may be under way, which has p_remembered of them at most.
CREATE OR REPLACE FUNCTION claim_keys_for(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slots integer[], p_epochs bigint[],
    c_slot integer[], c_user uuid[], c_device uuid[], c_claimer uuid[], c_is_spared boolean[], p_remembered bigint
) RETURNS TABLE (key_id text, key text, signature text, is_fallback boolean) LANGUAGE plpgsql AS $$
DECLARE
    x          record;
    old        key_device;
    is_blocked boolean;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, p_slots, p_epochs);
    FOR x IN SELECT * FROM unnest(c_slot, c_user, c_device, c_claimer, c_is_spared)
                 WITH ORDINALITY AS c (slot, user_id, device_id, claimer, is_spared, ord) ORDER BY c.ord
    LOOP
        EXECUTE format('SELECT * FROM key_device_s%1$s '
                       'WHERE slot = %1$s AND user_id = $1 AND device_id = $2 AND state = 1', x.slot)
            INTO old USING x.user_id, x.device_id;
        EXECUTE format('SELECT EXISTS (SELECT 1 FROM block_s%1$s WHERE slot = %1$s AND user_id = $1 AND other_id = $2 '
                       'AND by_user)', x.slot) INTO is_blocked USING x.user_id, x.claimer;
        is_fallback := x.is_spared OR is_blocked OR coalesce(cardinality(old.one_time_ids), 0) = 0;
        IF is_fallback THEN
            key_id := old.fallback_id; key := old.fallback_key; signature := old.fallback_signature;
        ELSE
            key_id := old.one_time_ids[1]; key := old.one_time_keys[1]; signature := old.one_time_signatures[1];
            EXECUTE format('UPDATE key_device_s%1$s SET one_time_ids = one_time_ids[2:], one_time_keys = one_time_keys[2:], '
                           'one_time_signatures = one_time_signatures[2:], given_ids = ($3 || given_ids)[1:$4] '
                           'WHERE slot = %1$s AND user_id = $1 AND device_id = $2', x.slot)
                USING x.user_id, x.device_id, key_id, p_remembered;
        END IF;
        RETURN NEXT;
    END LOOP;
END $$;

-- Puts messages into the queues of devices. Outcomes: 0 done, 1 no such device, 2 the queue is full, or the sender's part of it. It waits where it is in the
-- queue now: not where the user has blocked the sender.
CREATE OR REPLACE FUNCTION send_key_messages(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slots integer[], p_epochs bigint[],
    m_slot integer[], m_user uuid[], m_device uuid[], m_id uuid[], m_sender uuid[], m_sender_device uuid[], m_body text[],
    m_at bigint[]
) RETURNS TABLE (outcome smallint, waits boolean) LANGUAGE plpgsql AS $$
DECLARE
    x          record;
    newest     bigint;
    acked      bigint;
    is_blocked boolean;
    is_full    boolean;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, p_slots, p_epochs);
    FOR x IN SELECT * FROM unnest(m_slot, m_user, m_device, m_id, m_sender, m_sender_device, m_body, m_at)
                 WITH ORDINALITY AS m (slot, user_id, device_id, id, sender, sender_device, body, at, ord) ORDER BY m.ord
    LOOP
        outcome := 0;
        waits := false;
        EXECUTE format('SELECT newest_position, acknowledged FROM key_device_s%1$s '
                       'WHERE slot = %1$s AND user_id = $1 AND device_id = $2 AND state = 1', x.slot)
            INTO newest, acked USING x.user_id, x.device_id;
        IF newest IS NULL THEN
            outcome := 1;
            RETURN NEXT;
            CONTINUE;
        END IF;
        EXECUTE format('SELECT EXISTS (SELECT 1 FROM block_s%1$s WHERE slot = %1$s AND user_id = $1 AND other_id = $2 '
                       'AND by_user)', x.slot) INTO is_blocked USING x.user_id, x.sender;
        IF NOT is_blocked THEN
            EXECUTE format('SELECT EXISTS (SELECT 1 FROM key_message_s%1$s WHERE slot = %1$s AND user_id = $1 '
                           'AND device_id = $2 AND place = ANY ($3) AND message_id = $4 AND sender_id = $5)', x.slot)
                INTO waits USING x.user_id, x.device_id, key_places_between(acked, newest), x.id, x.sender;
            is_full := newest - acked >= key_places();
            IF NOT waits AND NOT is_full AND newest - acked >= key_places_of_one() AND x.sender <> x.user_id THEN
                EXECUTE format('SELECT count(*) >= key_places_of_one() FROM key_message_s%1$s WHERE slot = %1$s AND user_id = $1 '
                               'AND device_id = $2 AND place = ANY ($3) AND sender_id = $4', x.slot)
                    INTO is_full USING x.user_id, x.device_id, key_places_between(acked, newest), x.sender;
            END IF;
            IF NOT waits AND is_full THEN
                outcome := 2;
            ELSIF NOT waits THEN
                newest := newest + 1;
                INSERT INTO key_message (slot, user_id, device_id, place, position, message_id, sender_id,
                                         sender_device_id, body, created_at_ms)
                    VALUES (x.slot, x.user_id, x.device_id, key_place(newest), newest, x.id, x.sender, x.sender_device,
                            x.body, x.at)
                    ON CONFLICT (slot, user_id, device_id, place) DO UPDATE SET
                        position = excluded.position, message_id = excluded.message_id, sender_id = excluded.sender_id,
                        sender_device_id = excluded.sender_device_id, body = excluded.body,
                        created_at_ms = excluded.created_at_ms;
                EXECUTE format('UPDATE key_device_s%1$s SET newest_position = $3 '
                               'WHERE slot = %1$s AND user_id = $1 AND device_id = $2', x.slot)
                    USING x.user_id, x.device_id, newest;
                waits := true;
            END IF;
        END IF;
        RETURN NEXT;
    END LOOP;
END $$;

-- The devices have everything up to there: what waited is emptied.
CREATE OR REPLACE FUNCTION acknowledge_key_messages(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slots integer[], p_epochs bigint[],
    a_slot integer[], a_user uuid[], a_device uuid[], a_up_to bigint[]
) RETURNS TABLE (is_there boolean) LANGUAGE plpgsql AS $$
DECLARE
    x      record;
    newest bigint;
    acked  bigint;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, p_slots, p_epochs);
    FOR x IN SELECT * FROM unnest(a_slot, a_user, a_device, a_up_to)
                 WITH ORDINALITY AS a (slot, user_id, device_id, up_to, ord) ORDER BY a.ord
    LOOP
        EXECUTE format('SELECT newest_position, acknowledged FROM key_device_s%1$s '
                       'WHERE slot = %1$s AND user_id = $1 AND device_id = $2 AND state = 1', x.slot)
            INTO newest, acked USING x.user_id, x.device_id;
        is_there := newest IS NOT NULL;
        newest := least(newest, x.up_to);
        IF is_there AND newest > acked THEN
            EXECUTE format('UPDATE key_message_s%1$s SET body = %2$L '
                           'WHERE slot = %1$s AND user_id = $1 AND device_id = $2 AND place = ANY ($3)', x.slot, '')
                USING x.user_id, x.device_id, key_places_between(acked, newest);
            EXECUTE format('UPDATE key_device_s%1$s SET acknowledged = $3 '
                           'WHERE slot = %1$s AND user_id = $1 AND device_id = $2', x.slot)
                USING x.user_id, x.device_id, newest;
        END IF;
        RETURN NEXT;
    END LOOP;
END $$;

-- Headers of backups, and entries of the same or others, which requests (e_request) put all or none of. A row for each request, in
-- the order of their numbers: whether there was room.
CREATE OR REPLACE FUNCTION put_key_backups(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slots integer[], p_epochs bigint[],
    h_slot integer[], h_user uuid[], h_body text[],
    e_request bigint[], e_slot integer[], e_user uuid[], e_id text[], e_body text[], p_entries_max bigint
) RETURNS TABLE (has_room boolean) LANGUAGE plpgsql AS $$
DECLARE
    x     record;
    known bigint;
    added bigint;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, p_slots, p_epochs);
    FOR x IN SELECT * FROM unnest(h_slot, h_user, h_body) WITH ORDINALITY AS h (slot, user_id, body, ord) ORDER BY h.ord LOOP
        INSERT INTO key_backup (slot, user_id, entry_id, body, entries) VALUES (x.slot, x.user_id, '', x.body, 0)
            ON CONFLICT (slot, user_id, entry_id) DO UPDATE SET body = excluded.body;
    END LOOP;
    FOR x IN SELECT e.slot, e.user_id, array_agg(e.id) AS ids, array_agg(e.body) AS bodies
             FROM unnest(e_request, e_slot, e_user, e_id, e_body) AS e (request, slot, user_id, id, body)
             GROUP BY e.request, e.slot, e.user_id ORDER BY e.request
    LOOP
        EXECUTE format('SELECT (SELECT entries FROM key_backup_s%1$s WHERE slot = %1$s AND user_id = $1 AND entry_id = %2$L), '
                       'count(*) FROM unnest($2) AS i (id) WHERE NOT EXISTS (SELECT 1 FROM key_backup_s%1$s b '
                       'WHERE b.slot = %1$s AND b.user_id = $1 AND b.entry_id = i.id)', x.slot, '')
            INTO known, added USING x.user_id, x.ids;
        has_room := coalesce(known, 0) + added <= p_entries_max;
        IF has_room THEN
            INSERT INTO key_backup (slot, user_id, entry_id, body, entries)
                SELECT x.slot, x.user_id, e.id, e.body, 0 FROM unnest(x.ids, x.bodies) AS e (id, body)
                ON CONFLICT (slot, user_id, entry_id) DO UPDATE SET body = excluded.body;
            INSERT INTO key_backup AS b (slot, user_id, entry_id, body, entries) VALUES (x.slot, x.user_id, '', '', added)
                ON CONFLICT (slot, user_id, entry_id) DO UPDATE SET entries = b.entries + excluded.entries;
        END IF;
        RETURN NEXT;
    END LOOP;
END $$;

-- Empties headers of backups, and p_step of the entries after one. The last of these; NULL where there are no more.
CREATE OR REPLACE FUNCTION empty_key_backups(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slots integer[], p_epochs bigint[],
    b_slot integer[], b_user uuid[], b_after text[], p_step bigint
) RETURNS TABLE (next_id text) LANGUAGE plpgsql AS $$
DECLARE
    x     record;
    up_to text;
    seen  bigint;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, p_slots, p_epochs);
    FOR x IN SELECT * FROM unnest(b_slot, b_user, b_after) WITH ORDINALITY AS b (slot, user_id, after, ord) ORDER BY b.ord LOOP
        EXECUTE format('SELECT max(c.entry_id), count(*) FROM (SELECT entry_id FROM key_backup_s%1$s WHERE slot = %1$s '
                       'AND user_id = $1 AND entry_id > $2 ORDER BY entry_id LIMIT $3) c', x.slot)
            INTO up_to, seen USING x.user_id, x.after, p_step;
        EXECUTE format('UPDATE key_backup_s%1$s SET body = %2$L WHERE slot = %1$s AND user_id = $1 '
                       'AND (entry_id = %2$L OR entry_id > $2 AND entry_id <= $3) AND body <> %2$L', x.slot, '')
            USING x.user_id, x.after, up_to;
        next_id := CASE WHEN seen = p_step THEN up_to END;
        RETURN NEXT;
    END LOOP;
END $$;

-- === The texts of user ids ===

CREATE OR REPLACE FUNCTION store_user_texts(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slots integer[], p_epochs bigint[],
    u_slot integer[], u_user uuid[], u_text text[]
) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, p_slots, p_epochs);
    INSERT INTO user_text SELECT * FROM unnest(u_slot, u_user, u_text) AS u (slot, user_id, text)
        WHERE NOT is_erased(u.slot, u.user_id) ON CONFLICT DO NOTHING;
END $$;

-- === Exports, erasures and merges ===
-- One lane writes their jobs, so what a function has read stays as it is. Each may be repeated.

-- Whether the user was erased, and the app has not enabled them again. A slot of an earlier release's node has no jobs.
CREATE OR REPLACE FUNCTION is_erased(p_slot integer, p_user uuid) RETURNS boolean LANGUAGE plpgsql STABLE AS $$
DECLARE
    answer boolean := false;
BEGIN
    IF to_regclass('personal_job_s' || p_slot) IS NOT NULL THEN
        EXECUTE format('SELECT EXISTS (SELECT 1 FROM personal_job_s%1$s j JOIN profile_s%1$s p USING (slot, user_id) '
                       'WHERE j.slot = %1$s AND j.user_id = $1 AND j.kind = 1 AND p.disabled)', p_slot) INTO answer USING p_user;
    END IF;
    RETURN answer;
END $$;

-- Replaces the user's job of this kind by one that is due.
CREATE OR REPLACE FUNCTION renew_personal_job(p_slot integer, p_user uuid, p_kind smallint, p_started bigint) RETURNS personal_job
LANGUAGE sql AS $$
    INSERT INTO personal_job AS j VALUES (p_slot, p_user, p_kind, p_started, NULL, 0, NULL, NULL)
        ON CONFLICT (slot, user_id, kind) DO UPDATE SET
            started_at_ms = p_started, ended_at_ms = NULL, due_at_ms = 0, lease = NULL, progress = NULL
        RETURNING j.*
$$;

-- Returns the running job of this kind, new or not; nothing for the export of a user who is being erased.
CREATE OR REPLACE FUNCTION start_personal_job(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_user uuid, p_kind smallint
) RETURNS SETOF personal_job LANGUAGE plpgsql AS $$
DECLARE
    running personal_job;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    EXECUTE format('SELECT * FROM personal_job_s%1$s WHERE slot = %1$s AND user_id = $1 AND kind <= $2 AND ended_at_ms IS NULL '
                   'ORDER BY kind LIMIT 1', p_slot) INTO running USING p_user, p_kind;
    IF running.kind IS NULL THEN
        RETURN NEXT renew_personal_job(p_slot, p_user, p_kind, p_now);
    ELSIF running.kind = p_kind THEN
        RETURN NEXT running;
    END IF;
END $$;

-- Returns the user's merge. A new one begins if there is none, or if p_replaces.
CREATE OR REPLACE FUNCTION start_merge(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_user uuid, p_progress bytea, p_replaces boolean
) RETURNS SETOF personal_job LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    INSERT INTO personal_job VALUES (p_slot, p_user, 3, p_now, NULL, 0, NULL, p_progress)
        ON CONFLICT (slot, user_id, kind) DO UPDATE SET
            started_at_ms = p_now, ended_at_ms = NULL, due_at_ms = 0, lease = NULL, progress = p_progress WHERE p_replaces;
    RETURN QUERY EXECUTE format('SELECT * FROM personal_job_s%1$s WHERE slot = %1$s AND user_id = $1 AND kind = 3', p_slot) USING p_user;
END $$;

-- Leases the job that has been due longest, or returns the one that has this lease.
CREATE OR REPLACE FUNCTION claim_personal_job(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_lease bigint, p_due bigint
) RETURNS SETOF personal_job LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    RETURN QUERY EXECUTE format($q$
        UPDATE personal_job_s%1$s SET lease = $2, due_at_ms = $3 WHERE slot = %1$s AND (user_id, kind) = (
            SELECT user_id, kind FROM personal_job_s%1$s WHERE due_at_ms IS NOT NULL AND (due_at_ms <= $1 OR lease = $2)
            ORDER BY lease IS DISTINCT FROM $2, due_at_ms, started_at_ms LIMIT 1)
        RETURNING *
    $q$, p_slot) USING p_now, p_lease, p_due;
END $$;

-- Returns the job, if it has this lease. Without p_due it ends; a save that comes late does not bring it back.
CREATE OR REPLACE FUNCTION save_personal_job(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_user uuid, p_kind smallint, p_lease bigint, p_progress bytea, p_due bigint
) RETURNS SETOF personal_job LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    RETURN QUERY EXECUTE format($q$
        UPDATE personal_job_s%1$s SET progress = $5, due_at_ms = $6, ended_at_ms = CASE WHEN $6 IS NULL THEN coalesce(ended_at_ms, $1) END
        WHERE slot = %1$s AND user_id = $2 AND kind = $3 AND lease = $4 AND (ended_at_ms IS NULL OR $6 IS NULL) RETURNING *
    $q$, p_slot) USING p_now, p_user, p_kind, p_lease, p_progress, p_due;
END $$;

-- Starts, and returns, the listed erasures that this store does not have. Also those that ran in the hour before p_lost_at: another
-- store may have lost its part of them.
CREATE OR REPLACE FUNCTION repeat_erasures(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    e_user uuid[], e_started bigint[], p_lost_at bigint
) RETURNS SETOF personal_job LANGUAGE plpgsql AS $$
DECLARE
    x record;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    FOR x IN EXECUTE format($q$
        SELECT e.user_id, greatest(e.started, j.started_at_ms) AS started
        FROM (SELECT user_id, max(started) AS started FROM unnest($1, $2) AS u (user_id, started) GROUP BY user_id) e
        LEFT JOIN personal_job_s%1$s j ON j.slot = %1$s AND j.user_id = e.user_id AND j.kind = 1
        WHERE j.user_id IS NULL OR j.started_at_ms < e.started
            OR CASE WHEN j.ended_at_ms BETWEEN $3 - 3600000 AND $3 THEN is_erased(%1$s, e.user_id) END
    $q$, p_slot) USING e_user, e_started, p_lost_at
    LOOP
        RETURN NEXT renew_personal_job(p_slot, x.user_id, 1::smallint, x.started);
    END LOOP;
END $$;

-- When each slot has a job due next, in their order; NULL for never.
CREATE OR REPLACE FUNCTION next_personal_jobs(p_slots integer[]) RETURNS SETOF bigint LANGUAGE plpgsql STABLE AS $$
DECLARE
    s integer;
BEGIN
    FOREACH s IN ARRAY p_slots LOOP
        RETURN QUERY EXECUTE format('SELECT min(due_at_ms) FROM personal_job_s%s', s);
    END LOOP;
END $$;

-- Deletes rows of a user's own slot, and returns how many of each table. A move replicates these deletions like any write, but its last
-- comparison does not look for them.
CREATE OR REPLACE FUNCTION erase_own_rows(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint, p_user uuid
) RETURNS TABLE (place text, removed bigint) LANGUAGE plpgsql AS $$
BEGIN
    -- Before the fence: a take-over must not wait for the indexer.
    PERFORM lock_search();
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    FOREACH place IN ARRAY ARRAY['device', 'notice', 'key_device', 'key_message', 'key_backup', 'schedule', 'user_text'] LOOP
        EXECUTE format('DELETE FROM %1$s_s%2$s WHERE slot = %2$s AND user_id = $1', place, p_slot) USING p_user;
        GET DIAGNOSTICS removed = ROW_COUNT;
        RETURN NEXT;
    END LOOP;
    EXECUTE format('DELETE FROM personal_job_s%1$s WHERE slot = %1$s AND user_id = $1 AND kind = 2', p_slot) USING p_user;
    place := 'search_name';
    DELETE FROM search_name n WHERE n.slot = p_slot AND n.user_id = p_user;
    GET DIAGNOSTICS removed = ROW_COUNT;
    RETURN NEXT;
END $$;

-- Erases what others have of a user in a slot. A message for a device is emptied, because its queue must have no hole.
CREATE OR REPLACE FUNCTION erase_rows_of_others(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint, p_user uuid
) RETURNS TABLE (place text, removed bigint) LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    place := 'key_message';
    EXECUTE format('UPDATE key_message_s%1$s SET body = %2$L WHERE sender_id = $1 AND body <> %2$L', p_slot, '') USING p_user;
    GET DIAGNOSTICS removed = ROW_COUNT;
    RETURN NEXT;
    RETURN QUERY SELECT 'report'::text, erase_from_reports(p_slot, p_user);
END $$;

-- Empties what deletions have left of a user's events in a stretch of a log: reactions, shadowed events (kinds 129 to 132), words in the
-- search index, and the hashes of payloads, with which a guess at a short message could be confirmed.
CREATE OR REPLACE FUNCTION erase_derived_rows(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint, p_user uuid,
    p_conversation uuid, p_after bigint, p_up_to bigint
) RETURNS TABLE (place text, removed bigint) LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    seqs     bigint[];
    shadowed bigint;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    PERFORM lock_content(p_slot);
    seqs := ARRAY(SELECT e.seq FROM event e WHERE e.slot = p_slot AND e.conversation_id = p_conversation AND e.seq > p_after
                      AND e.seq <= p_up_to AND e.sender_id = p_user AND e.kind IN (1, 2, 4, 129, 130, 132));
    UPDATE event e SET body = '', deleted_at_ms = CASE WHEN e.kind = 129 THEN p_now END
        WHERE e.slot = p_slot AND e.conversation_id = p_conversation AND e.seq = ANY (seqs) AND e.kind > 128 AND e.body <> '';
    GET DIAGNOSTICS shadowed = ROW_COUNT;
    RETURN QUERY SELECT 'event'::text, shadowed + empty_events(p_slot, p_conversation, seqs, p_now);
    UPDATE event e SET payload_hash = 0
        WHERE e.slot = p_slot AND e.conversation_id = p_conversation AND e.seq = ANY (seqs) AND e.payload_hash <> 0;
    PERFORM note_emptied(p_slot, p_conversation, seqs);
    place := 'search_message';
    DELETE FROM search_message m WHERE m.conversation_id = p_conversation AND m.seq = ANY (seqs);
    GET DIAGNOSTICS removed = ROW_COUNT;
    RETURN NEXT;
END $$;

-- === The audit log ===

-- Appends the JSON objects whose ids are new, each with its number and the hash of the line before. Then deletes a portion of the lines below
-- p_trim_before, and answers whether more of them are left. One lane writes the log, so its end stays as it was read.
CREATE OR REPLACE FUNCTION append_audit(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slots integer[], p_epochs bigint[],
    a_id uuid[], a_fields text[], p_trim_before bigint
) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    last_seq  bigint;
    last_line text;
    first_seq bigint;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, p_slots, p_epochs);
    SELECT a.seq, a.line INTO last_seq, last_line FROM audit a WHERE a.slot = 0 ORDER BY a.seq DESC LIMIT 1;
    FOR i IN 1 .. cardinality(a_id) LOOP
        CONTINUE WHEN EXISTS (SELECT 1 FROM audit a WHERE a.slot = 0 AND a.id = a_id[i]);
        last_seq := coalesce(last_seq, 0) + 1;
        last_line := format('{"seq":%s,"prev":"%s",%s', last_seq,
                            coalesce(encode(sha256(convert_to(last_line, 'UTF8')), 'hex'), repeat('0', 64)), substr(a_fields[i], 2));
        INSERT INTO audit (slot, seq, id, line) VALUES (0, last_seq, a_id[i], last_line);
    END LOOP;
    IF p_trim_before IS NULL THEN
        RETURN false;
    END IF;
    -- The line that records the trim stays, and with it the end of the chain.
    p_trim_before := least(p_trim_before, (SELECT a.seq FROM audit a WHERE a.slot = 0 AND a.id = a_id[1]));
    SELECT min(a.seq) INTO first_seq FROM audit a WHERE a.slot = 0;
    DELETE FROM audit a WHERE a.slot = 0 AND a.seq < least(p_trim_before, first_seq + 10000);
    RETURN first_seq + 10000 < p_trim_before;
END $$;

-- === Scheduled messages ===
-- One lane writes them, so what a function has read stays as it is. Each may be repeated.

-- Answers 'done'; 'over' where the message is on its way, sent or cancelled; or 'full'.
CREATE OR REPLACE FUNCTION set_scheduled(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_user uuid, p_conversation uuid, p_temp_id text, p_peer uuid, p_thread uuid, p_mentions_all boolean, p_body bytea,
    p_hash bigint, p_at bigint, p_places bigint, p_bytes bigint
) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    old    schedule;
    others record;
    chosen bigint;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    EXECUTE format('SELECT * FROM schedule_s%1$s WHERE slot = %1$s AND user_id = $1 AND conversation_id = $2 AND temp_id = $3', p_slot)
        INTO old USING p_user, p_conversation, p_temp_id;
    IF old.state IN ('waiting', 'sending', 'sent') AND old.payload_hash = p_hash AND old.send_at_ms = p_at THEN
        RETURN 'done';
    ELSIF old.state IN ('sending', 'sent', 'cancelled') THEN
        RETURN 'over';
    END IF;
    EXECUTE format('SELECT count(*) AS places, coalesce(sum(length(body)), 0) AS bytes, '
                   '(array_agg(place ORDER BY changed_at_ms) FILTER (WHERE body IS NULL))[1] AS finished '
                   'FROM schedule_s%1$s WHERE slot = %1$s AND user_id = $1 AND place IS DISTINCT FROM $2', p_slot)
        INTO others USING p_user, old.place;
    chosen := coalesce(old.place, CASE WHEN others.places < p_places THEN others.places ELSE others.finished END);
    IF chosen IS NULL OR others.bytes + length(p_body) > p_bytes THEN
        RETURN 'full';
    END IF;
    INSERT INTO schedule VALUES (p_slot, p_user, chosen, 'waiting', p_conversation, p_temp_id, p_peer, p_thread, p_mentions_all,
                                 p_body, p_hash, p_at, p_at, p_now, NULL)
        ON CONFLICT (slot, user_id, place) DO UPDATE SET
            state = 'waiting', conversation_id = p_conversation, temp_id = p_temp_id, peer_id = p_peer, thread_id = p_thread,
            mentions_all = p_mentions_all, body = p_body, payload_hash = p_hash, send_at_ms = p_at, due_at_ms = p_at,
            changed_at_ms = p_now, failure = NULL;
    RETURN 'done';
END $$;

-- Answers 'done'; 'over' where the message is on its way or sent; or 'unknown'.
CREATE OR REPLACE FUNCTION cancel_scheduled(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_user uuid, p_conversation uuid, p_temp_id text
) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    old schedule;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    EXECUTE format('SELECT * FROM schedule_s%1$s WHERE slot = %1$s AND user_id = $1 AND conversation_id = $2 AND temp_id = $3', p_slot)
        INTO old USING p_user, p_conversation, p_temp_id;
    IF old.state IS NULL THEN
        RETURN 'unknown';
    ELSIF old.state IN ('sending', 'sent') THEN
        RETURN 'over';
    END IF;
    EXECUTE format($q$UPDATE schedule_s%1$s SET state = 'cancelled', body = NULL, due_at_ms = NULL, changed_at_ms = $3
                      WHERE slot = %1$s AND user_id = $1 AND place = $2$q$, p_slot) USING p_user, old.place, p_now;
    RETURN 'done';
END $$;

-- Messages that are due, in order. They cannot be changed any more, and are due again at p_again unless they are settled before. Those of a
-- disabled user come with a failure.
CREATE OR REPLACE FUNCTION claim_scheduled(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_again bigint, p_limit bigint
) RETURNS SETOF schedule LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    RETURN QUERY EXECUTE format($q$
        WITH due AS MATERIALIZED (
            SELECT user_id, place FROM schedule_s%1$s WHERE due_at_ms <= $1 ORDER BY due_at_ms, send_at_ms, changed_at_ms, place LIMIT $3
        ), claimed AS (
            UPDATE schedule_s%1$s s SET state = 'sending', due_at_ms = $2,
                failure = (SELECT 'forbidden' FROM profile_s%1$s p WHERE p.slot = %1$s AND p.user_id = s.user_id AND p.disabled)
            FROM due WHERE s.slot = %1$s AND s.user_id = due.user_id AND s.place = due.place RETURNING s.*
        )
        SELECT * FROM claimed ORDER BY send_at_ms, changed_at_ms, place
    $q$, p_slot) USING p_now, p_again, p_limit;
END $$;

-- What has become of claimed messages: without a failure, they are sent.
CREATE OR REPLACE FUNCTION settle_scheduled(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    s_user uuid[], s_conversation uuid[], s_temp_id text[], s_failure text[]
) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    EXECUTE format($q$
        UPDATE schedule_s%1$s s SET state = CASE WHEN x.failure IS NULL THEN 'sent' ELSE 'failed' END,
            body = CASE WHEN x.failure IS NOT NULL THEN s.body END, failure = x.failure, due_at_ms = NULL, changed_at_ms = $5
        FROM unnest($1, $2, $3, $4) AS x (user_id, conversation_id, temp_id, failure)
        WHERE s.slot = %1$s AND s.user_id = x.user_id AND s.conversation_id = x.conversation_id AND s.temp_id = x.temp_id
            AND s.state = 'sending'
    $q$, p_slot) USING s_user, s_conversation, s_temp_id, s_failure, p_now;
END $$;

-- When each slot has a message due next, in their order; NULL for never.
CREATE OR REPLACE FUNCTION next_scheduled(p_slots integer[]) RETURNS SETOF bigint LANGUAGE plpgsql STABLE AS $$
DECLARE
    s integer;
BEGIN
    FOREACH s IN ARRAY p_slots LOOP
        RETURN QUERY EXECUTE format('SELECT min(due_at_ms) FROM schedule_s%s', s);
    END LOOP;
END $$;

-- === Reports ===
-- One lane writes them, apart from erasures. Each function may be repeated.

-- Answers 'done'; 'conflict' where the id was filed with another payload; or 'full' where p_most of the user's wait already. Reports, held
-- messages and removals are counted apart.
CREATE OR REPLACE FUNCTION file_report(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_id uuid, p_user uuid, p_kind text, p_subject uuid, p_conversation uuid, p_message uuid, p_reason text, p_verified boolean,
    p_hash bigint, p_comment text, p_particulars bytea, p_authors uuid[], p_messages bytea[], p_since bigint, p_most bigint
) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    is_removal boolean := p_kind = 'removal';
    known      bigint;
    waiting    bigint;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    EXECUTE format('SELECT payload_hash FROM report_s%1$s WHERE slot = %1$s AND id = $1', p_slot) INTO known USING p_id;
    IF known IS NOT NULL THEN
        RETURN CASE WHEN known = p_hash THEN 'done' ELSE 'conflict' END;
    END IF;
    EXECUTE format('SELECT count(*) FROM report_s%s WHERE %s', p_slot, CASE p_kind
            WHEN 'removal' THEN $q$subject_id = $1 AND state = 'removal' AND is_pending$q$
            WHEN 'held' THEN $q$subject_id = $1 AND state = 'open' AND kind = 'held'$q$
            ELSE $q$state = 'open' AND user_id = $1 AND kind <> 'held'$q$ END)
        INTO waiting USING p_user;
    IF waiting >= p_most THEN
        RETURN 'full';
    END IF;
    INSERT INTO report (slot, id, user_id, kind, state, subject_id, conversation_id, message_id, reason, verified, payload_hash,
                        created_at_ms, comment, particulars, authors, messages, since_ms, is_pending, untold, due_at_ms)
        VALUES (p_slot, p_id, p_user, p_kind, CASE WHEN is_removal THEN 'removal' ELSE 'open' END, p_subject, p_conversation, p_message,
                p_reason, p_verified, p_hash, p_now, p_comment, p_particulars, p_authors, p_messages, p_since, is_removal,
                CASE WHEN is_removal THEN 0 ELSE 1 END, p_now);
    RETURN 'done';
END $$;

-- Changes nothing unless the report is open: the first resolution stands.
CREATE OR REPLACE FUNCTION resolve_report(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_id uuid, p_outcome text, p_note text, p_by text, p_evidence_until bigint
) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    EXECUTE format($q$
        UPDATE report_s%1$s SET state = 'resolved', ended_at_ms = $2, outcome = $3, note = $4, resolved_by = $5, evidence_until_ms = $6,
            is_pending = $3 = 'released', untold = untold | 2::smallint, due_at_ms = $2
        WHERE slot = %1$s AND id = $1 AND state = 'open'
    $q$, p_slot) USING p_id, p_now, p_outcome, p_note, p_by, p_evidence_until;
END $$;

-- Rows that have work. They are due again at p_again unless they are settled before. The released message of a disabled user comes with a
-- failure.
CREATE OR REPLACE FUNCTION claim_reports(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_again bigint, p_limit bigint
) RETURNS SETOF report LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    RETURN QUERY EXECUTE format($q$
        WITH due AS MATERIALIZED (SELECT id FROM report_s%1$s WHERE due_at_ms <= $1 ORDER BY due_at_ms LIMIT $3)
        UPDATE report_s%1$s r SET due_at_ms = $2, failure = CASE WHEN r.is_pending AND r.kind = 'held' THEN (
            SELECT 'forbidden' FROM profile_s%1$s p WHERE p.slot = %1$s AND p.user_id = r.user_id AND p.disabled) ELSE r.failure END
        FROM due WHERE r.slot = %1$s AND r.id = due.id RETURNING r.*
    $q$, p_slot) USING p_now, p_again, p_limit;
END $$;

-- What has become of a claimed row. It names only what was done, because the report may have been resolved or erased meanwhile. p_told has the
-- webhooks that are final, and p_ended says that the pending work is over. Work that remains is due at p_next, unless something has
-- replaced the claim's p_again. Evidence whose time is over is dropped here.
CREATE OR REPLACE FUNCTION settle_report(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_id uuid, p_told smallint, p_ended boolean, p_message uuid, p_failure text, p_removed bigint, p_at_conversation uuid,
    p_at_temp_id text, p_again bigint, p_next bigint
) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    r report;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    EXECUTE format('SELECT * FROM report_s%1$s WHERE slot = %1$s AND id = $1 FOR UPDATE', p_slot) INTO r USING p_id;
    r.untold := r.untold & ~p_told;
    IF r.is_pending AND r.kind = 'removal' AND p_removed IS NOT NULL THEN
        r.removed := p_removed;
        r.at_conversation := p_at_conversation;
        r.at_temp_id := p_at_temp_id;
    END IF;
    IF r.is_pending AND p_ended THEN
        r.is_pending := false;
        r.message_id := p_message;
        r.failure := p_failure;
        r.ended_at_ms := coalesce(r.ended_at_ms, p_now);
        r.untold := r.untold | 2;
    END IF;
    r.due_at_ms := CASE WHEN r.is_pending OR r.untold <> 0 THEN CASE WHEN r.due_at_ms = p_again THEN p_next ELSE least(r.due_at_ms, p_next) END
                        WHEN r.authors IS NOT NULL AND r.evidence_until_ms > p_now THEN r.evidence_until_ms END;
    EXECUTE format($q$
        UPDATE report_s%1$s SET untold = ($1).untold, removed = ($1).removed, at_conversation = ($1).at_conversation,
            at_temp_id = ($1).at_temp_id, is_pending = ($1).is_pending, message_id = ($1).message_id, failure = ($1).failure,
            ended_at_ms = ($1).ended_at_ms, due_at_ms = ($1).due_at_ms %2$s
        WHERE slot = %1$s AND id = ($1).id
    $q$, p_slot, CASE WHEN NOT r.is_pending AND r.evidence_until_ms <= p_now
                      THEN ', comment = NULL, particulars = NULL, authors = NULL, messages = NULL' END) USING r;
END $$;

-- When each slot has work next, in their order; NULL for never.
CREATE OR REPLACE FUNCTION next_reports_due(p_slots integer[]) RETURNS SETOF bigint LANGUAGE plpgsql STABLE AS $$
DECLARE
    s integer;
BEGIN
    FOREACH s IN ARRAY p_slots LOOP
        RETURN QUERY EXECUTE format('SELECT min(due_at_ms) FROM report_s%s', s);
    END LOOP;
END $$;

-- The first p_limit reports of some slots after a position, without their evidence. It reads at most as many from each slot's index. Any node
-- may call it; it raises TT003 if a slot's newest data is not in this store.
CREATE OR REPLACE FUNCTION list_reports(
    p_slots integer[], p_state text, p_subject uuid, p_is_newest_first boolean, p_after_ms bigint, p_after_id uuid, p_limit bigint
) RETURNS SETOF report LANGUAGE plpgsql STABLE AS $$
DECLARE
    sorted text := CASE WHEN p_is_newest_first THEN 'ORDER BY created_at_ms DESC, id DESC' ELSE 'ORDER BY created_at_ms, id' END;
    wanted text := concat('state = $1', CASE WHEN p_subject IS NOT NULL THEN ' AND subject_id = $2' END,
        CASE WHEN p_after_id IS NOT NULL THEN format(' AND (created_at_ms, id) %s ($3, $4)', CASE WHEN p_is_newest_first THEN '<' ELSE '>' END) END);
    away   text := (SELECT string_agg(s::text, ',') FROM unnest(p_slots) AS s WHERE NOT slot_is_here(s));
    r      report;
BEGIN
    IF away IS NOT NULL THEN
        RAISE EXCEPTION USING ERRCODE = 'TT003', MESSAGE = 'slots are not here', DETAIL = away;
    END IF;
    FOR r IN EXECUTE format('SELECT * FROM (%s) found %s LIMIT $5',
            (SELECT string_agg(format('(SELECT * FROM report_s%s WHERE %s %s LIMIT $5)', s, wanted, sorted), ' UNION ALL ') FROM unnest(p_slots) AS s),
            sorted)
        USING p_state, p_subject, p_after_ms, p_after_id, p_limit
    LOOP
        r.particulars := NULL;
        r.messages := NULL;
        RETURN NEXT r;
    END LOOP;
END $$;

-- Erases a user from a slot's reports, and returns how many rows changed. Any slot may have some. The caller has checked its fence in the
-- same transaction. Ids stay, as in the log; so does what others wrote in reports about others.
CREATE OR REPLACE FUNCTION erase_from_reports(p_slot integer, p_user uuid) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
    about   bigint;
    besides bigint;
BEGIN
    -- Reports about the user lose all their text, and the user's held messages are never sent.
    EXECUTE format($q$
        UPDATE report_s%1$s SET comment = NULL, particulars = NULL, authors = NULL, messages = NULL, note = NULL
        WHERE subject_id = $1 AND (authors IS NOT NULL OR note IS NOT NULL)
    $q$, p_slot) USING p_user;
    GET DIAGNOSTICS about = ROW_COUNT;
    EXECUTE format($q$
        UPDATE report_s%1$s SET state = 'resolved', outcome = 'discarded', resolved_by = 'erasure', ended_at_ms = $2, evidence_until_ms = $2
        WHERE subject_id = $1 AND state = 'open' AND kind = 'held'
    $q$, p_slot) USING p_user, (extract(epoch FROM now()) * 1000)::bigint;
    EXECUTE format($q$
        UPDATE report_s%1$s r SET comment = CASE WHEN r.user_id <> $1 THEN r.comment END, (authors, messages) = (
            SELECT coalesce(array_agg(m.author ORDER BY m.place), '{}'), coalesce(array_agg(m.message ORDER BY m.place), '{}')
            FROM unnest(r.authors, r.messages) WITH ORDINALITY AS m (author, message, place) WHERE m.author <> $1)
        WHERE $1 = ANY (r.authors) OR r.user_id = $1 AND r.comment IS NOT NULL
    $q$, p_slot) USING p_user;
    GET DIAGNOSTICS besides = ROW_COUNT;
    -- With a hash, a guess at a short message or comment could be confirmed.
    EXECUTE format($q$UPDATE report_s%s SET payload_hash = 0 WHERE user_id = $1 AND kind <> 'removal' AND payload_hash <> 0$q$, p_slot)
        USING p_user;
    RETURN about + besides;
END $$;

-- === Emptying events ===
-- The one way in which content goes without an event. The caller has checked the fence, and empties one slot in a transaction. Custom
-- plans: with the slot as a constant, a statement locks the partitions of that slot alone.

-- The advisory lock of a slot's content, with the slot's number: "gone" in ASCII. Who empties has it alone. A commit shares it if it changes
-- rows that exist, so that it neither gives content to what was just emptied nor waits for rows in another order.
CREATE OR REPLACE FUNCTION content_lock() RETURNS integer LANGUAGE sql IMMUTABLE AS $$ SELECT x'676f6e65'::integer $$;

-- Also keeps out whoever indexes for search (lock_search), who may have read what is about to go.
CREATE OR REPLACE FUNCTION lock_content(p_slot integer) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM pg_advisory_xact_lock_shared(x'736561726368'::bigint);
    PERFORM pg_advisory_xact_lock(content_lock(), p_slot);
END $$;

-- The keys of the bucket's files in a message's body: the values of "k" before "n", as `Attachment` in crates/wire/src/event.rs is stored.
CREATE OR REPLACE FUNCTION files_named(p_body bytea) RETURNS SETOF text LANGUAGE sql IMMUTABLE AS $$
    SELECT found[1] FROM regexp_matches(
        CASE WHEN position('\xa16bd9'::bytea IN p_body) > 0 THEN encode(p_body, 'escape') END,
        '\\241k\\331.{1,4}(attachments/[0-9A-Z]{26}/[0-9A-Z]{26}/[A-Za-z0-9_-][A-Za-z0-9_.-]{0,95})\\241n', 'g') AS found
$$;

-- These messages and their edits are about to lose their content. A file of theirs goes unless another message names it.
CREATE OR REPLACE FUNCTION release_files(p_slot integer, p_conversation uuid, p_messages bigint[], p_now bigint) RETURNS void
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
BEGIN
    INSERT INTO expiry (slot, conversation_id, kind, seq, file, due_at_ms)
        SELECT DISTINCT p_slot, p_conversation, 4, e.seq, file, p_now FROM (
            SELECT m.seq, m.body FROM event m WHERE m.slot = p_slot AND m.conversation_id = p_conversation AND m.seq = ANY (p_messages)
            UNION ALL SELECT x.target_seq, x.body FROM event x
                WHERE x.slot = p_slot AND x.conversation_id = p_conversation AND x.target_seq = ANY (p_messages) AND x.kind IN (2, 130)
        ) e, files_named(e.body) AS file
        ON CONFLICT (slot, conversation_id, kind, seq, file) DO UPDATE SET due_at_ms = greatest(excluded.due_at_ms, expiry.due_at_ms + 1);
END $$;

-- Has a move of the slot, if there is one, compare these events and their reactions again.
CREATE OR REPLACE FUNCTION note_emptied(p_slot integer, p_conversation uuid, p_seqs bigint[]) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    IF EXISTS (SELECT 1 FROM pg_publication_rel r WHERE r.prrelid = to_regclass('event_s' || p_slot)) THEN
        INSERT INTO emptied_block SELECT DISTINCT p_slot, p_conversation, seq / 256 FROM unnest(p_seqs) AS seq
            ON CONFLICT (slot, conversation_id, block) DO UPDATE SET block = excluded.block;
    ELSE
        DELETE FROM emptied_block WHERE slot = p_slot;
    END IF;
END $$;

-- Empties those of the events that are messages, also shadowed ones (129), or reactions,
-- and returns how many rows of the log lost their content. It may be repeated.
-- A message then reads as deleted at p_now. Its edits, its reactions, its text in the search index and the conversation's cached pages go
-- with it, and its files are released. A reaction takes its sender's other reactions to that message along. Rows up to p_removed_seq
-- are not rewritten: the caller deletes them.
CREATE OR REPLACE FUNCTION empty_events(p_slot integer, p_conversation uuid, p_seqs bigint[], p_now bigint, p_removed_seq bigint DEFAULT 0)
RETURNS bigint LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    messages bigint[];
    targets  bigint[];
    users    uuid[];
    emptied  bigint[];
BEGIN
    PERFORM lock_content(p_slot);
    SELECT array_agg(e.seq) FILTER (WHERE e.kind IN (1, 129)),
           array_agg(e.target_seq) FILTER (WHERE e.kind = 4 AND e.body <> ''), array_agg(e.sender_id) FILTER (WHERE e.kind = 4 AND e.body <> '')
        INTO messages, targets, users
        FROM event e WHERE e.slot = p_slot AND e.conversation_id = p_conversation AND e.seq = ANY (p_seqs);
    emptied := ARRAY(
        SELECT m.seq FROM event m WHERE m.slot = p_slot AND m.conversation_id = p_conversation AND m.seq = ANY (messages) AND m.body <> ''
        UNION SELECT x.seq FROM event x
            WHERE x.slot = p_slot AND x.conversation_id = p_conversation AND x.target_seq = ANY (messages || targets) AND x.body <> ''
              AND (x.kind IN (2, 4, 130, 132) AND x.target_seq = ANY (messages)
                   OR x.kind = 4 AND (x.target_seq, x.sender_id) IN (SELECT * FROM unnest(targets, users))));
    IF cardinality(emptied) = 0 THEN
        RETURN 0;
    END IF;
    PERFORM release_files(p_slot, p_conversation, messages, p_now);
    UPDATE event e SET body = '', deleted_at_ms = CASE WHEN e.kind IN (1, 129) THEN p_now END
        WHERE e.slot = p_slot AND e.conversation_id = p_conversation
          AND e.seq = ANY (ARRAY(SELECT seq FROM unnest(emptied) AS seq WHERE seq > p_removed_seq));
    DELETE FROM reaction r WHERE r.slot = p_slot AND r.conversation_id = p_conversation AND r.message_seq = ANY (messages || targets)
        AND (r.message_seq = ANY (messages) OR (r.message_seq, r.user_id) IN (SELECT * FROM unnest(targets, users)));
    DELETE FROM search_message s WHERE s.conversation_id = p_conversation AND s.seq = ANY (messages);
    UPDATE conversation c SET emptyings = c.emptyings + 1 WHERE c.slot = p_slot AND c.id = p_conversation;
    PERFORM note_emptied(p_slot, p_conversation, emptied || targets);
    RETURN cardinality(emptied);
END $$;

-- === Retention ===

-- The time at which an event was committed, also an imported one.
CREATE OR REPLACE FUNCTION committed_at_ms(p_event uuid) RETURNS bigint LANGUAGE sql IMMUTABLE AS $$
    SELECT ('x' || left(replace(p_event::text, '-', ''), 12))::bit(48)::bigint
$$;

-- Follows commit_events in its statement, where the batch has conversations with rules of their own. t_*: the events that have a timer.
-- w_*: the conversations' rules, when they are to be looked at (NULL: as before), and whether a timer may wait for readers.
CREATE OR REPLACE FUNCTION commit_expiry(
    t_slot integer[], t_conversation uuid[], t_seq bigint[], t_timer_s integer[], p_unread_ms bigint,
    w_slot integer[], w_conversation uuid[], w_keep_ms bigint[], w_keep_messages bigint[], w_due bigint[], w_read_at bigint[]
) RETURNS void LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    x       record;
    slowest uuid;
    marks   bigint[];
BEGIN
    PERFORM pg_advisory_xact_lock_shared(content_lock(), s) FROM unnest(t_slot || w_slot) AS s;
    FOR x IN SELECT * FROM unnest(t_slot, t_conversation, t_seq, t_timer_s) AS t (slot, conversation, seq, timer_s) LOOP
        WITH timed AS (
            UPDATE event e SET timer_s = x.timer_s WHERE e.slot = x.slot AND e.conversation_id = x.conversation AND e.seq = x.seq
            RETURNING e.kind, e.created_at_ms, e.sender_id, abs(e.timer_s) * 1000::bigint AS keep_ms)
        INSERT INTO expiry (slot, conversation_id, kind, seq, due_at_ms, keep_ms, sender_id)
            SELECT x.slot, x.conversation, 2, x.seq, created_at_ms + keep_ms, NULL, NULL FROM timed WHERE kind IN (1, 129) AND x.timer_s > 0
            UNION ALL SELECT x.slot, x.conversation, 3, x.seq, created_at_ms + p_unread_ms + keep_ms, keep_ms, sender_id
                FROM timed WHERE kind IN (1, 129) AND x.timer_s < 0;
    END LOOP;
    INSERT INTO expiry AS y (slot, conversation_id, kind, keep_ms, keep_messages, due_at_ms)
        SELECT w.slot, w.conversation, 1, w.keep_ms, w.keep_messages, w.due
        FROM unnest(w_slot, w_conversation, w_keep_ms, w_keep_messages, w_due) AS w (slot, conversation, keep_ms, keep_messages, due)
        WHERE w.due IS NOT NULL
        ON CONFLICT (slot, conversation_id, kind, seq, file) DO UPDATE SET
            keep_ms = excluded.keep_ms, keep_messages = excluded.keep_messages, due_at_ms = least(y.due_at_ms, excluded.due_at_ms)
        WHERE (y.keep_ms, y.keep_messages, y.due_at_ms)
            IS DISTINCT FROM (excluded.keep_ms, excluded.keep_messages, least(y.due_at_ms, excluded.due_at_ms));
    -- A timer starts when all members but the sender have read its message: so the two who have read least decide.
    FOR x IN SELECT * FROM unnest(w_slot, w_conversation, w_read_at) AS w (slot, conversation, read_at) WHERE w.read_at IS NOT NULL LOOP
        SELECT (array_agg(s.user_id ORDER BY s.mark))[1], array_agg(s.mark ORDER BY s.mark) INTO slowest, marks FROM (
            SELECT m.user_id, greatest(m.read_seq, m.joined_seq - 1) AS mark FROM member m
            WHERE m.slot = x.slot AND m.conversation_id = x.conversation AND m.left_seq IS NULL ORDER BY 2 LIMIT 2) s;
        UPDATE expiry y SET kind = 2, due_at_ms = least(y.due_at_ms, x.read_at + y.keep_ms), keep_ms = NULL, sender_id = NULL
            WHERE y.slot = x.slot AND y.conversation_id = x.conversation AND y.kind = 3 AND y.seq <= coalesce(marks[2], 9223372036854775807)
              AND (slowest IS NULL OR y.seq <= marks[1] OR y.sender_id = slowest);
    END LOOP;
END $$;

-- When each slot has a timer or a conversation due next, in their order; NULL for never.
CREATE OR REPLACE FUNCTION next_expiry(p_slots integer[]) RETURNS SETOF bigint LANGUAGE plpgsql STABLE AS $$
DECLARE
    s integer;
BEGIN
    FOREACH s IN ARRAY p_slots LOOP
        RETURN QUERY EXECUTE format('SELECT min((SELECT min(y.due_at_ms) FROM expiry_s%s y WHERE y.kind = k)) '
                                    'FROM unnest(ARRAY[1, 2, 3]::smallint[]) AS k', s);
    END LOOP;
END $$;

-- The place of a conversation's kind in arrays of rules: direct, group, large group.
CREATE OR REPLACE FUNCTION rule_place(p_kind smallint, p_large boolean) RETURNS integer LANGUAGE sql IMMUTABLE AS $$
    SELECT p_kind + p_large::integer
$$;

-- Finds the conversations to which the configured rules apply, with a cursor over the slot's log. The cursor is named after the rules, so
-- other rules begin at the start of the log; p_cursor is NULL where there are none. True where the log has more.
CREATE OR REPLACE FUNCTION follow_log_for_retention(
    p_slot integer, p_now bigint, p_cursor text, p_keep_ms bigint[], p_keep_messages bigint[], p_limit integer
) RETURNS boolean LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    after uuid;
    seen  bigint;
BEGIN
    DELETE FROM slot_cursor k WHERE k.slot = p_slot AND starts_with(k.consumer, 'retention ') AND k.consumer IS DISTINCT FROM p_cursor;
    IF p_cursor IS NULL THEN
        RETURN false;
    END IF;
    after := coalesce((SELECT k.event_id FROM slot_cursor k WHERE k.slot = p_slot AND k.consumer = p_cursor),
                      '00000000-0000-0000-0000-000000000000');
    WITH page AS MATERIALIZED (
        SELECT e.id, e.conversation_id, e.created_at_ms, e.message_no FROM event e WHERE e.slot = p_slot AND e.id > after ORDER BY e.id LIMIT p_limit
    ), found AS (
        SELECT p.conversation_id, CASE WHEN p.message_no > p_keep_messages[rule_place(c.kind, c.large)] THEN p_now
                                       ELSE p.created_at_ms + p_keep_ms[rule_place(c.kind, c.large)] END AS due
        FROM (SELECT conversation_id, min(created_at_ms) AS created_at_ms, max(message_no) AS message_no FROM page GROUP BY 1) p
        JOIN conversation c ON c.slot = p_slot AND c.id = p.conversation_id
        -- The rule of a group changes when it becomes large, and then applies to its older events too.
        UNION ALL SELECT c.id, p_now FROM conversation c
        WHERE c.slot = p_slot AND c.id = ANY (ARRAY(SELECT DISTINCT conversation_id FROM page)) AND c.large
          AND p_keep_ms[3] IS NOT NULL AND p_keep_ms[3] IS DISTINCT FROM p_keep_ms[2]
    ), woken AS (
        INSERT INTO expiry AS y (slot, conversation_id, kind, due_at_ms)
            SELECT p_slot, conversation_id, 1, min(due) FROM found WHERE due IS NOT NULL GROUP BY conversation_id
            ON CONFLICT (slot, conversation_id, kind, seq, file) DO UPDATE SET due_at_ms = excluded.due_at_ms
            WHERE y.due_at_ms IS NULL OR excluded.due_at_ms < y.due_at_ms
    )
    SELECT count(*), (array_agg(id ORDER BY id DESC))[1] INTO seen, after FROM page;
    IF seen > 0 THEN
        INSERT INTO slot_cursor VALUES (p_slot, p_cursor, after) ON CONFLICT (slot, consumer) DO UPDATE SET event_id = excluded.event_id;
    END IF;
    RETURN seen = p_limit;
END $$;

-- Raises a conversation's floor over up to p_limit events that have expired or disappeared, and deletes up to as many rows below it whose
-- retry window is over. No event above p_horizon expires: a consumer of the log has yet to read it. due_at_ms: when there is more to do.
CREATE OR REPLACE FUNCTION expire_conversation(
    c conversation, p_now bigint, p_keep_ms bigint, p_keep_messages bigint, p_retry_ms bigint, p_pause_ms bigint, p_horizon uuid,
    p_limit integer, OUT expired bigint, OUT removed bigint, OUT due_at_ms bigint
) LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    newest       record;
    x            record;
    cut          bigint := c.floor_seq;
    new_floor    bigint;
    is_cut_short boolean := false;
    new_removed  bigint := c.removed_seq;
BEGIN
    SELECT e.seq, e.message_no INTO newest FROM event e WHERE e.slot = c.slot AND e.conversation_id = c.id ORDER BY e.seq DESC LIMIT 1;
    FOR x IN SELECT e.id, e.seq, e.created_at_ms, e.kind IN (1, 129) AND e.deleted_at_ms IS NULL AS has_content,
                    e.created_at_ms <= p_now - p_keep_ms OR e.timer_s IS NOT NULL AND e.deleted_at_ms IS NOT NULL
                        OR newest.message_no > p_keep_messages AND e.message_no <= newest.message_no - p_keep_messages AS has_expired
             FROM event e WHERE e.slot = c.slot AND e.conversation_id = c.id AND e.seq > c.floor_seq ORDER BY e.seq LIMIT p_limit
    LOOP
        IF x.has_expired AND x.id <= p_horizon THEN
            cut := x.seq;
            due_at_ms := NULL;
        ELSE
            due_at_ms := least(due_at_ms, CASE WHEN x.has_expired THEN p_now ELSE x.created_at_ms + p_keep_ms END);
            EXIT WHEN x.has_expired OR x.has_content;
        END IF;
        is_cut_short := x.seq = c.floor_seq + p_limit;
    END LOOP;
    new_floor := greatest(c.floor_seq, least(cut, newest.seq - 1));
    FOR x IN SELECT e.seq, committed_at_ms(e.id) + p_retry_ms AS until_ms FROM event e
             WHERE e.slot = c.slot AND e.conversation_id = c.id AND e.seq > c.removed_seq AND e.seq <= new_floor ORDER BY e.seq LIMIT p_limit
    LOOP
        IF x.until_ms > p_now THEN
            due_at_ms := least(due_at_ms, x.until_ms);
            EXIT;
        END IF;
        new_removed := x.seq;
    END LOOP;
    IF cut > c.floor_seq THEN
        PERFORM empty_events(c.slot, c.id, ARRAY(SELECT generate_series(c.floor_seq + 1, cut)), p_now, new_removed);
    END IF;
    expired := new_floor - c.floor_seq;
    removed := new_removed - c.removed_seq;
    IF removed > 0 THEN
        DELETE FROM event e WHERE e.slot = c.slot AND e.conversation_id = c.id AND e.seq > c.removed_seq AND e.seq <= new_removed;
        PERFORM note_emptied(c.slot, c.id, ARRAY(SELECT generate_series(c.removed_seq + 1, new_removed)));
    END IF;
    IF expired > 0 OR removed > 0 THEN
        UPDATE conversation u SET floor_seq = new_floor, removed_seq = new_removed, emptyings = u.emptyings + 1
            WHERE u.slot = c.slot AND u.id = c.id;
    END IF;
    -- What expires during a pause goes together.
    IF is_cut_short AND expired > 0 OR removed = p_limit THEN
        due_at_ms := p_now;
    ELSIF due_at_ms IS NOT NULL THEN
        due_at_ms := greatest(due_at_ms, p_now + p_pause_ms);
    END IF;
END $$;

-- One step of retention in a slot, over about p_limit events: first timers, then conversations. It may be repeated. The arrays have the
-- configured rules by rule_place. p_consumers: those whose cursors an event must be behind before it expires.
CREATE OR REPLACE FUNCTION expire_slot(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_cursor text, p_keep_ms bigint[], p_keep_messages bigint[], p_retry_ms bigint, p_pause_ms bigint, p_consumers text[], p_limit integer,
    OUT disappeared bigint, OUT expired bigint, OUT removed bigint, OUT next_ms bigint
) LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan SET lock_timeout = '250ms' AS $$
DECLARE
    -- Looking at a conversation takes as long as emptying so many events.
    visit    constant integer := 25;
    budget   integer := p_limit;
    has_more boolean;
    horizon  uuid;
    x        record;
    done     record;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    PERFORM lock_content(p_slot);
    disappeared := 0; expired := 0; removed := 0;
    FOR x IN SELECT t.conversation_id, array_agg(t.seq) AS seqs FROM unnest(ARRAY[2, 3]::smallint[]) AS k, LATERAL (
                 SELECT * FROM expiry y WHERE y.slot = p_slot AND y.kind = k AND y.due_at_ms <= p_now ORDER BY y.due_at_ms LIMIT p_limit) t
             GROUP BY 1 ORDER BY min(t.due_at_ms) LIMIT p_limit / visit + 1
    LOOP
        PERFORM empty_events(p_slot, x.conversation_id, x.seqs, p_now);
        DELETE FROM expiry y WHERE y.slot = p_slot AND y.conversation_id = x.conversation_id AND y.kind IN (2, 3) AND y.seq = ANY (x.seqs);
        INSERT INTO expiry AS y (slot, conversation_id, kind, due_at_ms) VALUES (p_slot, x.conversation_id, 1, p_now + p_pause_ms)
            ON CONFLICT (slot, conversation_id, kind, seq, file) DO UPDATE SET due_at_ms = excluded.due_at_ms
            WHERE y.due_at_ms IS NULL OR excluded.due_at_ms < y.due_at_ms;
        disappeared := disappeared + cardinality(x.seqs);
        budget := budget - visit - cardinality(x.seqs);
    END LOOP;
    has_more := follow_log_for_retention(p_slot, p_now, p_cursor, p_keep_ms, p_keep_messages, p_limit * 4);
    SELECT coalesce(k.event_id, '00000000-0000-0000-0000-000000000000') INTO horizon
        FROM unnest(p_consumers) AS wanted LEFT JOIN slot_cursor k ON k.slot = p_slot AND k.consumer = wanted ORDER BY 1 LIMIT 1;
    FOR x IN SELECT c AS conversation, c.id, least(y.keep_ms, p_keep_ms[rule_place(c.kind, c.large)]) AS keep_ms,
                    least(y.keep_messages, p_keep_messages[rule_place(c.kind, c.large)]) AS keep_messages
             FROM expiry y JOIN conversation c ON c.slot = p_slot AND c.id = y.conversation_id
             WHERE y.slot = p_slot AND y.kind = 1 AND y.due_at_ms <= p_now ORDER BY y.due_at_ms LIMIT p_limit / visit + 1
    LOOP
        EXIT WHEN budget <= 0;
        done := expire_conversation(x.conversation, p_now, x.keep_ms, x.keep_messages, p_retry_ms, p_pause_ms, horizon, p_limit);
        UPDATE expiry y SET due_at_ms = done.due_at_ms WHERE y.slot = p_slot AND y.conversation_id = x.id AND y.kind = 1;
        expired := expired + done.expired;
        removed := removed + done.removed;
        budget := budget - visit - greatest(done.expired, done.removed);
    END LOOP;
    next_ms := least(CASE WHEN has_more THEN p_now END, (SELECT next_expiry(ARRAY[p_slot])));
END $$;

-- Up to p_limit files of these slots that were released before p_before.
CREATE OR REPLACE FUNCTION released_files(p_slots integer[], p_before bigint, p_limit integer) RETURNS SETOF expiry
LANGUAGE plpgsql STABLE SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    s     integer;
    given integer;
BEGIN
    FOREACH s IN ARRAY p_slots LOOP
        RETURN QUERY SELECT * FROM expiry y WHERE y.slot = s AND y.kind = 4 AND y.due_at_ms <= p_before ORDER BY y.due_at_ms LIMIT p_limit;
        GET DIAGNOSTICS given = ROW_COUNT;
        p_limit := p_limit - given;
        EXIT WHEN p_limit <= 0;
    END LOOP;
END $$;

-- Those of the files that a message in these slots names, sent, scheduled or held. First it brings file_use up to date, by p_limit events at
-- most. NULL where that was not enough, or a slot is not here: nothing is known then.
CREATE OR REPLACE FUNCTION files_in_use(p_slots integer[], p_files text[], p_limit integer) RETURNS text[]
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    s     integer;
    after uuid;
    seen  integer;
    used  text[] := '{}';
BEGIN
    FOR s IN SELECT unnest(p_slots) ORDER BY 1 LOOP
        IF NOT slot_is_here(s) THEN
            RETURN NULL;
        END IF;
        -- Before the log, to which a scheduled message goes. The lock keeps a move from emptying the slot meanwhile.
        used := used || ARRAY(SELECT file FROM schedule m, files_named(m.body) AS file WHERE m.slot = s AND file = ANY (p_files))
            || ARRAY(SELECT file FROM report r, files_named(r.particulars) AS file
                     WHERE r.slot = s AND r.kind = 'held' AND (r.state = 'open' OR r.is_pending AND r.due_at_ms IS NOT NULL)
                       AND file = ANY (p_files));
        INSERT INTO file_use_cursor VALUES (s, '00000000-0000-0000-0000-000000000000') ON CONFLICT DO NOTHING;
        SELECT k.event_id INTO after FROM file_use_cursor k WHERE k.slot = s FOR UPDATE;
        WITH page AS MATERIALIZED (
            SELECT e.id, e.conversation_id, CASE WHEN e.kind IN (2, 130) THEN e.target_seq ELSE e.seq END AS seq,
                   CASE WHEN e.kind IN (1, 2, 129, 130) THEN e.body END AS body
            FROM event e WHERE e.slot = s AND e.id > after ORDER BY e.id LIMIT p_limit
        ), noted AS (
            INSERT INTO file_use SELECT md5(file)::uuid, conversation_id, seq, s FROM page, files_named(body) AS file ON CONFLICT DO NOTHING
        )
        SELECT count(*), (array_agg(id ORDER BY id DESC))[1] INTO seen, after FROM page;
        UPDATE file_use_cursor k SET event_id = after WHERE k.slot = s AND seen > 0;
        p_limit := p_limit - seen;
        IF p_limit <= 0 OR NOT slot_is_here(s) THEN
            RETURN NULL;
        END IF;
        CONTINUE WHEN NOT EXISTS (SELECT 1 FROM file_use u WHERE u.file = ANY (ARRAY(SELECT md5(unnest(p_files))::uuid)) AND u.slot + 0 = s);
        WITH uses AS MATERIALIZED (
            SELECT u.*, wanted, EXISTS (SELECT 1 FROM event e, files_named(e.body) AS named
                                        WHERE e.slot = s AND e.conversation_id = u.conversation_id AND e.seq = u.seq AND named = wanted) AS holds
            FROM unnest(p_files) AS wanted JOIN file_use u ON u.file = md5(wanted)::uuid AND u.slot + 0 = s
        ), ended AS (
            DELETE FROM file_use u USING uses WHERE (u.file, u.conversation_id, u.seq) = (uses.file, uses.conversation_id, uses.seq) AND NOT uses.holds
        )
        SELECT used || ARRAY(SELECT DISTINCT wanted FROM uses WHERE holds) INTO used;
    END LOOP;
    RETURN used;
END $$;

-- These released files are removed, or another message names them. One that was released again since stays released.
CREATE OR REPLACE FUNCTION settle_files(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint,
    f_conversation uuid[], f_seq bigint[], f_file text[], f_at bigint[]
) RETURNS void LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    PERFORM pg_advisory_xact_lock(content_lock(), p_slot);
    DELETE FROM expiry y USING unnest(f_conversation, f_seq, f_file, f_at) AS f (conversation, seq, file, at)
        WHERE y.slot = p_slot AND y.conversation_id = f.conversation AND y.kind = 4 AND y.seq = f.seq AND y.file = f.file AND y.due_at_ms = f.at;
    -- A move finds changes by the rows that are left.
    UPDATE expiry y SET kind = y.kind WHERE y.slot = p_slot AND y.conversation_id = ANY (f_conversation) AND y.kind = 1;
END $$;

-- === Search ===
-- Custom plans: with the slot as a constant, a statement locks the partitions of that slot alone.

-- The index has one writer at a time, until its transaction ends. So indexing takes one core of a store at most. "search" in ASCII.
CREATE OR REPLACE FUNCTION lock_search() RETURNS void LANGUAGE sql AS $$
    SELECT pg_advisory_xact_lock(x'736561726368'::bigint)
$$;

-- Whether the slot's data here is the newest: a slot that has left stays sealed, and one that is coming has no owner yet.
CREATE OR REPLACE FUNCTION slot_is_here(p_slot integer) RETURNS boolean LANGUAGE sql STABLE AS $$
    SELECT EXISTS (SELECT 1 FROM slot_fence f WHERE f.slot = p_slot AND f.node <> 0 AND NOT f.sealed)
$$;

-- Those of the conversations that the user is a member of. One whose slot is not here has no first_seq.
CREATE OR REPLACE FUNCTION search_scope(p_user uuid, p_slots integer[], p_ids uuid[])
RETURNS TABLE (slot integer, id uuid, first_seq bigint, is_indexed boolean) LANGUAGE plpgsql STABLE SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    want record;
BEGIN
    FOR want IN SELECT w.slot, array_agg(w.id) AS ids FROM unnest(p_slots, p_ids) AS w (slot, id) GROUP BY w.slot LOOP
        IF NOT slot_is_here(want.slot) THEN
            RETURN QUERY SELECT want.slot, unnest(want.ids), NULL::bigint, false;
            CONTINUE;
        END IF;
        RETURN QUERY SELECT m.slot, m.conversation_id, m.joined_seq, EXISTS (
                SELECT 1 FROM search_conversation c
                WHERE c.id = m.conversation_id AND c.from_seq < m.joined_seq AND c.searched_at > now() - interval '1 day'
                  AND NOT EXISTS (SELECT 1 FROM event e WHERE e.slot = want.slot AND e.conversation_id = c.id AND e.seq > c.to_seq) OFFSET 0)
            FROM member m WHERE m.slot = want.slot AND m.conversation_id = ANY (want.ids) AND m.user_id = p_user AND m.left_seq IS NULL;
    END LOOP;
END $$;

-- Moves the conversations' cursors on by about p_bytes, first over what is new and then back in time. Returns the messages, as they are now,
-- which the caller must index in the same transaction; and a row without a message for each conversation that is done.
CREATE OR REPLACE FUNCTION search_unindexed(p_slots integer[], p_ids uuid[], p_bytes integer)
RETURNS TABLE (conversation uuid, message uuid, message_seq bigint, message_body bytea) LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    event_bytes constant integer := 256;
    of_slot integer;
    c search_conversation;
    x record;
BEGIN
    PERFORM lock_search();
    FOR of_slot, conversation IN SELECT * FROM unnest(p_slots, p_ids) LOOP
        INSERT INTO search_conversation SELECT conversation, of_slot, e.seq, e.seq, e.seq, now() FROM event e
            WHERE e.slot = of_slot AND e.conversation_id = conversation AND slot_is_here(of_slot) ORDER BY e.seq DESC LIMIT 1
            ON CONFLICT (id) DO UPDATE SET searched_at = now() RETURNING * INTO c;
        FOR x IN SELECT e.seq AS event_seq, m.id, m.seq, m.body FROM (
                    (SELECT n.seq, n.kind, n.target_seq FROM event n
                     WHERE n.slot = of_slot AND n.conversation_id = c.id AND n.seq > c.to_seq ORDER BY n.seq LIMIT p_bytes / event_bytes + 1)
                    UNION ALL
                    (SELECT o.seq, o.kind, NULL FROM event o
                     WHERE o.slot = of_slot AND o.conversation_id = c.id AND o.seq <= c.from_seq ORDER BY o.seq DESC LIMIT p_bytes / event_bytes + 1)) e
                 LEFT JOIN LATERAL (SELECT * FROM event m WHERE m.slot = of_slot AND m.conversation_id = c.id
                     AND m.seq = CASE WHEN e.kind = 1 THEN e.seq WHEN e.kind IN (2, 3) THEN e.target_seq END LIMIT 1) m ON true
                 ORDER BY e.seq <= c.to_seq, abs(e.seq - c.to_seq)
        LOOP
            c.from_seq := least(c.from_seq, x.event_seq - 1);
            c.to_seq := greatest(c.to_seq, x.event_seq);
            IF x.id IS NOT NULL THEN
                message := x.id; message_seq := x.seq; message_body := x.body;
                RETURN NEXT;
            END IF;
            p_bytes := p_bytes - event_bytes - coalesce(octet_length(x.body), 0);
            EXIT WHEN p_bytes <= 0;
        END LOOP;
        IF p_bytes > 0 THEN
            -- Nothing older is left, also where retention has deleted the start of the log.
            c.from_seq := 0;
        END IF;
        UPDATE search_conversation s SET from_seq = c.from_seq, to_seq = c.to_seq WHERE s.id = c.id;
        EXIT WHEN p_bytes <= 0;
        RETURN QUERY SELECT conversation, NULL::uuid, NULL::bigint, NULL::bytea;
    END LOOP;
END $$;

-- The highest ranks below (p_score, p_id) among messages that have all of p_parts. The score is how many of p_merits they have.
-- Each is read from the log, and only for a member.
CREATE OR REPLACE FUNCTION search_messages(
    p_user uuid, p_slots integer[], p_ids uuid[], p_first_seqs bigint[],
    p_terms tsquery, p_parts text[], p_merits text[], p_score integer, p_id uuid, p_limit integer
) RETURNS TABLE (score integer, found_event event) LANGUAGE plpgsql STABLE SET plan_cache_mode = force_custom_plan SET enable_bitmapscan = on AS $$
DECLARE
    hit record;
BEGIN
    FOR hit IN SELECT * FROM (
            SELECT s.conversation_id, s.seq, s.id, array_position(p_ids, s.conversation_id) AS place,
                   (SELECT count(*)::integer FROM unnest(p_merits) AS merit WHERE s.folded LIKE merit) AS score
            FROM search_message s WHERE s.terms @@ p_terms AND s.folded LIKE ALL (p_parts) OFFSET 0) h
        WHERE h.seq >= p_first_seqs[h.place] AND (p_id IS NULL OR (h.score, h.id) < (p_score, p_id))
        ORDER BY h.score DESC, h.id DESC LIMIT p_limit
    LOOP
        RETURN QUERY SELECT hit.score, e FROM event e JOIN member m USING (slot, conversation_id)
            WHERE e.slot = p_slots[hit.place] AND e.conversation_id = hit.conversation_id AND e.seq = hit.seq
              AND m.user_id = p_user AND m.left_seq IS NULL AND m.joined_seq <= e.seq;
    END LOOP;
END $$;

-- Takes up to p_limit users out of the index of names, and returns the names that the caller must put there in the same transaction.
CREATE OR REPLACE FUNCTION search_unindexed_names(p_limit integer) RETURNS TABLE (slot integer, user_id uuid, name text)
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
#variable_conflict use_column
DECLARE
    of_slot integer;
    users uuid[];
BEGIN
    PERFORM lock_search();
    FOR of_slot IN SELECT * FROM search_slots_due() LIMIT 32 LOOP
        INSERT INTO search_name_slot VALUES (of_slot) ON CONFLICT DO NOTHING;
        IF FOUND THEN
            INSERT INTO search_name_due SELECT p.slot, p.user_id FROM profile p WHERE p.slot = of_slot;
        END IF;
        WITH taken AS (DELETE FROM search_name_due WHERE ctid = ANY (ARRAY(SELECT ctid FROM search_name_due d WHERE d.slot = of_slot LIMIT p_limit))
                       RETURNING user_id)
            SELECT ARRAY(SELECT user_id FROM taken) INTO users;
        DELETE FROM search_name n WHERE n.slot = of_slot AND n.user_id = ANY (users);
        RETURN QUERY SELECT p.slot, p.user_id, p.name FROM profile p
            WHERE p.slot = of_slot AND p.user_id = ANY (users) AND p.name IS NOT NULL AND NOT p.disabled;
        p_limit := p_limit - cardinality(users);
        EXIT WHEN p_limit <= 0;
    END LOOP;
END $$;

-- Slots whose names are not all indexed.
CREATE OR REPLACE FUNCTION search_slots_due() RETURNS SETOF integer LANGUAGE sql STABLE AS $$
    SELECT f.slot FROM slot_fence f WHERE f.node <> 0 AND NOT f.sealed
        AND (NOT EXISTS (SELECT 1 FROM search_name_slot n WHERE n.slot = f.slot) OR EXISTS (SELECT 1 FROM search_name_due d WHERE d.slot = f.slot))
$$;

CREATE OR REPLACE FUNCTION search_people(p_beginning text, p_limit integer) RETURNS TABLE (ending text, found_profile profile)
LANGUAGE plpgsql STABLE SET plan_cache_mode = force_custom_plan SET enable_sort = off AS $$
DECLARE
    hit search_name;
    seen uuid[] := '{}';
BEGIN
    FOR hit IN SELECT * FROM search_name n WHERE starts_with(n.ending, p_beginning) ORDER BY n.ending, n.user_id LOOP
        CONTINUE WHEN hit.user_id = ANY (seen) OR NOT slot_is_here(hit.slot);
        RETURN QUERY SELECT hit.ending, p FROM profile p WHERE p.slot = hit.slot AND p.user_id = hit.user_id AND NOT p.disabled;
        seen := seen || hit.user_id;
        EXIT WHEN cardinality(seen) >= p_limit;
    END LOOP;
END $$;

-- Removes a slot's texts that were edited or deleted, its names unless they are wanted, and conversations that were not searched for p_days.
-- Of a slot that has left, everything. False where more is to be removed.
CREATE OR REPLACE FUNCTION tidy_search(p_slot integer, p_days integer, p_keeps_names boolean) RETURNS boolean
LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    has_left boolean := NOT EXISTS (SELECT 1 FROM slot_fence f WHERE f.slot = p_slot AND f.node <> 0);
    events bigint := 20000;
    c search_conversation;
BEGIN
    PERFORM lock_search();
    IF has_left OR NOT p_keeps_names THEN
        DELETE FROM search_name_slot WHERE slot = p_slot;
        DELETE FROM search_name_due WHERE slot = p_slot;
        DELETE FROM search_name WHERE slot = p_slot;
    END IF;
    FOR c IN SELECT * FROM search_conversation WHERE slot = p_slot AND (has_left OR searched_at < now() - make_interval(days => p_days)) LOOP
        DELETE FROM search_message WHERE conversation_id = c.id AND seq <= c.from_seq + events;
        IF c.from_seq + events < c.to_seq THEN
            UPDATE search_conversation SET from_seq = from_seq + events WHERE id = c.id;
            RETURN false;
        END IF;
        DELETE FROM search_conversation WHERE id = c.id;
        events := events - (c.to_seq - c.from_seq);
    END LOOP;
    WITH passed AS (
        UPDATE search_conversation s SET tidied_seq = since.seq FROM search_conversation o, LATERAL (
                SELECT max(e.seq) AS seq, array_agg(e.target_seq) FILTER (WHERE e.kind IN (2, 3)) AS replaced FROM event e
                WHERE e.slot = p_slot AND e.conversation_id = o.id AND e.seq > greatest(o.tidied_seq, o.to_seq)) since
            WHERE o.slot = p_slot AND s.id = o.id AND since.seq IS NOT NULL RETURNING s.id, since.replaced)
    DELETE FROM search_message m USING (SELECT id, unnest(replaced) AS seq FROM passed) old WHERE m.conversation_id = old.id AND m.seq = old.seq;
    RETURN true;
END $$;
