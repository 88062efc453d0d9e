-- The heartbeat and the locks of each process that shares a PostgreSQL database. SQLite has one process, whose locks
-- are in memory.

-- +goose Up
CREATE TABLE replicas (
    id TEXT PRIMARY KEY,
    seen_at BIGINT NOT NULL
);

CREATE TABLE job_locks (
    name TEXT PRIMARY KEY,
    replica_id TEXT NOT NULL
);

-- +goose Down
DROP TABLE job_locks;
DROP TABLE replicas;
