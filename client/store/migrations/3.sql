-- A conversation's settings, and how the user keeps it: JSON, as the protocol has them. In `messages`, kind 11 is an update, and
-- target_seq of a message is the first one of its thread.
ALTER TABLE conversations ADD COLUMN settings TEXT;
ALTER TABLE conversations ADD COLUMN told_settings_seq INTEGER NOT NULL DEFAULT 0; -- as a row has named it last
ALTER TABLE conversations ADD COLUMN kept TEXT;
ALTER TABLE conversations ADD COLUMN own_draft TEXT; -- of an encrypted conversation: never leaves this device
