PRAGMA journal_mode = WAL;
PRAGMA foreign_keys = ON;
PRAGMA secure_delete = ON;

CREATE TABLE IF NOT EXISTS position (only_row INTEGER PRIMARY KEY, cursor TEXT NOT NULL);

-- Other tables name a person by the internal id, so an erasure changes one row.
CREATE TABLE IF NOT EXISTS person (id TEXT PRIMARY KEY, user_id TEXT NOT NULL, merged_into TEXT);

CREATE TABLE IF NOT EXISTS conversation (id TEXT PRIMARY KEY, name TEXT, last_seq INTEGER NOT NULL);

CREATE TABLE IF NOT EXISTS member (
    conversation_id TEXT NOT NULL REFERENCES conversation ON DELETE CASCADE,
    person_id       TEXT NOT NULL,
    role            TEXT NOT NULL,
    PRIMARY KEY (conversation_id, person_id)
);

CREATE TABLE IF NOT EXISTS message (
    id              TEXT PRIMARY KEY,
    conversation_id TEXT NOT NULL REFERENCES conversation ON DELETE CASCADE,
    seq             INTEGER NOT NULL,
    person_id       TEXT NOT NULL,
    created_at_ms   INTEGER NOT NULL,
    content         TEXT,
    UNIQUE (conversation_id, seq)
);

CREATE TABLE IF NOT EXISTS reaction (
    message_id TEXT NOT NULL REFERENCES message ON DELETE CASCADE,
    person_id  TEXT NOT NULL,
    emoji      TEXT NOT NULL,
    PRIMARY KEY (message_id, person_id, emoji)
);
