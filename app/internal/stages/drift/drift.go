// Package drift plans each root of an environment at its last applied commit, to find changes made outside chant.
package drift

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// ErrNotApplied means that there is no commit to compare an environment with.
var ErrNotApplied = errors.New("no commit has been applied yet")

// ErrOverlapped means that an apply started or ended during a check, whose result is therefore not valid.
var ErrOverlapped = errors.New("an apply ran during the drift check; check again")

// Input names the environment to check.
type Input struct {
	Client               *repository.Client
	Branch, Env, Project string
	Dir                  string // for checkouts and plans
	Progress             func(line string)
}

// Status is the outcome for one root or other step.
type Status string

// The outcomes.
const (
	InSync  Status = "in-sync"
	Drifted Status = "drifted"
	// Unknown is a step that reads an output which a correction would change, or that has no value, or
	// one that an unfinished apply may have changed.
	Unknown Status = "unknown"
	Failed  Status = "failed"
)

// Member is the outcome for one root or other step.
type Member struct {
	Member    string        `json:"member"`
	Component string        `json:"component"`
	Commit    string        `json:"commit,omitempty"` // last applied
	Status    Status        `json:"status"`
	Counts    report.Counts `json:"counts"`
	Reason    string        `json:"reason,omitempty"` // for Unknown and Failed
}

// Result is the outcome of a check.
type Result struct {
	// Commit is the oldest of the members' commits. Partial reports that a newer one is partly applied, which
	// rules out a correction.
	Commit  string
	Partial bool
	Members []Member
	// Report has the plans.
	Report report.Report
	// Warning says why a check without drift could not end the open correction.
	Warning string
}

// With returns the members that have a status.
func (r Result) With(status Status) []Member {
	return slices.DeleteFunc(slices.Clone(r.Members), func(m Member) bool { return m.Status != status })
}

// Components returns the components to correct.
func (r Result) Components() (names []string) {
	for _, m := range r.With(Drifted) {
		names = lists.Union(names, []string{m.Component})
	}
	return names
}

// Unchecked returns the members whose state the check could not determine, although no drift explains it.
func (r Result) Unchecked() []Member {
	if len(r.With(Drifted)) > 0 {
		return r.With(Failed)
	}
	return slices.Concat(r.With(Failed), r.With(Unknown))
}

// Check plans every member at its last applied commit, with plan credentials. It plans without
// the lease, so it never delays an apply; instead it refuses a result that an apply overlapped. It ends
// the open corrections whose drift is gone.
func Check(ctx context.Context, st *stage.Stage, in Input) (Result, error) {
	if err := in.Client.FetchBranch(ctx, in.Branch); err != nil {
		return Result{}, err
	}
	before, err := in.progress(ctx)
	if err != nil {
		return Result{}, err
	}
	line, err := in.checkSettled(ctx, st, before)
	if err != nil {
		return Result{Commit: before.roots.Commit}, err
	}
	requests, err := in.waitingRequests(ctx)
	if err != nil {
		return Result{Commit: before.roots.Commit}, err
	}
	result, err := in.survey(ctx, st, before, line)
	if err != nil {
		return result, err
	}
	after, err := in.progress(ctx)
	if err != nil {
		return result, err
	}
	if !reflect.DeepEqual(after, before) {
		return result, ErrOverlapped
	}
	result.Warning, err = in.endNeedless(ctx, st, result, after, requests)
	return result, err
}

// endNeedless ends the corrections whose drift is gone. A failed write is a warning, because a check needs only read access.
func (in Input) endNeedless(ctx context.Context, st *stage.Stage, result Result, p progress, requests []request) (warning string, _ error) {
	open := "a requested correction"
	err := in.endRequests(ctx, st, result.needless(requests))
	if err == nil && len(result.With(InSync)) == len(result.Members) && p.roots.Commit != "" {
		open = fmt.Sprint("correction ", p.corrections+1)
		err = in.endCorrection(ctx, st, p)
	}
	if _, busy := errors.AsType[*lease.Held](err); busy || errors.Is(err, ErrOverlapped) {
		return "", ErrOverlapped
	}
	if err != nil {
		warning = fmt.Sprintf("%s is still open, so its approval counts if the drift returns: %s. Run chant drift with write access to the repository", open, st.Words(ctx, err))
	}
	return warning, nil
}

// endCorrection records the open correction, if there is one, as having nothing to apply. It takes the lease, so that
// it cannot overwrite the record of a correction that is running.
func (in Input) endCorrection(ctx context.Context, st *stage.Stage, p progress) error {
	end := func(snap *ledger.Snapshot) ([]ledger.File, error) {
		return applying.CorrectionFiles(snap, in.Project, record.Apply{
			Env: in.Env, Commit: p.roots.Commit, Base: p.roots.Commit, Via: record.ViaNothing, Correction: p.corrections + 1, Timestamp: gate.Timestamp(st.Now()),
		})
	}
	snap, err := in.Client.Ledger.Fetched(ctx)
	if err != nil {
		return err
	}
	if files, err := end(snap); err != nil || len(files) == 0 {
		return err
	}
	return st.WithLease(ctx, in.Client, in.Env, in.Project, func(*lease.Lease) error {
		if now, err := in.progress(ctx); err != nil || !reflect.DeepEqual(now, p) {
			return cmp.Or(err, ErrOverlapped)
		}
		return repository.Pushed(in.Client.Ledger.Update(ctx, "Apply record", end))
	})
}

// progress is an environment's position on the ledger. Every apply changes it.
type progress struct {
	roots            record.Roots
	started, attempt string // commit and token of the last attempt
	corrections      int
	// settled is set if the last attempt ended by recording how far each member got. stopped has those that it did not
	// finish.
	settled bool
	stopped map[string]record.Stop
}

func (in Input) progress(ctx context.Context) (p progress, err error) {
	snap, err := in.Client.Ledger.Snapshot(ctx)
	if err != nil {
		return p, err
	}
	prefix := project.LedgerPrefix(in.Project)
	env, err := repository.ReadEnv(snap, prefix, in.Env)
	if err != nil {
		return p, err
	}
	if !env.HasDeployed() {
		return p, ErrNotApplied
	}
	if attempt := env.Attempt; attempt != nil {
		p.started, p.attempt, p.settled = attempt.Commit, attempt.Token, attempt.Settled
	}
	p.roots, p.stopped = env.Commits(), env.Holds.Stopped
	if p.roots.Commit == "" {
		return p, nil
	}
	corrections, err := repository.ReadCorrections(snap, prefix, in.Env, p.roots.Commit)
	p.corrections = len(corrections)
	return p, err
}

// checkSettled refuses an environment with changes of an unfinished apply that the ledger does not
// account for, which would read as drift. It returns the branch's commits, newest first.
func (in Input) checkSettled(ctx context.Context, st *stage.Stage, p progress) ([]string, error) {
	commits, err := repository.MainlineOf(in.Client, nil, in.Env, in.Project).Of(ctx, in.Branch)
	if err != nil {
		return nil, err
	}
	line := repository.SHAs(commits)
	var attempt *record.Attempt
	if p.started != "" {
		attempt = &record.Attempt{Commit: p.started}
	}
	behind := p.roots.Commit == "" && attempt != nil
	for _, commit := range append(slices.Collect(maps.Values(p.roots.Ahead)), p.roots.Commit) {
		switch err := record.Fence(commit, line, attempt, nil, ""); {
		case errors.Is(err, record.ErrOlder):
			behind = true
		case err != nil && commit != "":
			return nil, repository.Refusef("%s cannot be compared with %s: %v", in.Env, in.Branch, err)
		}
	}
	if behind && !p.settled {
		return nil, repository.Refusef("the apply of %s to %s has not finished; check again when it has", project.Short(p.started), in.Env)
	}
	locks, err := guards.StateLocksOf(st, in.Client, in.Project, in.Env).Read(ctx)
	if err == nil && len(locks.Open) > 0 {
		return nil, repository.Refusef("%s is locked by an unfinished apply; resume or unlock it first", strings.Join(locks.Open[0].Members, ", "))
	}
	return line, err
}

func memberOf(m report.Member, nothing bool) Member {
	out := Member{Member: m.Member, Component: m.Component, Status: InSync}
	switch {
	case m.Error != "":
		out.Status, out.Reason = Failed, m.Error
	case len(m.UnknownInputs)+len(m.PlannedInputs) > 0:
		reads := slices.Clone(m.PlannedInputs)
		for _, u := range m.UnknownInputs {
			reads = append(reads, u.From+"."+u.Output)
		}
		out.Status, out.Reason = Unknown, "it reads "+strings.Join(reads, ", ")+", which has drifted or has no value"
	case !nothing:
		out.Status, out.Counts = Drifted, m.Counts
	}
	return out
}
