package applying

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// ErrNotDue means that an apply with IfDue had no reason to run.
var ErrNotDue = errors.New("no apply is due")

// prepareJob records missing merges and reads comments, because an apply job may run before the jobs that do so. It
// returns the mark that tells later jobs what this one has seen, or nil.
func prepareJob(ctx context.Context, st *stage.Stage, in ApplyInput) (*record.Mark, error) {
	if !in.Job && !in.IfDue || in.Wave > 1 {
		return nil, nil
	}
	t, err := GreenTarget(ctx, st, in)
	if err == nil && !t.Done && t.Refusal == "" && in.Client.Forge != nil {
		if err := recordMissing(ctx, st, in, t); err != nil {
			return nil, err
		}
		if t, err = GreenTarget(ctx, st, in); err == nil { // again, because the new records may change the base
			quiet := in
			quiet.Progress = nil // the comments are read again after the plan
			err = readApplyComments(ctx, st, quiet, t)
		}
	}
	if _, refused := errors.AsType[*repository.Refusal](err); refused && t.absent && in.IfDue {
		return nil, fmt.Errorf("%w: %w", ErrNotDue, err)
	} else if err != nil {
		return nil, err
	}
	snap, err := in.Client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	switch mark, apply, err := OnLedger(snap, t, st.Now()); {
	case err != nil || apply.Due():
		return &mark, err
	case !in.IfDue:
		return nil, nil
	case t.Done:
		return nil, fmt.Errorf("%w: %s is already applied", ErrNotDue, project.Short(t.Commit))
	}
	return nil, fmt.Errorf("%w: %s", ErrNotDue, cmp.Or(t.Refusal, "the apply of "+project.Short(t.Commit)+" failed or is waiting, and there is no new approval"))
}

// recordMissing records the branch's merges if the commit has no record or a record is not final. The apply would
// otherwise miss an approval.
func recordMissing(ctx context.Context, st *stage.Stage, in ApplyInput, t Target) error {
	snap, err := in.Client.Snapshot(ctx)
	if err != nil {
		return err
	}
	merges, err := MergesOf(snap, t)
	isRecorded := len(merges) > 0 && merges[0].Commit == t.Commit
	allFinal := !slices.ContainsFunc(merges, func(m record.Merge) bool { return m.Provisional })
	if err != nil || isRecorded && allFinal {
		return err
	}
	defer repository.SetSnapshot(in.Client, nil)
	_, err = recording.Record(ctx, st, recording.RecordInput{
		Client: in.Client, Branch: in.Branch, Tip: t.line[0].SHA, Since: t.base, Plans: recording.NoPlans{}, Env: in.Env, Gate: in.Gate,
		Project: in.Project, OnlyProject: in.OnlyProject, RequireReview: in.RequireReview, Comments: in.Comments, Progress: in.Progress, Held: in.Held,
	})
	if _, unplanned := errors.AsType[*recording.Unplanned](err); unplanned {
		return nil // the apply plans too, and reports the failure on the forge
	}
	return err
}

func storeMark(ctx context.Context, in ApplyInput, mark *record.Mark) error {
	if mark == nil {
		return nil
	}
	return repository.Pushed(in.Client.Ledger.UpdateFetched(ctx, "Apply job", func(*ledger.Snapshot) ([]ledger.File, error) {
		return []ledger.File{{Path: record.MarkPath(project.LedgerPrefix(in.Project), in.Env), Content: mark.JSON()}}, nil
	}))
}
