package reconciling

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// branchMark is the state of a branch when its pull requests were last checked for changes.
type branchMark struct {
	Facts  string `json:"facts"`
	Tip    string `json:"tip"`
	Ledger string `json:"ledger"`
	// Bases has the last completely applied commit of each environment and project.
	Bases map[string]string `json:"bases"`
}

func branchMarkFact(branch string) hosting.Fact[branchMark] {
	return hosting.NewFact[branchMark]("seen", branch)
}

// waker reconciles the pull requests whose facts have changed since they were last derived.
type waker struct {
	*Reconciler

	client    *repository.Client
	branch    string
	last, now branchMark
}

// wakePulls reconciles the pull requests whose facts have changed since a branch was last checked. It does nothing for a
// branch that has never had an environment.
func (r *Reconciler) wakePulls(ctx context.Context, client *repository.Client, branch, tip string, places []place) error {
	last, err := branchMarkFact(branch).Load(ctx, r.Facts, client.Repo)
	if err != nil || len(places) == 0 && last.Facts == "" {
		return err
	}
	w := &waker{Reconciler: r, client: client, branch: branch, last: last, now: branchMark{Tip: tip, Ledger: last.Ledger, Bases: map[string]string{}}}
	maps.Copy(w.now.Bases, last.Bases)
	w.now.Facts, err = r.Reader().Fingerprint(ctx, client, branch)
	if err == nil {
		err = w.wakeWaiting(ctx)
	}
	if err != nil || w.now.Facts == last.Facts {
		return err
	}
	if snap, unusable := client.Snapshot(ctx); unusable == nil {
		for _, at := range places {
			err = errors.Join(err, w.wakeUnapplied(ctx, snap, at))
		}
		err = errors.Join(err, w.wakeDecided(ctx, snap))
	}
	if err != nil {
		return err
	}
	return branchMarkFact(branch).Save(ctx, r.Facts, client.Repo, w.now)
}

// wakeWaiting reconciles the waiting merges whose state is outdated. After a new tip, it also does so for other
// branches, which the tip may rename or declare.
func (w *waker) wakeWaiting(ctx context.Context) error {
	return w.raiseWaiting(ctx, w.client.Repo, func(s pullview.Standings) bool {
		if s.Branch == w.branch {
			return s.Facts != w.now.Facts
		}
		return w.now.Tip != w.last.Tip
	})
}

// WakeMerges reconciles the waiting merges of a branch whose own reconciliation does not run.
func (r *Reconciler) WakeMerges(ctx context.Context, repo engine.Repo, branch string) error {
	return r.raiseWaiting(ctx, repo, func(s pullview.Standings) bool { return s.Branch == branch })
}

func (r *Reconciler) raiseWaiting(ctx context.Context, repo engine.Repo, outdated func(pullview.Standings) bool) error {
	return r.Queue.RaisePulls(ctx, repo, func(number int) (bool, error) {
		s, err := pullview.StandingsFact(number).Load(ctx, r.Facts, repo)
		return s.Waits() && outdated(s), err
	})
}

// wakeUnapplied reconciles the merges that were applied since the last check, and those still to be applied. The server may
// not know their pull requests, or may have finished with them while applyOnMerge was off.
func (w *waker) wakeUnapplied(ctx context.Context, snap *ledger.Snapshot, at place) error {
	env, err := repository.ReadEnv(snap, project.LedgerPrefix(at.Project), at.Env.Name)
	if err != nil {
		return nil //nolint:nilerr // an apply reports an invalid record
	}
	key := project.LeaseKey(at.Env.Name, at.Project)
	older, looked := w.last.Bases[key]
	w.now.Bases[key] = env.Base()
	switch {
	case !looked:
		older = env.Base()
	case older == "" && env.Applied != nil:
		older = env.Applied.Base
	}
	newer := w.now.Tip
	if !at.Env.ApplyOnMerge {
		newer = env.Base()
	}
	merges, err := gather.MergesBetween(ctx, w.client, snap, at, newer, older)
	for _, m := range merges {
		if m.PR != nil && err == nil && (m.Status != string(report.Nothing) || len(env.States.Missed[m.Commit]) > 0) {
			err = w.wakeUnlessEnded(ctx, *m.PR, at)
		}
	}
	return err
}

func (w *waker) wakeUnlessEnded(ctx context.Context, number int, at place) error {
	s, err := pullview.StandingsFact(number).Load(ctx, w.Facts, w.client.Repo)
	ended := slices.ContainsFunc(s.Entries, func(e mergestatus.Entry) bool {
		abandoned := e.Outcome == note.Failure // not final: its deleted environment may return
		endedForGood := e.State == mergestatus.Ended && !abandoned
		return e.Place == hosting.PlaceOf(at) && (e.State.Final() || endedForGood)
	})
	if err != nil || ended || s.Facts == w.now.Facts || s.Waits() { // wakeWaiting handles those that wait
		return err
	}
	return w.Queue.Raise(ctx, w.client.Repo, hosting.PullOf(number))
}

// wakeDecided reconciles the pull requests that were approved or revoked on the command line, because no webhook names them.
// If a merged one was revoked, it also reconciles the open ones, whose plans may include its changes.
func (w *waker) wakeDecided(ctx context.Context, snap *ledger.Snapshot) error {
	files, err := w.changedOnLedger(ctx, snap.Tip())
	w.now.Ledger = snap.Tip()
	revoked := false
	for _, file := range files {
		prefix, isGate := strings.CutSuffix(path.Dir(file), "_gates")
		op := strings.TrimSuffix(path.Base(file), ".jsonl")
		number, _, ofPull := project.PullOf(op)
		if !isGate || !ofPull {
			continue
		}
		lines, linesErr := guards.GateLines(snap, prefix, op)
		states, statesErr := pullview.StatesFact(number).Load(ctx, w.Facts, w.client.Repo)
		err = errors.Join(err, linesErr, statesErr)
		endsInRevocation := len(lines) > 0 && lines[len(lines)-1].RevokedBy != ""
		closed := len(states) > 0 && states[0].Closed
		if endsInRevocation && closed {
			revoked = true
		}
		if slices.ContainsFunc(lines, func(l gate.Record) bool { return l.Origin != "forge" }) {
			err = errors.Join(err, w.Queue.Raise(ctx, w.client.Repo, hosting.PullOf(number)))
		}
	}
	if err != nil || !revoked {
		return err
	}
	return w.raisePullsInto(ctx, w.client, w.branch)
}

func (w *waker) changedOnLedger(ctx context.Context, tip string) (files []string, err error) {
	if tip == w.last.Ledger || tip == "" {
		return nil, nil
	}
	if w.last.Ledger != "" {
		files, err = w.client.Clone.ChangedFiles(ctx, w.last.Ledger, tip)
	}
	if w.last.Ledger == "" || errors.Is(err, git.ErrUnknownRevision) { // the sweep finds anything older
		return w.client.Clone.LastChanged(ctx, tip)
	}
	return files, err
}

// raiseOpenPulls reconciles the open pull requests into a branch after a new tip, an apply, or a change of the frozen and
// stopped roots.
func (r *Reconciler) raiseOpenPulls(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, branch, tip string, places []place) error {
	fact := hosting.NewFact[hosting.Text]("open-pulls", branch)
	var state strings.Builder
	rules, err := gather.CentralKey(ctx, client, snap)
	if err != nil {
		return err
	}
	state.WriteString(tip + rules)
	for _, at := range places {
		deployed, deployedErr := repository.ReadDeployed(snap, project.LedgerPrefix(at.Project), at.Env.Name)
		held, err := gather.HoldsKey(snap, at.Project, at.Env.Name)
		changes, changesErr := repository.ReadLastChanges(snap, project.LedgerPrefix(at.Project), at.Env.Name)
		if err := errors.Join(deployedErr, changesErr, err); err != nil {
			return err
		}
		if len(changes.Members) > 0 { // a correction or a replacement leaves the commits as they are
			state.WriteString(" " + hosting.PostHash(string(changes.JSON())))
		}
		commits := deployed.Commits()
		if commits.Commit != "" {
			state.WriteString(" " + commits.Commit)
		}
		if len(commits.Ahead) > 0 {
			state.WriteString(" " + hosting.PostHash(fmt.Sprint(commits.Ahead)))
		}
		state.WriteString(held)
	}
	if last, err := fact.Load(ctx, r.Facts, client.Repo); err != nil || string(last) == state.String() {
		return err
	}
	if err := r.raisePullsInto(ctx, client, branch); err != nil {
		return err
	}
	return fact.Save(ctx, r.Facts, client.Repo, hosting.Text(state.String()))
}

// raisePullsInto reconciles the known pull requests that are open against a branch.
func (r *Reconciler) raisePullsInto(ctx context.Context, client *repository.Client, branch string) error {
	open, err := client.Forge.OpenChanges(ctx, client.Repo)
	for i := 0; i < len(open) && err == nil; i++ {
		var known int64
		known, err = r.Store.Generation(ctx, client.Repo, hosting.PullOf(open[i].Number))
		if known > 0 && open[i].BaseBranch == branch {
			err = r.Queue.Raise(ctx, client.Repo, hosting.PullOf(open[i].Number))
		}
	}
	return err
}
