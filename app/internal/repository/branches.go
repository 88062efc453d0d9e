package repository

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/engine/project"
)

// ErrGone means that a branch does not exist.
var ErrGone = errors.New("the branch does not exist")

// Older reports whether a is older than b. line is newest first.
func Older(line []git.Commit, a, b string) bool {
	seen := false
	for _, c := range line {
		if seen && c.SHA == a {
			return true
		}
		seen = seen || c.SHA == b
	}
	return false
}

// GreenSince reports whether a commit, or a later one on the branch, is green.
func (s *Client) GreenSince(ctx context.Context, branch, commit string) (bool, error) {
	_, line, err := s.History(ctx, branch)
	if err != nil {
		return false, err
	}
	last, err := LastGreen(ctx, s, line)
	return last != "" && (last == commit || Older(line, commit, last)), err
}

// PlannedCommit returns the merge of head into base, from which a pull request's plan was made. It is "" if a force
// push removed one of the commits.
func (s *Client) PlannedCommit(ctx context.Context, number int, base, head string) (string, error) {
	commit, _, err := PlannedMerge(ctx, s, number, base, head)
	return commit, err
}

// PlannedMerge is PlannedCommit with the files that conflict.
func PlannedMerge(ctx context.Context, s *Client, number int, base, head string) (commit string, conflicts []string, err error) {
	if !git.IsCommitID(base) || !git.IsCommitID(head) {
		return "", nil, nil
	}
	err = s.FetchHead(ctx, number, head)
	if err == nil {
		_, err = s.Clone.MergeBase(ctx, base, head)
	}
	if errors.Is(err, git.ErrUnknownRevision) {
		return "", nil, nil
	}
	if err != nil {
		return "", nil, err
	}
	commit, _, conflicts, err = s.Clone.DraftMerge(ctx, base, head)
	return commit, conflicts, err
}

// History returns a fetched branch's tip and mainline, newest first. The slice is shared and must not be changed. An
// environment has its own mainline; see MainlineOf.
func (s *Client) History(ctx context.Context, branch string) (tip string, line []git.Commit, err error) {
	if tip, err = s.Clone.Resolve(ctx, s.BranchRef(branch)); err != nil {
		return "", nil, err
	}
	m, err := BranchMainline(ctx, s, branch, tip)
	if err != nil {
		return "", nil, err
	}
	line, err = m.Whole(ctx, tip)
	return tip, line, err
}

// Refetch fetches a branch that this stage fetched before.
func (s *Client) Refetch(ctx context.Context, branch string) error {
	delete(s.fetched, branch)
	return s.FetchBranch(ctx, branch)
}

// Between lists the commits of a line in (base, commit], newest first.
func Between(line []git.Commit, commit, base string) []git.Commit {
	var out []git.Commit
	for _, c := range line {
		if c.SHA == base {
			break
		}
		if c.SHA == commit || len(out) > 0 {
			out = append(out, c)
		}
	}
	return out
}

// SHAs returns the IDs of commits.
func SHAs(line []git.Commit) []string {
	out := make([]string, len(line))
	for i, c := range line {
		out[i] = c.SHA
	}
	return out
}

// CheckRuns reads the checks that decide whether a commit is green.
func (s *Client) CheckRuns(ctx context.Context, g project.Green, sha string) ([]green.CheckRun, error) {
	if g.OnMerge {
		return nil, nil
	}
	runs, err := s.Forge.CheckRuns(ctx, s.Repo, sha)
	if err != nil || !slices.ContainsFunc(runs, func(r green.CheckRun) bool { return r.PushID != 0 }) {
		return runs, err
	}
	tags, err := TagsOf(ctx, s, sha)
	return green.BeforeTag(sha, tags, runs), err
}

// GreenTags are the ci tags of the clone, as the green package reads them.
func (s *Client) GreenTags(ctx context.Context) ([]green.Tag, error) {
	return greenTags(s.Clone.CITags(ctx))
}

// BranchRef is the remote-tracking ref of a branch where there is a remote, and
// the branch itself otherwise.
func (s *Client) BranchRef(branch string) string {
	if remote := s.Clone.Remote(); remote != "" {
		return "refs/remotes/" + remote + "/" + branch
	}
	return "refs/heads/" + branch
}

// FetchBranch brings a branch and the ci tags up to date, removed tags included.
func (s *Client) FetchBranch(ctx context.Context, branch string) error {
	if s.Clone.Remote() == "" || s.fetched[branch] {
		return nil
	}
	if err := s.Clone.Fetch(ctx, s.branchSpecs(branch)...); err != nil {
		return err
	}
	s.markFetched(branch)
	return nil
}

func (s *Client) branchSpecs(branch string) []string {
	return []string{
		"+refs/heads/" + branch + ":refs/remotes/" + s.Clone.Remote() + "/" + branch,
		"+refs/tags/ci/*:refs/tags/ci/*",
	}
}

func (s *Client) markFetched(branch string) {
	if s.fetched == nil {
		s.fetched = map[string]bool{}
	}
	s.fetched[branch] = true
}

// Look prefetches a branch and the ledger in one request, and reports whether it got both. After a failure, later reads
// fetch again and return the error.
func (s *Client) Look(ctx context.Context, branch string) (both bool) {
	if s.Clone.Remote() == "" || s.Clone.Fetch(ctx, append(s.branchSpecs(branch), s.Ledger.Refspec())...) != nil {
		return false
	}
	snap, err := s.Ledger.Fetched(ctx)
	if err != nil {
		s.markFetched(branch)
		return false
	}
	s.GoOn(branch, snap)
	return true
}

// FetchForStage is FetchBranch for a stage that reads the ledger next. One fetch brings both.
func FetchForStage(ctx context.Context, s *Client, branch string) error {
	if s.snap != nil || s.fetched[branch] {
		return s.FetchBranch(ctx, branch)
	}
	err := FetchWithLedger(ctx, s, branch)
	if err == nil {
		s.snap, _ = s.Ledger.Fetched(ctx) // Snapshot reports an error, if the stage needs the ledger
	}
	return err
}

// FetchWithLedger fetches a branch, the ci tags, the ledger and more refspecs, even if the stage has done so before.
func FetchWithLedger(ctx context.Context, s *Client, branch string, more ...string) error {
	if s.Clone.Remote() == "" {
		return nil
	}
	if err := s.Clone.Fetch(ctx, slices.Concat(s.branchSpecs(branch), []string{s.Ledger.Refspec()}, more)...); err != nil {
		return err
	}
	if !s.fetched[branch] { // avoid a needless write: running steps may be reading the map
		s.markFetched(branch)
	}
	return nil
}

// GoOn marks a branch as already fetched and, unless snap is nil, caches the ledger.
func (s *Client) GoOn(branch string, snap *ledger.Snapshot) {
	s.markFetched(branch)
	if snap != nil {
		s.snap = snap
	}
}

// TipOf fetches a branch and returns its tip, or ErrGone.
func (s *Client) TipOf(ctx context.Context, branch string) (string, error) {
	err := s.FetchBranch(ctx, branch)
	tip := ""
	if err == nil {
		tip, err = s.Clone.Resolve(ctx, s.BranchRef(branch))
	}
	if errors.Is(err, git.ErrUnknownRevision) {
		return "", fmt.Errorf("branch %s: %w", branch, ErrGone)
	}
	return tip, err
}

// FetchTip fetches a branch unless the clone's copy of it already contains tip. Having the commit is not enough: after
// a fast-forward it may be there only as a pull request's head.
func (s *Client) FetchTip(ctx context.Context, branch, tip string) error {
	if known, err := s.Clone.Resolve(ctx, s.BranchRef(branch)); err == nil {
		if has, err := s.Clone.IsAncestor(ctx, tip, known); err == nil && has {
			return nil
		}
	}
	return s.FetchBranch(ctx, branch)
}

// FetchHead fetches a pull request's head if the clone lacks it.
func (s *Client) FetchHead(ctx context.Context, number int, head string) error {
	if _, err := s.Clone.Resolve(ctx, head+"^{commit}"); err == nil {
		return nil
	}
	return s.Clone.FetchCommit(ctx, head, s.Repo.Instance.HeadRef(number), fmt.Sprintf("refs/chant/pull/%d", number))
}

// Carriers lists the commits of a fetched branch from its tip down to a merge, whose applies include that merge, and
// their green tags. The list is empty if the branch lacks the merge.
func (s *Client) Carriers(ctx context.Context, branch, merge string) ([]git.Commit, green.Counting, error) {
	_, line, err := s.History(ctx, branch)
	if err != nil {
		return nil, green.Counting{}, err
	}
	line = line[:IndexOf(line, merge)+1]
	tags, err := TagsOf(ctx, s, SHAs(line)...)
	return line, green.Count(tags, SHAs(line)), err
}
