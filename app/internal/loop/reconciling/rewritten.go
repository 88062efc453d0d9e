package reconciling

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/app/internal/rules/waiting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/reconcile"
	"github.com/chant-bot/chant/engine/record"
)

// rewriteNotice says that a place's branch was rewritten and what follows from that, or returns "".
func rewriteNotice(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, at place, branch string) (string, error) {
	env, err := repository.ReadEnv(snap, project.LedgerPrefix(at.Member), at.Env.Name)
	if err != nil {
		return "", nil //nolint:nilerr // an apply reports an invalid record
	}
	missing, err := missingOn(ctx, client, snap, at, branch, env)
	if err != nil {
		return "", err
	}
	if r := rootstate.Unapproved(&env.States); r != nil {
		return waiting.RewriteNotice(branch, at.Env.Name, cmp.Or(missing, r.Replaced)), nil
	}
	if missing == "" {
		return "", nil
	}
	return waiting.RewriteNotice(branch, at.Env.Name, missing) + " But if the next merge brings that commit back, the earlier approvals count again.", nil
}

// missingOn returns a deployed commit that a branch lacks, or "".
func missingOn(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, at place, branch string, env rootstate.Env) (string, error) {
	mainline := mainlineAt(client, snap, at)
	missing, err := mainline.Missing(ctx, client.BranchRef(branch), env)
	if err != nil || missing == "" {
		return "", err
	}
	line, err := currentLine(ctx, client, snap, at, branch)
	return env.Missing(repository.SHAs(line)), err
}

// currentLine fetches a branch again, because the ledger may be newer than the clone's copy of it.
func currentLine(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, at place, branch string) ([]git.Commit, error) {
	if err := client.Refetch(ctx, branch); err != nil {
		return nil, err
	}
	return mainlineAt(client, snap, at).Of(ctx, branch)
}

// UnappliedRaiser is a Queue that can find the merged pull requests that wait.
type UnappliedRaiser interface {
	// RaiseUnapplied reconciles those that wait for one of some reasons, or for any if none is given.
	RaiseUnapplied(ctx context.Context, repo engine.Repo, reasons ...waiting.Reason) error
}

// raiseDisplaced reconciles the waiting merges that a branch's new tip concerns, although no record or run names them.
// tip is "" if the branch is gone or deploys nothing, which concerns them all.
func (r *Reconciler) raiseDisplaced(ctx context.Context, client *repository.Client, branch, tip string) error {
	queue, can := r.Queue.(UnappliedRaiser)
	last, err := posting.Load[string](ctx, r.Poster.Posts, client.Repo, "tip:"+branch)
	if err != nil || !can || last == tip {
		return err
	}
	var reasons []waiting.Reason
	if last != "" && tip != "" && hasOnlyGrown(ctx, client, branch, last, tip) {
		reasons = []waiting.Reason{waiting.Rewritten, waiting.Declaration}
	}
	if err := queue.RaiseUnapplied(ctx, client.Repo, reasons...); err != nil {
		return err
	}
	return posting.Save(ctx, r.Poster.Posts, client.Repo, "tip:"+branch, tip)
}

// hasOnlyGrown reports whether a branch still has an earlier tip, and the same environments. The clone may lack that tip.
func hasOnlyGrown(ctx context.Context, client *repository.Client, branch, last, tip string) bool {
	if grown, _ := client.Clone.IsAncestor(ctx, last, tip); !grown {
		return false
	}
	before, beforeErr := client.Declaration(ctx, last)
	now, err := client.Declaration(ctx, tip)
	same := func(a, b project.Env) bool { return a.Name == b.Name && a.ApplyOnMerge == b.ApplyOnMerge }
	return errors.Join(beforeErr, err) == nil && slices.EqualFunc(before.EnvsOf(branch, ""), now.EnvsOf(branch, ""), same)
}

// displacedView is the view of a merge that no apply will include: a force push has removed it, or the
// environment's history starts after it.
func (m *merge) displacedView(ctx context.Context) (v view, displaced bool, _ error) {
	if !m.mayBeDisplaced(ctx) {
		return v, false, nil
	}
	branch, commit := m.change.BaseBranch, m.change.MergeCommit
	env, envErr := repository.ReadEnv(m.snap, project.LedgerPrefix(m.at.Member), m.at.Env.Name)
	line, err := mainlineAt(m.client, m.snap, m.at).Of(ctx, branch)
	if err == nil && (repository.IndexOf(line, commit) < 0 || env.Missing(repository.SHAs(line)) != "") {
		line, err = currentLine(ctx, m.client, m.snap, m.at, branch)
	}
	if err := errors.Join(envErr, err, m.readRecord()); err != nil || m.client.Clone.Shallow() {
		return v, false, err
	}
	facts := waiting.Place{Branch: branch, Merge: commit, Line: repository.SHAs(line), Env: env}
	facts.Recorded = m.record != nil
	facts.Contained = m.isContained(ctx)
	facts.AppliedSince = repository.IndexOf(line, commit) < 0 && env.Applied != nil && m.isNewer(ctx, env.Applied.Commit)
	switch w, ended := facts.Displaced(); {
	case w.Description == "":
		return v, false, nil
	case ended && !w.Failure:
		return finalView(m.at, note.Description(w.Description)), true, nil
	case ended || w.Failure:
		v = waitView(m.at, w)
		v.done = ended
		return v, true, nil
	default:
		obstacle, obstacleErr := m.obstacleOf(ctx, line[0].SHA)
		w.Details += obstacle
		v, err = m.withNewestRun(ctx, waitView(m.at, w), line)
		return v, true, errors.Join(obstacleErr, err)
	}
}

// obstacleOf describes the checks or the rejected push that stop the commit which took the merge's place, or returns "".
func (m *merge) obstacleOf(ctx context.Context, commit string) (string, error) {
	w, err := m.whyBlocked(ctx, m.client, engine.Change{BaseBranch: m.change.BaseBranch, MergeCommit: commit}, m.checksAreLate)
	if !w.Failure {
		return "", err
	}
	return w.Details, err
}

// isContained reports whether the branch has the merge, through any parent.
func (m *merge) isContained(ctx context.Context) bool {
	contained, _ := m.client.Clone.IsAncestor(ctx, m.change.MergeCommit, m.client.BranchRef(m.change.BaseBranch)) // the clone may lack it
	return contained
}

// isNewer reports whether a commit is known not to precede the merge. If the clone lacks that, its base decides.
func (m *merge) isNewer(ctx context.Context, commit string) bool {
	for _, known := range []string{m.change.MergeCommit, cmp.Or(m.record, &record.Merge{}).Base, m.change.ForkPoint} {
		if !git.IsCommitID(known) {
			continue
		}
		if precedes, err := m.client.Clone.IsAncestor(ctx, commit, known); err == nil {
			return !precedes
		}
	}
	return false
}

// mayBeDisplaced rules out the merges that are finished, applying, or about to be recorded.
func (m *merge) mayBeDisplaced(ctx context.Context) bool {
	switch m.facts.State() {
	case reconcile.NothingToApply, reconcile.RecordedOnly, reconcile.Applied:
		return false
	case reconcile.Recording:
		return !m.isContained(ctx)
	case reconcile.InRun:
		return m.facts.ByJob || m.run.CanRetry()
	default:
		return m.facts.ApplyOnMerge
	}
}

// withNewestRun shows the apply that has whatever a rewrite has left of the merge, if that has stopped.
func (m *merge) withNewestRun(ctx context.Context, v view, line []git.Commit) (view, error) {
	if m.facts.ByJob {
		return v, nil
	}
	run, found, err := m.Store.NewestRun(ctx, m.client.Repo, m.at.Env.Name, m.at.Member)
	if err != nil || !found || !run.stopped() || repository.IndexOf(line, run.Apply.Report.Head) < 0 {
		return v, err
	}
	v = m.runView(m.client.Repo, m.at, m.policy, run)
	v.wait.Reason = waiting.Rewritten
	v.note.Warnings = append(v.note.Warnings, note.Inline(m.change.BaseBranch)+" was rewritten since this merge. This is the apply of what the branch has now.")
	return v, nil
}
