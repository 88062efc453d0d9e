package jobs

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/riverqueue/river"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/server/matching"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

const (
	// recheckPeriod is how often the sweep visits something that looks unchanged. Some changes, such as a lost permission, leave
	// no trace.
	recheckPeriod = 24 * time.Hour
	// discoverPeriod is how often the sweep checks a repository's name and default branch.
	discoverPeriod = time.Hour

	heads = "refs/heads/"
	tags  = "refs/tags/"
)

var errLowBudget = errors.New("the API budget is low, so the search for lost webhooks is paused until it resets; webhooks and commands are still served")

// sweepRepoWorker sweeps one repository.
type sweepRepoWorker struct {
	river.WorkerDefaults[SweepRepoArgs]
	*Jobs
}

// Timeout implements river.Worker.
func (*sweepRepoWorker) Timeout(*river.Job[SweepRepoArgs]) time.Duration { return shortJobTimeout }

// Work lists the open pull requests and the refs, and visits what changed or has work outstanding.
func (w *sweepRepoWorker) Work(ctx context.Context, job *river.Job[SweepRepoArgs]) error {
	s := &repoSweep{Jobs: w.Jobs, name: job.Args.Name, visits: w.swept.take(job.Args.Name)}
	defer w.swept.put(s.name, s.visits)
	err := s.run(ctx)
	if errors.Is(err, matching.ErrArchived) { // forget the visits, so that all is checked if it is unarchived
		s.visits.repoKey = ""
		clear(s.visits.last)
		return nil
	}
	if s.missing {
		return nil // the settings list it, but chant is not installed there yet
	}
	w.Sites.Swept(s.name, err)
	if errors.Is(err, errLowBudget) {
		w.Log.InfoContext(ctx, "sweep paused", "name", s.name, "why", err)
		return nil
	}
	if _, temporary := retryAfter(err); err != nil && !temporary {
		s.visits.repoKey = "" // the repository may have moved, so resolve its name again
	}
	return retryLater(err)
}

// repoSweep is one sweep of one repository.
type repoSweep struct {
	*Jobs

	name       string
	visits     *visits
	discovered store.Repo // zero unless this sweep resolved the name
	missing    bool

	site     *repository.Client
	now      time.Time
	open     []engine.Change
	waiting  []int // merged or closed pull requests that still have work left
	branches []string
	refs     map[string]string
}

func (s *repoSweep) run(ctx context.Context) error {
	if s.visits.repoKey == "" {
		if err := s.discover(ctx); err != nil {
			return err
		}
	}
	for _, step := range []func(context.Context) error{s.list, s.checkName, s.visitUnread, s.visitQueue, s.visitBranches, s.visitPulls, s.visitDrift} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	s.visits.prune(s.now)
	return nil
}

func (s *repoSweep) discover(ctx context.Context) (err error) {
	if s.discovered.ID != 0 {
		return nil
	}
	s.visits.repoKey = ""
	s.discovered, err = s.Sites.Discover(ctx, s.name)
	if err != nil {
		s.missing = errors.Is(err, forges.ErrNotFound)
		return err
	}
	s.visits.repoKey = s.discovered.Key()
	// This stores the time from which the sweep looks for commands.
	_, err = s.Facts.ServedSince(ctx, s.discovered.Repo)
	return err
}

func (s *repoSweep) usage() forges.Usage {
	if metered, ok := s.site.Forge.(forges.Metered); ok {
		return metered.Usage()
	}
	return forges.Usage{}
}

// list makes the two requests that an idle repository costs: one to the API and one to git.
func (s *repoSweep) list(ctx context.Context) (err error) {
	s.site, err = s.Sites.Open(ctx, s.visits.repoKey)
	if err != nil {
		return err
	}
	if s.usage().Low {
		return errLowBudget
	}
	s.open, err = s.site.Forge.OpenChanges(ctx, s.site.Repo)
	if err != nil {
		return err
	}
	s.now = s.usage().Now
	patterns := []string{heads + ledger.Branch, tags + "ci/*"}
	var numbers []int
	for _, c := range s.open {
		numbers = append(numbers, c.Number)
		patterns = append(patterns, heads+c.BaseBranch)
	}
	if err := s.listSubjects(ctx, numbers); err != nil {
		return err
	}
	for _, branch := range s.branches {
		patterns = append(patterns, heads+branch)
	}
	slices.Sort(patterns)
	s.refs, err = s.site.Clone.PeekRefs(ctx, append(slices.Compact(patterns), s.site.Repo.Instance.QueueRefs(numbers)...)...)
	return err
}

func (s *repoSweep) listSubjects(ctx context.Context, open []int) error {
	subjects, err := s.Subjects.ToSettle(ctx)
	if err != nil {
		return err
	}
	s.branches = []string{s.site.DefaultBranch}
	s.waiting = nil
	for _, subject := range subjects {
		switch {
		case subject.RepoKey != s.visits.repoKey:
		case subject.Kind == store.SubjectBranch && subject.Name != s.site.DefaultBranch:
			s.branches = append(s.branches, subject.Name)
		case subject.Kind == store.SubjectPull:
			number, err := numberOf(subject.Name)
			if err != nil {
				return err
			}
			if !slices.Contains(open, number) {
				s.waiting = append(s.waiting, number)
			}
		}
	}
	return nil
}

func (s *repoSweep) visit(i sweepItem, do func() (again bool, err error)) error {
	i.name = fmt.Sprint(s.site.Repo.ID, " ", i.name)
	return s.visits.ifDue(i, s.now, func() (bool, error) {
		if s.usage().Low {
			return true, errLowBudget
		}
		return do()
	})
}

func (s *repoSweep) refsFingerprint() string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, s.branches, s.refs))) // maps print sorted
}

// checkName resolves the listed name again before changed refs are acted on: they may be
// those of another repository that took the name.
func (s *repoSweep) checkName(ctx context.Context) error {
	renamed := len(s.open) > 0 && s.open[0].Repo != s.site.Repo
	return s.visit(sweepItem{name: "name", fingerprint: fmt.Sprint(s.refsFingerprint(), renamed), period: discoverPeriod}, func() (bool, error) {
		err := s.discover(ctx)
		if err == nil && (s.discovered.Repo != s.site.Repo || s.discovered.DefaultBranch != s.site.DefaultBranch) {
			err = s.list(ctx)
		}
		return false, err
	})
}

// visitQueue reconciles the commits of a merge queue or train, which wait for a status.
func (s *repoSweep) visitQueue(ctx context.Context) error {
	numbers := make([]int, len(s.open))
	for i, c := range s.open {
		numbers[i] = c.Number
	}
	patterns := s.site.Repo.Instance.QueueRefs(numbers)
	for ref, sha := range s.refs {
		if !slices.ContainsFunc(patterns, func(p string) bool { return strings.HasPrefix(ref, strings.TrimSuffix(p, "*")) }) {
			continue
		}
		if err := s.Queue.Raise(ctx, s.site.Repo, hosting.QueueOf(sha)); err != nil {
			return err
		}
	}
	return nil
}

func (s *repoSweep) visitBranches(ctx context.Context) error {
	return s.visit(sweepItem{"branches", s.refsFingerprint(), s.now.Add(quietAfter), recheckPeriod}, func() (again bool, err error) {
		for _, branch := range s.branches {
			if err := s.Queue.Raise(ctx, s.site.Repo, hosting.BranchOf(branch)); err != nil {
				return true, err
			}
			again = again || s.now.IsZero() || !s.finished(ctx, branch)
		}
		return again, s.comments.unreadOnCommits(ctx, s.site)
	})
}

func (s *repoSweep) visitPulls(ctx context.Context) error {
	for _, c := range s.open {
		if err := s.visitOpen(ctx, c); err != nil {
			return err
		}
	}
	// The gates of a merged pull request are approved in comments on it.
	for _, number := range s.waiting {
		if s.usage().Low {
			return errLowBudget
		}
		if err := errors.Join(s.Queue.Raise(ctx, s.site.Repo, hosting.PullOf(number)), s.comments.unreadOnPull(ctx, s.site, number, "")); err != nil {
			return err
		}
	}
	return nil
}

// visitOpen reconciles an open pull request and reads its comments, each only if it may have changed. The two are tracked
// apart, because a moved ref brings no new comment.
func (s *repoSweep) visitOpen(ctx context.Context, c engine.Change) error {
	quiet := c.Updated.Add(quietAfter)
	updated := c.Updated.String()
	inputs := fmt.Sprintln(updated, c.Head, c.Draft, c.BaseBranch,
		s.refs[heads+c.BaseBranch], s.refs[heads+s.site.DefaultBranch], s.refs[heads+ledger.Branch])
	err := s.visit(sweepItem{fmt.Sprint("pull ", c.Number), inputs, quiet, recheckPeriod}, func() (bool, error) {
		return c.Updated.IsZero(), errors.Join(s.Reconciler.Reader().ForgetReviews(ctx, s.site.Repo, c.Number), s.Queue.Raise(ctx, s.site.Repo, hosting.PullOf(c.Number)))
	})
	if err != nil {
		return err
	}
	return s.visit(sweepItem{fmt.Sprint("comments ", c.Number), updated, quiet, recheckPeriod}, func() (bool, error) {
		return c.Updated.IsZero(), s.comments.unreadOnPull(ctx, s.site, c.Number, "")
	})
}
