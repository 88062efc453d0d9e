package store

import (
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/chant-bot/chant/sql/db"
)

// eachOf runs a query that reads keys from json_each($1). sqlc has no list parameter for both databases.
func eachOf[K any](ctx context.Context, d *DB, query string, keys []K, scan func(*sql.Rows) error) error {
	list, err := json.Marshal(keys)
	if err != nil || len(keys) == 0 {
		return err
	}
	if d.Postgres != nil {
		query = strings.Replace(query, "json_each", "jsonb_array_elements", 1)
	}
	rows, err := d.Read.QueryContext(ctx, query, string(list))
	if err != nil {
		return fmt.Errorf("reading %d rows: %w", len(keys), err)
	}
	defer func() { _ = rows.Close() }() // rows.Err has its error
	for rows.Next() {
		if err := scan(rows); err != nil {
			return err
		}
	}
	return rows.Err()
}

const inIDs = ` IN (SELECT CAST(value AS BIGINT) FROM json_each($1))`

// EachState calls use with the ID, status and state of each of some runs, in one query.
func (s Runs) EachState(ctx context.Context, ids []int64, use func(Run) error) error {
	return eachOf(ctx, s.db, `SELECT id, saves, status, state FROM runs WHERE id`+inIDs, ids, func(rows *sql.Rows) error {
		var r Run
		if err := rows.Scan(&r.ID, &r.Saves, &r.Status, &r.State); err != nil {
			return err
		}
		return use(r)
	})
}

// GetAll reads plans by ID in one query. Missing ones are left out.
func (s Plans) GetAll(ctx context.Context, ids []int64) (map[int64]Plan, error) {
	const query = `SELECT id, repo_key, env, member, number, head, base_branch, base_tip, tree, digest, created_at, document, report, sources FROM plans WHERE id`
	plans := map[int64]Plan{}
	return plans, eachOf(ctx, s.db, query+inIDs, ids, func(rows *sql.Rows) error {
		var p db.Plan
		err := rows.Scan(&p.ID, &p.RepoKey, &p.Env, &p.Member, &p.Number, &p.Head, &p.BaseBranch, &p.BaseTip, &p.Tree, &p.Digest, &p.CreatedAt, &p.Document, &p.Report, &p.Sources)
		if err == nil {
			plans[p.ID], err = plan(p)
		}
		return err
	})
}

// PostKey identifies a post.
type PostKey struct {
	RepoKey string `json:"repo"`
	Target  string `json:"target"`
}

// Hashes reads the hashes of posts in one query. Missing ones are left out.
func (s Posts) Hashes(ctx context.Context, keys []PostKey) (map[PostKey]string, error) {
	const query = `SELECT p.repo_key, p.target, p.hash FROM json_each($1) k CROSS JOIN posts p
		WHERE p.repo_key = k.value ->> 'repo' AND p.target = k.value ->> 'target'`
	hashes := map[PostKey]string{}
	return hashes, eachOf(ctx, s.db, query, keys, func(rows *sql.Rows) error {
		var key PostKey
		var hash string
		err := rows.Scan(&key.RepoKey, &key.Target, &hash)
		hashes[key] = hash
		return err
	})
}

// EachHead calls use with each log and its head, in one query and with one head in memory at a time.
// logs must be in the order of List.
func (s StepLogs) EachHead(ctx context.Context, logs []StepLog, use func(log StepLog, head string)) error {
	var ids []int64
	for _, l := range logs {
		if l.HeadSize > 0 {
			ids = append(ids, l.ID)
		}
	}
	var head strings.Builder
	advanceTo := func(id int64) {
		for ; len(logs) > 0 && logs[0].ID != id; logs = logs[1:] {
			use(logs[0], head.String())
			head.Reset()
		}
	}
	err := eachOf(ctx, s.db, `SELECT step_id, start, body FROM step_log_chunks WHERE step_id`+inIDs+` ORDER BY step_id, start`, ids, func(rows *sql.Rows) error {
		var id, start int64
		var body string
		err := rows.Scan(&id, &start, &body)
		if advanceTo(id); len(logs) > 0 && start < logs[0].HeadSize {
			head.WriteString(body)
		}
		return err
	})
	advanceTo(0)
	return err
}
