package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/chant-bot/chant/app/internal/loop/cijob"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/sealed"
	"github.com/chant-bot/chant/engine/project"
)

// servedStages runs the stages of `chant ci run` for `chant ci serve`.
type servedStages struct {
	host    *Host
	options CIServeOptions
	dir     string
}

func (s servedStages) run(ctx context.Context, stage func(context.Context, *Host) error) error {
	h := *s.host // copy the Host, because a stage may replace its Stdout or Stderr
	err := h.Control(ctx, s.options.Run, s.options.FollowOptions, func(ctx context.Context) error { return stage(ctx, &h) })
	if exit, ok := errors.AsType[*ExitError](err); ok && exit.Err == nil {
		return errors.Join(err, cijob.ErrReported)
	}
	return err
}

// Plan implements cijob.PolledStages.
func (s servedStages) Plan(ctx context.Context, change engine.Change, baseTip string) error {
	o := PlanOptions{
		CommonOptions: s.options.CommonOptions, Base: baseTip, Head: change.Head, PR: change.Number,
		ApplyOnMerge: s.options.ApplyOnMerge, RequireReview: s.options.RequireReview,
		served: true,
	}
	o.Output = filepath.Join(o.Output, "plan") // do not overwrite the last apply's report
	s.host.out().progress(fmt.Sprintf("planning #%d at %s", change.Number, project.Short(change.Head)))
	return s.run(ctx, func(ctx context.Context, h *Host) error { return PlanPull(ctx, h, o) })
}

// Record implements cijob.PolledStages.
func (s servedStages) Record(ctx context.Context, since string, lastTry bool) error {
	return s.run(ctx, func(controlled context.Context, h *Host) error {
		// An interrupted plan must not be recorded as a failed one.
		controlled, stop := context.WithCancel(controlled)
		defer stop()
		defer context.AfterFunc(ctx, stop)()
		return Record(controlled, h, RecordOptions{
			CommonOptions: s.options.CommonOptions, Base: since, RequireReview: s.options.RequireReview, OnlyProject: true, lastTry: lastTry,
		})
	})
}

// Apply implements cijob.PolledStages.
func (s servedStages) Apply(ctx context.Context, commit string, flags cijob.ApplyOptions, ifDue bool) error {
	o := ApplyOptions{
		CommonOptions: s.options.CommonOptions, FollowOptions: s.options.FollowOptions, Head: commit,
		WaveGate: flags.WaveGate, RequireReview: flags.RequireReview || s.options.RequireReview, IfDue: ifDue, OnlyProject: true, served: true,
	}
	o.Gate, o.Resume = flags.Gate, filepath.Join(s.dir, "resume", commit+".json")
	if s.host.process().env(resumeKey) == "" {
		key := filepath.Join(s.dir, "resume.key")
		if _, err := sealed.OwnKey(key); err != nil {
			return err
		}
		o.ResumeKey = "file:" + key
	}
	s.host.out().progress("applying " + project.Short(commit))
	// A signal is a restart, not a cancel: running steps finish, and no other starts.
	o.onStop = func(stop func()) func() bool { return context.AfterFunc(ctx, stop) }
	if err := s.run(context.WithoutCancel(ctx), func(ctx context.Context, h *Host) error { return h.apply(ctx, o, true, nil) }); err != nil {
		if errors.Is(err, applying.ErrNotDue) { // another process was first
			return errors.Join(&ExitError{Code: Done}, cijob.ErrReported)
		}
		return err
	}
	return os.RemoveAll(filepath.Dir(o.Resume)) // delete all resume records: no older commit can apply now
}
