package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/cijob"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/app/internal/stages/drift"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// DriftOptions are those of `chant drift`.
type DriftOptions struct {
	Env     string `env:"CHANT_ENV" placeholder:"ENV" help:"Environment. Default: the only one declared."`
	Project string `name:"member" placeholder:"MEMBER" help:"Workspace member; it must be the one the working directory is in."`
	Apply   bool   `help:"Correct the drift. The correction waits for an approval of its plan; approve it and run this again."`
	Forge   string `placeholder:"FORGE" help:"Forge to check approvers with and to read approve comments from: github, gitlab or forgejo."`
	JSON    bool   `name:"json" help:"Print the result as JSON."`

	Run RunOptions `embed:""`
}

// driftResult is the JSON output of chant drift.
type driftResult struct {
	Env       string              `json:"env"`
	Project   string              `json:"member,omitempty"`
	Commit    string              `json:"commit"`
	Drifted   bool                `json:"drifted"`
	Members   []drift.Member      `json:"members"`
	ChangeSet *changeset.Document `json:"changeSet"`
	// Correction is the report of --apply.
	Correction *report.Report `json:"correction,omitempty"`
}

// Drift plans the last applied commit. It exits with 3 if drift remains, and with 1 if a root could not be checked.
func Drift(ctx context.Context, h *Host, o DriftOptions) error {
	c, err := h.openWith(ctx, o.Forge)
	if err != nil {
		return err
	}
	head, err := c.resolve(ctx, "HEAD")
	if err != nil {
		return err
	}
	where, err := h.target(ctx, c, CommonOptions{Env: o.Env, Project: o.Project}, head)
	if err != nil {
		return err
	}
	st, _, err := h.stage(ctx, c, o.Run, where.env)
	if err != nil {
		return err
	}
	result, err := h.checkDrift(ctx, c, st, where)
	if err != nil {
		return err
	}
	out := driftResult{
		Env: where.env, Project: where.projectName, Commit: result.Commit, Drifted: len(result.Components()) > 0,
		Members: append([]drift.Member{}, result.Members...), ChangeSet: result.Report.ChangeSet,
	}
	if !o.JSON {
		h.out().printDrift(where.env, result)
	}
	code := Done
	switch {
	case out.Drifted && result.Partial:
		if code = Refused; o.Apply {
			code = Failed
		}
		h.out().warnf("drift cannot be corrected from here while some roots have yet to apply a newer commit. Finish that apply first. To correct a Terraform root that has no change waiting, you can instead comment `chant correct %s %s` on a pull request", where.env, onlyDrifted(result.Members))
	case out.Drifted && o.Apply:
		a, err := h.correct(ctx, c, st, where, result)
		if err != nil {
			return refusedIsFailed(err)
		}
		out.Correction, code = &a.Report, a.Report.ExitCode()
		if !o.JSON {
			h.out().printCorrection(a)
		}
		if code == Done && len(a.Correction.LeftOut) > 0 {
			code = Refused
		}
	case out.Drifted:
		code = Refused
		h.out().progress("to correct it, run this command with --apply; to keep it, change the code to match")
	}
	if len(result.Unchecked()) > 0 {
		code = Failed
	}
	if o.JSON {
		err = h.out().json(out)
	}
	if err == nil && code != Done {
		return &ExitError{Code: code}
	}
	return err
}

func (h *Host) checkDrift(ctx context.Context, c *checkout, st *stage.Stage, where target) (drift.Result, error) {
	dir, remove, err := c.runDir()
	if err != nil {
		return drift.Result{}, err
	}
	defer remove()
	result, err := drift.Check(ctx, st, drift.Input{
		Client: c.client, Branch: where.branch, Env: where.env, Project: where.projectName, Dir: dir, Progress: h.out().progress,
	})
	if errors.Is(err, drift.ErrNotApplied) {
		return result, fmt.Errorf("%s: %w, so there is nothing to compare with; merge a change, or run chant components promote --release", where.env, err)
	}
	if result.Warning != "" {
		h.out().warnf("%s", result.Warning)
	}
	return result, refusedIsFailed(err)
}

func (h *Host) correct(ctx context.Context, c *checkout, st *stage.Stage, where target, result drift.Result) (*applying.Apply, error) {
	in := applying.ApplyInput{
		Client: c.client, Branch: where.branch, Env: where.env, Project: where.projectName, Commit: result.Commit,
		Correct: result.Components(), Comments: cijob.StageComments{}, Progress: h.out().progress, Journal: &following{host: h},
	}
	a, err := h.applyUntilSettled(ctx, c, st, in)
	if a != nil && err != nil && a.Passes() != nil { // say what was applied before the error
		interrupted(&a.Report, a.Passes(), err)
		return a, nil
	}
	return a, err
}

func (term printer) printDrift(env string, result drift.Result) {
	for _, m := range result.Members {
		switch m.Status {
		case drift.InSync:
		case drift.Drifted:
			term.sayf("%s has drifted; a correction would:", m.Member)
			term.printChanges(result.Report, m.Member, "  ")
		case drift.Unknown, drift.Failed:
			term.sayf("%s was not checked: %s", m.Member, m.Reason)
		}
	}
	at := project.Short(result.Commit)
	if result.Partial {
		at = "each root's own commit"
	}
	term.sayf("%s at %s: %d drifted, %d in sync, %d not checked", env, at,
		len(result.With(drift.Drifted)), len(result.With(drift.InSync)), len(result.With(drift.Unknown))+len(result.With(drift.Failed)))
}

func (term printer) printCorrection(a *applying.Apply) {
	for _, w := range runview.AllWarnings(a) {
		term.warnf("%s", w)
	}
	term.sayf("correction %d: %s", a.Correction.Number, a.Report.Status)
	waiting := false
	for _, g := range applying.ClosedGates(a) {
		waiting = true
		plans := report.Report{ChangeSet: g.Plan.Document, Details: g.Plan.Details()}
		for _, m := range plans.ChangeSet.Members {
			term.sayf("%s:", m.Member)
			term.printChanges(plans, m.Member, "  ")
		}
		if len(a.Policy.Refuse) == 0 {
			term.sayOffer("", toApprove, runview.OfferAt(a, g))
		}
	}
	if a.Report.Message != "" && (!waiting || a.Gates.Main().Code != gate.CodeNotApproved || len(a.Gates.Main().Missing) > 0) {
		term.sayf("%s", a.Report.Message)
	}
	if waiting {
		return
	}
	for _, m := range a.Report.Members {
		term.sayf("  %s: %s", m.Member, memberLine(m))
	}
}

// onlyDrifted returns the root to name in a suggested command: the only one that has drifted, or else the placeholder
// ROOT.
func onlyDrifted(members []drift.Member) string {
	drifted := slices.DeleteFunc(slices.Clone(members), func(m drift.Member) bool { return m.Status != drift.Drifted })
	if len(drifted) != 1 {
		return "ROOT"
	}
	return drifted[0].Member
}
