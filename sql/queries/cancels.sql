-- name: AddCancelRequest :exec
INSERT INTO cancel_requests (job_id, job_created_at, requested_by, superseded) VALUES ($1, $2, $3, $4)
ON CONFLICT (job_id, job_created_at) DO NOTHING;

-- name: GetCancelRequest :one
SELECT * FROM cancel_requests WHERE job_id = $1 AND job_created_at = $2;

-- name: DeleteOldCancelRequests :exec
DELETE FROM cancel_requests WHERE job_created_at < $1;
