-- name: CreateStepLog :one
INSERT INTO step_logs (log_key, subject, title, started_at, updated_at, done, head_size, omitted, tail, repo_key)
VALUES ($1, $2, $3, $4, $4, FALSE, 0, 0, '', $5)
RETURNING id;

-- name: UpdateStepLog :exec
UPDATE step_logs SET updated_at = $1, done = $2, head_size = $3, omitted = $4, tail = $5 WHERE id = $6;

-- name: PutStepLogChunk :exec
INSERT INTO step_log_chunks (step_id, start, body) VALUES ($1, $2, $3)
ON CONFLICT (step_id, start) DO UPDATE SET body = excluded.body;

-- name: ListStepLogs :many
SELECT * FROM step_logs WHERE log_key = $1 ORDER BY id DESC LIMIT $2;

-- name: GetStepLog :one
SELECT * FROM step_logs WHERE log_key = $1 AND id = $2;

-- name: StepLogChunks :many
SELECT body FROM step_log_chunks WHERE step_id = $1 AND start < $2 ORDER BY start;

-- name: DeleteOldStepLogs :many
DELETE FROM step_logs WHERE id IN (SELECT s.id FROM step_logs s WHERE s.updated_at < $1 ORDER BY s.updated_at LIMIT $2)
RETURNING id;

-- name: DeleteStepLogChunks :exec
DELETE FROM step_log_chunks WHERE step_id = $1;
