package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/stages/deploying"
	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/app/reports"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/fanout"
	"github.com/chant-bot/chant/engine/graph"
)

// The default directories for plans that wait for an approval. --output overrides them.
const (
	pullDir    = ".chant/pr"
	fanOutDir  = ".chant/fan-out"
	releaseDir = ".chant/release"
)

// FanOutOptions are those of `chant components fan-out`.
type FanOutOptions struct {
	DeployOptions

	Base         string   `placeholder:"REF" help:"Commit to compare --head with to find the changed components."`
	Head         string   `placeholder:"REF" default:"HEAD" help:"Commit to deploy. Default: HEAD. Uncommitted changes are not deployed."`
	FromAffected string   `placeholder:"FILE" help:"JSON file with the changed units, as in {\"changed\":[\"net\"]}, instead of --base."`
	Gate         string   `placeholder:"GATE" help:"Require one approval of the whole rollout at this gate."`
	WaveGate     string   `placeholder:"GATE" help:"Require approval of each wave's plans, at GATE-wave-1 and so on."`
	Wave         int      `placeholder:"N" help:"Run only this wave, counting from 1. Needs --wave-gate."`
	Canary       []string `placeholder:"NAME" help:"Component to deploy before all others. May be repeated."`
	Resume       string   `placeholder:"FILE" help:"File that stores progress. Components that it lists as completed are skipped."`
	ResumeKey    string   `placeholder:"SOURCE" help:"Encrypt that file with this key: file:PATH, env:NAME or command:LINE."`
	DryRun       bool     `help:"Print what would run, without running it."`
	Output       string   `placeholder:"DIR" default:".chant/fan-out" help:"Directory for the plans of a wave that waits. Default: .chant/fan-out."`
}

func (o FanOutOptions) check() error {
	switch {
	case (o.Base == "") == (o.FromAffected == ""):
		return errors.New("give exactly one of --base and --from-affected")
	case o.Gate != "" && o.WaveGate != "":
		return errors.New("--gate and --wave-gate cannot be combined: give one of them")
	case o.Wave != 0 && o.WaveGate == "":
		return errors.New("--wave runs one gated wave: add --wave-gate")
	case o.Wave < 0:
		return fmt.Errorf("--wave %d: waves are numbered from 1", o.Wave)
	}
	return nil
}

// FanOut rolls a change out to the components it reaches, wave by wave.
func FanOut(ctx context.Context, h *Host, o FanOutOptions) error {
	return refusedIsFailed(h.fanOut(ctx, o))
}

func (h *Host) fanOut(ctx context.Context, o FanOutOptions) error {
	if err := o.check(); err != nil {
		return err
	}
	d, err := h.openDeployment(ctx, o.DeployOptions, o.Head, reports.Run{Op: deploying.FanOutOp, Stage: "fan-out"})
	if err != nil {
		return err
	}
	defer d.remove()
	deploying.AsFanOut(d.Deployment)
	selection, err := h.process().selectFanOut(ctx, d, o)
	if err != nil {
		return err
	}
	r, err := h.process().newRollOut(ctx, d.Deployment, DeployResumeOptions{o.Resume, o.ResumeKey})
	if err == nil {
		err = r.plan(ctx, h, selection)
	}
	if err != nil {
		return err
	}
	h.out().sayPlan(r.Run)
	if o.DryRun {
		return h.out().finishDryRun(o, r.Run.Plan)
	}
	d.warn(h)
	r.Gate, r.WaveGate, r.Wave, r.Canary = o.Gate, o.WaveGate, o.Wave, o.Canary
	e := r.execute(ctx, h, o.DeployOptions, "fan-out")
	e.from = o.Output
	if e.failure == nil && e.out.Waiting != nil {
		e.failure = h.process().keepWaiting(o.Output, e.out.Waiting.Document, e.out.Waiting.Shown())
	}
	return h.finishDeploy(e)
}

func (term printer) finishDryRun(o FanOutOptions, plan fanout.Plan) error {
	if !o.JSON {
		return nil
	}
	return term.compact(plan)
}

// selectFanOut selects what changed, by git or as a file says.
func (proc process) selectFanOut(ctx context.Context, d *deployment, o FanOutOptions) (graph.Selection, error) {
	s, err := proc.changedBy(ctx, d, o)
	if err != nil {
		return s, err
	}
	if len(o.Canary) == 0 {
		return s, nil
	}
	return fanout.WithCanary(d.Components(), s, o.Canary)
}

func (proc process) changedBy(ctx context.Context, d *deployment, o FanOutOptions) (graph.Selection, error) {
	if o.FromAffected == "" {
		tip, err := d.checkout.resolve(ctx, o.Base)
		if err != nil {
			return graph.Selection{}, fmt.Errorf("--base: %w", err)
		}
		base, err := d.checkout.client.Clone.MergeBase(ctx, tip, d.commit)
		if err != nil {
			return graph.Selection{}, fmt.Errorf("--base: %w", err)
		}
		return d.SelectChanged(ctx, base)
	}
	text, err := os.ReadFile(proc.path(o.FromAffected))
	if err != nil {
		return graph.Selection{}, fmt.Errorf("--from-affected: %w", err)
	}
	affected, err := fanout.ParseAffected(text)
	if err != nil {
		return graph.Selection{}, fmt.Errorf("--from-affected %s: %w", o.FromAffected, err)
	}
	return affected.Select(d.Components())
}

// sayPlan prints which components will run, and which will not.
func (term printer) sayPlan(run *fanout.Run) {
	p := run.Plan
	count := map[fanout.Reason]int{}
	for _, s := range p.Skipped {
		count[s.Reason]++
	}
	term.progress(fmt.Sprintf("fan-out: %d selected, %d unaffected, %d indeterminate", len(p.Order()), count[fanout.Unaffected], count[fanout.Indeterminate]))
	for i, wave := range p.Waves {
		term.progress(fmt.Sprintf("  wave %d: %s", i+1, strings.Join(wave, ", ")))
	}
	if len(p.Waves) == 0 {
		term.progress("  nothing to run")
	}
	not := p.Skipped
	for _, name := range run.Earlier {
		not = append(not, fanout.Skip{Component: name, Reason: fanout.AlreadyApplied})
	}
	term.sayNotRunning(not)
	term.progress("  plan: " + p.Digest.String())
}

func (term printer) sayNotRunning(not []fanout.Skip) {
	if len(not) == 0 {
		return
	}
	width := 0
	for _, s := range not {
		width = max(width, len(s.Component))
	}
	term.progress(fmt.Sprintf("  not running (%d):", len(not)))
	for _, s := range not {
		term.progress(fmt.Sprintf("    %-*s  %s", width, s.Component, s.Reason))
	}
}

// sayEnd prints the result of a deployment.
func (h *Host) sayEnd(e ended, waiting []waitingAt) {
	run, out := e.run, e.out
	applied, failed, blocked := run.Of(fanout.OK), run.Of(fanout.Fail), run.Blocked()
	if len(applied) > 0 {
		h.out().progress("applied: " + strings.Join(applied, ", "))
	}
	if len(failed) > 0 {
		h.out().progress("failed: " + strings.Join(failed, ", "))
	}
	for _, b := range blocked {
		h.out().progress(fmt.Sprintf("%s: blocked by %q, not run", b.Component, b.BlockedBy))
	}
	if len(e.left) > 0 {
		h.out().progress("not reached: " + strings.Join(e.left, ", ") + "; no wave starts after one in which a component failed")
	}
	for _, w := range waiting {
		h.sayWaiting(out, w)
	}
	h.out().sayGroups(out.Groups, out.Fallbacks)
	word := map[fanout.Status]string{fanout.OK: "completed", fanout.Fail: "failed", fanout.Gated: "waits"}[out.Status]
	h.out().progress(fmt.Sprintf("%s %s: %d applied, %d failed, %d blocked", e.what, word, len(applied), len(failed), len(blocked)))
}

// sayWaiting prints a closed gate and its approve command, and adds both to the CI job summary.
func (h *Host) sayWaiting(out executor.Rollout, w waitingAt) {
	what := fmt.Sprintf("gated: %s %s in %s: %s", w.Op, w.Gate, w.Env, w.Reason)
	if len(out.Results) == 0 {
		what = fmt.Sprintf("gated: nothing ran; %s %s in %s: %s", w.Op, w.Gate, w.Env, w.Reason)
	}
	if w.ExpiresAt != "" {
		what += "; waits until " + w.ExpiresAt
	}
	h.out().progress(what)
	var offer []string
	if w.Approve != "" {
		for _, line := range guards.Offer(w.GateAnswer, "").Text() {
			offer = append(offer, "! "+line)
		}
		offer = append(offer, w.Approve)
	}
	for _, line := range offer {
		h.out().progress("  " + line)
	}
	if w.Warning != "" {
		h.out().warnf("%s", w.Warning)
	}
	if w.Approve != "" {
		what += "\n\n" + strings.TrimSuffix(note.Fence("", strings.Join(offer, "\n")), "\n")
	}
	h.process().stepSummary(what)
}
