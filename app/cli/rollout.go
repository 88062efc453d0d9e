package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/chant-bot/chant/app/internal/stages/deploying"
	"github.com/chant-bot/chant/engine/fanout"
	"github.com/chant-bot/chant/engine/graph"
)

// rollOut is what fan-out, run and pr-env share. They select components, and add their gates.
type rollOut struct {
	deploying.RolloutInput
	deployment *deploying.Deployment
	record     recordFile
	earlier    *fanout.Record
}

// newRollOut reads the resume record, if there is one.
func (proc process) newRollOut(ctx context.Context, d *deploying.Deployment, o DeployResumeOptions) (r *rollOut, err error) {
	r = &rollOut{deployment: d}
	if o.Resume == "" && o.ResumeKey != "" {
		return nil, Misuse("--resume-key has no effect without --resume")
	}
	r.record, err = proc.recordFile(ctx, o.Resume, o.ResumeKey, deployRecord)
	if err != nil {
		return nil, err
	}
	r.Save = func(progress fanout.Record) error { return r.record.write(progress.JSON) }
	text, err := r.record.read()
	if errors.Is(err, os.ErrNotExist) {
		return r, nil
	}
	r.earlier = (&fanout.Record{})
	if err == nil {
		*r.earlier, err = fanout.ParseRecord(text)
	}
	if err != nil {
		return nil, fmt.Errorf("--resume %s: %w", o.Resume, err)
	}
	return r, nil
}

// plan decides which of the selected components run.
func (r *rollOut) plan(ctx context.Context, h *Host, selection graph.Selection) (err error) {
	for _, unit := range selection.Unclaimed {
		h.out().warnf("%s changed and no component claims it", unit)
	}
	if err := r.deployment.Runnable(selection.Order()); err != nil {
		return err
	}
	r.Sources, err = r.deployment.Sources(ctx, selection.Order())
	if err != nil {
		return err
	}
	plan, err := fanout.Derive(r.deployment.Components(), selection, r.Sources)
	if err != nil {
		return err
	}
	var same bool
	r.Run, same = fanout.NewRun(plan, r.earlier)
	if !same {
		h.out().warnf("%s is the record of another run and is ignored: everything runs", r.record.name)
	}
	if len(r.Run.Earlier) > 0 {
		h.out().progress("completed by an earlier run: " + strings.Join(r.Run.Earlier, ", "))
	}
	return nil
}

// execute waits for the environment's lease and runs the components.
func (r *rollOut) execute(ctx context.Context, h *Host, o DeployOptions, what string) ended {
	e := ended{options: o, run: r.Run, what: what}
	e.failure = h.whenFree(ctx, func() (err error) {
		e.out, err = r.deployment.RollOut(ctx, r.RolloutInput)
		return err
	})
	return e
}
