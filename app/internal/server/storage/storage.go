// Package storage implements the store of the pull request loop on the server's database.
package storage

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/sql/store"
)

// Facts reads and writes the server's plans, runs, posts, facts and audit trail.
type Facts struct {
	DB       *store.DB
	Plans    store.Plans
	Runs     store.Runs
	Posts    store.Posts
	Trail    store.Audit
	Settings store.Settings
	Subjects store.Subjects
	Now      func() time.Time
	// Started is called when an apply is first stored as running; it may be nil.
	Started func(context.Context, engine.Repo, *applying.Apply)
}

// New gathers the stores of a database.
func New(db *store.DB, now func() time.Time) *Facts {
	return &Facts{
		DB: db, Plans: store.NewPlans(db), Runs: store.NewRuns(db), Posts: store.NewPosts(db),
		Trail: store.NewAudit(db), Settings: store.NewSettings(db),
		Subjects: store.NewSubjects(db), Now: now,
	}
}

// planExtras is the JSON in the column sources of a plan.
type planExtras struct {
	Shown        guards.Shown           `json:"shown"`
	TrustChanged bool                   `json:"trustChanged,omitempty"`
	NothingDue   bool                   `json:"nothingDue,omitempty"`
	Upstream     []string               `json:"upstream,omitempty"`
	Reads        []rootstate.OutputRead `json:"reads,omitempty"`
}

// SavePlans stores the plans of one head, and calls done in the same transaction.
func (f *Facts) SavePlans(ctx context.Context, repo engine.Repo, number int, head, baseBranch, baseTip string, plans []planning.PullPlan, trust planning.Trust, done func(*sql.Tx) error) error {
	return f.DB.InTx(ctx, func(tx *sql.Tx) error {
		for _, p := range plans {
			key := store.PlanKey{
				PlanTarget: store.PlanTarget{
					RepoKey: repo.Key(), Env: p.Policy.Env.Name, Project: p.Project,
					Number: number, Head: head, BaseBranch: baseBranch,
				},
				BaseTip: baseTip,
			}
			if err := f.savePlan(ctx, tx, key, p, trust); err != nil {
				return err
			}
		}
		return done(tx)
	})
}

func (f *Facts) savePlan(ctx context.Context, tx *sql.Tx, key store.PlanKey, p planning.PullPlan, trust planning.Trust) error {
	plan := store.Plan{PlanKey: key, Tree: p.Tree, Digest: p.Report.Digest, At: f.Now()}
	var err error
	plan.Report, err = p.Report.StoredJSON()
	if err != nil {
		return fmt.Errorf("storing the report: %w", err)
	}
	x := planExtras{TrustChanged: trust.Changed}
	if p.Set != nil {
		plan.Document = p.Set.Document.JSON()
		x.Shown = p.Set.Shown()
		x.NothingDue = p.Set.NothingDue()
		x.Upstream = p.Set.Upstream
		x.Reads = p.Set.Reads
	}
	plan.Sources, err = json.Marshal(x)
	if err != nil {
		return fmt.Errorf("storing what was shown: %w", err)
	}
	_, err = f.Plans.Add(ctx, tx, plan)
	return err
}

// Planned implements hosting.Store.
func (f *Facts) Planned(ctx context.Context, repo engine.Repo, number int, head, baseBranch string) ([]hosting.Plan, error) {
	ids, err := f.Plans.OfHead(ctx, repo.Key(), number, head, baseBranch)
	if err != nil {
		return nil, err
	}
	return f.plansByID(ctx, ids)
}

// PlannedBefore implements hosting.Store.
func (f *Facts) PlannedBefore(ctx context.Context, repo engine.Repo, number int, baseBranch string, t time.Time) ([]hosting.Plan, error) {
	ids, err := f.Plans.Before(ctx, repo.Key(), number, baseBranch, t)
	if err != nil {
		return nil, err
	}
	return f.plansByID(ctx, ids)
}

// Generation implements hosting.Store.
func (f *Facts) Generation(ctx context.Context, repo engine.Repo, s hosting.Subject) (int64, error) {
	state, err := f.Subjects.Get(ctx, store.Subject{RepoKey: repo.Key(), Kind: store.SubjectKind(s.Kind), Name: s.Name})
	if errors.Is(err, store.ErrNotFound) {
		return 0, nil
	}
	return state.Generation, err
}

// mostEarlier limits how many of a pull request's earlier plans are read. An older digest counts as unknown.
const mostEarlier = 5

// Earlier implements hosting.Store.
func (f *Facts) Earlier(ctx context.Context, repo engine.Repo, number int, env, projectName string, current digest.Digest) ([]hosting.Plan, error) {
	target := store.PlanTarget{RepoKey: repo.Key(), Env: env, Project: projectName, Number: number}
	ids, err := f.Plans.Earlier(ctx, target, current, mostEarlier)
	if err != nil {
		return nil, err
	}
	return f.plansByID(ctx, ids)
}

func (f *Facts) plansByID(ctx context.Context, ids []int64) ([]hosting.Plan, error) {
	rows, err := f.Plans.GetAll(ctx, ids)
	if err != nil {
		return nil, err
	}
	var out []hosting.Plan
	for _, id := range ids {
		row, found := rows[id]
		if !found {
			return nil, fmt.Errorf("reading plan %d: %w", id, store.ErrNotFound)
		}
		kept, err := decodePlan(row)
		if err != nil {
			return nil, err
		}
		out = append(out, kept)
	}
	return out, nil
}

// PullPlan implements recording.PullPlans.
func (f *Facts) PullPlan(ctx context.Context, repo engine.Repo, number int, head, env, projectName string) (recording.StoredPlan, bool, error) {
	row, err := f.Plans.Newest(ctx, store.PlanTarget{RepoKey: repo.Key(), Env: env, Project: projectName, Number: number, Head: head})
	if errors.Is(err, store.ErrNotFound) {
		return recording.StoredPlan{}, false, nil
	}
	if err != nil {
		return recording.StoredPlan{}, false, err
	}
	kept, err := decodePlan(row)
	return kept.StoredPlan, err == nil && kept.Document != nil, err
}

// Plan returns a plan's row and its decoded form, or store.ErrNotFound.
func (f *Facts) Plan(ctx context.Context, id int64) (store.Plan, hosting.Plan, error) {
	row, err := f.Plans.Get(ctx, id)
	if err != nil {
		return row, hosting.Plan{}, err
	}
	kept, err := decodePlan(row)
	return row, kept, err
}

func decodePlan(row store.Plan) (k hosting.Plan, err error) {
	k = hosting.Plan{
		ID: row.ID, Env: row.Env, Project: row.Project, Head: row.Head,
		BaseTip: row.BaseTip, PlannedAt: row.At, StoredPlan: recording.StoredPlan{Tree: row.Tree},
	}
	k.Report, err = report.Parse(row.Report)
	if err != nil {
		return k, fmt.Errorf("report of plan %d: %w", row.ID, err)
	}
	k.Status = string(k.Report.Status)
	if len(row.Document) > 0 {
		k.Document, err = changeset.Parse(row.Document)
		if err != nil {
			return k, fmt.Errorf("document of plan %d: %w", row.ID, err)
		}
	}
	var x planExtras
	if err := json.Unmarshal(row.Sources, &x); err != nil {
		return k, fmt.Errorf("sources of plan %d: %w", row.ID, err)
	}
	k.Shown = x.Shown
	k.TrustChanged = x.TrustChanged
	k.NothingDue = x.NothingDue
	k.Upstream = x.Upstream
	k.Reads = x.Reads
	return k, nil
}

// PlanRequested implements hosting.Store.
func (f *Facts) PlanRequested(ctx context.Context, repo engine.Repo, number int, head string) (bool, error) {
	_, err := f.Settings.Get(ctx, requestKey(repo, number, head))
	if errors.Is(err, store.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// NotePlanRequest remembers that a person asked for a plan of this head.
func (f *Facts) NotePlanRequest(ctx context.Context, tx *sql.Tx, repo engine.Repo, number int, head string) error {
	return f.Settings.Put(ctx, tx, requestKey(repo, number, head), []byte("requested"), f.Now())
}

func requestKey(repo engine.Repo, number int, head string) string {
	return fmt.Sprintf("plan-requested %s %d %s", repo.Key(), number, head)
}

// Post implements hosting.Posts.
func (f *Facts) Post(ctx context.Context, repo engine.Repo, target string) (hosting.Post, bool, error) {
	p, err := f.Posts.Get(ctx, repo.Key(), target)
	if errors.Is(err, store.ErrNotFound) {
		return hosting.Post{}, false, nil
	}
	return hosting.Post{Hash: p.Hash, RemoteID: p.RemoteID}, err == nil, err
}

// SavePost implements hosting.Posts. It does not wait for the disk, because losing a post is harmless: a note is found
// again by its marker, and a status can be set twice.
func (f *Facts) SavePost(ctx context.Context, repo engine.Repo, target string, p hosting.Post) error {
	return f.DB.InLazyTx(ctx, func(tx *sql.Tx) error {
		return f.Posts.Put(ctx, tx, repo.Key(), target, store.Post{Hash: p.Hash, RemoteID: p.RemoteID, PostedAt: f.Now()})
	})
}

// ClaimPost implements hosting.Posts.
func (f *Facts) ClaimPost(ctx context.Context, repo engine.Repo, target string, p hosting.Post) (claimed bool, err error) {
	err = f.DB.InTx(ctx, func(tx *sql.Tx) error {
		claimed, err = f.Posts.Claim(ctx, tx, repo.Key(), target, store.Post{Hash: p.Hash, PostedAt: f.Now()})
		return err
	})
	return claimed, err
}

// Audit implements hosting.Audit.
func (f *Facts) Audit(ctx context.Context, repo engine.Repo, row hosting.AuditRow) error {
	return f.DB.InTx(ctx, func(tx *sql.Tx) error { return f.AuditTx(ctx, tx, repo, row) })
}

// AuditTx is Audit in the caller's transaction. repo is zero if the decision concerns no repository.
func (f *Facts) AuditTx(ctx context.Context, tx *sql.Tx, repo engine.Repo, row hosting.AuditRow) error {
	key := ""
	if repo.ID != 0 {
		key = repo.Key()
	}
	return f.Trail.Record(ctx, tx, store.AuditEntry{
		At: f.Now(), RepoKey: key, Actor: row.Actor, Delivery: row.Delivery, Action: row.Action,
		Digest: row.Digest.String(), Rule: row.Rule, Result: row.Result, Detail: row.Detail,
	})
}

// AuditEntries pages through the audit trail, newest first. before is the ID to continue from, or 0.
func (f *Facts) AuditEntries(ctx context.Context, before int64, limit int) ([]store.AuditEntry, error) {
	entries, err := f.Trail.List(ctx, "", before, limit)
	if err != nil {
		return nil, err
	}
	return entries, f.convertAudit(ctx, entries)
}

// ServedSince returns when this server first saw a repository. The sweep runs no commands from older comments.
func (f *Facts) ServedSince(ctx context.Context, repo engine.Repo) (time.Time, error) {
	key := "served-since " + repo.Key()
	value, err := f.Settings.Get(ctx, key)
	if errors.Is(err, store.ErrNotFound) {
		now := f.Now().UTC()
		return now, f.DB.InTx(ctx, func(tx *sql.Tx) error {
			return f.Settings.Put(ctx, tx, key, []byte(now.Format(time.RFC3339)), now)
		})
	}
	if err != nil {
		return time.Time{}, err
	}
	return time.Parse(time.RFC3339, string(value))
}

// NewestCommits returns the commit of the newest apply of each environment and workspace project.
func (f *Facts) NewestCommits(ctx context.Context, repo engine.Repo) ([]string, error) {
	return f.Runs.NewestCommits(ctx, repo.Key())
}
