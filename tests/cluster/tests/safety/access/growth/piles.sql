-- Piles up what the real commands would take minutes for. The rows are as schema V30 has them, so the node has to bring them up to date.

CREATE FUNCTION pg_temp.somebody(p_kind text, p_number integer) RETURNS uuid LANGUAGE sql AS $$ SELECT ('0' || substr(md5(p_kind || p_number), 2))::uuid $$;

-- Conversations, of which every tenth is unread, and blocks.
CREATE PROCEDURE pg_temp.pile_on_user(p_user uuid, p_size integer) LANGUAGE sql AS $$
    INSERT INTO inbox (slot, user_id, conversation_id, peer_id, large, joined_seq, last_event_id, last_seq, last_message_no, last_at_ms,
                       read_seq, read_message_no, others_delivered_seq, others_read_seq, rev)
        SELECT 0, p_user, gen_random_uuid(), pg_temp.somebody('peer', n), false, 1, gen_random_uuid(), 1, 1, n, sign(n % 10), sign(n % 10), 0, 0,
               n + (SELECT coalesce(max(rev), 0) FROM inbox WHERE user_id = p_user)
        FROM generate_series(1, p_size) n;
    INSERT INTO block SELECT 0, p_user, pg_temp.somebody('blocked', n), true, false FROM generate_series(1, p_size) n;
$$;

-- Replies, reactions and edits of the message, and then other messages. Bans, and members or followers: a few fewer than their limit.
CREATE PROCEDURE pg_temp.pile_on_message(p_id uuid, p_size integer, p_is_room boolean, p_reaction bytea) LANGUAGE plpgsql AS $$
DECLARE
    m      event := (SELECT e FROM event e WHERE e.id = p_id);
    newest event := (SELECT e FROM event e WHERE e.conversation_id = m.conversation_id ORDER BY e.seq DESC LIMIT 1);
    now_ms bigint := date_part('epoch', clock_timestamp()) * 1000;
    people integer := p_size * 0.98;
BEGIN
    INSERT INTO event (slot, conversation_id, id, seq, message_no, kind, sender_id, created_at_ms, temp_id, payload_hash, target_seq, target_id, body)
        SELECT 0, m.conversation_id, (lpad(to_hex(now_ms), 12, '0') || lpad(to_hex(place), 20, '0'))::uuid, newest.seq + place,
               newest.message_no + count(*) FILTER (WHERE kind = 1) OVER (ORDER BY place), kind,
               CASE kind WHEN 2 THEN m.sender_id ELSE pg_temp.somebody('member', n) END, now_ms, 'piled ' || place, 0,
               CASE WHEN pile < 4 THEN m.seq END, CASE WHEN pile < 4 THEN m.id END,
               CASE kind WHEN 4 THEN p_reaction WHEN 2 THEN m.body ELSE '\x0181a163a26869' END
        FROM unnest('{1, 4, 2, 1}'::smallint[]) WITH ORDINALITY AS piles (kind, pile), generate_series(1, p_size) n,
            LATERAL (SELECT (pile - 1) * p_size + n) AS places (place);
    UPDATE event SET edited_at_ms = now_ms WHERE id = p_id;
    INSERT INTO reaction (slot, conversation_id, message_seq, user_id, emoji)
        SELECT 0, m.conversation_id, m.seq, pg_temp.somebody('member', n), '👍' FROM generate_series(1, p_size) n;
    INSERT INTO member (slot, conversation_id, user_id, role, joined_seq, follows_until_ms)
        SELECT 0, m.conversation_id, pg_temp.somebody('member', n), 0, m.seq, CASE WHEN p_is_room THEN 9223372036854775807 END
        FROM generate_series(1, people) n;
    UPDATE conversation SET large = true, members = members + CASE WHEN p_is_room THEN 0 ELSE people END,
            banned = ARRAY(SELECT pg_temp.somebody('banned', n) FROM generate_series(1, people) n),
            banned_by = array_fill(m.sender_id, ARRAY[people]), banned_at_ms = array_fill(now_ms, ARRAY[people])
        WHERE id = m.conversation_id;
    newest := (SELECT e FROM event e WHERE e.conversation_id = m.conversation_id ORDER BY e.seq DESC LIMIT 1);
    INSERT INTO inbox (slot, user_id, conversation_id, name, large, joined_seq, last_event_id, last_seq, last_message_no, last_at_ms,
                       read_seq, read_message_no, others_delivered_seq, others_read_seq, rev)
        SELECT 0, pg_temp.somebody('member', n), m.conversation_id, 'piled', true, m.seq, newest.id, newest.seq, newest.message_no, now_ms,
               0, 0, 0, 0, now_ms * 1000
        FROM generate_series(1, people) n;
    UPDATE inbox SET large = true WHERE conversation_id = m.conversation_id;
    UPDATE slot_cursor SET event_id = (SELECT id FROM event ORDER BY id DESC LIMIT 1);
    UPDATE slot_fence SET needs_backfill = true;
    ANALYZE;
END $$;
