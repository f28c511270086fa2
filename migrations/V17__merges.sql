-- Merging accounts needs no table, only other functions. A node replaces the functions of a store unless that has a migration which the
-- node does not know, so this one keeps a node of level 5 from putting its own back.
SELECT 1;
