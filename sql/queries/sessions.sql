-- name: InsertSession :exec
INSERT INTO sessions (token_hash, instance, login, expires_at, account_id, oauth_grant) VALUES ($1, $2, $3, $4, $5, $6);

-- name: UpdateSessionGrant :exec
UPDATE sessions SET oauth_grant = $1 WHERE token_hash = $2;

-- name: GetSession :one
SELECT * FROM sessions WHERE token_hash = $1;

-- name: DeleteSession :exec
DELETE FROM sessions WHERE token_hash = $1;

-- name: DeleteExpiredSessions :exec
DELETE FROM sessions WHERE expires_at < $1;
