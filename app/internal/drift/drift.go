// Package drift plans the last applied commit of an environment, to find changes made outside chant.
package drift

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/applying"
	"github.com/chant-bot/chant/app/internal/failure"
	"github.com/chant-bot/chant/app/internal/gating"
	"github.com/chant-bot/chant/app/internal/lists"
	"github.com/chant-bot/chant/app/internal/planning"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stage"
	"github.com/chant-bot/chant/app/internal/statelock"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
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
	Site                *repository.Site
	Branch, Env, Member string
	Dir                 string // for checkouts and plans
	Progress            func(line string)
}

// Status is the outcome for one root or other step.
type Status string

// The outcomes.
const (
	InSync  Status = "in-sync"
	Drifted Status = "drifted"
	// Unknown is a step that reads an output which a correction would change, or that has no value.
	Unknown Status = "unknown"
	Failed  Status = "failed"
)

// Member is the outcome for one root or other step.
type Member struct {
	Member    string        `json:"member"`
	Component string        `json:"component"`
	Status    Status        `json:"status"`
	Counts    report.Counts `json:"counts"`
	Reason    string        `json:"reason,omitempty"` // for Unknown and Failed
}

// Result is the outcome of a check.
type Result struct {
	Commit  string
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

// Check plans every component at the last applied commit, with plan credentials. It plans without
// the lease, so it never delays an apply; instead it refuses a result that an apply overlapped. If it finds
// no drift, it ends the open correction.
func Check(ctx context.Context, st *stage.Stage, in Input) (Result, error) {
	if err := in.Site.FetchBranch(ctx, in.Branch); err != nil {
		return Result{}, err
	}
	before, err := in.progress(ctx)
	if err != nil {
		return Result{}, err
	}
	result := Result{Commit: before.commit}
	if err := in.checkSettled(ctx, st, before); err != nil {
		return result, err
	}
	set, err := in.plan(ctx, st, before.commit)
	if err != nil {
		return result, err
	}
	after, err := in.progress(ctx)
	if err != nil {
		return result, err
	}
	if after != before {
		return result, ErrOverlapped
	}
	if result.Report, err = set.Report(report.Plan); err != nil {
		return result, err
	}
	nothing := set.Nothing()
	for _, m := range result.Report.Members {
		result.Members = append(result.Members, memberOf(m, nothing[m.Member]))
	}
	if len(result.With(InSync)) < len(result.Members) {
		return result, nil
	}
	err = in.endCorrection(ctx, st, after)
	if _, busy := errors.AsType[*lease.Held](err); busy || errors.Is(err, ErrOverlapped) {
		return result, ErrOverlapped
	}
	if err != nil { // a check needs only read access
		result.Warning = fmt.Sprintf("correction %d is still open, so its approval counts if the drift returns: %s. Run chant drift with write access to the repository", after.corrections+1, st.Words(ctx, err))
	}
	return result, nil
}

// endCorrection records the open correction, if there is one, as having nothing to apply. The lease
// keeps that record from displacing the one that a running correction is about to write.
func (in Input) endCorrection(ctx context.Context, st *stage.Stage, p progress) error {
	end := func(snap *ledger.Snapshot) ([]ledger.File, error) {
		return applying.CorrectionFiles(snap, in.Member, record.Apply{
			Env: in.Env, Commit: p.commit, Base: p.commit, Via: record.ViaNothing, Correction: p.corrections + 1, Timestamp: gate.Timestamp(st.Now()),
		})
	}
	snap, err := in.Site.Ledger.Fetched(ctx)
	if err != nil {
		return err
	}
	if files, err := end(snap); err != nil || len(files) == 0 {
		return err
	}
	return st.WithLease(ctx, in.Site, in.Env, in.Member, func(*lease.Lease) error {
		if now, err := in.progress(ctx); err != nil || now != p {
			return cmp.Or(err, ErrOverlapped)
		}
		return repository.Pushed(in.Site.Ledger.Update(ctx, "Apply record", end))
	})
}

// progress is an environment's position on the ledger. Every apply changes it.
type progress struct {
	commit           string // last applied
	started, attempt string // commit and token of the last attempt
	corrections      int
}

func (in Input) progress(ctx context.Context) (progress, error) {
	snap, err := in.Site.Ledger.Snapshot(ctx)
	if err != nil {
		return progress{}, err
	}
	prefix := project.LedgerPrefix(in.Member)
	attempt, applied, err := repository.ReadProgress(snap, prefix, in.Env)
	if err != nil {
		return progress{}, err
	}
	if applied == nil {
		return progress{}, ErrNotApplied
	}
	corrections, err := repository.ReadCorrections(snap, prefix, in.Env, applied.Commit)
	p := progress{commit: applied.Commit, corrections: len(corrections)}
	if attempt != nil {
		p.started, p.attempt = attempt.Commit, attempt.Token
	}
	return p, err
}

// checkSettled refuses an environment that an unfinished apply has changed, which would read as drift.
func (in Input) checkSettled(ctx context.Context, st *stage.Stage, p progress) error {
	_, line, err := in.Site.History(ctx, in.Branch)
	if err != nil {
		return err
	}
	var attempt *record.Attempt
	if p.started != "" {
		attempt = &record.Attempt{Commit: p.started}
	}
	switch err := record.Fence(p.commit, repository.SHAs(line), attempt, nil, ""); {
	case errors.Is(err, record.ErrOlder):
		return failure.Refusef("the apply of %s to %s has not finished; check again when it has", project.Short(p.started), in.Env)
	case err != nil:
		return failure.Refusef("%s cannot be compared with %s: %v", in.Env, in.Branch, err)
	}
	locks, err := statelock.For(st, in.Site, in.Member, in.Env).Read(ctx)
	if err == nil && len(locks.Open) > 0 {
		return failure.Refusef("%s is locked by an unfinished apply; resume or unlock it first", strings.Join(locks.Open[0].Members, ", "))
	}
	return err
}

func (in Input) plan(ctx context.Context, st *stage.Stage, commit string) (*planning.PlanSet, error) {
	declaration, err := in.Site.Declaration(ctx, commit)
	if err != nil {
		return nil, err
	}
	policy, err := gating.ManualPolicy(declaration, in.Env)
	if err != nil {
		return nil, err
	}
	// Without groups, each root is compared with the outputs that are deployed now.
	session, err := planning.SessionAt(ctx, st, commit, in.Member, "tree", planning.PlanInput{
		Site: in.Site, Env: policy.Env, Envs: policy.Envs, Base: commit, Head: commit, RunDir: in.Dir, Progress: in.Progress, WaveByWave: true,
	})
	if err != nil {
		return nil, err
	}
	return session.PlanAll(ctx)
}

func memberOf(m report.Member, nothing bool) Member {
	out := Member{Member: m.Member, Component: m.Component, Status: InSync}
	switch {
	case m.Error != "":
		out.Status, out.Reason = Failed, m.Error
	case len(m.UnknownInputs) > 0:
		reads := make([]string, len(m.UnknownInputs))
		for i, u := range m.UnknownInputs {
			reads[i] = u.From + "." + u.Output
		}
		out.Status, out.Reason = Unknown, "it reads "+strings.Join(reads, ", ")+", which has drifted or has no value"
	case !nothing:
		out.Status, out.Counts = Drifted, m.Counts
	}
	return out
}
