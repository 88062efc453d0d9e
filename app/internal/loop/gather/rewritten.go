package gather

import (
	"cmp"
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/reconcile"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// rewriteNotice says that an environment's branch was rewritten and what follows from that, or returns "".
func rewriteNotice(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, at place, branch string) (string, error) {
	env, err := repository.ReadEnv(snap, project.LedgerPrefix(at.Project), at.Env.Name)
	if err != nil {
		return "", nil //nolint:nilerr // an apply reports an invalid record
	}
	missing, err := missingOn(ctx, client, snap, at, branch, env)
	if err != nil {
		return "", err
	}
	if r := rootstate.Unapproved(&env.States); r != nil {
		return mergestatus.RewriteNotice(branch, at.Env.Name, cmp.Or(missing, r.Replaced)), nil
	}
	if missing == "" {
		return "", nil
	}
	return mergestatus.RewriteNotice(branch, at.Env.Name, missing) + " But if the next merge brings that commit back, the earlier approvals count again.", nil
}

// missingOn returns a deployed commit that a branch lacks, or "".
func missingOn(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, at place, branch string, env rootstate.Env) (string, error) {
	mainline := hosting.MainlineAt(client, snap, at)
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
	return hosting.MainlineAt(client, snap, at).Of(ctx, branch)
}

// readLine reads where the merge is in the branch's history, if a force push may have removed it, or the
// environment's history may start after it.
func (m *merge) readLine(ctx context.Context) error {
	if !m.mayBeDisplaced(ctx) {
		return nil
	}
	branch := m.change.BaseBranch
	commit := m.change.MergeCommit
	env, envErr := repository.ReadEnv(m.snap, m.prefix(), m.at.Env.Name)
	line, err := hosting.MainlineAt(m.client, m.snap, m.at).Of(ctx, branch)
	if err == nil && (repository.IndexOf(line, commit) < 0 || env.Missing(repository.SHAs(line)) != "") {
		line, err = currentLine(ctx, m.client, m.snap, m.at, branch)
	}
	if err := errors.Join(envErr, err); err != nil || m.client.Clone.Shallow() {
		return err
	}
	m.facts.Line = &mergestatus.Line{HistoryPlace: mergestatus.HistoryPlace{
		Branch: branch, Merge: commit, Line: repository.SHAs(line), Env: env, Recorded: m.facts.Record != nil, Contained: m.isContained(ctx),
		AppliedSince: repository.IndexOf(line, commit) < 0 && env.Applied != nil && m.isNewer(ctx, env.Applied.Commit),
	}}
	if !m.facts.IsDisplaced() || m.facts.Done() {
		return nil
	}
	m.facts.Line.TipBlocked, err = m.whyBlocked(ctx, m.client, engine.Change{BaseBranch: branch, MergeCommit: line[0].SHA}, m.checksAreLate)
	return errors.Join(err, m.readNewest(ctx, line))
}

// isContained reports whether the branch has the merge, through any parent.
func (m *merge) isContained(ctx context.Context) bool {
	contained, _ := m.client.Clone.IsAncestor(ctx, m.change.MergeCommit, m.client.BranchRef(m.change.BaseBranch)) // the clone may lack it
	return contained
}

// isNewer reports whether a commit is known not to be an ancestor of the merge. If the clone lacks the merge, it compares
// with the merge's base.
func (m *merge) isNewer(ctx context.Context, commit string) bool {
	for _, known := range []string{m.change.MergeCommit, cmp.Or(m.facts.Record, &record.Merge{}).Base, m.change.ForkPoint} {
		if !git.IsCommitID(known) {
			continue
		}
		if precedes, err := m.client.Clone.IsAncestor(ctx, commit, known); err == nil {
			return !precedes
		}
	}
	return false
}

// mayBeDisplaced reports whether a force push could affect the merge. It cannot affect one that is finished, applying, or
// about to be recorded.
func (m *merge) mayBeDisplaced(ctx context.Context) bool {
	switch m.facts.Progress.State() {
	case reconcile.NothingToApply, reconcile.RecordedOnly, reconcile.Applied:
		return false
	case reconcile.Recording:
		return !m.isContained(ctx)
	case reconcile.InRun:
		return m.facts.Progress.ByJob || m.run.CanRetry()
	default:
		return m.facts.Progress.ApplyOnMerge
	}
}

// readNewest reads the stopped apply of a force-pushed branch, which has whatever remains of the merge.
func (m *merge) readNewest(ctx context.Context, line []git.Commit) error {
	if m.facts.Progress.ByJob {
		return nil
	}
	run, found, err := m.Store.NewestRun(ctx, m.client.Repo, m.at.Env.Name, m.at.Project)
	if err != nil || !found || !hosting.HasStopped(run) || repository.IndexOf(line, run.Apply.Report.Head) < 0 {
		return err
	}
	facts, v := m.wholeRun(m.client.Repo, m.at, m.policy, run)
	v.Note.Warnings = append(v.Note.Warnings, note.Inline(m.change.BaseBranch)+" was rewritten since this merge. This is the apply of what the branch has now.")
	m.facts.Line.Newest = &facts
	m.sources[mergestatus.FromRewrite] = v
	return nil
}
