package applying

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// PromoteOp is the op of the gates of a whole release and of its waves.
const PromoteOp = "promote"

// PromoteInput describes a release. Gate gates the whole release and WaveGate each wave; at most
// one is set.
type PromoteInput struct {
	ApplyInput

	Head string // the checked-out commit, which must be the one to deploy
}

// Promote plans all merges since the last release as one document, and applies it in passes. Gated
// components wait for an approval of that document. Nothing is rolled back.
func Promote(ctx context.Context, st *stage.Stage, in PromoteInput) (*Apply, error) {
	var a *Apply
	err := st.WithLease(ctx, in.Client, in.Env, in.Project, func(held *lease.Lease) error {
		p := &promoter{runner: runner{Stage: st, in: in.ApplyInput, lease: held}, head: in.Head}
		if err := p.do(ctx, p.findRelease, p.planRelease); err != nil {
			return err
		}
		a = p.apply
		switch {
		case p.apply.endedEarly:
			return nil
		case in.DryRun:
			return p.openRelease(ctx)
		}
		return p.do(ctx, p.openRelease, p.readAuthors, p.traceRelease, p.readAttempts, p.decide, p.refuseRevoked, p.execute, p.record)
	})
	if a != nil {
		writeReport(a)
	}
	return a, err
}

// promoter has the steps in which a release differs from an apply.
type promoter struct {
	runner

	head string
	// ofMerges is the policy before the release's own gate replaced the environment's.
	ofMerges guards.Policy
	// onMerge are the plans that were approved on pull requests and commits. They do not authorise a release.
	onMerge []cover.Merge
}

// findRelease finds the commit and its base. It ends the release if that commit is deployed.
func (p *promoter) findRelease(ctx context.Context) error {
	in := p.in
	if !in.DryRun {
		if err := errors.Join(in.Client.FetchBranch(ctx, in.Branch), recording.RestartIfRewritten(ctx, p.Stage, in.Client, in.Branch, in.Env)); err != nil {
			return err
		}
	}
	t, err := GreenTarget(ctx, p.Stage, in)
	switch {
	case err != nil:
		return err
	case t.Refusal != "":
		return repository.Refusef("%s; a release needs a green commit", t.Refusal)
	case t.Commit != p.head:
		return repository.Refusef("%s is to be released, but %s is checked out; check out %s", project.Short(t.Commit), project.Short(p.head), t.Commit)
	}
	p.ofMerges = t.Policy
	t.Policy, err = releasePolicy(t.Policy, in.Gate)
	if err != nil {
		return err
	}
	p.target = t
	a, err := p.newAttempt(PromoteOp)
	if err != nil {
		return err
	}
	a.Release = &Release{
		AppliesOnMerge: t.Policy.Env.ApplyOnMerge, AtGate: map[string]bool{},
	}
	if t.records.Attempted() == t.Commit {
		a.Release.Rounds = t.records.Attempt.Rounds
	}
	if t.Done {
		a.endAs(report.Nothing, t.Commit+" is already deployed to "+in.Env)
	}
	p.apply = a
	return nil
}

// releasePolicy gives a policy the main gate of a release. flag is the value of --gate.
func releasePolicy(policy guards.Policy, flag string) (guards.Policy, error) {
	policy.OnlyEnv = false // all environments share these gate names, so an approval has to name one
	switch env := &policy.Env; {
	case flag != "" && env.WaveGate != "":
		return policy, repository.Refusef("env %s has a wave gate (%s), so --gate cannot be used; omit it", env.Name, env.WaveGate)
	case env.WaveGate != "":
		env.Gate = project.WaveGate(env.WaveGate, 1)
	case flag == "":
		env.Gate = "" // the components have gates
	}
	return policy, nil
}

// planRelease plans the commit. A failed plan is an error.
func (p *promoter) planRelease(ctx context.Context) error {
	if err := p.in.waveRecord(); err != nil {
		return err
	}
	if !p.in.DryRun {
		if err := storeBase(ctx, p.in, p.target); err != nil {
			return err
		}
	}
	if err := releaseLost(ctx, p.apply, p.in, &p.target, p.Now()); err != nil {
		return err
	}
	if err := p.planTarget(ctx); err != nil {
		return err
	}
	if p.apply.endedEarly {
		return repository.Refusef("%s", planFailure(p.apply))
	}
	return nil
}

// openRelease loads what the gates need, and prints the release.
func (p *promoter) openRelease(ctx context.Context) (err error) {
	a := p.apply
	names := a.Set.Selection.Order()
	if err := p.session.CheckRunnable(names); err != nil {
		return err
	}
	a.Release.gates = guards.ManualGates{Stage: p.Stage, Client: p.in.Client, Project: a.Project, Policy: a.Policy, Binds: &project.Declaration{Identity: a.Policy.Identity}}
	a.Release.components = p.session.Input().Project.Components
	a.Release.Sources, err = p.session.ComponentSources(ctx, names)
	if err != nil {
		return err
	}
	snap, err := p.in.Client.Snapshot(ctx)
	if err != nil {
		return err
	}
	commits, records, err := p.target.unapplied(snap)
	if err != nil {
		return err
	}
	a.setMerges(commits, records)
	recallHeld(a)
	if err := p.checkMerges(ctx); err != nil {
		return err
	}
	printRelease(a, p.session)
	return nil
}

// checkMerges marks the merges whose approval was revoked, or is no longer valid for another reason.
func (p *promoter) checkMerges(ctx context.Context) error {
	a := p.apply
	snap, err := p.in.Client.Ledger.Snapshot(ctx)
	if err != nil {
		return err
	}
	revoked, err := a.records(snap).Revocations(a.Merges, nil)
	if err != nil {
		return err
	}
	for _, m := range a.Merges {
		if by := revoked[m.Commit].By; by != "" {
			a.setInvalid(m, "the approval was revoked by "+by)
		} else if m.Approved != nil {
			err = errors.Join(err, p.checkMerge(ctx, snap, m))
		}
	}
	return err
}

func (p *promoter) checkMerge(ctx context.Context, snap *ledger.Snapshot, m record.Merge) (err error) {
	a := p.apply
	v := gate.Verdict{Reason: gate.Reason{Code: gate.CodeReviewUnchecked}}
	if p.canCheck(p.ofMerges) {
		v, err = history.CheckMerge(ctx, p.in.Client, snap, a.Prefix, p.ofMerges, m)
	}
	switch {
	case err != nil, v.Open:
	case v.Code == gate.CodeReviewUnchecked:
		a.Warnings = lists.Union(a.Warnings, []string{"the approvals of the merges were checked only for revocations; add --forge to check them in full"})
	default:
		a.setInvalid(m, v.Message)
	}
	return err
}

// canCheck reports whether the approvals of merges can be checked. They cannot if that needs a forge, and there is none.
func (p *promoter) canCheck(policy guards.Policy) bool {
	needsForge := policy.ReviewRules || policy.Rule(project.OpGreen(p.apply.Commit, p.in.Project), policy.Env.Gate).Signed()
	return p.in.Client.Forge != nil || !needsForge
}

// readAuthors finds the authors of the release's merges, whose approvals do not count under the review rule.
func (p *promoter) readAuthors(ctx context.Context) (err error) {
	a := p.apply
	upstream := p.session.Scope.UpstreamOf(a.Set.Selection.Order())
	for name := range a.Set.Members { // a removed root has no component
		upstream[name] = a.Upstream[name]
	}
	a.Release.gates.Authors, err = recording.Deployment{
		Client: p.in.Client, Project: a.Project, Policy: p.ofMerges, Commit: a.Commit, Base: a.Base, Upstream: upstream, Release: true,
		Warn: func(text string) { a.Warnings = lists.Union(a.Warnings, []string{text}) },
	}.Authors(ctx)
	return err
}

// traceRelease reads the same history as an ordinary apply of the commit would, so that a release respects revoked
// approvals.
func (p *promoter) traceRelease(ctx context.Context) error {
	in := p.in
	t, targetErr := GreenTarget(ctx, p.Stage, ApplyInput{Client: in.Client, Branch: in.Branch, Env: in.Env, Project: in.Project, Commit: p.apply.Commit, Base: p.apply.Base})
	snap, snapErr := in.Client.Ledger.Snapshot(ctx)
	if err := errors.Join(targetErr, snapErr); err != nil {
		return err
	}
	t.earlier = nil
	t.Policy.Env.ByRoot = true // in this mode, approvals at the commit's own gates count too
	scope, err := ScopeOf(snap, t)
	if err == nil && p.canCheck(t.Policy) {
		p.onMerge, err = history.Approvals{Stage: p.Stage, Client: in.Client, Policy: t.Policy, Scope: scope}.Plans(ctx, snap, cover.Side{})
	}
	if err != nil {
		return err
	}
	return tracePast(ctx, p.apply, p.session, snap, t, p.onMerge)
}

// refuseRevoked refuses a release with a revoked merge that nobody has approved since.
func (p *promoter) refuseRevoked(ctx context.Context) error {
	a := p.apply
	if a.facts().Revoked(p.onMerge, "") == "" {
		return nil
	}
	snap, err := p.in.Client.Ledger.Snapshot(ctx)
	var opened gate.Verdict
	if err == nil && len(a.Opened) > 0 {
		opened, err = p.asker().recheck(ctx, snap, a.Opened[0], a.Set)
	}
	if why := a.facts().Revoked(p.onMerge, cmp.Or(opened.Basis, &gate.Record{}).Timestamp); err == nil && why != "" {
		return repository.Refusef("%s. Revert that merge, or approve a plan that includes it: at the green commit's gate, or at a gate of this release (--gate)", why)
	}
	return err
}

// printRelease prints the release's contents.
func printRelease(a *Apply, session *planning.Session) {
	session.Progress(fmt.Sprintf("release of %s to %s, since %s", a.Commit, a.Policy.Env.Name, a.Base))
	for _, m := range a.Included {
		switch {
		case m.PR == nil:
			session.Progress(fmt.Sprintf("  %s, merged by no pull request", project.Short(m.Commit)))
		case m.Invalid != "":
			session.Progress(fmt.Sprintf("  %s, #%d, not approved: %s", project.Short(m.Commit), *m.PR, m.Invalid))
		case len(m.ApprovedBy) > 0:
			session.Progress(fmt.Sprintf("  %s, #%d, approved by %s", project.Short(m.Commit), *m.PR, strings.Join(m.ApprovedBy, ", ")))
		default:
			session.Progress(fmt.Sprintf("  %s, #%d", project.Short(m.Commit), *m.PR))
		}
	}
	for i, wave := range a.Set.Selection.Waves {
		session.Progress(fmt.Sprintf("  wave %d: %s", i+1, strings.Join(wave, ", ")))
	}
	if !a.digest().IsZero() {
		session.Progress(fmt.Sprintf("plan: %s", a.digest()))
	}
}
