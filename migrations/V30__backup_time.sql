-- For the check of the last backup's age. Until one is recorded, the age counts from this migration.
ALTER TABLE store_identity
    ADD COLUMN backed_up_at timestamptz,
    ADD COLUMN backups_expected_since timestamptz NOT NULL DEFAULT now();
