package jobs

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/server/notify"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/repairing"
	"github.com/chant-bot/chant/engine/drivers/parallel"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
)

// repair runs the repairs that are due. They are not stored as runs, so the newest run stays the
// one whose gates and status people see.
func (w *applyWorker) repair(ctx context.Context, in applying.ApplyInput, a ApplyArgs) error {
	for runctl.Cancelled(ctx) == nil {
		in.Dir = filepath.Join(w.RunsDir, "apply-"+w.Stage.NewID())
		result, err := parallel.Catch(func() (*repairing.Result, error) { return repairing.Next(ctx, w.Stage, in) })
		dropRun(in.Dir)
		if err != nil || result == nil {
			return err
		}
		ended := context.WithoutCancel(ctx) // the server may be stopping
		if err := errors.Join(w.announceRepair(ended, in.Client, in.Project, *result), w.clearRepaired(ended, a, result.Apply)); err != nil {
			w.Stage.Fault(ctx, fmt.Errorf("announcing repair %d: %w", result.Number, err))
		}
	}
	return nil
}

// clearRepaired updates the stored drift check, because a repair corrects the drift of its roots. done may be nil.
func (w *applyWorker) clearRepaired(ctx context.Context, a ApplyArgs, done *applying.Apply) error {
	if done == nil {
		return nil
	}
	write, err := w.clearDrift(ctx, a, done)
	if err != nil {
		return err
	}
	return w.DB.InTx(ctx, write)
}

func (w *applyWorker) announceRepair(ctx context.Context, client *repository.Client, projectName string, r repairing.Result) error {
	row := hosting.AuditRow{Actor: r.By, Action: "repair", Result: string(r.Status), Detail: "#" + strconv.Itoa(r.PR) + "; " + r.Env + ": " + r.Describe(strconv.Quote)}
	switch {
	case r.LockID != "":
	case r.Apply != nil:
		row.Detail += ": " + applying.Changed(r.Apply).String()
	case len(r.Passed) > 0:
		row.Detail += ": it had started, and may have changed something; see chant audit"
	}
	events := repairEvents(r)
	return errors.Join(w.Reconciler.PublishRepair(ctx, client, projectName, "", r), w.announcer.addPulls(ctx, client.Repo, events), w.DB.InTx(ctx, func(tx *sql.Tx) error {
		err := w.Facts.AuditTx(ctx, tx, client.Repo, row)
		for _, e := range events {
			if err == nil {
				e.Env = r.Env
				e.Project = projectName
				e.Replace = r.Replace
				e.Correction = r.Drift
				e.URL = w.Reconciler.RepairURL(client.Repo, projectName, r.Repair)
				err = w.announcer.notifyTx(ctx, tx, client.Repo, e)
			}
		}
		return err
	}))
}

// repairEvents returns the events of a repair that was planned now, or had started before.
func repairEvents(r repairing.Result) []notify.Event {
	if r.Apply == nil {
		if n := len(r.Passed); n > 0 {
			return []notify.Event{{Type: notify.Failed, Roots: []string{r.Root}, PullRequests: []int{r.PR}, Commit: r.Passed[n-1].Commit}}
		}
		return nil
	}
	failed, waiting := hosting.CallsOf(r.Apply).Split()
	if failed = lists.Without(failed, []string{""}); r.Status == record.RepairFailed && len(failed) == 0 {
		failed = []string{r.Root}
	}
	return applyEvents(r.Apply, failed, waiting, func(string) []int { return []int{r.PR} })
}
