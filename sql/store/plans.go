package store

import (
	"context"
	"database/sql"
	"fmt"
	"time"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/sql/db"
)

// PlanTarget is what a plan is looked up by. It has no base tip, because a plan still counts after the base branch has
// moved.
type PlanTarget struct {
	RepoKey, Env, Project string
	Number                int
	Head, BaseBranch      string
}

// PlanKey tells plans apart. The pull request's number is part of it, since two
// may share a head and a base.
type PlanKey struct {
	PlanTarget
	BaseTip string
}

// Plan is one plan of a pull request. Document, Report and Sources are JSON.
type Plan struct {
	ID int64 // set by the store
	PlanKey
	Tree     string // tree planned
	Digest   digest.Digest
	At       time.Time // when it was made
	Document []byte
	Report   []byte
	Sources  []byte
}

// Plans keeps the plans of pull requests.
type Plans struct{ db *DB }

// NewPlans returns the store of plans in d.
func NewPlans(d *DB) Plans { return Plans{d} }

// Add stores a plan, and returns its ID. Earlier plans with the same key stay.
func (s Plans) Add(ctx context.Context, tx *sql.Tx, p Plan) (int64, error) {
	for {
		made, err := new(db.Queries).InsertPlan(ctx, tx, db.InsertPlanParams{
			RepoKey: p.RepoKey, Env: p.Env, Member: p.Project, Number: int64(p.Number),
			Head: p.Head, BaseBranch: p.BaseBranch, BaseTip: p.BaseTip,
			Tree: p.Tree, Digest: p.Digest.String(), CreatedAt: millis(p.At),
			Document: blob(p.Document), Report: blob(p.Report), Sources: blob(p.Sources),
		})
		if err != nil {
			return 0, fmt.Errorf("storing the plan of %s: %w", p.Head, err)
		}
		if len(made) > 0 {
			return made[0], nil
		}
	}
}

// Get returns one plan, or ErrNotFound.
func (s Plans) Get(ctx context.Context, id int64) (Plan, error) {
	row, err := new(db.Queries).GetPlan(ctx, s.db.Read, id)
	if err != nil {
		return Plan{}, notFound(err, "reading plan %d", id)
	}
	return plan(row)
}

// OfHead returns the ID of the newest plan of each environment and workspace project for a head and a base branch,
// oldest first.
func (s Plans) OfHead(ctx context.Context, repoKey string, number int, head, baseBranch string) ([]int64, error) {
	ids, err := new(db.Queries).NewestPlansOfHead(ctx, s.db.Read, db.NewestPlansOfHeadParams{
		RepoKey: repoKey, Number: int64(number), Head: head, BaseBranch: baseBranch,
	})
	if err != nil {
		return nil, fmt.Errorf("listing the plans of %s: %w", head, err)
	}
	return ids, nil
}

// Before is OfHead for the plans that were finished before a time, whatever their head.
func (s Plans) Before(ctx context.Context, repoKey string, number int, baseBranch string, t time.Time) ([]int64, error) {
	ids, err := new(db.Queries).NewestPlansBefore(ctx, s.db.Read, db.NewestPlansBeforeParams{
		RepoKey: repoKey, Number: int64(number), BaseBranch: baseBranch, CreatedAt: millis(t),
	})
	if err != nil {
		return nil, fmt.Errorf("listing earlier plans of pull request %d: %w", number, err)
	}
	return ids, nil
}

// Newest returns the newest plan of a head for any base branch, or ErrNotFound.
func (s Plans) Newest(ctx context.Context, t PlanTarget) (Plan, error) {
	row, err := new(db.Queries).NewestPlanOfHead(ctx, s.db.Read, db.NewestPlanOfHeadParams{
		RepoKey: t.RepoKey, Env: t.Env, Member: t.Project, Number: int64(t.Number), Head: t.Head,
	})
	if err != nil {
		return Plan{}, notFound(err, "looking for the plan of %s", t.Head)
	}
	return plan(row)
}

// Earlier returns the ID of a pull request's newest plan with each digest other than but, newest first. It ignores the
// target's head and base branch.
func (s Plans) Earlier(ctx context.Context, t PlanTarget, but digest.Digest, limit int) ([]int64, error) {
	ids, err := new(db.Queries).EarlierPlans(ctx, s.db.Read, db.EarlierPlansParams{
		RepoKey: t.RepoKey, Env: t.Env, Member: t.Project, Number: int64(t.Number), Digest: but.String(), Limit: clampLimit(limit),
	})
	if err != nil {
		return nil, fmt.Errorf("listing earlier plans of pull request %d: %w", t.Number, err)
	}
	return ids, nil
}

func plan(row db.Plan) (Plan, error) {
	p := Plan{
		ID: row.ID,
		PlanKey: PlanKey{
			PlanTarget: PlanTarget{
				RepoKey: row.RepoKey, Env: row.Env, Project: row.Member, Number: int(row.Number),
				Head: row.Head, BaseBranch: row.BaseBranch,
			},
			BaseTip: row.BaseTip,
		},
		Tree: row.Tree, At: fromMillis(row.CreatedAt),
		Document: row.Document, Report: row.Report, Sources: row.Sources,
	}
	if err := p.Digest.UnmarshalText([]byte(row.Digest)); err != nil {
		return Plan{}, fmt.Errorf("digest of plan %d: %w", row.ID, err)
	}
	return p, nil
}
