package recording

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// landing is one update of a branch: a merge with all its commits, or one directly pushed commit.
type landing struct {
	commit git.Commit
	// rebased are the commits below commit that the same merge added, newest first.
	rebased []git.Commit
	change  engine.Change
	merged  bool
}

// base is the tip of the branch before the landing.
func (l landing) base() string {
	if n := len(l.rebased); n > 0 {
		return l.rebased[n-1].Parent
	}
	return l.commit.Parent
}

const (
	// relinkDepth is how many commits below the tip are checked for a record that lacks its pull request.
	relinkDepth = 20
	// linkWait is how long a forge gets to mark a pull request merged after it moved the branch.
	linkWait = 3 * time.Second
)

// landings lists what is to be recorded, oldest first: new commits, and unapplied ones whose record is
// provisional or lacks the pull request that the forge now names.
func (in RecordInput) landings(ctx context.Context, b repository.Bound, env project.Env) ([]landing, error) {
	snap, err := in.Client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	begun, err := Begun(snap, b, env)
	if err != nil {
		return nil, err
	}
	mainline := in.mainline(b, env)
	passed := map[string]bool{}
	for {
		all, err := in.landingsOn(ctx, b, env, mainline)
		i := slices.IndexFunc(all, func(l landing) bool { return l.mayHideMerges() && !passed[l.change.ForkPoint] })
		if err != nil || i < 0 {
			return all, err
		}
		forked := all[i].change.ForkPoint
		passed[forked] = true
		through := mainline.Through(forked)
		if !begun {
			since, err := in.belowHidden(ctx, snap, b, env, through, forked, all[0].base())
			if err != nil {
				return nil, err
			}
			if since == forked { // unrecorded, it would not be on the mainline later
				continue
			}
			in.Since = since
		}
		mainline = through
	}
}

// belowHidden returns the commit after which the first recording must start. A fast-forward has taken the merges
// between base and forked off the first-parent history, and they need records too. Merges from before the environment
// existed are skipped, unless an environment that it replaces left them unapplied. It returns forked if none is left.
func (in RecordInput) belowHidden(ctx context.Context, snap *ledger.Snapshot, b repository.Bound, env project.Env, mainline repository.Mainline, forked, base string) (string, error) {
	line, err := mainline.Walk(ctx, in.Tip, git.Walk{Max: repository.FirstContact})
	at := repository.IndexOf(line, forked)
	if err != nil || at < 0 {
		return forked, err
	}
	inherited, err := in.sinceAdded(ctx, snap, b, env, line)
	if err != nil {
		return "", err
	}
	for _, c := range line[at:] {
		older, olderErr := in.Client.Clone.IsAncestor(ctx, c.SHA, base)
		predates, err := repository.Predates(ctx, in.Client, c.SHA, env.Name)
		if err := errors.Join(olderErr, err); err != nil {
			return "", err
		}
		beforeEnv := predates && repository.IndexOf(inherited, c.SHA) < 0
		if older || beforeEnv {
			return c.SHA, nil
		}
	}
	return line[len(line)-1].SHA, nil
}

// mayHideMerges reports whether the landing is a fast-forward whose first parents skip the commit that the forge names
// as its base. That happens if the pull request was updated with merges that have no records yet.
func (l landing) mayHideMerges() bool {
	isMerge := func(c git.Commit) bool { return len(c.Parents) > 1 }
	forked := l.change.ForkPoint
	fastForward := l.merged && l.commit.SHA == l.change.Head
	if !fastForward || forked == "" || forked == l.base() {
		return false
	}
	return isMerge(l.commit) || slices.ContainsFunc(l.rebased, isMerge)
}

func (in RecordInput) landingsOn(ctx context.Context, b repository.Bound, env project.Env, mainline repository.Mainline) ([]landing, error) {
	due, err := in.unrecorded(ctx, b, env, mainline)
	if err != nil {
		return nil, err
	}
	unlinked, provisional, err := in.incomplete(ctx, b, env, mainline)
	if err != nil {
		return nil, err
	}
	unlinked = slices.DeleteFunc(unlinked, func(c git.Commit) bool { return repository.IndexOf(due, c.SHA) >= 0 })
	var all []landing
	for i, commit := range slices.Concat(unlinked, due) {
		l := landing{commit: commit}
		isNew := i >= len(unlinked)
		l.change, l.merged, err = mergedBy(ctx, in.Client, commit.SHA, in.Branch)
		newTip := isNew && commit.SHA == in.Tip
		if err == nil && !l.merged && newTip {
			l.change, l.merged, err = awaitLink(ctx, in.Client, commit.SHA, in.Branch)
		}
		if err == nil && l.merged {
			l.rebased, err = rebasedWith(ctx, in.Client, mainline, l)
		}
		if err != nil {
			return nil, fmt.Errorf("recording %s in %s: %w", commit.SHA, env.Name, err)
		}
		all = slices.DeleteFunc(all, func(other landing) bool { return slices.Contains(repository.SHAs(l.rebased), other.commit.SHA) })
		if l.merged || isNew || provisional[commit.SHA] {
			all = append(all, l)
		}
	}
	return all, nil
}

// incomplete lists the unapplied commits whose records may need to be written again, oldest first: provisional ones,
// those with a late review, and direct pushes that may turn out to have a pull request.
func (in RecordInput) incomplete(ctx context.Context, b repository.Bound, env project.Env, mainline repository.Mainline) (_ []git.Commit, provisional map[string]bool, _ error) {
	snap, err := in.Client.Snapshot(ctx)
	if err != nil {
		return nil, nil, err
	}
	line, err := mainline.Walk(ctx, in.Tip, git.Walk{Max: relinkDepth})
	if err != nil {
		return nil, nil, err
	}
	direct := map[string]bool{}
	provisional = map[string]bool{}
	for _, projectName := range repository.ProjectsOf(b) {
		records, err := repository.ReadDeployed(snap, project.LedgerPrefix(projectName), env.Name)
		if err != nil {
			return nil, nil, err
		}
		last := records.Base()
		if last != "" && !slices.Contains(repository.SHAs(line), last) {
			if overtaken, _ := in.Client.Clone.IsAncestor(ctx, in.Tip, last); overtaken {
				continue
			}
		}
		for _, c := range repository.Between(line, in.Tip, last) {
			m, err := repository.ReadMerge(snap, project.LedgerPrefix(projectName), env.Name, c.SHA)
			if err != nil {
				return nil, nil, err
			}
			if m == nil {
				continue
			}
			if m.Direct() && in.Client.Forge != nil {
				direct[c.SHA] = true
			}
			provisional[c.SHA] = provisional[c.SHA] || m.Provisional || ReviewedLate(snap, m)
		}
	}
	slices.Reverse(line)
	return slices.DeleteFunc(line, func(c git.Commit) bool { return !direct[c.SHA] && !provisional[c.SHA] }), provisional, nil
}

// RecordedAsDirect reports whether a commit has a readable record that names no pull request.
func RecordedAsDirect(snap *ledger.Snapshot, at repository.StatusPlace, sha string) bool {
	m, err := repository.ReadMerge(snap, project.LedgerPrefix(at.Project), at.Env.Name, sha)
	return err == nil && m != nil && m.Direct()
}

// IsProvisional reports whether a commit has a readable record that is provisional.
func IsProvisional(snap *ledger.Snapshot, at repository.StatusPlace, sha string) bool {
	m, err := repository.ReadMerge(snap, project.LedgerPrefix(at.Project), at.Env.Name, sha)
	return err == nil && m != nil && m.Provisional
}

// mergedBy finds the pull request whose merge made a commit. Repository, base branch and
// commit must all match.
func mergedBy(ctx context.Context, s *repository.Client, sha, branch string) (engine.Change, bool, error) {
	if s.Forge == nil {
		return engine.Change{}, false, nil
	}
	changes, err := s.Forge.ChangesOfCommit(ctx, s.Repo, sha)
	if err != nil && !errors.Is(err, forges.ErrNotFound) {
		return engine.Change{}, false, fmt.Errorf("finding the pull request that merged %s: %w", sha, err)
	}
	// A stack can land as one commit. Only the plan of its top layer has all of it.
	slices.SortStableFunc(changes, func(a, b engine.Change) int { return cmp.Compare(b.Layer, a.Layer) })
	for _, c := range changes {
		if c.Repo.ID != s.Repo.ID || c.BaseBranch != branch || c.State != engine.Merged {
			continue
		}
		c.MergeCommit, err = repository.MergeCommit(ctx, s, c)
		if err != nil {
			return engine.Change{}, false, err
		}
		if c.MergeCommit == sha {
			c, err = s.Forge.Change(ctx, s.Repo, c.Number) // a list leaves out who merged it
			c.MergeCommit = sha
			return c, err == nil, err
		}
	}
	return engine.Change{}, false, nil
}

// awaitLink asks again which pull request merged a commit. A forge may move the branch before it marks the pull request
// merged, so it first waits if one is still open.
func awaitLink(ctx context.Context, s *repository.Client, sha, branch string) (engine.Change, bool, error) {
	if s.Forge == nil {
		return engine.Change{}, false, nil
	}
	open, err := s.Forge.OpenChanges(ctx, s.Repo)
	if err != nil {
		return engine.Change{}, false, err
	}
	if slices.ContainsFunc(open, func(c engine.Change) bool { return c.BaseBranch == branch }) {
		select {
		case <-ctx.Done():
		case <-time.After(linkWait):
		}
	}
	return mergedBy(ctx, s, sha, branch)
}

// rebasedWith finds the earlier commits of a rebase or fast-forward merge. Forges name only
// the last one, and do not say which method was used.
func rebasedWith(ctx context.Context, s *repository.Client, mainline repository.Mainline, l landing) ([]git.Commit, error) {
	if len(l.commit.Parents) > 1 && l.commit.SHA != l.change.Head {
		return aboveRestored(ctx, s, mainline, l)
	}
	base, err := s.Clone.Resolve(ctx, cmp.Or(l.change.ForkPoint, l.commit.Parent))
	if err != nil { // the branch was rewritten since
		base = l.commit.Parent
	}
	own, err := repository.OwnCommits(ctx, s, l.change, base)
	if err != nil || len(own) < 2 {
		return nil, err
	}
	line, err := mainline.Walk(ctx, l.commit.SHA, git.Walk{Max: len(own)})
	if err != nil {
		return nil, err
	}
	var rebased []git.Commit
	for i, c := range line {
		if id, err := s.Clone.Authorship(ctx, c.SHA); err != nil || !slices.Contains(own, id) || c.Parent == "" {
			return rebased, err
		}
		if i == 0 {
			continue
		}
		// Stacked pull requests share commits.
		if _, other, err := mergedBy(ctx, s, c.SHA, l.change.BaseBranch); err != nil || other {
			return rebased, err
		}
		rebased = append(rebased, c)
	}
	return rebased, nil
}
