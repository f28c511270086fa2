-- Nothing is rewritten, but each table is locked for a moment. Rather than keep a running cluster waiting, this fails, and the node tries
-- again.
SET LOCAL lock_timeout = '500ms';

-- Those of `banned` whose ban only the back end lifts. NULL if there are none.
ALTER TABLE conversation ADD COLUMN locked_bans uuid[];

-- Whether a node has used the store with teams, and none has turned them off since.
ALTER TABLE store_identity ADD COLUMN has_teams boolean NOT NULL DEFAULT false;

-- The users of each team: see functions/directory.sql. It is filled with involvement, and like that is not moved.
CREATE TABLE team_user (
    slot     integer NOT NULL,
    team_key bytea   NOT NULL,
    user_id  uuid    NOT NULL,
    PRIMARY KEY (slot, team_key, user_id)
);

-- Index all slots again: with banned users, and without the rows that came from users' texts.
DELETE FROM involvement_cursor;
TRUNCATE typed_conversation;
