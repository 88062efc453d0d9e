package usecase

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/engine/project"
)

// TickInput is a branch whose commits are judged.
type TickInput struct {
	Site   *Site
	Green  project.Green
	DryRun bool
	// SkipCI asks GitLab to start no pipeline for the tags.
	SkipCI bool

	// applied holds the commit last applied to each environment. Nil judges the whole window.
	applied map[string]bool
}

// Judged is what a tick found for one commit.
type Judged struct {
	Commit   string
	Failed   []string      // required checks that failed
	Tag      *green.TagDue // the tag that was pushed, if any
	Rejected *git.Rejected // why the remote refused the tag that is due
	Revoked  bool

	passed bool
}

// Tick judges the first-parent commits of the branch's window by their checks
// and makes the tags due, pushed one at a time. Tags are never moved, and a tick
// that finds nothing new writes nothing. It returns the tags it made, or on a dry
// run would have made. The caller has fetched the branch and its ci tags. A
// rejected tag is an error, but the other tags are still pushed.
func (st *Stage) Tick(ctx context.Context, in TickInput) ([]green.TagDue, error) {
	return tagsOf(st.tick(ctx, in))
}

func tagsOf(judged []Judged, err error) ([]green.TagDue, error) {
	var made []green.TagDue
	for _, j := range judged {
		if j.Tag != nil {
			made = append(made, *j.Tag)
		}
		if j.Rejected != nil {
			err = errors.Join(err, j.Rejected)
		}
	}
	return made, err
}

func (st *Stage) tick(ctx context.Context, in TickInput) ([]Judged, error) {
	now := st.Now()
	tip, err := in.Site.Clone.Resolve(ctx, in.Site.branchRef(in.Green.Branch))
	if err != nil {
		return nil, fmt.Errorf("branch %s of ci.green: %w", in.Green.Branch, err)
	}
	commits, err := in.Site.Clone.FirstParents(ctx, tip, git.Walk{Since: now.Add(-in.Green.Window).Truncate(time.Second)})
	if err != nil {
		return nil, err
	}
	if len(commits) == 0 && in.Green.OnMerge { // a fast-forward merge keeps its old date
		commits = []git.Commit{{SHA: tip}}
	}
	tags, err := in.Site.greenTags(ctx)
	if err != nil {
		return nil, err
	}
	var judged []Judged
	isGreen, superseded := green.Count(tags, shas(commits)).Green, false
	for _, c := range commits {
		if superseded && isGreen[c.SHA] {
			continue
		}
		j, err := in.judge(ctx, c.SHA, tags, now)
		if err != nil {
			return judged, err
		}
		judged = append(judged, j)
		delete(in.applied, c.SHA)
		if in.applied != nil && len(in.applied) == 0 && j.passed {
			superseded = true // older commits can neither be applied nor be the last green one
		}
	}
	return judged, nil
}

// judge reads the checks of one commit, unless it is revoked, and pushes the tag that is due.
func (in TickInput) judge(ctx context.Context, sha string, tags []green.Tag, now time.Time) (j Judged, err error) {
	j = Judged{Commit: sha, Revoked: slices.ContainsFunc(tags, func(t green.Tag) bool { return t.Name == green.RevokedPrefix+sha })}
	if j.Revoked {
		return j, nil
	}
	runs, err := in.Site.CheckRuns(ctx, in.Green, sha)
	if err != nil {
		return j, fmt.Errorf("reading the checks of %s: %w", sha, err)
	}
	verdict := green.Judge(in.Green, runs)
	j.Failed, j.passed = green.WaitsFor(in.Green, runs).Failed, verdict.State == green.Pass
	due := green.Due(in.Green, sha, in.Green.Branch, tags, verdict, now)
	if due == nil {
		return j, nil
	}
	err = in.push(ctx, due, now)
	switch rejected, forbidden := git.Forbidden(err); {
	case forbidden:
		j.Rejected = rejected
	case err == nil:
		j.Tag, j.Revoked = due, !j.passed
	case !errors.Is(err, git.ErrTagExists): // else made elsewhere since the branch was fetched
		return j, err
	}
	return j, nil
}

func (in TickInput) push(ctx context.Context, tag *green.TagDue, now time.Time) error {
	if in.DryRun {
		return nil
	}
	option := ""
	if in.SkipCI {
		option = "ci.skip"
	}
	return in.Site.Clone.PushTagOption(ctx, tag.Name, tag.Commit, tag.Message, now, option)
}

// CheckRuns reads the checks that a commit is judged by.
func (s *Site) CheckRuns(ctx context.Context, g project.Green, sha string) ([]green.CheckRun, error) {
	if g.OnMerge {
		return nil, nil
	}
	runs, err := s.Forge.CheckRuns(ctx, s.Repo, sha)
	if err != nil || !slices.ContainsFunc(runs, func(r green.CheckRun) bool { return r.PushID != 0 }) {
		return runs, err
	}
	tags, err := s.greenTags(ctx)
	return green.BeforeTag(sha, tags, runs), err
}

// greenTags are the ci tags of the clone, as the green package reads them.
func (s *Site) greenTags(ctx context.Context) ([]green.Tag, error) {
	refs, err := s.Clone.CITags(ctx)
	if err != nil {
		return nil, err
	}
	tags := make([]green.Tag, 0, len(refs))
	for _, r := range refs {
		tags = append(tags, green.Tag{Name: r.Name, Commit: r.Commit, Message: r.Message})
	}
	return tags, nil
}

// branchRef is the remote-tracking ref of a branch where there is a remote, and
// the branch itself otherwise.
func (s *Site) branchRef(branch string) string {
	if remote := s.Clone.Remote(); remote != "" {
		return "refs/remotes/" + remote + "/" + branch
	}
	return "refs/heads/" + branch
}

// FetchBranch brings a branch and the ci tags up to date, removed tags included.
func (s *Site) FetchBranch(ctx context.Context, branch string) error {
	if s.Clone.Remote() == "" || s.fetched[branch] {
		return nil
	}
	if err := s.Clone.Fetch(ctx, s.branchSpecs(branch)...); err != nil {
		return err
	}
	s.isFetched(branch)
	return nil
}

func (s *Site) branchSpecs(branch string) []string {
	return []string{
		"+refs/heads/" + branch + ":refs/remotes/" + s.Clone.Remote() + "/" + branch,
		"+refs/tags/ci/*:refs/tags/ci/*",
	}
}

func (s *Site) isFetched(branch string) {
	if s.fetched == nil {
		s.fetched = map[string]bool{}
	}
	s.fetched[branch] = true
}

// Look fetches a branch and the ledger, asking the remote for both at once. Where
// that fails it is no error yet: whoever needs one of them fetches it, and is told
// why that fails.
func (s *Site) Look(ctx context.Context, branch string) (both bool) {
	if s.Clone.Remote() == "" || s.Clone.Fetch(ctx, append(s.branchSpecs(branch), s.Ledger.Refspec())...) != nil {
		return false
	}
	snap, err := s.Ledger.Fetched(ctx)
	if err != nil {
		s.isFetched(branch)
		return false
	}
	s.GoOn(branch, snap)
	return true
}

// GoOn has what follows begin with a branch that was fetched just now, and with the
// ledger as it was read then, nil where it was not.
func (s *Site) GoOn(branch string, snap *ledger.Snapshot) {
	s.isFetched(branch)
	if snap != nil {
		s.snap = snap
	}
}

// TipOf fetches a branch and returns its tip. A branch that was deleted is
// errGone.
func (s *Site) TipOf(ctx context.Context, branch string) (string, error) {
	err := s.FetchBranch(ctx, branch)
	tip := ""
	if err == nil {
		tip, err = s.Clone.Resolve(ctx, s.branchRef(branch))
	}
	if errors.Is(err, git.ErrUnknownRevision) {
		return "", fmt.Errorf("branch %s: %w", branch, ErrGone)
	}
	return tip, err
}

// fetchTip brings a tip of a branch here unless it is: what looked at the branch
// may have done so in another clone.
func (s *Site) fetchTip(ctx context.Context, branch, tip string) error {
	if _, err := s.Clone.Resolve(ctx, tip+"^{commit}"); err == nil {
		return nil
	}
	return s.FetchBranch(ctx, branch)
}

// ErrGone says that a branch is not there any more: nothing happens on it.
var ErrGone = errors.New("the branch is gone")

// FetchHead brings the head of a pull request here unless it is: a clone made
// anew has branches only.
func (s *Site) FetchHead(ctx context.Context, number int, head string) error {
	if _, err := s.Clone.Resolve(ctx, head+"^{commit}"); err == nil {
		return nil
	}
	return s.Clone.FetchCommit(ctx, head, s.Repo.Instance.HeadRef(number), fmt.Sprintf("refs/chant/pull/%d", number))
}

// TickBranch fetches a branch and ticks it where it is the one ci.green names.
func (st *Stage) TickBranch(ctx context.Context, site *Site, branch string) ([]green.TagDue, error) {
	return tagsOf(st.JudgeBranch(ctx, site, branch))
}

// JudgeBranch is TickBranch with a result for each commit, newest first. Rejected tags are
// results, not errors. It skips green commits older than what every environment has applied.
func (st *Stage) JudgeBranch(ctx context.Context, site *Site, branch string) ([]Judged, error) {
	tip, err := site.TipOf(ctx, branch)
	if errors.Is(err, ErrGone) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	d, err := site.Declaration(ctx, tip)
	if err != nil || d.Green == nil || d.Green.Branch != branch {
		if err != nil && ForPeople(err) != nil {
			return nil, nil //nolint:nilerr // what does not read names no branch
		}
		return nil, err
	}
	return st.tick(ctx, TickInput{
		Site: site, Green: *d.Green, applied: st.lastApplied(ctx, site, branch, tip),
		SkipCI: site.Repo.Instance.Kind == engine.GitLab && !d.TagPipelines(true),
	})
}

// lastApplied returns the commits last applied to the branch's environments, or nil if
// one is unknown. It only saves requests, so the ledger as last fetched is sufficient.
func (st *Stage) lastApplied(ctx context.Context, site *Site, branch, tip string) map[string]bool {
	b, err := site.BoundAt(ctx, tip)
	if err != nil {
		return nil
	}
	places := b.Places(branch, st.DefaultEnv)
	snap, err := site.Ledger.Fetched(ctx)
	if err != nil || len(places) == 0 {
		return nil
	}
	commits := map[string]bool{}
	for _, at := range places {
		_, applied, err := readProgress(snap, project.LedgerPrefix(at.Member), at.Env.Name)
		if err != nil || applied == nil {
			return nil
		}
		commits[applied.Commit] = true
	}
	return commits
}

// Carriers lists the commits of a fetched branch that contain a merge, newest first and
// ending with the merge, and tells which are green. It is empty if the merge is not there.
func (s *Site) Carriers(ctx context.Context, branch, merge string) ([]git.Commit, green.Counting, error) {
	_, line, err := s.lineOf(ctx, branch)
	if err != nil {
		return nil, green.Counting{}, err
	}
	line = line[:slices.Index(shas(line), merge)+1]
	tags, err := s.greenTags(ctx)
	return line, green.Count(tags, shas(line)), err
}
