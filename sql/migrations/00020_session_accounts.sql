-- A session belongs to an account, whatever its login becomes. oauth_grant is encrypted with the session's cookie.

-- +goose Up
ALTER TABLE sessions ADD COLUMN account_id BIGINT NOT NULL DEFAULT 0;
ALTER TABLE sessions ADD COLUMN oauth_grant TEXT NOT NULL DEFAULT '';

-- +goose Down
ALTER TABLE sessions DROP COLUMN oauth_grant;
ALTER TABLE sessions DROP COLUMN account_id;
