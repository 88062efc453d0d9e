package jobs

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"

	"github.com/chant-bot/chant/app/internal/applying"
	"github.com/chant-bot/chant/app/internal/notify"
	"github.com/chant-bot/chant/app/internal/parallel"
	"github.com/chant-bot/chant/app/internal/reconciling"
	"github.com/chant-bot/chant/app/internal/repairing"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/runctl"
	"github.com/chant-bot/chant/engine/record"
)

// repair runs the repairs that are due. They are stored on the ledger only, so the newest run stays the
// one whose gates and status people see.
func (w *applyWorker) repair(ctx context.Context, in applying.ApplyInput) error {
	for runctl.Cancelled(ctx) == nil {
		in.Dir = filepath.Join(w.RunsDir, "apply-"+w.Stage.NewID())
		result, err := parallel.Catch(func() (*repairing.Result, error) { return repairing.Next(ctx, w.Reconciler.Stage, in) })
		if dropRun(in.Dir); err != nil || result == nil {
			return err
		}
		if err := w.announceRepair(ctx, in.Site, in.Member, *result); err != nil {
			w.Stage.Fault(ctx, fmt.Errorf("announcing repair %d: %w", result.Number, err))
		}
	}
	return nil
}

func (w *applyWorker) announceRepair(ctx context.Context, client *repository.Client, member string, r repairing.Result) error {
	row := reconciling.AuditRow{Actor: r.By, Action: "repair", Result: string(r.Status), Detail: r.Env + ": " + r.Describe(strconv.Quote)}
	return errors.Join(w.Reconciler.PublishRepair(ctx, client, member, "", r), w.DB.InTx(ctx, func(tx *sql.Tx) error {
		if err := w.Facts.AuditTx(ctx, tx, client.Repo, row); err != nil || r.Apply == nil {
			return err
		}
		e := notify.Event{
			Type: notify.Failed, Env: r.Env, Member: member, Commit: r.Apply.Report.Head, Roots: []string{r.Root},
			PullRequests: []int{r.PR}, Replace: r.Replace, URL: w.Reconciler.Pages + "/",
		}
		switch _, _, atGate := r.Apply.Waiting(); {
		case r.Status == record.RepairDone:
			e.Type = notify.Applied
		case r.Open() && atGate:
			e.Type = notify.Waiting
		case r.Open(): // frozen
			return nil
		}
		return w.notifyTx(ctx, tx, client.Repo, e)
	}))
}
