-- name: PutCached :exec
INSERT INTO plan_cache (cache_key, expires_at, body) VALUES ($1, $2, $3)
ON CONFLICT (cache_key) DO UPDATE SET expires_at = excluded.expires_at, body = excluded.body
WHERE plan_cache.expires_at <= excluded.expires_at;

-- name: GetCached :one
SELECT body FROM plan_cache WHERE cache_key = $1 AND expires_at > $2;

-- name: DeleteExpiredCached :exec
DELETE FROM plan_cache WHERE expires_at <= $1;
