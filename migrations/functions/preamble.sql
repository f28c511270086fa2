-- All functions of a store, as they are today. Nodes apply this folder after the migrations, whenever it has changed: edit functions here,
-- and tables in a new migration. The functions in earlier migrations are history. Names such as @message are from
-- crates/connect/src/sql_names.rs.
--
-- Nodes of the release before go on calling what they know. So a function whose parameters change gets a new name, and the old one stays in
-- the store, untouched, until a migration of the next release drops it.

-- Earlier scripts defined these, and only each other called them.
DROP FUNCTION IF EXISTS move_bans_to_table, commit_ban_rows, commit_bans, keeps_counts, partitioned_tables, fill_factor;
