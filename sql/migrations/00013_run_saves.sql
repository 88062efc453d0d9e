-- How often a run was saved. A save names the count that it expects, so that a stalled server cannot overwrite a run
-- that another has resumed.

-- +goose Up
ALTER TABLE runs ADD COLUMN saves BIGINT NOT NULL DEFAULT 0;

-- +goose Down
ALTER TABLE runs DROP COLUMN saves;
