-- What lists show of a run, so that they need not read its state. It is '' for a run of an earlier release.

-- +goose Up
ALTER TABLE runs ADD COLUMN summary TEXT NOT NULL DEFAULT '';

-- +goose Down
ALTER TABLE runs DROP COLUMN summary;
