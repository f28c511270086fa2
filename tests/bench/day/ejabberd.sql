-- Fills ejabberd's database for `scripts/bench day --ejabberd`, from the pairs of users on standard input. Each pair has each other in
-- their rosters, and one message in their archives.
CREATE TEMPORARY TABLE pair (one text, other text, at bigint GENERATED ALWAYS AS IDENTITY (START 1700000000000000));
\copy pair (one, other) FROM pstdin
CREATE TEMPORARY VIEW side AS
    SELECT one AS username, other AS peer, one, other, at FROM pair UNION ALL SELECT other, one, one, other, at FROM pair;

INSERT INTO users (username, password) SELECT username, 'secret' FROM side UNION SELECT 'push', 'secret';
INSERT INTO rosterusers (username, jid, nick, subscription, ask, askmessage, server, subscribe, type)
    SELECT username, peer || '@localhost', 'User ' || peer, 'B', 'N', '', 'N', '', 'item' FROM side;
INSERT INTO archive (username, timestamp, peer, bare_peer, xml, txt, kind, nick)
    SELECT username, at, peer || '@localhost', peer || '@localhost',
        format('<message to=''%s@localhost'' from=''%s@localhost/app'' type=''chat'' xmlns=''jabber:client''><body>hello</body></message>',
            other, one),
        'hello', 'chat', ''
    FROM side ORDER BY at;
VACUUM ANALYZE;
CHECKPOINT;
