-- Rather than keep a running cluster waiting, this fails, and the node tries again.
SET LOCAL lock_timeout = '500ms';

-- Moves the bans that are still arrays in `conversation` to `ban`. The columns stay, empty, because the previous release reads them.
WITH old AS (
    SELECT slot, id, banned, banned_by, banned_at_ms, locked_bans FROM conversation WHERE banned IS NOT NULL FOR UPDATE
), moved AS (
    INSERT INTO ban SELECT old.slot, old.id, b.user_id, b.by_id, b.at_ms, b.user_id IN (SELECT unnest(old.locked_bans))
        FROM old, unnest(old.banned, old.banned_by, old.banned_at_ms) AS b (user_id, by_id, at_ms) ON CONFLICT DO NOTHING
)
UPDATE conversation c SET banned = NULL, banned_by = NULL, banned_at_ms = NULL, locked_bans = NULL, ban_count = c.ban_count + cardinality(old.banned)
    FROM old WHERE c.slot = old.slot AND c.id = old.id;

-- Nothing calls these, also not the previous release. The types spare an app's own functions of the same names.
DROP FUNCTION IF EXISTS
    append_events(bigint, smallint, bigint, bigint, integer[], bigint[], integer[], uuid[], smallint[], uuid[], uuid[], text[], bigint[],
        boolean[], uuid[], bigint[], integer[], uuid[], uuid[], smallint[], bigint[], bigint[], integer[], uuid[], bigint[], uuid[],
        bigint[], smallint[], uuid[], bigint[], text[], bigint[], bigint[], uuid[], bytea[], integer[], uuid[], bigint[], uuid[], text[],
        boolean[], integer[], uuid[], uuid[], uuid[], bigint[], bigint[], bigint[], boolean[], integer[], text[], uuid[]),
    fold_inbox(bigint, smallint, bigint, bigint, integer[], bigint[], integer[], uuid[], uuid[], uuid[], text[], boolean[], bigint[],
        bigint[], uuid[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], integer[], uuid[], uuid[],
        boolean[], boolean[], integer[], uuid[], text[], boolean[], text[], boolean[], boolean[]),
    claim_keys(bigint, smallint, bigint, bigint, integer[], bigint[], integer[], uuid[], uuid[], bigint),
    keep_notices(bigint, smallint, bigint, bigint, integer[], bigint[], integer[], uuid[], uuid[], smallint[], smallint[], text[], text[],
        bigint[], integer[], uuid[], uuid[], bigint[], bigint[], smallint[], smallint[], smallint[]),
    commit_notices(bigint, smallint, bigint, bigint, integer[], bigint[], integer[], uuid[], uuid[], smallint[], smallint[], text[], text[],
        bigint[], integer[], uuid[], uuid[], bigint[], bigint[], smallint[], smallint[], smallint[], bytea[]),
    put_key_devices(bigint, smallint, bigint, bigint, integer[], bigint[], integer[], uuid[], uuid[], text[], text[], text[], text[],
        text[], text[], text[], bigint[], text[], text[], text[], bigint, bigint, bigint),
    update_key_backups(bigint, smallint, bigint, bigint, integer[], bigint[], integer[], uuid[], text[], text[], bigint[], text[], text[],
        bigint),
    search_scope(uuid, integer[], uuid[]), search_unindexed(integer[], uuid[], integer), search_unindexed_names(integer), search_slots_due();
