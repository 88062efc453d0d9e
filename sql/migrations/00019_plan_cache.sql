-- What plans have read from the cloud, for later plans. Any row may be deleted at any time.

-- +goose Up
CREATE TABLE plan_cache (
    cache_key TEXT PRIMARY KEY,
    expires_at BIGINT NOT NULL,
    body BYTEA NOT NULL
);
CREATE INDEX plan_cache_expiry ON plan_cache (expires_at);

-- +goose Down
DROP TABLE plan_cache;
