-- name: PutIndexPart :exec
INSERT INTO ledger_index (repo_key, name, updated_at, body) VALUES ($1, $2, $3, $4)
ON CONFLICT (repo_key, name) DO UPDATE SET updated_at = excluded.updated_at, body = excluded.body;

-- name: GetIndexPart :one
SELECT body FROM ledger_index WHERE repo_key = $1 AND name = $2;

-- name: IndexPartNames :many
SELECT name FROM ledger_index WHERE repo_key = $1 ORDER BY name;

-- name: DeleteIndexPart :exec
DELETE FROM ledger_index WHERE repo_key = $1 AND name = $2;

-- name: DeleteOldIndexes :exec
DELETE FROM ledger_index WHERE repo_key IN (
    SELECT i.repo_key FROM ledger_index i GROUP BY i.repo_key HAVING max(i.updated_at) < CAST(sqlc.arg(before) AS BIGINT)
);
