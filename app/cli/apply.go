package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/cijob"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// ApplyOptions are those of `chant components pr-apply`.
type ApplyOptions struct {
	CommonOptions
	FollowOptions
	ResumeOptions

	Green         bool   `help:"Apply the checked-out green commit with the approvals of its merges. Required for pr-apply; implied by ci run apply."`
	Base          string `env:"BASE_SHA" placeholder:"REF" help:"Commit to compare with for the first apply. Default: the previous green commit, or else the parent."`
	Head          string `env:"GREEN_SHA" placeholder:"REF" help:"Commit to apply. Default: HEAD, or the newest green commit for ci run apply."`
	WaveGate      string `placeholder:"GATE" help:"Plan each wave after the first again before it applies. Wave N waits at GATE-wave-N if no approval covers that plan."`
	Wave          int    `placeholder:"N" help:"Apply only this wave, counting from 1. Needs the record of the earlier waves, from --resume or CHANT_RESUME_KEY."`
	LastWave      bool   `help:"Fail if waves remain after --wave. For the last wave job of a pipeline."`
	RequireReview bool   `help:"Ignore approvals by authors of the commit's pull requests. Needs --forge."`
	IfDue         bool   `env:"CHANT_IF_DUE" help:"Do nothing if an apply job already ran for this commit and there is no new approval. For scheduled jobs."`
	OnlyProject   bool   `help:"Record merges only for the project in the working directory, not for all workspace members."`

	served bool // set when chant ci serve runs the stage
	// onStop calls a function when ci serve is told to stop. It is nil for other commands.
	onStop func(func()) (remove func() bool)
}

// ApplyGreen applies a green commit and writes pr-apply.json, change-set.json
// and pr-note.md.
func ApplyGreen(ctx context.Context, h *Host, o ApplyOptions) error {
	if !o.Green {
		return NotBuilt("pr-apply of a pull request's own merge commit", "apply green commits: add --green")
	}
	return h.skipIfNotDue(h.apply(ctx, o, false, nil))
}

func (o ApplyOptions) check() error {
	switch {
	case o.RequireReview && o.Forge == "":
		return Misuse("--require-review reads reviews: add --forge")
	case o.LastWave && o.Wave == 0:
		return Misuse("--last-wave needs --wave")
	case o.Wave < 0:
		return Misuse("--wave %d: waves are numbered from 1", o.Wave)
	case o.Wave > 0 && o.Resume == "":
		return Misuse("--wave needs the resume record of the earlier waves: add --resume, or set CHANT_RESUME_KEY for ci run apply")
	}
	return nil
}

// apply applies one commit: the one that the options name, HEAD, or the newest green one. found may be nil, and is called
// with that commit.
func (h *Host) apply(ctx context.Context, o ApplyOptions, newest bool, found func(commit string) error) error {
	if err := o.check(); err != nil {
		return err
	}
	c, err := h.openWith(ctx, o.Forge)
	if err != nil {
		return err
	}
	at := "HEAD"
	if o.Head != "" {
		at = o.Head
	}
	commit, err := c.resolve(ctx, at)
	if err != nil {
		return fmt.Errorf("--head: %w", err)
	}
	where, err := h.target(ctx, c, o.CommonOptions, commit)
	if err != nil {
		return err
	}
	in := applying.ApplyInput{
		Client: c.client, Branch: where.branch, Env: where.env, Project: where.projectName, Commit: commit,
		Gate: o.Gate, WaveGate: o.WaveGate, Wave: o.Wave, RequireReview: o.RequireReview, Progress: h.out().progress, Found: found, Comments: cijob.StageComments{},
		Job: newest, OnlyProject: o.OnlyProject, IfDue: o.IfDue,
	}
	switch {
	case newest && o.Head == "":
		if d := where.declaration; d != nil && d.Green == nil {
			return undeclared(d.File, where.branch)
		}
		in.Commit = ""
	case found != nil: // report the commit before anything can fail
		if err := found(commit); err != nil {
			return err
		}
		in.Found = nil
	}
	in.Base, err = c.commitBefore(ctx, o.Base)
	if err != nil {
		return err
	}
	st, runs, err := h.stage(ctx, c, o.Run, where.env)
	if err != nil {
		return err
	}
	var codes []int
	if newest && o.Wave <= 1 && c.client.Forge != nil {
		if codes, err = h.repair(ctx, c, st, in, h.poster(where, o.served, runs.notIsolated())); err != nil {
			return err
		}
	}
	in.IfDue = in.IfDue || len(codes) > 0 // a job that ran a repair must not also retry failed roots
	return h.withRepairs(codes, h.applyMerges(ctx, c, st, in, o, where, runs.notIsolated()))
}

func (h *Host) applyMerges(ctx context.Context, c *checkout, st *stage.Stage, in applying.ApplyInput, o ApplyOptions, where target, notIsolated bool) error {
	f, err := h.followApply(ctx, c, &in, o.FollowOptions, o.ResumeOptions, applyRecord)
	if err != nil {
		return err
	}
	steps, stop := context.WithCancel(ctx)
	defer stop()
	if o.onStop != nil {
		defer o.onStop(stop)()
	}
	a, err := h.applyUntilSettled(steps, c, st, in)
	f.close()
	if err != nil && steps.Err() != nil && ctx.Err() == nil {
		h.out().progress("stopped; the next poller continues this apply")
		return cmp.Or(applying.MarkPaused(ctx, in), steps.Err())
	}
	if o.Wave > 0 && !errors.Is(err, applying.ErrNotDue) {
		err = refusedIsFailed(err) // the resume record may forbid this wave; that is a failure
	}
	if a == nil {
		return err
	}
	f.end(a.Report)
	return h.finishApply(ctx, c, st, o, where, a, err, notIsolated)
}

// commitBefore resolves --base to a commit. It returns "" if the flag is empty or all zeros, as it is for the push that
// created a branch.
func (c *checkout) commitBefore(ctx context.Context, base string) (string, error) {
	if !someCommit(base) {
		return "", nil
	}
	sha, err := c.resolve(ctx, base)
	if err != nil {
		return "", fmt.Errorf("--base: %w", err)
	}
	return sha, nil
}

// someCommit reports whether rev names a commit. Forges write a missing commit as zeros.
func someCommit(rev string) bool {
	for _, c := range rev {
		if c != '0' {
			return true
		}
	}
	return false
}

// applyUntilSettled applies, and applies again at once whenever the stage says that a fresh plan is due, because a root
// had to wait for an output. The stage limits the repeats.
func (h *Host) applyUntilSettled(ctx context.Context, c *checkout, st *stage.Stage, in applying.ApplyInput) (*applying.Apply, error) {
	var before []string // components applied before planning again
	for {
		dir, remove, err := c.runDir()
		if err != nil {
			return nil, err
		}
		in.Dir = dir
		var a *applying.Apply
		err = h.whenFree(ctx, func() (err error) { a, err = applying.Run(ctx, st, in); return err })
		remove()
		if a != nil {
			before = resumed(&a.Report, before)
		}
		if err != nil || !a.Fresh {
			return a, err
		}
		repository.SetSnapshot(in.Client, nil) // read the ledger again, to see the attempt that just ended
		in.Earlier, in.Resume = a, nil
		if in.Wave > 1 { // a wave after the first needs a resume record to start
			r := a.ResumeRecord()
			in.Resume = &r
		}
		h.out().progress("planning again: " + freshReason(a))
		before = appliedBy(a, before)
		in.Commit = a.Report.Head
	}
}

// resumed lists in the report the components that were applied before its plan was made, by an earlier run or by this
// one. It returns that list.
func resumed(r *report.Report, before []string) []string {
	if r.Resumed != nil {
		for _, component := range r.Resumed.Applied {
			if !slices.Contains(before, component) {
				before = append(before, component)
			}
		}
	}
	if len(before) > 0 {
		r.Resumed = &report.Resumed{Applied: before}
	}
	return before
}

// appliedBy returns before, plus the components in which the apply a has applied a root.
func appliedBy(a *applying.Apply, before []string) []string {
	passes := a.Passes()
	for _, member := range a.State.Order {
		m := passes.Member(member)
		if m.Status == run.Applied && !slices.Contains(before, m.Component) {
			before = append(before, m.Component)
		}
	}
	return before
}

func freshReason(a *applying.Apply) string {
	passes := a.Passes()
	for _, member := range a.State.Order {
		if passes.Member(member).Status == run.Unknown {
			return "the outcome of the apply of " + member + " is unknown"
		}
	}
	return passes.Halted()
}

// interrupted marks the report as failed, and adds the progress that the apply made before its error.
func interrupted(r *report.Report, p run.Passes, failure error) {
	r.Take(p)
	r.Status, r.Message = report.Failed, failure.Error()
}

func (h *Host) finishApply(ctx context.Context, c *checkout, st *stage.Stage, o ApplyOptions, where target, a *applying.Apply, failure error, notIsolated bool) error {
	if a.PastLastWave() { // no wave is left, and earlier jobs have reported theirs
		h.out().sayf("%s", a.Report.Message)
		return failure
	}
	if failure != nil {
		interrupted(&a.Report, a.Passes(), failure)
	}
	for _, w := range runview.AllWarnings(a) {
		h.out().warnf("%s", w)
	}
	r := h.poster(where, o.served, notIsolated)
	r.Stage = st // detecting a reverted merge may need a checkout
	result := r.CI().ApplyResult(c.job.repo, where.place(a.Policy.Env), a)
	result.Note.At, result.Note.RunURL, result.Note.Warnings = h.Now(), c.job.url, h.process().variableWarnings(o.Run.PassEnv)
	out := outcome{report: a.Report, document: a.Report.ChangeSet.JSON(), forge: c.job.repo.Instance.Kind, note: result.Note}
	if s := a.Report.Status; s == report.Failed || s == report.PlanFailed {
		again := sameCommand
		if o.served { // the poller does not retry a failed apply by itself
			again = "comment `chant apply`, or run `chant ci serve --once --rerun-failed` with your usual flags"
		}
		h.out().progress(toGoOn(waitingPasses(a.Report, a.Policy.Refuse), again))
	}
	if a.Set != nil {
		out.shown = a.Set.Shown()
	}
	if err := h.process().write(o.Output, out); err != nil {
		return errors.Join(failure, err)
	}
	if err := h.process().keepPass(o.Output, a); err != nil {
		return errors.Join(failure, err)
	}
	if c.client.Forge != nil && !applying.WaveSkipped(a) { // a skipped wave must not replace an earlier wave's note
		r.CI().Publish(ctx, c.client, slices.Concat(runview.Pulls(a)), result)
	}
	err := h.out().conclude(o.CommonOptions, out)
	switch {
	case failure != nil:
		return failure
	case a.WaveEnded() && o.LastWave:
		return fmt.Errorf("the pipeline has no job for wave %d, so the remaining waves are not applied; regenerate it with chant build and merge the result", o.Wave+1)
	case a.WaveEnded():
		return nil
	}
	return err
}
