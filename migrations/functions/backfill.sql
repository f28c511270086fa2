-- === The backfill of counts ===
-- Once for each slot with rows from before schema V33, its owner builds the log's index of targets, and counts the messages that have many
-- responses. Reads and commits are right before that, and only slower.

-- The messages of a slot that the backfill has to count.
CREATE OR REPLACE FUNCTION backfill_items(p_slot integer) RETURNS TABLE (conversation uuid, seq bigint) LANGUAGE plpgsql AS $$
BEGIN
    RETURN QUERY EXECUTE format($q$
        SELECT e.conversation_id, e.seq FROM (
            SELECT conversation_id, message_seq FROM reaction WHERE slot = %1$s GROUP BY 1, 2 HAVING count(*) > few_responses()
            UNION SELECT conversation_id, target_seq FROM event_s%1$s WHERE target_seq IS NOT NULL AND target_role(kind, body) = 1
                GROUP BY 1, 2 HAVING count(*) > few_responses()) popular
        JOIN event_s%1$s e ON (e.conversation_id, e.seq) = (popular.conversation_id, popular.message_seq) AND e.kind = @message AND e.reply_count IS NULL
    $q$, p_slot);
END $$;

-- Does one of the items, or notes that none is left if p_conversation is NULL. It may be repeated.
CREATE OR REPLACE FUNCTION backfill(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_conversation uuid, p_seq bigint
) RETURNS void LANGUAGE plpgsql SET lock_timeout = '250ms' AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    IF p_conversation IS NULL THEN
        UPDATE slot_fence SET needs_backfill = false WHERE slot = p_slot;
        RETURN;
    END IF;
    PERFORM pg_advisory_xact_lock(content_lock(), p_slot);
    PERFORM count_responses(p_slot, p_conversation, p_seq);
    PERFORM note_emptied(p_slot, p_conversation, ARRAY[p_seq]);
END $$;
