package store

import (
	"context"
	"database/sql"

	"github.com/chant-bot/chant/sql/db"
)

// Recent lists the newest 1,000 runs of a target, newest first, without their states and repository names.
func (s Runs) Recent(ctx context.Context, t RunTarget) ([]ListedRun, error) {
	const query = `SELECT r.id, r.commit_sha, r.status, r.created_at, r.updated_at, r.summary FROM json_each($1) k CROSS JOIN runs r
		WHERE r.repo_key = k.value ->> 'repo' AND r.env = k.value ->> 'env' AND r.member = k.value ->> 'member'
		ORDER BY r.id DESC LIMIT 1000`
	var all []db.ListRunsRow
	err := eachOf(ctx, s.db, query, []map[string]string{{"repo": t.RepoKey, "env": t.Env, "member": t.Member}}, func(rows *sql.Rows) error {
		r := db.ListRunsRow{RepoKey: t.RepoKey, Env: t.Env, Member: t.Member}
		err := rows.Scan(&r.ID, &r.CommitSha, &r.Status, &r.CreatedAt, &r.UpdatedAt, &r.Summary)
		all = append(all, r)
		return err
	})
	return listed(all, err)
}
