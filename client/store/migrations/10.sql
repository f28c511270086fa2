-- The cluster's policy for encryption, from the last welcome.
ALTER TABLE sync_state ADD COLUMN encryption TEXT NOT NULL DEFAULT 'unset';

-- Earlier releases ignored a conversation's policy, so its settings are fetched once more.
UPDATE sync_state SET rereads = rev > 0;
