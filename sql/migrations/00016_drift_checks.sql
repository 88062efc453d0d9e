-- +goose Up
-- The latest drift check of each environment. result is JSON.
CREATE TABLE drift_checks (
    repo_key TEXT NOT NULL,
    env TEXT NOT NULL,
    member TEXT NOT NULL,
    checked_at BIGINT NOT NULL,
    result TEXT NOT NULL,
    PRIMARY KEY (repo_key, env, member)
);

-- +goose Down
DROP TABLE drift_checks;
