package storage

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"sync"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
	"github.com/chant-bot/chant/sql/store"
)

// NewestRun implements hosting.Store.
func (f *Facts) NewestRun(ctx context.Context, repo engine.Repo, env, projectName string) (hosting.Run, bool, error) {
	row, err := f.Runs.Newest(ctx, store.RunTarget{RepoKey: repo.Key(), Env: env, Project: projectName})
	if errors.Is(err, store.ErrNotFound) {
		return hosting.Run{}, false, nil
	}
	if err != nil {
		return hosting.Run{}, false, err
	}
	k, err := decodeRun(row)
	return k, err == nil, err
}

// RunCarrying implements hosting.Store.
func (f *Facts) RunCarrying(ctx context.Context, repo engine.Repo, env, projectName, merge string) (hosting.Run, bool, error) {
	row, err := f.Runs.Carrying(ctx, store.RunTarget{RepoKey: repo.Key(), Env: env, Project: projectName}, merge)
	if errors.Is(err, store.ErrNotFound) {
		return hosting.Run{}, false, nil
	}
	if err != nil {
		return hosting.Run{}, false, err
	}
	k, err := decodeRun(row)
	return k, err == nil, err
}

// RunDirs returns the directories of the applies that have not ended, and will be resumed.
func (f *Facts) RunDirs(ctx context.Context) ([]string, error) {
	rows, err := f.Runs.InStatus(ctx, string(hosting.RunRunning))
	if err != nil {
		return nil, err
	}
	dirs := make([]string, 0, len(rows))
	for _, row := range rows {
		k, err := decodeRun(row)
		if err != nil {
			return nil, err
		}
		dirs = append(dirs, k.Apply.Dir)
	}
	return dirs, nil
}

// Run reads a run, or returns store.ErrNotFound.
func (f *Facts) Run(ctx context.Context, id int64) (hosting.Run, error) {
	row, err := f.Runs.Get(ctx, id)
	if err != nil {
		return hosting.Run{}, err
	}
	return decodeRun(row)
}

// EachRun calls use with each of some runs, in one query.
func (f *Facts) EachRun(ctx context.Context, ids []int64, use func(hosting.Run)) error {
	return f.Runs.EachState(ctx, ids, func(row store.Run) error {
		run, err := decodeRun(row)
		if err == nil {
			use(run)
		}
		return err
	})
}

func decodeRun(row store.Run) (hosting.Run, error) {
	k := hosting.Run{ID: row.ID, Saves: row.Saves, Status: hosting.RunStatus(row.Status), Apply: &applying.Apply{}}
	if err := json.Unmarshal(row.State, k.Apply); err != nil {
		return k, fmt.Errorf("state of run %d: %w", row.ID, err)
	}
	return k, nil
}

// Journal stores the progress of one apply as a run. It implements applying.Journal.
type Journal struct {
	facts  *Facts
	repo   engine.Repo
	target store.RunTarget

	mu sync.Mutex
	saved
}

// saved says how much of an apply is in the database.
type saved struct {
	id     int64 // 0 until the first Save
	saves  int64 // how often it was saved since
	events int   // how many of the run's own events are stored
}

// NewJournal returns the journal of an apply that is about to start.
func (f *Facts) NewJournal(repo engine.Repo, env, projectName string) *Journal {
	return &Journal{facts: f, repo: repo, target: store.RunTarget{RepoKey: repo.Key(), Env: env, Project: projectName}}
}

// Reopen returns the journal of a stored apply, to resume it.
func (f *Facts) Reopen(repo engine.Repo, k hosting.Run) *Journal {
	j := f.NewJournal(repo, k.Apply.Report.Env, k.Apply.Project)
	j.saved = saved{k.ID, k.Saves, len(eventsOf(k.Apply))}
	return j
}

// Shared reports whether replicas on other machines can use the same database.
func (j *Journal) Shared() bool { return j.facts.DB.Postgres != nil }

// Kept reports whether the apply is stored, so that a later job can resume it.
func (j *Journal) Kept() bool { return j.ID() != 0 }

// ID returns the ID of the stored run, or 0 before the first Save.
func (j *Journal) ID() int64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.id
}

// LogValue implements slog.LogValuer with the run's ID.
func (j *Journal) LogValue() slog.Value { return slog.Int64Value(j.ID()) }

// Save stores a running apply and its new events. It leaves an ended one to SaveTx, in the transaction that queues the
// follow-up jobs. Otherwise a crash in between could leave a result that nobody is told about.
func (j *Journal) Save(ctx context.Context, a *applying.Apply) error {
	if a.Report.Status != report.Planned {
		return nil
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	before := j.saved
	err := j.facts.DB.InTx(ctx, func(tx *sql.Tx) error { return j.save(ctx, tx, a) })
	if err != nil {
		j.saved = before // the transaction was rolled back
		return err
	}
	if before.id == 0 && j.facts.Started != nil {
		j.facts.Started(ctx, j.repo, a)
	}
	return nil
}

// SaveTx stores an apply, even one that has ended, in the caller's transaction.
func (j *Journal) SaveTx(ctx context.Context, tx *sql.Tx, a *applying.Apply) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.save(ctx, tx, a)
}

func (j *Journal) save(ctx context.Context, tx *sql.Tx, a *applying.Apply) error {
	state, err := stateOf(a)
	if err != nil {
		return err
	}
	now := j.facts.Now()
	if j.id == 0 {
		id, err := j.facts.Runs.Create(ctx, tx, j.target, a.Report.Head, state, now)
		if err == nil {
			err = j.facts.Runs.Carries(ctx, tx, j.target, id, applying.Shows(a))
		}
		if err != nil {
			return err
		}
		j.id = id
	} else {
		if err := j.facts.Runs.Save(ctx, tx, j.id, j.saves, state, now); err != nil {
			return err
		}
		j.saves++
	}
	events := eventsOf(a)
	for _, e := range events[min(j.events, len(events)):] {
		data, err := json.Marshal(e)
		if err != nil {
			return fmt.Errorf("storing an event: %w", err)
		}
		if _, err := j.facts.Runs.Append(ctx, tx, j.id, data, now); err != nil {
			return err
		}
	}
	j.events = max(j.events, len(events))
	return nil
}

// stateOf encodes an apply for its row.
func stateOf(a *applying.Apply) (store.RunState, error) {
	status := hosting.RunEnded
	if a.Report.Status == report.Planned {
		status = hosting.RunRunning
	}
	state, err := json.Marshal(a)
	if err != nil {
		return store.RunState{}, fmt.Errorf("storing the apply: %w", err)
	}
	summary, err := json.Marshal(storedSummaryOf(hosting.Run{Status: status, Apply: a}))
	if err != nil {
		return store.RunState{}, fmt.Errorf("storing the summary of the apply: %w", err)
	}
	return store.RunState{Status: string(status), Summary: string(summary), State: state}, nil
}

// eventsOf returns the events of an apply so far.
func eventsOf(a *applying.Apply) []run.Event {
	return a.Passes().Events(a.Report.Status != report.Planned)
}
