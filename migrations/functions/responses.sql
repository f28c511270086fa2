-- === Reactions, replies and edits of a message ===
-- See docs/adr/0069-counts-are-kept-at-the-write.md. Whoever changes reactions or adds replies also changes the message's counts, if it has
-- any, and holds the slot's content lock. A message that an earlier release stored has none until its next response, and is counted by its readers.

-- What an event is to its target, shadowed or not: 1 a reply, 2 an edit, 3 a deletion, 4 a reaction, 0 an edit or a reaction that was emptied.
-- The log's index of targets has this value, so it must never change.
CREATE OR REPLACE FUNCTION target_role(p_kind smallint, p_body bytea) RETURNS integer LANGUAGE sql IMMUTABLE AS $$
    SELECT CASE WHEN p_kind % 2 = 0 AND p_body = '' THEN 0 ELSE p_kind & 127 END
$$;

-- Statements order by `seq + 0` to use it. The primary key cannot serve that, so Postgres never walks the log instead.
CREATE OR REPLACE FUNCTION index_of_targets(p_slot integer) RETURNS text LANGUAGE sql IMMUTABLE AS $$
    SELECT format('event_s%1$s_targets ON event_s%1$s (conversation_id, target_seq, target_role(kind, body), (seq + 0)) '
                  'WHERE target_seq IS NOT NULL', p_slot)
$$;

-- As `is_vote` in crates/wire/src/poll.rs.
CREATE OR REPLACE FUNCTION is_vote(p_emoji text) RETURNS boolean LANGUAGE sql IMMUTABLE AS $$
    SELECT p_emoji ~ '^[1-9][0-9]?[.]( |$)'
$$;

-- Whether a row of `reaction` counts.
CREATE OR REPLACE FUNCTION is_current(p_emoji text, p_round bigint, p_message_round bigint) RETURNS boolean LANGUAGE sql IMMUTABLE AS $$
    SELECT NOT is_vote(p_emoji) OR p_round IS NOT DISTINCT FROM p_message_round
$$;

-- A message without counts that has at most so many reactions or replies is counted in the lane. Others are left to the backfill.
CREATE OR REPLACE FUNCTION few_responses() RETURNS integer LANGUAGE sql IMMUTABLE AS 'SELECT 100';

-- Counts a message's reactions and replies, unless it has more than p_most of either.
CREATE OR REPLACE FUNCTION count_responses(p_slot integer, p_conversation uuid, p_seq bigint, p_most integer DEFAULT NULL) RETURNS void
LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE format($q$
        WITH held AS (SELECT r.user_id, r.emoji, r.poll_round FROM reaction r
                      WHERE r.slot = %1$s AND r.conversation_id = $1 AND r.message_seq = $2 LIMIT $3 + 1),
             replies AS (SELECT count(*) FILTER (WHERE y.kind = @message) AS shown, count(*) AS total
                         FROM (SELECT x.kind FROM event_s%1$s x
                               WHERE x.conversation_id = $1 AND x.target_seq = $2 AND target_role(x.kind, x.body) = 1 LIMIT $3 + 1) y)
        UPDATE event_s%1$s e SET reply_count = replies.shown,
                (reaction_emojis, reaction_counts) = (
                    SELECT array_agg(g.emoji ORDER BY g.emoji), array_agg(g.n ORDER BY g.emoji)
                    FROM (SELECT h.emoji, count(*) AS n FROM held h
                          WHERE e.deleted_at_ms IS NULL AND is_current(h.emoji, h.poll_round, e.poll_round) GROUP BY 1) g),
                voter_count = (SELECT count(DISTINCT h.user_id) FROM held h
                               WHERE e.deleted_at_ms IS NULL AND is_vote(h.emoji) AND h.poll_round IS NOT DISTINCT FROM e.poll_round)
            FROM replies WHERE e.conversation_id = $1 AND e.seq = $2
                AND (greatest(replies.total, (SELECT count(*) FROM held)) <= $3) IS NOT false
    $q$, p_slot) USING p_conversation, p_seq, p_most;
END $$;

-- Adds and removes reactions of a message, and returns the changes of its counts. Of several for one user and emoji, the last counts.
-- These users' void votes go too. It reads only their rows.
CREATE OR REPLACE FUNCTION change_reactions(
    p_slot integer, p_conversation uuid, p_seq bigint, p_round bigint, r_user uuid[], r_emoji text[], r_add boolean[],
    OUT emojis text[], OUT changes integer[], OUT voters integer
) LANGUAGE plpgsql SET enable_seqscan = off SET enable_bitmapscan = off AS $$
BEGIN
    WITH wanted AS (
        SELECT DISTINCT ON (w.user_id, w.emoji) w.user_id, w.emoji COLLATE "C", w.is_added
        FROM unnest(r_user, r_emoji, r_add) WITH ORDINALITY AS w (user_id, emoji, is_added, place) ORDER BY w.user_id, w.emoji, w.place DESC
    ), held AS (
        SELECT r.* FROM (SELECT DISTINCT unnest(r_user)) u (id), LATERAL (
            SELECT x.ctid, x.user_id, x.emoji, is_current(x.emoji, x.poll_round, p_round) AS counts FROM reaction x
            WHERE x.slot = p_slot AND x.conversation_id = p_conversation AND x.message_seq = p_seq AND x.user_id = u.id OFFSET 0) r
    ), state AS (
        SELECT user_id, emoji, h.ctid AS place, h.counts IS true AS before, coalesce(w.is_added, h.counts) AS after
        FROM held h FULL JOIN wanted w USING (user_id, emoji)
    ), removed AS (
        DELETE FROM reaction r WHERE r.slot = p_slot AND r.ctid = ANY (ARRAY(SELECT s.place FROM state s WHERE NOT s.after))
    ), added AS (
        INSERT INTO reaction (slot, conversation_id, message_seq, user_id, emoji, poll_round)
            SELECT p_slot, p_conversation, p_seq, s.user_id, s.emoji, p_round FROM state s WHERE s.after AND NOT s.before
            ON CONFLICT (slot, conversation_id, message_seq, user_id, emoji) DO UPDATE SET poll_round = excluded.poll_round
    )
    SELECT array_agg(s.emoji), array_agg(s.after::integer - s.before::integer),
           count(DISTINCT s.user_id) FILTER (WHERE s.after AND is_vote(s.emoji))
               - count(DISTINCT s.user_id) FILTER (WHERE s.before AND is_vote(s.emoji))
        INTO emojis, changes, voters FROM state s;
END $$;

-- The part of commit_events for reactions and replies, whose events are written. Each message costs the same few statements.
CREATE OR REPLACE FUNCTION commit_responses(
    e_slot integer[], e_conversation uuid[], e_kind smallint[], e_at bigint[], e_target_seq bigint[],
    r_conversation uuid[], r_message_seq bigint[], r_user uuid[], r_emoji text[], r_add boolean[]
) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    x       record;
    message record;
    emojis  text[];
    changes integer[];
    totals  integer[];
    voters  integer;
BEGIN
    FOR x IN SELECT e.*, r.* FROM (
                 SELECT slot, conversation, seq, count(*)::integer AS events, count(*) FILTER (WHERE kind = @message) AS replies, max(at) AS at
                 FROM unnest(e_slot, e_conversation, e_kind, e_at, e_target_seq) AS e (slot, conversation, kind, at, seq)
                 WHERE kind IN (@message, @reaction, @shadowed_reaction) AND seq IS NOT NULL GROUP BY 1, 2, 3) e
             LEFT JOIN (
                 SELECT to_conversation, to_seq, array_agg(user_id ORDER BY place) AS users, array_agg(emoji ORDER BY place) AS emojis,
                        array_agg(is_added ORDER BY place) AS added
                 FROM unnest(r_conversation, r_message_seq, r_user, r_emoji, r_add)
                     WITH ORDINALITY AS r (to_conversation, to_seq, user_id, emoji, is_added, place) GROUP BY 1, 2) r
                 ON (r.to_conversation, r.to_seq) = (e.conversation, e.seq)
    LOOP
        SELECT e.kind = @message AS is_shown, e.deleted_at_ms IS NULL AS is_there, e.reply_count, e.voter_count, e.reaction_emojis,
               e.reaction_counts, e.poll_round
            INTO message FROM event_at(x.slot, x.conversation, x.seq) e;
        SELECT NULL, NULL, 0 INTO emojis, changes, voters;
        IF message.is_there IS NOT true AND x.events > x.replies THEN
            -- It was emptied after the reactions had been decided.
            PERFORM empty_changes(x.slot, x.conversation, ARRAY[x.seq], x.at, x.events + changes_at_once());
        ELSIF message.is_there AND x.users IS NOT NULL THEN
            SELECT * INTO emojis, changes, voters
                FROM change_reactions(x.slot, x.conversation, x.seq, message.poll_round, x.users, x.emojis, x.added);
        END IF;
        CONTINUE WHEN message.is_shown IS NOT true OR emojis IS NULL AND x.replies = 0;
        IF message.reply_count IS NOT NULL THEN
            -- The content lock keeps the counts as they were read. The UPDATE is planned at each call, so it only assigns.
            SELECT array_agg(g.emoji ORDER BY g.emoji), array_agg(g.n ORDER BY g.emoji) INTO emojis, totals
                FROM (SELECT c.emoji COLLATE "C", sum(c.n)::integer AS n
                      FROM unnest(message.reaction_emojis || emojis, message.reaction_counts || changes) AS c (emoji, n)
                      GROUP BY 1 HAVING sum(c.n) > 0) g;
            EXECUTE format('UPDATE event_s%s SET reply_count = $3, voter_count = $4, reaction_emojis = $5, reaction_counts = $6 '
                           'WHERE conversation_id = $1 AND seq = $2', x.slot)
                USING x.conversation, x.seq, message.reply_count + x.replies, message.voter_count + voters, emojis, totals;
        ELSE
            PERFORM count_responses(x.slot, x.conversation, x.seq, x.events + few_responses());
        END IF;
    END LOOP;
END $$;

-- The part of commit_events for an edit of a poll: its votes become void. Their rows stay, and no longer count.
CREATE OR REPLACE FUNCTION void_votes(p_slot integer, p_conversation uuid, p_seq bigint, p_edit_seq bigint) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE format($q$
        UPDATE event_s%s SET poll_round = $3, voter_count = 0, (reaction_emojis, reaction_counts) = (
            SELECT array_agg(c.emoji ORDER BY c.place), array_agg(c.n ORDER BY c.place)
            FROM unnest(reaction_emojis, reaction_counts) WITH ORDINALITY AS c (emoji, n, place) WHERE NOT is_vote(c.emoji))
        WHERE conversation_id = $1 AND seq = $2
    $q$, p_slot) USING p_conversation, p_seq, p_edit_seq;
END $$;

-- Follows commit_events in its statement. The polls that have begun or were closed, in order. p_closed is NULL where the counts are no
-- longer a result.
CREATE OR REPLACE FUNCTION commit_polls(p_slot integer[], p_conversation uuid[], p_seq bigint[], p_closed boolean[])
RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    lacks_counts boolean;
BEGIN
    FOR i IN 1..cardinality(p_slot) LOOP
        EXECUTE format('UPDATE event_s%s SET poll_closed = $3 WHERE conversation_id = $1 AND seq = $2 AND deleted_at_ms IS NULL '
                       'RETURNING reply_count IS NULL', p_slot[i]) INTO lacks_counts USING p_conversation[i], p_seq[i], p_closed[i];
        IF lacks_counts THEN
            PERFORM count_responses(p_slot[i], p_conversation[i], p_seq[i]);
        END IF;
    END LOOP;
END $$;
