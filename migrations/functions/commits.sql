-- === Commits ===

-- One group commit of the append path: conversations and members that are new or changed, events with what they do to
-- earlier messages, members' standings, and cursors that moved. At most one row of each conversation, member and standing.
-- The caller assigned ids and seqs from its memory; where that was stale, or an event is a duplicate, a unique index
-- stops it and the whole batch is refused with TT002: the caller then looks closer. Call it in autocommit only.
-- An event's flags: 1 for on_behalf, 2 for silent, 4 for a sender who is no member, 8 for keeps_unread.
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
    c_settings bytea[], e_flags smallint[]
) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    has_targets constant boolean := 0 < ANY (e_target_seq);
    inserted    bigint;
    x           record;
    was         record;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, p_slots, p_epochs);
    IF cardinality(c_slot) > 0 OR has_targets THEN
        PERFORM pg_advisory_xact_lock_shared(content_lock(), s) FROM unnest(p_slots) AS s;
    END IF;
    IF cardinality(c_slot) > 0 THEN
        INSERT INTO conversation (slot, id, kind, direct_lo, direct_hi, name, members, large, created_by, created_at_ms, settings)
            SELECT * FROM unnest(c_slot, c_id, c_kind, c_lo, c_hi, c_name, c_members, c_large, c_by, c_at, c_settings)
            ON CONFLICT (slot, id) DO UPDATE SET
                name = excluded.name, members = excluded.members, large = excluded.large,
                created_by = excluded.created_by, created_at_ms = excluded.created_at_ms, settings = excluded.settings;
        INSERT INTO typed_conversation SELECT c.slot, type_keys(c.settings), c.id FROM unnest(c_slot, c_id, c_settings) AS c (slot, id, settings)
            WHERE c.settings IS NOT NULL ON CONFLICT DO NOTHING;
        INSERT INTO involvement SELECT c.slot, subject, c.id
            FROM unnest(c_slot, c_id, c_settings) AS c (slot, id, settings), belongs_to(c.settings) AS subject
            WHERE subject IS NOT NULL ON CONFLICT DO NOTHING;
    END IF;
    IF cardinality(m_slot) > 0 THEN
        INSERT INTO member (slot, conversation_id, user_id, role, joined_seq, left_seq)
            SELECT * FROM unnest(m_slot, m_conversation, m_user, m_role, m_joined, m_left)
            ON CONFLICT (slot, conversation_id, user_id) DO UPDATE SET
                role = excluded.role, joined_seq = excluded.joined_seq, left_seq = excluded.left_seq, follows_until_ms = NULL,
                first_seq = CASE WHEN member.joined_seq = excluded.joined_seq THEN member.first_seq END,
                listens = CASE WHEN member.joined_seq = excluded.joined_seq THEN member.listens END;
        INSERT INTO involvement SELECT * FROM unnest(m_slot, m_user, m_conversation) ON CONFLICT DO NOTHING;
    END IF;
    IF cardinality(e_slot) > 0 THEN
        INSERT INTO event (slot, conversation_id, seq, id, message_no, kind, sender_id, created_at_ms, temp_id, payload_hash,
                           target_seq, target_id, body, reply_count, voter_count, on_behalf, silent, keeps_unread)
            SELECT e.slot, e.conversation, e.seq, e.id, e.message_no, e.kind, e.sender, e.at, e.temp_id, e.hash, e.target_seq, e.target, e.body,
                   CASE WHEN e.kind = @message THEN 0 END, CASE WHEN e.kind = @message THEN 0 END, e.flags & 1 > 0, e.flags & 2 > 0, e.flags & 8 > 0
            FROM unnest(e_slot, e_conversation, e_seq, e_id, e_message_no, e_kind, e_sender, e_at, e_temp_id, e_hash,
                        e_target_seq, e_target, e_body, e_flags)
                AS e (slot, conversation, seq, id, message_no, kind, sender, at, temp_id, hash, target_seq, target, body, flags)
            ON CONFLICT DO NOTHING;
        GET DIAGNOSTICS inserted = ROW_COUNT;
        IF inserted <> cardinality(e_slot) THEN
            RAISE EXCEPTION USING ERRCODE = 'TT002', MESSAGE = 'a duplicate or a stale seq';
        END IF;
        IF 4 <= ANY (e_flags) THEN
            INSERT INTO involvement SELECT e.slot, e.sender, e.conversation
                FROM unnest(e_slot, e_sender, e_conversation, e_flags) AS e (slot, sender, conversation, flags)
                WHERE e.flags & 4 > 0 ON CONFLICT DO NOTHING;
        END IF;
        -- Edits and deletions. With the slot as a parameter, an UPDATE would plan and lock every partition.
        -- A shadowed edit changes only a shadowed message.
        IF ARRAY[@edit, @delete, @shadowed_edit, @shadowed_delete]::smallint[] && e_kind THEN
            FOR x IN SELECT * FROM unnest(e_slot, e_conversation, e_seq, e_kind, e_at, e_target_seq, e_body)
                         AS e (slot, conversation, seq, kind, at, target, body) WHERE e.kind IN (@edit, @delete, @shadowed_edit, @shadowed_delete)
            LOOP
                EXECUTE format('SELECT deleted_at_ms IS NULL AS is_there, EXISTS (SELECT files_named(body)) AS has_files, '
                               'poll_closed IS NOT NULL AND voter_count > 0 AS has_votes '
                               'FROM event_s%s WHERE conversation_id = $1 AND seq = $2', x.slot) INTO was USING x.conversation, x.target;
                IF was.has_files THEN
                    PERFORM release_files(x.slot, x.conversation, ARRAY[x.target], x.at);
                END IF;
                IF x.kind IN (@delete, @shadowed_delete) THEN
                    EXECUTE format('UPDATE event_s%s SET body = %L, deleted_at_ms = $3, reaction_emojis = NULL, reaction_counts = NULL, '
                                   'voter_count = 0, poll_closed = NULL WHERE conversation_id = $1 AND seq = $2', x.slot, ''::bytea)
                        USING x.conversation, x.target, x.at;
                ELSE
                    EXECUTE format('UPDATE event_s%s SET body = $3, edited_at_ms = $4 '
                                   'WHERE conversation_id = $1 AND seq = $2 AND deleted_at_ms IS NULL AND kind = $5', x.slot)
                        USING x.conversation, x.target, x.body, x.at, x.kind - 1;
                END IF;
                IF x.kind = @edit AND was.has_votes THEN
                    PERFORM void_votes(x.slot, x.conversation, x.target, x.seq);
                END IF;
                -- Edits and reactions go with their message, also if it was emptied after they had been decided.
                IF x.kind IN (@delete, @shadowed_delete) OR was.is_there IS NOT true THEN
                    PERFORM empty_changes(x.slot, x.conversation, ARRAY[x.target], x.at, changes_at_once());
                END IF;
            END LOOP;
        END IF;
        IF has_targets AND ARRAY[@message, @reaction, @shadowed_reaction]::smallint[] && e_kind THEN
            PERFORM commit_responses(e_slot, e_conversation, e_kind, e_at, e_target_seq, r_conversation, r_message_seq, r_user, r_emoji, r_add);
        END IF;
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

-- Nodes of 0.6.0 call these two in one statement, during an upgrade.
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
BEGIN
    PERFORM commit_events(
        p_node, p_lane, p_incarnation, p_token, p_slots, p_epochs,
        c_slot, c_id, c_kind, c_lo, c_hi, c_name, c_members,
        c_large, c_by, c_at,
        m_slot, m_conversation, m_user, m_role, m_joined, m_left,
        e_slot, e_conversation, e_seq, e_id, e_message_no, e_kind,
        e_sender, e_at, e_temp_id, e_hash, e_target_seq, e_target, e_body,
        r_slot, r_conversation, r_message_seq, r_user, r_emoji, r_add,
        s_slot, s_conversation, s_user, s_id, s_delivered, s_read,
        s_read_message_no, s_blocks,
        k_slot, k_consumer, k_event,
        c_settings, array_fill(0::smallint, ARRAY[cardinality(e_slot)]));
END $$;

CREATE OR REPLACE FUNCTION flag_events(e_slot integer[], e_conversation uuid[], e_seq bigint[], e_flags smallint[])
RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    FOR i IN 1..cardinality(e_flags) LOOP
        IF e_flags[i] & 4 > 0 THEN
            EXECUTE format('INSERT INTO involvement SELECT slot, sender_id, conversation_id FROM event_s%s '
                           'WHERE conversation_id = $1 AND seq = $2 ON CONFLICT DO NOTHING', e_slot[i]) USING e_conversation[i], e_seq[i];
        END IF;
        CONTINUE WHEN e_flags[i] & 11 = 0;
        EXECUTE format('UPDATE event_s%s SET on_behalf = $3, silent = $4, keeps_unread = $5 WHERE conversation_id = $1 AND seq = $2', e_slot[i])
            USING e_conversation[i], e_seq[i], e_flags[i] & 1 > 0, e_flags[i] & 2 > 0, e_flags[i] & 8 > 0;
    END LOOP;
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
        INSERT INTO team_user SELECT u.slot, type_keys(u.fields), u.id FROM unnest(u_slot, u_id, u_fields) AS u (slot, id, fields)
            ON CONFLICT DO NOTHING;
    END IF;
END $$;

-- One commit of notifications: devices as they are from now on, and notices, merged: the mark only grows, and what is NULL
-- stays as it is.
CREATE OR REPLACE FUNCTION commit_notifications(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slots integer[], p_epochs bigint[],
    d_slot integer[], d_user uuid[], d_id uuid[], d_platform smallint[], d_state smallint[], d_token text[],
    d_app_version text[], d_at bigint[],
    n_slot integer[], n_user uuid[], n_conversation uuid[], n_handled bigint[], n_muted bigint[],
    n_quiet_from smallint[], n_quiet_to smallint[], n_utc_offset smallint[],
    d_sign_in bytea[], d_options bytea[], n_shown bigint[], n_time_zone text[], n_previews boolean[],
    a_slot integer[], a_user uuid[], a_attempt bytea[], p_attempts_kept integer
) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, p_slots, p_epochs);
    IF cardinality(d_slot) > 0 THEN
        INSERT INTO device AS d (slot, user_id, device_id, platform, state, token, app_version, registered_at_ms,
                                 sign_in, options, active_since_ms)
            SELECT x.*, x.at FROM unnest(d_slot, d_user, d_id, d_platform, d_state, d_token, d_app_version, d_at, d_sign_in, d_options)
                AS x (slot, user_id, device_id, platform, state, token, app_version, at, sign_in, options)
            ON CONFLICT (slot, user_id, device_id) DO UPDATE SET
                state = excluded.state, token = excluded.token, app_version = excluded.app_version,
                registered_at_ms = excluded.registered_at_ms, sign_in = excluded.sign_in, options = excluded.options,
                active_since_ms = CASE WHEN d.state = 1 THEN d.active_since_ms ELSE excluded.active_since_ms END;
    END IF;
    IF cardinality(n_slot) > 0 THEN
        INSERT INTO notice AS n (slot, user_id, conversation_id, handled_seq, muted_until_ms, quiet_from, quiet_to,
                                 utc_offset, shown_seq, time_zone, previews)
            SELECT * FROM unnest(n_slot, n_user, n_conversation, n_handled, n_muted, n_quiet_from, n_quiet_to, n_utc_offset,
                                 n_shown, n_time_zone, n_previews)
                AS x (slot, user_id, conversation, handled, muted, quiet_from, quiet_to, utc_offset, shown, time_zone, previews)
            -- Marks need a row in device, as attempts do.
            WHERE num_nonnulls(x.muted, x.quiet_from, x.previews) > 0
               OR EXISTS (SELECT 1 FROM device d WHERE d.slot = x.slot AND d.user_id = x.user_id OFFSET 0)
            ON CONFLICT (slot, user_id, conversation_id) DO UPDATE SET
                handled_seq = greatest(n.handled_seq, excluded.handled_seq),
                muted_until_ms = coalesce(excluded.muted_until_ms, n.muted_until_ms),
                quiet_from = coalesce(excluded.quiet_from, n.quiet_from),
                quiet_to = coalesce(excluded.quiet_to, n.quiet_to),
                utc_offset = coalesce(excluded.utc_offset, n.utc_offset),
                shown_seq = greatest(n.shown_seq, excluded.shown_seq),
                time_zone = CASE WHEN excluded.quiet_from IS NULL THEN n.time_zone ELSE excluded.time_zone END,
                previews = coalesce(excluded.previews, n.previews);
    END IF;
    -- Only for users with a row in device: an attempt that ends after an erasure leaves nothing.
    IF cardinality(a_slot) > 0 THEN
        INSERT INTO notice AS n (slot, user_id, conversation_id, handled_seq, attempts)
            SELECT a.slot, a.user_id, '00000000-0000-0000-0000-000000000000'::uuid, 0,
                   (array_agg(a.attempt ORDER BY a.nth DESC))[1:p_attempts_kept]
            FROM unnest(a_slot, a_user, a_attempt) WITH ORDINALITY AS a (slot, user_id, attempt, nth)
            WHERE EXISTS (SELECT 1 FROM device d WHERE d.slot = a.slot AND d.user_id = a.user_id OFFSET 0)
            GROUP BY a.slot, a.user_id
            ON CONFLICT (slot, user_id, conversation_id) DO UPDATE SET attempts = (excluded.attempts || n.attempts)[1:p_attempts_kept];
    END IF;
END $$;
