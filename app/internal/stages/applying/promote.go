package applying

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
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
	err := st.WithLease(ctx, in.Site, in.Env, in.Member, func(held *lease.Lease) (err error) {
		var session *planning.Session
		if a, session, err = decideRelease(ctx, st, in); err != nil || a.finished() || in.DryRun {
			return err
		}
		return execute(ctx, in.ApplyInput, a, session, held)
	})
	return a, err
}

// decideRelease finds and plans the commit, and checks the release's own gate.
func decideRelease(ctx context.Context, st *stage.Stage, in PromoteInput) (*Apply, *planning.Session, error) {
	if !in.DryRun {
		if err := errors.Join(in.Site.FetchBranch(ctx, in.Branch), recording.RestartIfRewritten(ctx, st, in.Site, in.Branch, in.Env)); err != nil {
			return nil, nil, err
		}
	}
	t, err := GreenTarget(ctx, st, in.ApplyInput)
	if err != nil {
		return nil, nil, err
	}
	switch {
	case t.Refusal != "":
		return nil, nil, failure.Refusef("%s; a release needs a green commit", t.Refusal)
	case t.Commit != in.Head:
		return nil, nil, failure.Refusef("%s is to be released, but %s is checked out; check out %s", project.Short(t.Commit), project.Short(in.Head), t.Commit)
	}
	a, err := newRelease(st, in, &t)
	if err != nil || t.Done {
		return a, nil, err
	}
	if err := in.waveRecord(); err != nil {
		return nil, nil, err
	}
	if !in.DryRun {
		if err := storeBase(ctx, in.ApplyInput, t); err != nil {
			return nil, nil, err
		}
	}
	if err := a.releaseLost(ctx, in.ApplyInput, &t, st.Now()); err != nil {
		return nil, nil, err
	}
	session, err := planTarget(ctx, st, in.ApplyInput, t, a)
	if err != nil {
		return nil, nil, err
	}
	if a.Report.Status == report.PlanFailed {
		return nil, nil, failure.Refusef("%s", a.planFailure())
	}
	if err := openRelease(ctx, st, in, t, a, session); err != nil || in.DryRun {
		return a, session, err
	}
	approved, err := tracePromote(ctx, session, in, a)
	if err == nil {
		err = decideCover(ctx, session, in.ApplyInput, t, a)
	}
	if err != nil || a.finished() {
		return a, session, err
	}
	return a, session, refuseRevoked(ctx, st, in.Site, a, approved)
}

// tracePromote is tracePast for a release. It returns the approved plans that a green apply would have.
func tracePromote(ctx context.Context, session *planning.Session, in PromoteInput, a *Apply) (approved []cover.Merge, _ error) {
	t, targetErr := GreenTarget(ctx, session.Stage, ApplyInput{Site: in.Site, Branch: in.Branch, Env: in.Env, Member: in.Member, Commit: a.Report.Head, Base: a.Report.Base})
	snap, snapErr := in.Site.Ledger.Snapshot(ctx)
	if err := errors.Join(targetErr, snapErr); err != nil {
		return nil, err
	}
	t.earlier, t.Policy.Env.ByRoot = nil, true // so that the commit's own gates count
	green, err := ScopeOf(snap, t)
	if err == nil && (in.Site.Forge != nil || !t.Policy.ReviewRules && !t.Policy.Rule(project.OpGreen(t.Commit, in.Member), t.Policy.Env.Gate).Signed()) {
		approved, err = history.Approvals{Stage: session.Stage, Site: in.Site, Policy: t.Policy, Scope: green}.Plans(ctx, snap, cover.Side{})
	}
	if err != nil {
		return nil, err
	}
	return approved, a.tracePast(ctx, session, snap, t, approved)
}

// refuseRevoked refuses a release with a revoked merge that nobody has approved since.
func refuseRevoked(ctx context.Context, st *stage.Stage, site *repository.Site, a *Apply, approved []cover.Merge) error {
	if a.facts().Revoked(approved, "") == "" {
		return nil
	}
	snap, err := site.Ledger.Snapshot(ctx)
	var opened gate.Verdict
	if err == nil && len(a.Gates) > 0 {
		opened, err = (asker{st, site, a}).recheck(ctx, snap, a.Gates[0], a.Set)
	}
	if why := a.facts().Revoked(approved, cmp.Or(opened.Basis, &gate.Record{}).Timestamp); err == nil && why != "" {
		return failure.Refusef("%s. Revert that merge, or approve a plan that includes it: at the green commit's gate, or at a gate of this release (--gate)", why)
	}
	return err
}

// planFailure returns the plan failure that blocks the release.
func (a *Apply) planFailure() string {
	for _, m := range a.Report.Members {
		if m.Status == report.MemberPlanFailed {
			return "planning " + m.Member + " failed, so nothing is released: " + m.Error
		}
	}
	return "planning failed, so nothing is released: " + a.Report.Message
}

// newRelease returns an unplanned release.
func newRelease(st *stage.Stage, in PromoteInput, t *Target) (*Apply, error) {
	a := &Apply{
		Branch: in.Branch, Member: in.Member, Prefix: t.Prefix, Op: PromoteOp, Token: st.NewID(), Follows: t.follows(),
		Dir: in.Dir, Round: 1, OnlyWave: in.Wave, Release: &Release{AppliesOnMerge: t.Policy.Env.ApplyOnMerge, Waiting: map[string]gating.GateAnswer{}, AtGate: map[string]bool{}, Plans: map[string]*planning.PlanSet{}},
	}
	if t.records.Attempted() == t.Commit {
		a.Release.Rounds = t.records.Attempt.Rounds
	}
	env := &t.Policy.Env
	t.Policy.OnlyEnv = false // every env has these ops and gates
	switch {
	case in.Gate != "" && env.WaveGate != "":
		return nil, failure.Refusef("env %s has a wave gate (%s), so --gate cannot be used; omit it", env.Name, env.WaveGate)
	case env.WaveGate != "":
		env.Gate = project.WaveGate(env.WaveGate, 1)
	case in.Gate == "":
		env.Gate = "" // the components have gates
	}
	a.Policy = t.Policy
	var err error
	if a.Report, err = report.New(report.Apply, nil, nil); err != nil {
		return nil, err
	}
	a.address(*t)
	if t.Done {
		a.Report.Status, a.Report.Message = report.Nothing, t.Commit+" is already deployed to "+in.Env
	}
	return a, nil
}

// openRelease loads what the gates need, and prints the release.
func openRelease(ctx context.Context, st *stage.Stage, in PromoteInput, t Target, a *Apply, session *planning.Session) (err error) {
	names := a.Set.Selection.Order()
	if err := session.CheckRunnable(names); err != nil {
		return err
	}
	a.Release.gates = gating.ManualGates{Stage: st, Site: in.Site, Member: in.Member, Policy: t.Policy, Binds: &project.Declaration{Identity: t.Policy.Identity}}
	a.Release.components = session.Input().Project.Components
	if a.Release.Sources, err = session.ComponentSources(ctx, names); err != nil {
		return err
	}
	snap, err := in.Site.Snapshot(ctx)
	if err != nil {
		return err
	}
	commits, records, err := t.unapplied(snap)
	if err != nil {
		return err
	}
	a.Report.Green.Merges = mergeRows(commits, records)
	a.heldBefore()
	a.printRelease(session)
	return nil
}

// printRelease prints the release's contents.
func (a *Apply) printRelease(session *planning.Session) {
	session.Progress(fmt.Sprintf("release of %s to %s, since %s", a.Report.Head, a.Report.Env, a.Report.Base))
	for _, m := range a.Report.Green.Merges {
		switch {
		case m.PR == nil:
			session.Progress(fmt.Sprintf("  %s, merged by no pull request", project.Short(m.Commit)))
		case len(m.ApprovedBy) > 0:
			session.Progress(fmt.Sprintf("  %s, #%d, approved by %s", project.Short(m.Commit), *m.PR, strings.Join(m.ApprovedBy, ", ")))
		default:
			session.Progress(fmt.Sprintf("  %s, #%d", project.Short(m.Commit), *m.PR))
		}
	}
	for i, wave := range a.Set.Selection.Waves {
		session.Progress(fmt.Sprintf("  wave %d: %s", i+1, strings.Join(wave, ", ")))
	}
	if !a.Report.Digest.IsZero() {
		session.Progress(fmt.Sprintf("plan: %s", a.Report.Digest))
	}
}
