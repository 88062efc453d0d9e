package storage

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/sql/store"
)

// Drift is the latest drift check of an environment.
type Drift struct {
	Env       string    `json:"-"`
	Project   string    `json:"-"`
	CheckedAt time.Time `json:"-"`
	// Commit is the applied commit that was planned. It may be empty if Error is set.
	Commit string `json:"commit"`
	// Roots are the roots and other steps that have drifted.
	Roots []string `json:"roots"`
	// InSync are those that were checked and have not drifted. It is empty in the checks of earlier releases.
	InSync []string `json:"inSync,omitempty"`
	// CorrectedAt is when an apply last moved a root from Roots to InSync.
	CorrectedAt time.Time `json:"correctedAt,omitzero"`
	// Due reports that a new check is needed, because a later apply has superseded the correction of Roots.
	Due bool `json:"due,omitempty"`
	// Unscheduled reports that the server had no schedule, so a person asked for the check.
	Unscheduled bool `json:"unscheduled,omitempty"`
	// Components are those of Roots.
	Components []string `json:"components"`
	// Error says why the check is incomplete. Roots may be set too.
	Error string `json:"error,omitempty"`
	// RunID is the correction that is running, waiting or failed, or 0.
	RunID int64 `json:"-"`
}

// Drift returns the latest check of each environment of a repository.
func (f *Facts) Drift(ctx context.Context, repoKey string) ([]Drift, error) {
	rows, err := store.NewDriftChecks(f.DB).List(ctx, repoKey)
	if err != nil {
		return nil, err
	}
	checks := make([]Drift, len(rows))
	for i, row := range rows {
		if checks[i], err = driftOf(row); err != nil {
			return nil, err
		}
		if len(checks[i].Roots) == 0 {
			continue
		}
		checks[i].RunID, err = f.openCorrection(ctx, row.RunTarget)
		if err != nil {
			return nil, err
		}
	}
	return checks, nil
}

// AllDrift is Drift by repository, in one query. newest is the result of NewestRuns.
func (f *Facts) AllDrift(ctx context.Context, newest []ListedRun) (map[string][]Drift, error) {
	open := map[store.RunTarget]int64{}
	for _, run := range newest {
		if s := report.Status(run.RunSummary.Status); run.Correction && s != report.Applied && s != report.Nothing {
			open[run.RunTarget] = run.ID
		}
	}
	rows, err := store.NewDriftChecks(f.DB).All(ctx)
	checks := map[string][]Drift{}
	for _, row := range rows {
		d, err := driftOf(row)
		if err != nil {
			return nil, err
		}
		if len(d.Roots) > 0 {
			d.RunID = open[row.RunTarget]
		}
		checks[row.RepoKey] = append(checks[row.RepoKey], d)
	}
	return checks, err
}

func driftOf(row store.DriftCheck) (Drift, error) {
	d := Drift{Env: row.Env, Project: row.Project, CheckedAt: row.CheckedAt}
	if err := json.Unmarshal([]byte(row.Result), &d); err != nil {
		return d, fmt.Errorf("drift check of %s: %w", row.Env, err)
	}
	return d, nil
}

func (f *Facts) openCorrection(ctx context.Context, t store.RunTarget) (int64, error) {
	var run hosting.Run
	row, err := f.Runs.Newest(ctx, t)
	if errors.Is(err, store.ErrNotFound) {
		return 0, nil
	}
	if err == nil {
		run, err = decodeRun(row)
	}
	if err != nil || !applying.OpenCorrection(run.Apply) {
		return 0, err
	}
	return run.ID, nil
}

// SaveDrift replaces the check of an environment.
func (f *Facts) SaveDrift(ctx context.Context, tx *sql.Tx, repoKey string, d Drift) error {
	result, err := json.Marshal(d)
	if err != nil {
		return fmt.Errorf("storing the drift check of %s: %w", d.Env, err)
	}
	return store.NewDriftChecks(f.DB).Put(ctx, tx, store.DriftCheck{
		RunTarget: store.RunTarget{RepoKey: repoKey, Env: d.Env, Project: d.Project}, CheckedAt: d.CheckedAt, Result: string(result),
	})
}
