-- Old rows are deleted in batches, to keep transactions short. The rows of a pull request stay
-- while it is open or awaits reconciliation. A run stays if it has not ended, or is the newest
-- of its environment and workspace project, because that one may wait for an approval.

-- name: DeleteOldPlans :execrows
DELETE FROM plans WHERE id IN (
    SELECT p.id FROM plans p
    WHERE p.created_at < $1 AND NOT EXISTS (
        SELECT 1 FROM subjects s
        WHERE s.repo_key = p.repo_key AND s.kind = 'pull' AND s.name = CAST(p.number AS TEXT)
            AND (s.open OR s.generation > s.settled_generation)
    )
    ORDER BY p.created_at
    LIMIT $2
);

-- name: OldRuns :many
-- The last run that applied stays too: the first page shows its commit.
SELECT r.id FROM runs r
WHERE r.updated_at < sqlc.arg(before) AND r.status = sqlc.arg(ended) AND EXISTS (
    SELECT 1 FROM runs n
    WHERE n.repo_key = r.repo_key AND n.env = r.env AND n.member = r.member AND n.id > r.id
        AND (NOT (r.summary LIKE '%"status":"applied"%' OR r.summary LIKE '%"status":"nothing"%')
            OR (n.summary LIKE '%"status":"applied"%' OR n.summary LIKE '%"status":"nothing"%'))
)
ORDER BY r.updated_at
LIMIT sqlc.arg(count);

-- name: DeleteRun :exec
DELETE FROM runs WHERE id = $1;

-- name: DeleteRunEvents :exec
DELETE FROM run_events WHERE run_id = $1;

-- name: DeleteRunMerges :exec
DELETE FROM run_merges WHERE run_id = $1;

-- name: DeleteOldAudit :execrows
DELETE FROM audit WHERE id IN (SELECT a.id FROM audit a WHERE a.at < $1 ORDER BY a.at LIMIT $2);

-- name: DeleteOldSubjects :execrows
DELETE FROM subjects WHERE (repo_key, kind, name) IN (
    SELECT s.repo_key, s.kind, s.name FROM subjects s
    WHERE s.updated_at < $1 AND NOT s.open AND s.generation <= s.settled_generation
    LIMIT $2
) AND subjects.updated_at < $1;

-- name: DeleteOldPlanRequests :execrows
DELETE FROM settings
WHERE settings.name LIKE 'plan-requested %' AND settings.updated_at < $1 AND NOT EXISTS (
    SELECT 1 FROM subjects s
    WHERE s.kind = 'pull' AND settings.name LIKE 'plan-requested ' || s.repo_key || ' ' || s.name || ' %'
);

-- name: DeleteOldComments :many
DELETE FROM comments WHERE (repo_key, kind, comment_id) IN (
    SELECT c.repo_key, c.kind, c.comment_id FROM comments c
    WHERE c.received_at < $1 AND c.outcome <> 'received'
    LIMIT $2
)
RETURNING received_at;

-- name: OldPosts :many
SELECT repo_key, target FROM posts
WHERE posted_at < sqlc.arg(before) AND (repo_key, target) > (CAST(sqlc.arg(after_repo) AS TEXT), CAST(sqlc.arg(after_target) AS TEXT))
ORDER BY repo_key, target
LIMIT sqlc.arg(count);

-- name: DeleteOldPost :exec
DELETE FROM posts
WHERE posts.repo_key = sqlc.arg(repo_key) AND target = sqlc.arg(target) AND posted_at < sqlc.arg(before) AND NOT EXISTS (
    SELECT 1 FROM subjects s WHERE s.repo_key = sqlc.arg(repo_key) AND s.kind = 'pull' AND s.name = sqlc.arg(pull)
);
