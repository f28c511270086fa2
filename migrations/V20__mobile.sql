-- Nothing is rewritten, but each table is locked for a moment. Rather than keep a running cluster waiting, this fails, and the node tries
-- again.
SET LOCAL lock_timeout = '500ms';

-- wire::cluster::DeviceOptions. NULL if the registration set none.
ALTER TABLE device ADD COLUMN options bytea;

ALTER TABLE notice
    -- The newest message that was sent to a device which takes withdrawals.
    ADD COLUMN shown_seq bigint,
    -- The rest is set only in the row for all conversations. The zone of the quiet hours overrides utc_offset.
    ADD COLUMN time_zone text,
    ADD COLUMN previews  boolean,
    -- The user's last wire::cluster::PushAttempts, the newest first.
    ADD COLUMN attempts  bytea[];
