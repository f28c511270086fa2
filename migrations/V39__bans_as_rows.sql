-- Rather than keep a running cluster waiting, this fails, and the node tries again.
SET LOCAL lock_timeout = '500ms';

-- Moves the bans that are still arrays in `conversation` to `ban`. The columns stay, empty, because the previous release reads them.
WITH old AS (
    SELECT slot, id, banned, banned_by, banned_at_ms, locked_bans FROM conversation WHERE banned IS NOT NULL FOR UPDATE
), moved AS (
    INSERT INTO ban SELECT old.slot, old.id, b.user_id, b.by_id, b.at_ms, b.user_id IN (SELECT unnest(old.locked_bans))
        FROM old, unnest(old.banned, old.banned_by, old.banned_at_ms) AS b (user_id, by_id, at_ms)
)
UPDATE conversation c SET banned = NULL, banned_by = NULL, banned_at_ms = NULL, locked_bans = NULL, ban_count = c.ban_count + cardinality(old.banned)
    FROM old WHERE c.slot = old.slot AND c.id = old.id;

-- Nothing calls these, also not the previous release.
DROP FUNCTION IF EXISTS append_events, fold_inbox, claim_keys, keep_notices, commit_notices, put_key_devices, update_key_backups,
    search_scope(uuid, integer[], uuid[]), search_unindexed(integer[], uuid[], integer), search_unindexed_names(integer), search_slots_due();
