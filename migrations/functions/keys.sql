-- === Keys ===
-- Those that write are called in autocommit only, each for many requests at once, and answer a row for each item in their order.
-- Statements have the slot as a constant: with a parameter they would plan and lock every partition, in a store that has them.

-- Places in the ring of a device: DEVICE_QUEUE_MAX of crates/wire/src/limits.rs.
CREATE OR REPLACE FUNCTION key_places() RETURNS bigint LANGUAGE sql IMMUTABLE AS 'SELECT 1000::bigint';

-- Those that messages of one other user may have: DEVICE_QUEUE_OF_ONE_MAX there. Else anybody could keep everybody's from coming.
CREATE OR REPLACE FUNCTION key_places_of_one() RETURNS bigint LANGUAGE sql IMMUTABLE AS 'SELECT 200::bigint';

CREATE OR REPLACE FUNCTION key_place(p_position bigint) RETURNS smallint LANGUAGE sql IMMUTABLE AS
    'SELECT (p_position % 1000)::smallint';

-- The places of the positions after one, up to another.
CREATE OR REPLACE FUNCTION key_places_between(p_after bigint, p_up_to bigint) RETURNS smallint[] LANGUAGE sql IMMUTABLE AS
    'SELECT ARRAY(SELECT key_place(p) FROM generate_series(p_after + 1, p_up_to) AS p)';

-- KeyDeviceId::is_recovery of shard-map/src/ids.rs.
CREATE OR REPLACE FUNCTION is_recovery_device(p_id uuid) RETURNS boolean LANGUAGE sql IMMUTABLE AS
    $$ SELECT starts_with(p_id::text, '187301b7-63c0-') $$;

-- KeyDeviceId::of_recovery there. NULL for no backup.
CREATE OR REPLACE FUNCTION recovery_device_of(p_header text) RETURNS uuid LANGUAGE sql STABLE AS
    $$ SELECT ('187301b763c0' || left(encode(sha256(convert_to(nullif(p_header, ''), 'UTF8')), 'hex'), 20))::uuid $$;

-- Empty if the user has no backup.
CREATE OR REPLACE FUNCTION key_backup_header(p_slot integer, p_user uuid) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    header text;
BEGIN
    EXECUTE format('SELECT body FROM key_backup WHERE slot = %1$s AND user_id = $1 AND entry_id = %2$L', p_slot, '')
        INTO header USING p_user;
    RETURN coalesce(header, '');
END $$;

-- Erases a device's keys and its queue. Returns whether it still had them.
CREATE OR REPLACE FUNCTION erase_key_device(p_slot integer, p_user uuid, p_id uuid) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    updated bigint;
BEGIN
    EXECUTE format('UPDATE key_device SET state = 2, name = NULL, identity_key = %2$L, signing_key = %2$L, '
                   'signature = %2$L, fallback_id = NULL, fallback_key = NULL, fallback_signature = NULL, '
                   'one_time_ids = %3$L, one_time_keys = %3$L, one_time_signatures = %3$L, given_ids = %3$L, '
                   'acknowledged = newest_position, used_at_ms = NULL, sign_in = NULL '
                   'WHERE slot = %1$s AND user_id = $1 AND device_id = $2 AND state <> 2', p_slot, '', '{}')
        USING p_user, p_id;
    GET DIAGNOSTICS updated = ROW_COUNT;
    IF updated > 0 THEN
        EXECUTE format('UPDATE key_message SET body = %2$L '
                       'WHERE slot = %1$s AND user_id = $1 AND device_id = $2 AND body <> %2$L', p_slot, '')
            USING p_user, p_id;
    END IF;
    RETURN updated > 0;
END $$;

-- Erases the user's recovery devices, except the p_kept that were used last.
CREATE OR REPLACE FUNCTION erase_recovery_devices(p_slot integer, p_user uuid, p_kept bigint) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    device uuid;
BEGIN
    FOR device IN EXECUTE format('SELECT device_id FROM key_device WHERE slot = %1$s AND user_id = $1 AND is_recovery_device(device_id) '
                                 'AND state <> 2 ORDER BY used_at_ms DESC NULLS LAST OFFSET $2', p_slot) USING p_user, p_kept
    LOOP
        PERFORM erase_key_device(p_slot, p_user, device);
    END LOOP;
END $$;

-- Replaces a backup's header, and closes its recovery device. A closed one has state 3: it is not listed and gets no messages, but its
-- queue can be read. A user keeps nine, as many as a client's header can name.
CREATE OR REPLACE FUNCTION close_recovery_device(p_slot integer, p_user uuid, p_header text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE format('UPDATE key_device SET state = 3, used_at_ms = extract(epoch FROM now()) * 1000 '
                   'WHERE slot = %1$s AND user_id = $1 AND is_recovery_device(device_id) AND state = 1', p_slot) USING p_user;
    PERFORM erase_recovery_devices(p_slot, p_user, 9);
    EXECUTE format('UPDATE key_backup SET body = $2 WHERE slot = %1$s AND user_id = $1 AND entry_id = %2$L', p_slot, '')
        USING p_user, p_header;
END $$;

-- Erases the device that has been unused the longest, if that is 30 days or more. Returns whether there was one. For a device whose last use
-- is not known, the 30 days begin now.
CREATE OR REPLACE FUNCTION evict_key_device(p_slot integer, p_user uuid, p_now_ms bigint) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    unused uuid;
BEGIN
    EXECUTE format('UPDATE key_device SET used_at_ms = $2 WHERE slot = %1$s AND user_id = $1 AND state = 1 AND used_at_ms IS NULL', p_slot)
        USING p_user, p_now_ms;
    EXECUTE format('SELECT device_id FROM key_device WHERE slot = %1$s AND user_id = $1 AND state = 1 AND used_at_ms <= $2 '
                   'AND NOT is_recovery_device(device_id) ORDER BY used_at_ms LIMIT 1', p_slot)
        INTO unused USING p_user, p_now_ms - 30 * 86400000::bigint;
    RETURN erase_key_device(p_slot, p_user, unused);
END $$;

-- Devices as they are from now on, with more one-time keys (k_*, of the k_device-th device). What is NULL stays as it is.
-- Outcomes: 0 done, 1 it is another device's id, was removed, or is the recovery device of another backup, 2 too many devices, 3 too many
-- one-time keys.
CREATE OR REPLACE FUNCTION publish_key_devices(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slots integer[], p_epochs bigint[],
    d_slot integer[], d_user uuid[], d_id uuid[], d_name text[], d_identity text[], d_signing text[], d_signature text[],
    f_id text[], f_key text[], f_signature text[],
    k_device bigint[], k_id text[], k_key text[], k_signature text[],
    p_devices_max bigint, p_devices_ever_max bigint, p_keys_max bigint, d_sign_in bytea[]
) RETURNS TABLE (outcome smallint, unclaimed integer) LANGUAGE plpgsql AS $$
DECLARE
    x              record;
    old            key_device;
    active         bigint;
    ever           bigint;
    new_ids        text[];
    new_keys       text[];
    new_signatures text[];
    now_ms         bigint := extract(epoch FROM now()) * 1000;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, p_slots, p_epochs);
    FOR x IN SELECT * FROM unnest(d_slot, d_user, d_id, d_name, d_identity, d_signing, d_signature, f_id, f_key, f_signature, d_sign_in)
                 WITH ORDINALITY AS d (slot, user_id, id, name, identity, signing, signature, f_id, f_key, f_signature, sign_in, ord)
                 ORDER BY d.ord
    LOOP
        unclaimed := 0;
        EXECUTE format('SELECT * FROM key_device WHERE slot = %1$s AND user_id = $1 AND device_id = $2', x.slot)
            INTO old USING x.user_id, x.id;
        IF is_recovery_device(x.id) AND x.id IS DISTINCT FROM recovery_device_of(key_backup_header(x.slot, x.user_id)) THEN
            outcome := 1;
        ELSIF old.state IS NULL THEN
            EXECUTE format('SELECT count(*) FILTER (WHERE state = 1 AND NOT is_recovery_device(device_id)), count(*) FROM key_device '
                           'WHERE slot = %1$s AND user_id = $1', x.slot) INTO active, ever USING x.user_id;
            outcome := CASE WHEN ever >= p_devices_ever_max THEN 2
                            WHEN active < p_devices_max OR is_recovery_device(x.id) THEN 0
                            WHEN evict_key_device(x.slot, x.user_id, now_ms) THEN 0
                            ELSE 2 END;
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
                                         one_time_signatures, given_ids, newest_position, acknowledged, used_at_ms, sign_in)
                VALUES (x.slot, x.user_id, x.id, 1, x.name, x.identity, x.signing, x.signature, x.f_id, x.f_key,
                        x.f_signature, new_ids, new_keys, new_signatures, '{}', 0, 0, now_ms, x.sign_in)
                ON CONFLICT (slot, user_id, device_id) DO UPDATE SET
                    name = coalesce(excluded.name, d.name), signature = excluded.signature,
                    fallback_id = coalesce(excluded.fallback_id, d.fallback_id),
                    fallback_key = coalesce(excluded.fallback_key, d.fallback_key),
                    fallback_signature = coalesce(excluded.fallback_signature, d.fallback_signature),
                    one_time_ids = excluded.one_time_ids, one_time_keys = excluded.one_time_keys,
                    one_time_signatures = excluded.one_time_signatures, used_at_ms = excluded.used_at_ms,
                    sign_in = coalesce(excluded.sign_in, d.sign_in);
        END IF;
        RETURN NEXT;
    END LOOP;
END $$;

-- Devices that have no keys any more, get no messages, and do not come back. A recovery device goes only with its backup's header.
CREATE OR REPLACE FUNCTION remove_key_devices(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slots integer[], p_epochs bigint[],
    d_slot integer[], d_user uuid[], d_id uuid[]
) RETURNS TABLE (is_there boolean) LANGUAGE plpgsql AS $$
DECLARE
    x record;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, p_slots, p_epochs);
    FOR x IN SELECT * FROM unnest(d_slot, d_user, d_id) WITH ORDINALITY AS d (slot, user_id, id, ord) ORDER BY d.ord LOOP
        is_there := CASE WHEN is_recovery_device(x.id) THEN false ELSE erase_key_device(x.slot, x.user_id, x.id) END;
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
        EXECUTE format('SELECT * FROM key_device '
                       'WHERE slot = %1$s AND user_id = $1 AND device_id = $2 AND state = 1', x.slot)
            INTO old USING x.user_id, x.device_id;
        EXECUTE format('SELECT EXISTS (SELECT 1 FROM block WHERE slot = %1$s AND user_id = $1 AND other_id = $2 '
                       'AND by_user)', x.slot) INTO is_blocked USING x.user_id, x.claimer;
        is_fallback := x.is_spared OR is_blocked OR coalesce(cardinality(old.one_time_ids), 0) = 0;
        IF is_fallback THEN
            key_id := old.fallback_id; key := old.fallback_key; signature := old.fallback_signature;
        ELSE
            key_id := old.one_time_ids[1]; key := old.one_time_keys[1]; signature := old.one_time_signatures[1];
            EXECUTE format('UPDATE key_device SET one_time_ids = one_time_ids[2:], one_time_keys = one_time_keys[2:], '
                           'one_time_signatures = one_time_signatures[2:], given_ids = ($3 || given_ids)[1:$4] '
                           'WHERE slot = %1$s AND user_id = $1 AND device_id = $2', x.slot)
                USING x.user_id, x.device_id, key_id, p_remembered;
        END IF;
        RETURN NEXT;
    END LOOP;
END $$;

-- Puts messages into the queues of devices. Outcomes: 0 done, 1 no such device, 2 the queue is full, or the sender's part of it. It waits where it is in the
-- queue now. Where the user has blocked the sender, only the recovery device gets messages: it never answers. They are dropped if it is full.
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
        EXECUTE format('SELECT newest_position, acknowledged FROM key_device '
                       'WHERE slot = %1$s AND user_id = $1 AND device_id = $2 AND state = 1', x.slot)
            INTO newest, acked USING x.user_id, x.device_id;
        IF newest IS NULL THEN
            outcome := 1;
            RETURN NEXT;
            CONTINUE;
        END IF;
        EXECUTE format('SELECT EXISTS (SELECT 1 FROM block WHERE slot = %1$s AND user_id = $1 AND other_id = $2 '
                       'AND by_user)', x.slot) INTO is_blocked USING x.user_id, x.sender;
        IF NOT is_blocked OR is_recovery_device(x.device_id) THEN
            EXECUTE format('SELECT EXISTS (SELECT 1 FROM key_message WHERE slot = %1$s AND user_id = $1 '
                           'AND device_id = $2 AND place = ANY ($3) AND message_id = $4 AND sender_id = $5)', x.slot)
                INTO waits USING x.user_id, x.device_id, key_places_between(acked, newest), x.id, x.sender;
            is_full := newest - acked >= key_places();
            IF NOT waits AND NOT is_full AND newest - acked >= key_places_of_one() AND x.sender <> x.user_id THEN
                EXECUTE format('SELECT count(*) >= key_places_of_one() FROM key_message WHERE slot = %1$s AND user_id = $1 '
                               'AND device_id = $2 AND place = ANY ($3) AND sender_id = $4', x.slot)
                    INTO is_full USING x.user_id, x.device_id, key_places_between(acked, newest), x.sender;
            END IF;
            IF NOT waits AND is_full THEN
                outcome := CASE WHEN is_blocked THEN 0 ELSE 2 END;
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
                EXECUTE format('UPDATE key_device SET newest_position = $3 '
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
        EXECUTE format('SELECT newest_position, acknowledged FROM key_device '
                       'WHERE slot = %1$s AND user_id = $1 AND device_id = $2 AND state <> 2', x.slot)
            INTO newest, acked USING x.user_id, x.device_id;
        is_there := newest IS NOT NULL;
        newest := least(newest, x.up_to);
        IF is_there AND newest > acked THEN
            EXECUTE format('UPDATE key_message SET body = %2$L '
                           'WHERE slot = %1$s AND user_id = $1 AND device_id = $2 AND place = ANY ($3)', x.slot, '')
                USING x.user_id, x.device_id, key_places_between(acked, newest);
            EXECUTE format('UPDATE key_device SET acknowledged = $3, used_at_ms = extract(epoch FROM now()) * 1000 '
                           'WHERE slot = %1$s AND user_id = $1 AND device_id = $2', x.slot)
                USING x.user_id, x.device_id, newest;
        END IF;
        RETURN NEXT;
    END LOOP;
END $$;

-- Headers of backups, and entries of the same or others, which requests (e_request) put all or none of. A row for each request, in
-- the order of their numbers: whether there was room. A header that is replaced takes all recovery devices with it.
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
        IF key_backup_header(x.slot, x.user_id) <> x.body THEN
            PERFORM erase_recovery_devices(x.slot, x.user_id, 0);
        END IF;
        INSERT INTO key_backup (slot, user_id, entry_id, body, entries) VALUES (x.slot, x.user_id, '', x.body, 0)
            ON CONFLICT (slot, user_id, entry_id) DO UPDATE SET body = excluded.body;
    END LOOP;
    FOR x IN SELECT e.slot, e.user_id, array_agg(e.id) AS ids, array_agg(e.body) AS bodies
             FROM unnest(e_request, e_slot, e_user, e_id, e_body) AS e (request, slot, user_id, id, body)
             GROUP BY e.request, e.slot, e.user_id ORDER BY e.request
    LOOP
        EXECUTE format('SELECT (SELECT entries FROM key_backup WHERE slot = %1$s AND user_id = $1 AND entry_id = %2$L), '
                       'count(*) FROM unnest($2) AS i (id) WHERE NOT EXISTS (SELECT 1 FROM key_backup b '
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

-- The same for requests (r_*) that count only if the header is r_if_header, or is the one that they put: then this is a retry.
-- With r_keeps_queue, the replaced header's recovery device is closed. Outcomes: 0 done, 1 another header, 2 no room.
CREATE OR REPLACE FUNCTION change_key_backups(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slots integer[], p_epochs bigint[],
    r_slot integer[], r_user uuid[], r_if_header text[], r_header text[], e_request bigint[], e_id text[], e_body text[], p_entries_max bigint,
    r_keeps_queue boolean[]
) RETURNS TABLE (outcome smallint) LANGUAGE plpgsql AS $$
DECLARE
    x record;
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, p_slots, p_epochs);
    FOR x IN SELECT * FROM unnest(r_slot, r_user, r_if_header, r_header, r_keeps_queue)
                 WITH ORDINALITY AS r (slot, user_id, if_header, header, keeps_queue, ord) ORDER BY r.ord
    LOOP
        outcome := 1;
        IF key_backup_header(x.slot, x.user_id) IN (x.if_header, x.header) THEN
            IF x.keeps_queue AND key_backup_header(x.slot, x.user_id) <> x.header THEN
                PERFORM close_recovery_device(x.slot, x.user_id, x.header);
            END IF;
            SELECT CASE WHEN bool_and(put.has_room) IS FALSE THEN 2 ELSE 0 END INTO outcome
                FROM (SELECT array_agg(x.slot), array_agg(x.user_id), array_agg(x.header) WHERE x.header IS NOT NULL) h (slot, user_id, body),
                     (SELECT array_agg(i.request), array_agg(x.slot), array_agg(x.user_id), array_agg(i.id), array_agg(i.body)
                      FROM unnest(e_request, e_id, e_body) AS i (request, id, body) WHERE i.request = x.ord) e (request, slot, user_id, id, body),
                     put_key_backups(p_node, p_lane, p_incarnation, p_token, p_slots, p_epochs, h.slot, h.user_id, h.body,
                                     e.request, e.slot, e.user_id, e.id, e.body, p_entries_max) put;
        END IF;
        RETURN NEXT;
    END LOOP;
END $$;

-- Empties headers of backups with their recovery devices, and p_step of the entries after one. The last of these; NULL where there are no more.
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
        PERFORM erase_recovery_devices(x.slot, x.user_id, 0);
        EXECUTE format('SELECT max(c.entry_id), count(*) FROM (SELECT entry_id FROM key_backup WHERE slot = %1$s '
                       'AND user_id = $1 AND entry_id > $2 ORDER BY entry_id LIMIT $3) c', x.slot)
            INTO up_to, seen USING x.user_id, x.after, p_step;
        EXECUTE format('UPDATE key_backup SET body = %2$L WHERE slot = %1$s AND user_id = $1 '
                       'AND (entry_id = %2$L OR entry_id > $2 AND entry_id <= $3) AND body <> %2$L', x.slot, '')
            USING x.user_id, x.after, up_to;
        next_id := CASE WHEN seen = p_step THEN up_to END;
        RETURN NEXT;
    END LOOP;
END $$;
