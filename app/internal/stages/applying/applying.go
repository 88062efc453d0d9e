// Package applying implements apply and promote, which plan a whole commit first and then
// decide which approvals cover it.
package applying

import (
	"cmp"
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/app/internal/stages/recovery"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/resume"
	"github.com/chant-bot/chant/engine/run"
)

// ApplyInput names the environment and green commit to apply.
type ApplyInput struct {
	Site   *repository.Site
	Branch string
	Env    string
	Member string // workspace member, "" for the root project
	// Commit is the commit to apply; "" means the newest green one.
	Commit string
	// Base is the base of the first apply; "" means the previous green commit, or else the parent.
	Base string
	// Gate overrides the env's gate and RequireReview adds the review rule, as
	// the command line may; neither can loosen the declaration.
	Gate          string
	RequireReview bool
	// Comments is nil where a server reads them. Package usecase sets it for ReadComments.
	Comments     CommentReader
	ReadComments bool
	// Job records missing merges first, and leaves the mark that Due reads. OnlyMember limits that
	// recording to Member. IfDue implies Job, and returns ErrNotDue if Due is false.
	Job, OnlyMember, IfDue bool
	// WaveGate gates each wave after the first. Wave is the only wave to apply, from 1; 0 means all.
	WaveGate string
	Wave     int
	// Correct names drifted components. If set, the commit must be the last applied one, and they are applied again.
	Correct []string
	// Earlier is the previous apply of this environment, if it is stored.
	Earlier *Apply
	// Resume is the resume record of an unfinished apply, or nil.
	Resume   *resume.Record
	DryRun   bool   // promote only: plan and write nothing
	Dir      string // run directory, needed until the apply finishes
	Journal  Journal
	Progress func(line string)
	// Found is called as soon as the commit is known. It may be nil.
	Found func(commit string) error

	repair  *record.Repair
	overlap Overlap
}

// Apply is the state of one apply. It is stored as JSON, to resume after a crash.
type Apply struct {
	Branch string        `json:"branch"`
	Policy gating.Policy `json:"policy"`
	Member string        `json:"member,omitempty"`
	Prefix string        `json:"prefix"`
	Op     string        `json:"op"`
	Token  string        `json:"token"` // identifies the attempt
	// Follows is the token of the previous attempt. Any other token belongs to a newer run.
	Follows string `json:"follows,omitempty"`
	Dir     string `json:"dir"`
	// Pass is the main pass, which plans every member. Later has the following ones.
	Pass
	Later  []*Pass        `json:"later,omitempty"`
	FanOut digest.Digest  `json:"fanOut"`          // component-fan-out digest of the selection
	Tried  []string       `json:"tried,omitempty"` // see PlanInput
	Report report.Report  `json:"report"`
	Merges []record.Merge `json:"merges,omitempty"` // of the range, newest first
	// Unfinished is the previous attempt, if it did not finish.
	Unfinished *record.Attempt `json:"unfinished,omitempty"`
	// EarlierApprovals counts the approvals at the gates of the range's earlier commits.
	EarlierApprovals int `json:"earlierApprovals,omitempty"`
	// Approvers has the approvers of each key in a pass's Covering, and of its ownersKey. Earlier has those keys that are gates.
	Approvers map[string][]string `json:"approvers,omitempty"`
	Earlier   []record.Gate       `json:"earlier,omitempty"`
	// Before has the results of earlier applies of the same commit.
	Before Before `json:"before"`
	// ComponentGates are the components' own gates that were checked, each with the plans behind
	// it, and AtGate the members that wait at one. A promote has its gates in Release.
	ComponentGates []*Pass  `json:"componentGates,omitempty"`
	AtGate         []string `json:"atGate,omitempty"`
	// RootGates are the gates of the members that no approval covers, in an apply by root.
	RootGates []*Pass `json:"rootGates,omitempty"`
	// Range has every commit since the base, newest first, and Ahead the members that have applied one of them.
	Range []string          `json:"range,omitempty"`
	Ahead map[string]string `json:"ahead,omitempty"`
	// Members are the environment's. Upstream has those that each planned one depends on or reads.
	Members  []string            `json:"members,omitempty"`
	Upstream map[string][]string `json:"upstream,omitempty"`
	// Holds are as the apply found them, less those that it ignores because it is a Retry.
	Holds record.Holds `json:"holds,omitzero"`
	Retry bool         `json:"retry,omitempty"`
	// States is as the apply found it. It is nil for a correction, which removes no root.
	States *record.States `json:"states,omitempty"`
	// Stops has the members that may not start. Seen identifies the approvals that were read.
	Stops     map[string]record.Stop `json:"stops,omitempty"`
	Seen      []string               `json:"seen,omitempty"`
	StartedAt string                 `json:"startedAt,omitempty"`
	// Errors has those of the members that failed in an earlier run.
	Errors map[string]string `json:"errors,omitempty"`
	// Pending has the commits that stopped members still carry, once an apply by root has ended.
	Pending []string `json:"pending,omitempty"`
	// Release is set for a promote.
	Release *Release `json:"release,omitempty"`
	// Correction is set for a drift correction or a replacement.
	Correction *Correction `json:"correction,omitempty"`
	// OnlyWave is the only gated wave to apply; 0 means all.
	OnlyWave int `json:"onlyWave,omitempty"`
	// Stopped is the previous apply's progress, until this one starts.
	Stopped *resume.Record `json:"stopped,omitempty"`
	// Round is the last round that opened; the main pass is round 1.
	Round int `json:"round"`
	// Waits is the reason for waiting, if no round explains it.
	Waits string `json:"waits,omitempty"`
	// Fresh requests a new apply of the same commit, after a halt or an unknown outcome.
	Fresh bool `json:"fresh,omitempty"`
	// Cancelled says who cancelled a server's run that did not finish.
	Cancelled string `json:"cancelled,omitempty"`
	// Open has the IDs of the locks that prevented planning.
	Open []string `json:"open,omitempty"`
	// Again counts the consecutive fresh applies that led to this one.
	Again int `json:"again,omitempty"`
	// Tries counts failed attempts to resume after a crash.
	Tries int `json:"tries,omitempty"`
	// Warnings are shown to the user.
	Warnings []string `json:"warnings,omitempty"`

	// These last only while it runs. decided has every member that may not start, also if the apply is a whole.
	components map[string]*project.Component
	identities []rootstate.Identity
	past       history.Roots
	revoked    map[string]rootstate.Revocation
	hotfixes   map[string]*cover.Merge
	decided    rootstate.Stops
	machine    stage.Machine
	// caughtUp is the result of CaughtUp. restored says that the stored state may be from a backup.
	caughtUp, restored bool
	handedOver         bool
	// byHand, beside and unlocked are those of rootstate.Apply.
	byHand   bool
	beside   []string
	unlocked []record.ReleasedGroup
}

// Journal stores an apply across restarts. Save returns only when it is durable.
type Journal interface {
	Save(ctx context.Context, a *Apply) error
}

// Run plans the green commit, checks its approvals and applies it under the environment's lease.
// The result is in the apply's report. After an error, the caller should retry.
func Run(ctx context.Context, st *stage.Stage, in ApplyInput) (*Apply, error) {
	var a *Apply
	in.overlap.Lease = cmp.Or(in.overlap.Lease, new(stage.SharedLease))
	err := in.overlap.Lease.With(ctx, in.Site, in.Env, in.Member, func(held *lease.Lease) error {
		if err := repository.FetchForStage(ctx, in.Site, in.Branch); err != nil {
			return err
		}
		if err := recording.RestartIfRewritten(ctx, st, in.Site, in.Branch, in.Env); err != nil {
			return err
		}
		mark, err := prepareJob(ctx, st, in)
		if err != nil {
			return err
		}
		var session *planning.Session
		if a, session, err = decideApply(ctx, st, in); err != nil {
			return err
		}
		if err := storeMark(ctx, in, mark); err != nil {
			return err
		}
		if a.finished() {
			return storeStops(ctx, in, a)
		}
		return execute(ctx, in, a, session, held)
	})
	return a, err
}

// finished reports that the decision itself ended the apply.
func (a *Apply) finished() bool { return a.Report.Status != report.Planned }

// decideApply finds, plans and authorises the commit. It leaves the status Planned if there is work
// to execute.
func decideApply(ctx context.Context, st *stage.Stage, in ApplyInput) (*Apply, *planning.Session, error) {
	t, err := in.target(ctx, st)
	if err == nil && in.Found != nil {
		err = in.Found(t.Commit)
	}
	if err != nil {
		return nil, nil, err
	}
	a := &Apply{Branch: in.Branch, Policy: t.Policy, Member: in.Member, Prefix: t.Prefix, Token: st.NewID(), Follows: t.follows(), Dir: in.Dir, Stopped: in.stopped(), Round: 1, OnlyWave: in.Wave}
	a.Op, a.Correction = project.OpGreen(t.Commit, in.Member), t.correction
	if in.repair != nil {
		a.Op = project.OpRepair(in.repair.Number, in.Member)
	}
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
	if err := in.waveRecord(); err != nil && !a.byRoot() { // by root, the ledger has the earlier waves
		return nil, nil, err
	}
	if err := in.overlap.admits(t.Policy.Env); err != nil {
		return nil, nil, err
	}
	if err := storeBase(ctx, in, t); err != nil {
		return nil, nil, err
	}
	if err := errors.Join(a.readAttempted(ctx, in.Site), a.releaseLost(ctx, in, &t, st.Now())); err != nil {
		return nil, nil, err
	}
	a.Unfinished = t.records.Unfinished(repository.SHAs(t.line))
	withdraw := in.announceRetry(ctx, st, t)
	a, session, err := planAndDecide(ctx, st, in, t, a)
	if a == nil { // no report will replace the announcement
		withdraw()
	}
	return a, session, err
}

func planAndDecide(ctx context.Context, st *stage.Stage, in ApplyInput, t Target, a *Apply) (*Apply, *planning.Session, error) {
	session, err := planTarget(ctx, st, in, t, a)
	if err == nil && a.Report.Status == report.PlanFailed {
		err = listMerges(ctx, st, in, t, a)
		a.stopMembers(st.Now())
	}
	if err != nil || a.Report.Status == report.PlanFailed {
		return a, nil, err
	}
	if a.isQueued() {
		return a, nil, waitForOthers(ctx, st, in, t, a)
	}
	if err := readApplyComments(ctx, st, in, t); err != nil {
		return nil, nil, err
	}
	if err := decideCover(ctx, session, in, t, a); err != nil {
		return nil, nil, err
	}
	return a, session, nil
}

// listMerges lists the merges of a commit that failed to plan, so that their pull requests show the
// failure.
func listMerges(ctx context.Context, st *stage.Stage, in ApplyInput, t Target, a *Apply) error {
	snap, err := in.Site.Ledger.Snapshot(ctx)
	if err != nil || a.Release != nil {
		return err
	}
	_, err = readMerges(ctx, st, in, snap, t, a)
	return err
}

// address sets the report's commit, environment and gate.
func (a *Apply) address(t Target) {
	r := &a.Report
	r.Env, r.Member, r.Head, r.Base, r.Op, r.Gate = t.Policy.Env.Name, a.Member, t.Commit, t.base, a.Op, t.Policy.Env.Gate
	r.Green = &report.Green{Commit: t.Commit, Base: t.base}
}

// planTarget plans the green commit with plan credentials.
func planTarget(ctx context.Context, st *stage.Stage, in ApplyInput, t Target, a *Apply) (*planning.Session, error) {
	a.Tried, a.Range, a.Ahead, a.Holds, a.StartedAt = t.tried, Range(t), t.ahead, t.records.Holds, gate.Timestamp(st.Now())
	if a.Correction == nil {
		a.States = &t.records.States
	}
	var err error
	if _, a.Merges, err = t.unapplied(t.snap); err != nil {
		return nil, err
	}
	session, err := planAll(ctx, st, in, t, a)
	if err != nil {
		problem := failure.ForUser(err)
		if problem == nil || ctx.Err() != nil {
			return nil, err
		}
		a.Report.Status, a.Report.Message = report.PlanFailed, problem.Error()
		return nil, nil
	}
	a.Open, a.Members, a.Upstream = a.Set.LockIDs(), session.Members(), session.Upstream(a.Set)
	if err := errors.Join(a.followRoots(ctx, in, session), a.leaveOutFrozen()); err != nil {
		return nil, err
	}
	if a.Report, err = a.Set.Report(report.Apply); err != nil {
		return nil, err
	}
	a.address(t)
	a.Report.Rounds = a.Before.Rounds
	a.followRecord(a.Stopped)
	a.Before.mark(a.Set)
	switch {
	case a.byRoot(): // a failed plan stops only its dependents
		a.Report.Status = report.Planned
	case len(a.Open) > 0: // also for a wave
		a.Report.Status, a.Report.Message = report.PlanFailed, a.Set.LockMessage()
	case a.Report.Status != report.PlanFailed:
	case a.OnlyWave > 1: // fails only the readers of a failed plan
		a.Report.Status = report.Planned
	default:
		a.Report.Message = report.PlanFailedMessage(a.Report.Members)
	}
	return session, nil
}

func planAll(ctx context.Context, st *stage.Stage, in ApplyInput, t Target, a *Apply) (*planning.Session, error) {
	session, err := sessionOf(ctx, st, in, a, "tree")
	if err != nil {
		return nil, err
	}
	plan := session.Input()
	if err := a.Correction.narrow(session, &plan); err != nil {
		return nil, err
	}
	busy, err := in.overlap.busy(ctx, session, t.records)
	if err != nil {
		return nil, err
	}
	groups := in.recovery(session)
	groups.Others = func(member string) bool { return busy[member].Cause == record.Applying }
	if plan.Open, err = groups.Run(ctx, ""); err != nil {
		return nil, err
	}
	plan.Applied, plan.Passed = a.appliedBefore(in.Resume), a.passedBefore()
	planning.LeaveOut(&plan, busy)
	if a.Set, err = planning.PlanMembers(ctx, st, plan); err == nil {
		a.FanOut, a.Stops = a.Set.FanOut, busy
	}
	return session, err
}

// sessionOf checks the apply's commit out into a directory of the run.
func sessionOf(ctx context.Context, st *stage.Stage, in ApplyInput, a *Apply, dir string) (*planning.Session, error) {
	session, err := planning.SessionAt(ctx, st, a.Report.Head, in.Member, dir, planning.PlanInput{
		Site: in.Site, Env: a.Policy.Env, Envs: a.Policy.Envs, Base: a.Report.Base, Head: a.Report.Head, Tried: a.Tried, States: a.States,
		Ahead: a.Ahead, Unfinished: a.unfinishedMembers(), Components: a.Correction.components(), Roots: a.Correction.addresses(),
		RunDir: a.Dir, KeepTrees: true, Progress: in.Progress, WaveByWave: a.gated() || in.repair != nil,
	})
	if err == nil {
		a.components, a.identities = session.Components(), session.Identities()
		a.machine, err = st.Machine()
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
		Waves: set.Selection.Waves, DependsOn: set.DependsOn, Units: set.Units, Positions: set.Positions, Links: a.links(set),
	})
}
