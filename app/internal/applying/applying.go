// Package applying implements apply and promote, which plan a whole commit first and then
// decide which approvals cover it.
package applying

import (
	"context"

	"github.com/chant-bot/chant/app/internal/failure"
	"github.com/chant-bot/chant/app/internal/gating"
	"github.com/chant-bot/chant/app/internal/planning"
	"github.com/chant-bot/chant/app/internal/recovery"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stage"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/resume"
	"github.com/chant-bot/chant/engine/run"
)

// ApplyInput is one environment whose green commit is to be applied.
type ApplyInput struct {
	Site   *repository.Site
	Branch string
	Env    string
	Member string // workspace member, "" for the root project
	// Commit is the commit to apply; "" takes the newest counting green one.
	Commit string
	// Base is where the change is measured from when nothing was applied yet; ""
	// takes the previous green commit, else the parent.
	Base string
	// Gate overrides the env's gate and RequireReview adds the review rule, as
	// the command line may; neither can loosen the declaration.
	Gate          string
	RequireReview bool
	// ReadComments records approve and revoke comments first, where no server does.
	ReadComments bool
	// WaveGate has each wave after the first wait at a gate of its own, as the env's
	// waveGate has. Wave is the only one to apply then, from 1; 0 for all.
	WaveGate string
	Wave     int
	// Earlier is the apply of this env before, where it is kept.
	Earlier *Apply
	// Resume is the record of an apply that stopped part way, where a file is what is
	// kept of it; nil for none.
	Resume   *resume.Record
	DryRun   bool   // only plan, and write nothing; of a promote
	Dir      string // of this apply, kept until it is over
	Journal  Journal
	Progress func(line string)
	// Found is told the commit to apply once it is found, before anything else is done
	// about it; nil for nobody.
	Found func(commit string) error
}

// Apply is one apply, JSON-serialisable: whoever loads it after a crash carries
// on where it stopped.
type Apply struct {
	Branch string        `json:"branch"`
	Policy gating.Policy `json:"policy"`
	Member string        `json:"member,omitempty"`
	Prefix string        `json:"prefix"`
	Op     string        `json:"op"`
	Token  string        `json:"token"` // of the attempt, drawn once
	// Follows is the token of the attempt that stood before it planned, dead by
	// then: it held the lease. Any other one is of a run that came later.
	Follows string `json:"follows,omitempty"`
	Dir     string `json:"dir"`
	// Pass is the main one: it plans every member. Later are those that followed.
	Pass
	Later  []*Pass        `json:"later,omitempty"`
	FanOut digest.Digest  `json:"fanOut"`          // component-fan-out of what it selected
	Tried  []string       `json:"tried,omitempty"` // as of its PlanInput
	Report report.Report  `json:"report"`
	Merges []record.Merge `json:"merges,omitempty"` // of the range, newest first
	// Before is what the apply before this one, of the same commit, came to.
	Before Before `json:"before"`
	// ComponentGates are the components' own gates that were checked, each with the plans behind
	// it, and AtGate the members that wait at one. A promote has its gates in Release.
	ComponentGates []*Pass  `json:"componentGates,omitempty"`
	AtGate         []string `json:"atGate,omitempty"`
	// Release is set where this is a promote.
	Release *Release `json:"release,omitempty"`
	// OnlyWave is the gated wave that this apply is of, 0 for all of them.
	OnlyWave int `json:"onlyWave,omitempty"`
	// Stopped is how far the apply before it came, as long as it has not started.
	Stopped *resume.Record `json:"stopped,omitempty"`
	// Round is the last round that opened; the main pass is round 1.
	Round int `json:"round"`
	// Waits says what it waits for, where no round's row says it all.
	Waits string `json:"waits,omitempty"`
	// closedReason says why its gate is shut, where the report says it with a line that approves:
	// a promote gives another one.
	closedReason string
	// Fresh: the run ended, and a fresh apply of the same commit is due at once
	// (nothing more of it may start, or how a step ended is not known).
	Fresh bool `json:"fresh,omitempty"`
	// Open are the marks of groups that kept it from being planned.
	Open []string `json:"open,omitempty"`
	// Again counts the applies of this commit that led here one after another,
	// each asking for the next.
	Again int `json:"again,omitempty"`
	// Tries counts the failed tries to carry it on after a crash.
	Tries int `json:"tries,omitempty"`
	// Warnings are for whoever runs it: one sentence each.
	Warnings []string `json:"warnings,omitempty"`

	components map[string]*project.Component // while it runs
}

// Journal keeps an apply across restarts. Save returns only when it is durable.
type Journal interface {
	Save(ctx context.Context, a *Apply) error
}

// Run plans the green commit, decides under whose approval it may apply, and
// applies it wave by wave. What it decided is in the returned apply's report; an
// error means that nothing could be decided and the job is to be tried again. One
// apply of an environment runs at a time.
func Run(ctx context.Context, st *stage.Stage, in ApplyInput) (*Apply, error) {
	var a *Apply
	err := st.WithLease(ctx, in.Site, in.Env, in.Member, func(held *lease.Lease) (err error) {
		var session *planning.Session
		if a, session, err = decideApply(ctx, st, in); err != nil || a.finished() {
			return err
		}
		return execute(ctx, in, a, session, held)
	})
	return a, err
}

// finished reports that the decision itself ended the apply.
func (a *Apply) finished() bool { return a.Report.Status != report.Planned }

// decideApply finds the commit, plans it and decides. Afterwards the report's
// status is Planned when there is something to carry out.
func decideApply(ctx context.Context, st *stage.Stage, in ApplyInput) (*Apply, *planning.Session, error) {
	t, err := GreenTarget(ctx, st, in)
	if err == nil && in.Found != nil {
		err = in.Found(t.Commit)
	}
	if err != nil {
		return nil, nil, err
	}
	a := &Apply{Branch: in.Branch, Policy: t.Policy, Member: in.Member, Prefix: t.Prefix, Token: st.NewID(), Follows: t.follows, Dir: in.Dir, Stopped: in.stopped(), Round: 1, OnlyWave: in.Wave}
	a.Op = project.OpGreen(t.Commit, in.Member)
	if a.Report, err = report.New(report.Apply, nil, nil); err != nil {
		return nil, nil, err
	}
	a.address(t)
	a.follow(in.Earlier)
	if t.Refusal != "" {
		a.Report.Status, a.Report.Refusal, a.Report.Message = report.Refused, report.NotGreen, report.NotGreenMessage(project.Short(t.Commit), t.Refusal)
		return a, nil, nil
	}
	if t.Done {
		a.Report.Status, a.Report.Message = report.Nothing, "this commit is the one last applied"
		return a, nil, nil
	}
	if err := in.waveRecord(); err != nil {
		return nil, nil, err
	}
	if err := storeBase(ctx, st, in, t); err != nil {
		return nil, nil, err
	}
	session, err := planTarget(ctx, st, in, t, a)
	if err == nil && a.Report.Status == report.PlanFailed {
		err = listMerges(ctx, st, in, t, a)
	}
	if err != nil || a.Report.Status == report.PlanFailed {
		return a, nil, err
	}
	if err := readApplyComments(ctx, st, in, t); err != nil {
		return nil, nil, err
	}
	if err := decideCover(ctx, st, in, t, a); err != nil {
		return nil, nil, err
	}
	return a, session, nil
}

// listMerges names the merges of a commit that did not plan: their pull requests show
// how its apply ended.
func listMerges(ctx context.Context, st *stage.Stage, in ApplyInput, t Target, a *Apply) error {
	snap, err := in.Site.Ledger.Snapshot(ctx)
	if err != nil || a.Release != nil {
		return err
	}
	_, err = readMerges(ctx, st, in.Site, snap, t, a)
	return err
}

// address says which commit, env and gate the report is of.
func (a *Apply) address(t Target) {
	r := &a.Report
	r.Env, r.Member, r.Head, r.Base, r.Op, r.Gate = t.Policy.Env.Name, a.Member, t.Commit, t.base, a.Op, t.Policy.Env.Gate
	r.Green = &report.Green{Commit: t.Commit, Base: t.base}
}

// planTarget plans the green commit with plan credentials.
func planTarget(ctx context.Context, st *stage.Stage, in ApplyInput, t Target, a *Apply) (*planning.Session, error) {
	a.Tried = t.tried
	session, err := planAll(ctx, st, in, a)
	if err != nil {
		problem := failure.ForUser(err)
		if problem == nil {
			return nil, err
		}
		a.Report.Status, a.Report.Message = report.PlanFailed, problem.Error()
		return nil, nil
	}
	if a.Report, err = a.Set.Report(report.Apply); err != nil {
		return nil, err
	}
	a.address(t)
	a.Report.Rounds = a.Before.Rounds
	a.followRecord(a.Stopped)
	a.Before.mark(a.Set)
	a.Open = a.Set.LockIDs()
	switch {
	case len(a.Open) > 0: // also of a wave
		a.Report.Status, a.Report.Message = report.PlanFailed, a.Set.LockMessage()
	case a.Report.Status != report.PlanFailed:
	case a.OnlyWave > 1: // fails the readers of what does not plan, and no more
		a.Report.Status = report.Planned
	default:
		a.Report.Message = report.PlanFailedMessage(a.Report.Members)
	}
	return session, nil
}

func planAll(ctx context.Context, st *stage.Stage, in ApplyInput, a *Apply) (*planning.Session, error) {
	session, err := sessionOf(ctx, st, in, a, "tree")
	if err != nil {
		return nil, err
	}
	plan := session.Input()
	if plan.Open, err = in.recovery(session).Run(ctx, ""); err != nil {
		return nil, err
	}
	plan.Applied = a.appliedBefore(in.Resume)
	if a.Set, err = planning.PlanMembers(ctx, st, plan); err == nil {
		a.FanOut = a.Set.FanOut
	}
	return session, err
}

// sessionOf checks the apply's commit out into a directory of the run.
func sessionOf(ctx context.Context, st *stage.Stage, in ApplyInput, a *Apply, dir string) (*planning.Session, error) {
	session, err := planning.SessionAt(ctx, st, a.Report.Head, in.Member, dir, planning.PlanInput{
		Site: in.Site, Env: a.Policy.Env, Envs: a.Policy.Envs, Base: a.Report.Base, Head: a.Report.Head, Tried: a.Tried,
		RunDir: a.Dir, KeepTrees: true, Progress: in.Progress, WaveByWave: a.gated(),
	})
	if err == nil {
		a.components = session.Components()
	}
	return session, err
}

func (in ApplyInput) recovery(session *planning.Session) recovery.Recovery {
	return recovery.Recovery{Session: session, DryRun: in.DryRun}
}

// newState is the state machine of a set.
func (a *Apply) newState(set *planning.PlanSet, d digest.Digest) (run.State, error) {
	return run.New(run.Config{
		Commit: a.Report.Head, Base: a.Report.Base, Env: a.Report.Env, Member: a.Member, Digest: d,
		Waves: set.Selection.Waves, DependsOn: set.DependsOn, Units: set.Units, Positions: set.Positions,
	})
}
