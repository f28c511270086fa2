-- What conversations, inbox rows and profiles have beside their columns: see wire/src/open.rs. NULL while all of it has its default.
--
-- Nothing is rewritten, but each table is locked for a moment. Rather than keep a running cluster waiting behind a long read, this fails,
-- and the node tries again.
SET LOCAL lock_timeout = '500ms';
ALTER TABLE conversation ADD COLUMN settings bytea;
ALTER TABLE inbox ADD COLUMN fields bytea;
ALTER TABLE profile ADD COLUMN fields bytea;
