package store

import (
	"context"
	"fmt"
	"time"

	"github.com/chant-bot/chant/sql/db"
)

// SubjectKind is a kind of thing that the server reconciles.
type SubjectKind string

// The kinds of subjects.
const (
	SubjectPull   SubjectKind = "pull"
	SubjectBranch SubjectKind = "branch"
	SubjectQueue  SubjectKind = "queue"
)

// Subject is one pull request, named by its number, one branch, or one commit
// that a merge queue made.
type Subject struct {
	RepoKey string
	Kind    SubjectKind
	Name    string
}

// SubjectState says whether a subject has changed since it was last reconciled.
type SubjectState struct {
	Subject
	Generation, Settled int64
	Open                bool
}

// Subjects counts the changes to each pull request and branch, so that one which arrives during a reconciliation
// causes another. The job queue alone would drop that second job as a duplicate of the running one.
type Subjects struct{ db *DB }

// NewSubjects returns the store of subjects in d.
func NewSubjects(d *DB) Subjects { return Subjects{d} }

// Raise counts a change to s, in the transaction that stores the change and queues the reconciliation. It returns the
// new generation, and whether all earlier ones are reconciled. If not, a job is queued or running that will see this
// one too. A new subject starts open.
func (s Subjects) Raise(ctx context.Context, on Conn, sub Subject, at time.Time) (generation int64, first bool, err error) {
	row, err := new(db.Queries).RaiseSubject(ctx, on, db.RaiseSubjectParams{
		RepoKey: sub.RepoKey, Kind: string(sub.Kind), Name: sub.Name, UpdatedAt: millis(at),
	})
	if err != nil {
		return 0, false, fmt.Errorf("raising %s %s: %w", sub.Kind, sub.Name, err)
	}
	return row.Generation, row.SettledGeneration == row.Generation-1, nil
}

// EndSettle records that a generation is reconciled, and reports whether there is a newer one. Call it in the
// transaction that stores the results and queues the next reconciliation.
func (s Subjects) EndSettle(ctx context.Context, on Conn, sub Subject, generation int64) (again bool, err error) {
	newest, err := new(db.Queries).EndSettle(ctx, on, db.EndSettleParams{
		RepoKey: sub.RepoKey, Kind: string(sub.Kind), Name: sub.Name, Seen: generation,
	})
	if err != nil {
		err = notFound(err, "finishing the reconciliation of %s %s", sub.Kind, sub.Name)
		return false, ignoreNotFound(err)
	}
	return newest > generation, nil
}

// SetOpen sets whether sweeps visit s. Pass what a reconciliation has read from the forge, not what a webhook said.
func (s Subjects) SetOpen(ctx context.Context, on Conn, sub Subject, open bool) error {
	err := new(db.Queries).SetSubjectOpen(ctx, on, db.SetSubjectOpenParams{
		RepoKey: sub.RepoKey, Kind: string(sub.Kind), Name: sub.Name, Open: open,
	})
	if err != nil {
		return fmt.Errorf("opening or closing %s %s: %w", sub.Kind, sub.Name, err)
	}
	return nil
}

// Get returns a subject, or ErrNotFound. A reconciliation calls it before it reads anything else, so that it covers
// the whole generation.
func (s Subjects) Get(ctx context.Context, sub Subject) (SubjectState, error) {
	row, err := new(db.Queries).GetSubject(ctx, s.db.Read, db.GetSubjectParams{
		RepoKey: sub.RepoKey, Kind: string(sub.Kind), Name: sub.Name,
	})
	if err != nil {
		return SubjectState{}, notFound(err, "reading %s %s", sub.Kind, sub.Name)
	}
	return subject(row), nil
}

// ToSettle lists what a sweep visits: every open subject, and the closed ones that have changed since their last
// reconciliation.
func (s Subjects) ToSettle(ctx context.Context) ([]SubjectState, error) {
	rows, err := new(db.Queries).ListSubjectsToSettle(ctx, s.db.Read)
	if err != nil {
		return nil, fmt.Errorf("listing what to settle: %w", err)
	}
	out := make([]SubjectState, len(rows))
	for i, row := range rows {
		out[i] = subject(row)
	}
	return out, nil
}

func subject(row db.Subject) SubjectState {
	return SubjectState{
		Subject:    Subject{RepoKey: row.RepoKey, Kind: SubjectKind(row.Kind), Name: row.Name},
		Generation: row.Generation, Settled: row.SettledGeneration, Open: row.Open,
	}
}
