package cli

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/fanout"
	"github.com/chant-bot/chant/engine/report"
)

// PromoteOptions are those of `chant components promote --release`.
type PromoteOptions struct {
	FollowOptions
	ResumeOptions

	Release  bool   `help:"Deploy the merges since the last release. Required."`
	Commit   string `arg:"" optional:"" placeholder:"COMMIT" help:"Green commit or ci/green tag to deploy. It must be checked out. Default: the newest green commit."`
	To       string `placeholder:"ENV" help:"Environment to deploy to. Default: the only one declared."`
	Gate     string `placeholder:"GATE" help:"Require one approval of the whole release at this gate, in addition to component gates."`
	WaveGate string `placeholder:"GATE" help:"Require approval of the whole plan at GATE-wave-1. A later wave N waits at GATE-wave-N if that approval does not cover it."`
	Wave     int    `placeholder:"N" help:"Deploy only this wave, counting from 1, after the earlier waves. Needs --wave-gate and --resume."`
	Project  string `name:"member" placeholder:"MEMBER" help:"Workspace member; it must be the one the working directory is in."`
	Forge    string `placeholder:"FORGE" help:"Forge to read the approvers' permissions and the checks from: github, gitlab or forgejo."`
	DryRun   bool   `help:"Plan and print the release without deploying it."`
	Output   string `placeholder:"DIR" default:".chant/release" help:"Report directory for the release's plans. Default: .chant/release."`
	JSON     bool   `name:"json" help:"Print the result as one line of JSON."`

	Run RunOptions `embed:""`
}

func (o PromoteOptions) check() error {
	switch {
	case !o.Release:
		return NotBuilt("promote of artifacts from one environment to another", "deploy what was merged: add --release")
	case o.Gate != "" && o.WaveGate != "":
		return Misuse("--gate and --wave-gate cannot be combined: give one of them")
	case o.Wave < 0:
		return Misuse("--wave %d: waves are numbered from 1", o.Wave)
	case o.Wave > 0 && (o.WaveGate == "" || o.Resume == ""):
		return Misuse("--wave needs the resume record of the earlier waves: add --wave-gate and --resume")
	}
	return nil
}

// releaseResult is what a promote deploys, as JSON.
type releaseResult struct {
	Env       string            `json:"env"`
	Commit    string            `json:"commit"`
	Base      string            `json:"base"` // commit released before
	Digest    digest.Digest     `json:"digest"`
	Merges    []report.Merge    `json:"merges"`
	Waves     []report.Wave     `json:"waves,omitempty"`
	Rounds    []report.Round    `json:"rounds,omitempty"`
	Groups    []report.Group    `json:"groups,omitempty"`
	Fallbacks []report.Fallback `json:"fallbacks,omitempty"`
	Resumed   *report.Resumed   `json:"resumed,omitempty"`
}

// Promote deploys what was merged since the last release.
func Promote(ctx context.Context, h *Host, o PromoteOptions) error {
	if err := o.check(); err != nil {
		return err
	}
	return refusedIsFailed(h.promote(ctx, o))
}

func (h *Host) promote(ctx context.Context, o PromoteOptions) error {
	c, err := h.openWith(ctx, o.Forge)
	if err != nil {
		return err
	}
	in := applying.PromoteInput{ApplyInput: applying.ApplyInput{
		Client: c.client, DryRun: o.DryRun, Gate: o.Gate, WaveGate: o.WaveGate, Wave: o.Wave, Progress: h.out().progress,
	}}
	in.Head, err = c.resolve(ctx, "HEAD")
	if err != nil {
		return err
	}
	if o.Commit != "" {
		in.Commit, err = c.resolve(ctx, o.Commit)
		if err != nil {
			return err
		}
	}
	if o.To == "" {
		o.To, err = c.onlyEnv(ctx, in.Head)
		if err != nil {
			return err
		}
	}
	where, err := h.target(ctx, c, CommonOptions{Env: o.To, Project: o.Project}, in.Head)
	if err != nil {
		return err
	}
	in.Branch, in.Env, in.Project = where.branch, where.env, where.projectName
	st, _, err := h.stage(ctx, c, o.Run, where.env)
	if err != nil {
		return err
	}
	var remove func()
	in.Dir, remove, err = c.runDir()
	if err != nil {
		return err
	}
	defer remove()
	record, err := o.ofPromote(h, c, o.Output)
	if err != nil {
		return err
	}
	f, err := h.followApply(ctx, c, &in.ApplyInput, o.FollowOptions, record, promoteRecord)
	if err != nil {
		return err
	}
	if r := in.Resume; o.Resume == "" && r != nil && (r.Apply().Head != in.Head || r.Apply().Env != in.Env) {
		in.Resume = nil // the record is from a promote of another commit or environment
	}
	var a *applying.Apply
	err = h.whenFree(ctx, func() (err error) { a, err = applying.Promote(ctx, st, in); return err })
	f.close()
	if a == nil {
		return err
	}
	f.end(a.Report)
	return h.finishPromote(o, a, err)
}

// onlyEnv returns the environment to use without --to.
func (c *checkout) onlyEnv(ctx context.Context, commit string) (string, error) {
	d, err := c.client.Declaration(ctx, commit)
	if err != nil {
		return "", err
	}
	if d.Bot == nil || len(d.Bot.Envs) == 0 {
		return "", Misuse("%s declares no environment; name one with --to", d.File)
	}
	var names []string
	for _, env := range d.Bot.Envs {
		names = append(names, env.Name)
	}
	if len(names) > 1 {
		return "", Misuse("%s declares several environments; choose one with --to: %s", d.File, strings.Join(names, ", "))
	}
	return names[0], nil
}

// finishPromote says how a promote ended and turns it into an exit code.
func (h *Host) finishPromote(o PromoteOptions, a *applying.Apply, stopped error) error {
	for _, w := range runview.AllWarnings(a) {
		h.out().warnf("%s", w)
	}
	if a.Release.AppliesOnMerge {
		h.out().warnf("merges also apply to %s automatically", a.Report.Env)
	}
	release := releaseOf(a)
	if a.Set == nil || o.DryRun || a.PastLastWave() {
		if a.Report.Message != "" {
			h.out().progress(a.Report.Message)
		}
		if stopped == nil && o.JSON {
			return h.out().compact(release)
		}
		return errors.Join(stopped, h.process().keepRelease(o, a))
	}
	if err := h.process().keepRelease(o, a); err != nil {
		return errors.Join(stopped, err)
	}
	if halted := a.Passes().Halted(); stopped == nil && (halted != "" || a.Report.Refusal == report.NotGreen) {
		stopped = &repository.Refusal{Message: a.Report.Message}
	}
	e := ended{options: DeployOptions{JSON: o.JSON}, plans: map[string]string{}, release: release, failure: stopped, what: "promote"}
	var err error
	e.run, e.out, err = runview.ReleaseResults(a)
	if err != nil {
		return errors.Join(stopped, err)
	}
	for _, g := range runview.ShutGates(a) {
		switch {
		case !g.OfComponent:
			e.waits = append(e.waits, waitingAt{GateAnswer: g.GateAnswer, Approve: approveLine(g.GateAnswer, plansDir(o.Output, a, g))})
		case g.Set != nil:
			e.plans[g.Digest.String()] = plansDir(o.Output, a, g)
		}
	}
	for _, r := range e.out.Results {
		if r.Waits != "" {
			h.out().progress(r.Component + " waits: " + r.Waits)
		}
	}
	if len(e.waits) == 0 && a.Report.Message != "" {
		h.out().progress(a.Report.Message)
	}
	h.out().sayGroups(a.Report.Groups, a.Report.Fallbacks)
	err = h.finishDeploy(e)
	switch {
	case stopped == nil && a.WaveEnded():
		return nil
	case stopped == nil && e.out.Status == fanout.Fail && a.Report.ExitCode() == Refused:
		return &ExitError{Code: Refused} // a step failed because its target changed after the plan
	case e.out.Status == fanout.Gated:
		h.out().progress("to resume, get the missing approvals and run the same promote again")
	}
	return err
}

func releaseOf(a *applying.Apply) *releaseResult {
	r := a.Report
	out := &releaseResult{
		Env: r.Env, Commit: r.Head, Base: r.Base, Digest: r.Digest, Merges: []report.Merge{},
		Waves: r.Waves, Rounds: r.Rounds, Groups: r.Groups, Fallbacks: r.Fallbacks, Resumed: r.Resumed,
	}
	if r.Green != nil {
		out.Merges = append(out.Merges, r.Green.Merges...)
	}
	return out
}

// plansDir returns the directory for the plans that a gate approves.
func plansDir(output string, a *applying.Apply, g runview.Shut) string {
	if g.Set == a.Set {
		return output
	}
	return filepath.Join(output, g.Op+"-"+g.Gate)
}

// keepRelease writes the plans of the release to the output directory, with those of each round and wave that waits.
func (proc process) keepRelease(o PromoteOptions, a *applying.Apply) error {
	if a.Set == nil || len(a.Set.Members) == 0 {
		return nil
	}
	if err := proc.keepWaiting(o.Output, a.Set.Document, a.Set.Shown()); err != nil {
		return err
	}
	for _, g := range runview.ShutGates(a) {
		if g.Set == nil {
			continue
		}
		if err := proc.keepWaiting(plansDir(o.Output, a, g), g.Set.Document, g.Set.Shown()); err != nil {
			return err
		}
	}
	return nil
}

// sayGroups prints the groups that were deployed together, the result of each member, and the components that could not
// join a group.
func (term printer) sayGroups(groups []report.Group, fallbacks []report.Fallback) {
	for _, g := range groups {
		term.progress(fmt.Sprintf("group %s, wave %d: %s, plan %s", g.Group, g.Wave, strings.Join(g.Members, ", "), g.Digest))
		for _, m := range g.Outcome {
			term.progress("  " + m.Member + ": " + string(m.Status))
		}
	}
	for _, f := range fallbacks {
		term.progress(fmt.Sprintf("%s is in no group (%s): %s", f.Component, f.Kind, f.Reason))
	}
}
