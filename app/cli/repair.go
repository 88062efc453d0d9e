package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/reconciling"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/repairing"
	"github.com/chant-bot/chant/engine/record"
)

// repair runs the repairs that are due, and returns the exit code of each.
func (h *Host) repair(ctx context.Context, c *checkout, st *stage.Stage, in applying.ApplyInput, r *reconciling.Reconciler) (codes []int, _ error) {
	defer repository.SetSnapshot(c.client, nil) // the apply must read the ledger under its lease
	in.Wave, in.Base, in.Found = 0, "", nil     // these inputs apply only to merges, not to repairs
	for runctl.Cancelled(ctx) == nil {
		dir, remove, err := c.runDir()
		if err != nil {
			return nil, err
		}
		var result *repairing.Result
		in.Dir = dir
		err = h.whenFree(ctx, func() (err error) { result, err = repairing.Next(ctx, st, in); return err })
		if remove(); err != nil || result == nil {
			return codes, err
		}
		h.out().progress(strings.TrimSpace(fmt.Sprintf("%s: %s; see #%d\n%s", result.Describe(strconv.Quote), result.Status, result.PR, result.Problem)))
		codes = append(codes, map[record.RepairStatus]int{record.RepairFailed: Failed, record.RepairWaiting: Refused}[result.Status])
		if err := r.PublishRepair(ctx, c.client, in.Project, c.job.url, *result); err != nil {
			h.out().warnf("the result was not posted: %v", err)
		}
	}
	return codes, nil
}

// withRepairs returns the result of an apply job that also ran repairs. A failure comes before a wait.
func (h *Host) withRepairs(codes []int, err error) error {
	failed := slices.Contains(codes, Failed)
	if !failed && !slices.Contains(codes, Refused) {
		return err
	}
	if err = h.skipIfNotDue(err); err != nil {
		if exit, ok := errors.AsType[*ExitError](err); !ok || exit.Code != Refused || exit.Err != nil {
			return err
		}
	}
	if failed {
		return &ExitError{Code: Failed}
	}
	return &ExitError{Code: Refused}
}
