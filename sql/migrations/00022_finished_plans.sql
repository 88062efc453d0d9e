-- A plan is stored once, when it has finished. So it needs no status, and only one time.

-- +goose Up
DELETE FROM plans WHERE status <> 'done';
UPDATE plans SET created_at = finished_at WHERE created_at <> finished_at;
ALTER TABLE plans DROP COLUMN status;
ALTER TABLE plans DROP COLUMN error;
ALTER TABLE plans DROP COLUMN finished_at;

-- +goose Down
ALTER TABLE plans ADD COLUMN status TEXT NOT NULL DEFAULT 'done';
ALTER TABLE plans ADD COLUMN error TEXT NOT NULL DEFAULT '';
ALTER TABLE plans ADD COLUMN finished_at BIGINT NOT NULL DEFAULT 0;
UPDATE plans SET finished_at = created_at;
