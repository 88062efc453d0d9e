-- +goose Up
-- Signed-in users of the pages. The cookie's token is stored only as a hash.
CREATE TABLE sessions (
    token_hash TEXT PRIMARY KEY,
    instance TEXT NOT NULL,
    login TEXT NOT NULL,
    expires_at BIGINT NOT NULL
);

CREATE INDEX sessions_expiry ON sessions (expires_at);

-- Decides who may read a log. Earlier logs have none, and only operators can open them.
ALTER TABLE step_logs ADD COLUMN repo_key TEXT NOT NULL DEFAULT '';

-- +goose Down
ALTER TABLE step_logs DROP COLUMN repo_key;
DROP TABLE sessions;
