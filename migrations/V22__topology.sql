-- Nothing is rewritten, but the table is locked for a moment. Rather than keep a running cluster waiting, this fails, and the node tries
-- again.
SET LOCAL lock_timeout = '500ms';

ALTER TABLE store_identity
    -- shard_map::TopologyCopy as JSON, from which a cluster that has lost its nodes is rebuilt. NULL until a node records it.
    ADD COLUMN topology text,
    -- The version of this cluster's map that it is from. NULL while it is a former cluster's.
    ADD COLUMN topology_version bigint;
