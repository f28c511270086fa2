-- Names this sign-in to the server, across refreshed tokens.
ALTER TABLE sync_state ADD COLUMN installation BLOB;
UPDATE sync_state SET installation = randomblob(16);

-- The user follows this room, and is no member.
ALTER TABLE conversations ADD COLUMN follows INTEGER NOT NULL DEFAULT 0;

-- The users whom this user blocks.
CREATE TABLE blocks (user_id BLOB PRIMARY KEY) WITHOUT ROWID;
