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
