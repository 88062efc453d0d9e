-- The pool whose jobs a replica runs, or '' for none. A replica of an earlier release runs all jobs.

-- +goose Up
ALTER TABLE replicas ADD COLUMN pool TEXT NOT NULL DEFAULT 'default';

-- +goose Down
ALTER TABLE replicas DROP COLUMN pool;
