-- Finds the few deliveries that wait because their repository could not be read.

-- +goose Up
CREATE INDEX deliveries_waiting ON deliveries (instance, repo_id, id) WHERE state = 'waiting';

-- +goose Down
DROP INDEX deliveries_waiting;
