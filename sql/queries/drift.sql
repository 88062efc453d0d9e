-- name: PutDriftCheck :exec
INSERT INTO drift_checks (repo_key, env, member, checked_at, result) VALUES ($1, $2, $3, $4, $5)
ON CONFLICT (repo_key, env, member) DO UPDATE SET checked_at = excluded.checked_at, result = excluded.result;

-- name: DriftChecks :many
SELECT * FROM drift_checks WHERE repo_key = $1 ORDER BY env, member;

-- name: DeleteDriftCheck :exec
DELETE FROM drift_checks WHERE repo_key = $1 AND env = $2 AND member = $3;

-- name: AllDriftChecks :many
SELECT * FROM drift_checks ORDER BY repo_key, env, member;
