-- === The webhooks of exports, erasures and merges ===
-- One lane writes `untold` and `offer_at_ms`. Each function may be repeated.

-- Records the webhook of the job that has this lease, before the job ends. A row keeps the newest p_most.
CREATE OR REPLACE FUNCTION expect_personal_webhook(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_user uuid, p_kind smallint, p_lease bigint, p_offer bigint, p_most integer
) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    EXECUTE format($q$
        UPDATE personal_job SET untold = (started_at_ms || array_remove(untold, started_at_ms))[1:$5], offer_at_ms = $4
        WHERE slot = %1$s AND user_id = $1 AND kind = $2 AND lease = $3 AND ended_at_ms IS NULL
    $q$, p_slot) USING p_user, p_kind, p_lease, p_offer, p_most;
END $$;

-- Rows with webhooks to offer. They are due again at p_again unless they are settled before.
CREATE OR REPLACE FUNCTION claim_personal_webhooks(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_again bigint, p_limit bigint
) RETURNS SETOF personal_job LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    RETURN QUERY EXECUTE format($q$
        WITH due AS MATERIALIZED (
            SELECT user_id, kind FROM personal_job WHERE slot = %1$s AND offer_at_ms <= $1 ORDER BY offer_at_ms LIMIT $3 FOR UPDATE SKIP LOCKED)
        UPDATE personal_job j SET offer_at_ms = $2 FROM due
        WHERE j.slot = %1$s AND j.user_id = due.user_id AND j.kind = due.kind RETURNING j.*
    $q$, p_slot) USING p_now, p_again, p_limit;
END $$;

-- Forgets the webhooks p_told. The others are due at p_next.
CREATE OR REPLACE FUNCTION settle_personal_webhooks(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slot integer, p_epoch bigint, p_now bigint,
    p_user uuid, p_kind smallint, p_told bigint[], p_next bigint
) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM check_fence(p_node, p_lane, p_incarnation, p_token, ARRAY[p_slot], ARRAY[p_epoch]);
    EXECUTE format($q$
        UPDATE personal_job j SET (untold, offer_at_ms) = (
            SELECT array_agg(started ORDER BY started DESC), CASE WHEN count(*) > 0 THEN $4 END
            FROM unnest(j.untold) AS started WHERE started <> ALL ($3))
        WHERE j.slot = %1$s AND j.user_id = $1 AND j.kind = $2
    $q$, p_slot) USING p_user, p_kind, p_told, p_next;
END $$;

-- When each slot has a webhook to offer next, in their order; NULL for never.
CREATE OR REPLACE FUNCTION next_personal_webhooks(p_slots integer[]) RETURNS SETOF bigint LANGUAGE plpgsql AS $$
DECLARE
    s integer;
BEGIN
    FOREACH s IN ARRAY p_slots LOOP
        RETURN QUERY EXECUTE format('SELECT min(offer_at_ms) FROM personal_job WHERE slot = %s', s);
    END LOOP;
END $$;
