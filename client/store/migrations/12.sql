-- Names this sign-in to the server, across refreshed tokens.
ALTER TABLE sync_state ADD COLUMN installation BLOB;
UPDATE sync_state SET installation = randomblob(16);
