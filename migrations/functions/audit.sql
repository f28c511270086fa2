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
