package commands

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/rootstate"
)

// requestDispatch asks for one more apply job. url is that of the comment.
func (h Handler) requestDispatch(ctx context.Context, repo engine.Repo, at place, url string) error {
	if err := gather.RequestFact(at).Save(ctx, h.Facts, repo, url); err != nil {
		return err
	}
	return h.Queue.Raise(ctx, repo, hosting.BranchOf(at.Env.Branch))
}

const ruleApply = "apply on command"

// apply resumes the named roots, or else those of a merged pull request, or on a commit those of the branch.
func (q *request) apply(ctx context.Context) (a answer, err error) {
	ask := rootstate.Request{Roots: q.cmd.Names()}
	places := q.own()
	switch {
	case q.cmd.Env != "":
		var envs []string
		for _, at := range q.places {
			envs = lists.Union(envs, []string{at.Env.Name})
		}
		if !slices.Contains(envs, q.cmd.Env) {
			return refusal(note.NotDone, note.Refused{Detail: q.branch + " has no environment " + q.cmd.Env + "; use one of: " + strings.Join(envs, ", ")}), nil
		}
		places = slices.DeleteFunc(places, func(at place) bool { return at.Env.Name != q.cmd.Env })
		if len(places) == 0 {
			return answer{elsewhere: true}, nil
		}
	case q.change.Number == 0:
	case q.change.State == engine.Closed:
		return refusal(note.ClosedUnmerged, note.Refused{}), nil
	case q.change.State == engine.Open || q.comment.CreatedAt.Before(q.change.MergedAt): // or posted while it was open
		return refusal(note.AppliesAfterMerge, note.Refused{}), nil
	default:
		ask.Merge, err = repository.MergeCommit(ctx, q.client, q.change)
		if err != nil {
			return a, err
		}
	}
	return q.resumer().resumeIn(ctx, places, ask)
}

// resumer restarts the stopped roots of a branch.
type resumer struct {
	Handler

	client *repository.Client
	branch string
	// commentURL identifies the request, so that it starts only one CI job.
	commentURL string
}

func (q *request) resumer() *resumer {
	return &resumer{Handler: q.Handler, client: q.client, branch: q.branch, commentURL: q.comment.URL}
}

func (rs *resumer) resumeIn(ctx context.Context, places []place, ask rootstate.Request) (a answer, _ error) {
	var shown []note.Resumed
	var off []string
	kind := note.NothingStopped
	if ask.Merge != "" {
		kind = note.NothingOfPull
	}
	for _, at := range places {
		t, err := rs.GreenTarget(ctx, rs.client, at)
		if err != nil {
			return a, err
		}
		if ask.Merge != "" && (t.Commit == "" || t.Refusal != "" || !applying.Includes(t, ask.Merge)) {
			kind = note.NotGreenYet
			continue
		}
		why, err := rs.read().WhyNotOnMerge(ctx, rs.client, at, t)
		if err != nil {
			return a, err
		}
		if why != "" {
			off = append(off, at.Env.Name+": "+why)
			continue
		}
		r, err := rs.resumption(ctx, at, t, ask)
		if err == nil && r.Starts {
			a.rule = ruleApply
			a.start, err = rs.resume(ctx, at, t, r.Scope)
		} else if err == nil && t.Done {
			r, err = rs.releaseLost(ctx, at, t, ask.Roots)
			if r.Starts {
				a.rule = ruleApply
			}
		}
		if err != nil {
			return a, err
		}
		shown = append(shown, note.Resumed{
			Env: at.Env.Name, Project: at.Project, Starts: r.Starts, Whole: !at.Env.ByRoot, Roots: r.Roots, Waits: r.Waits, Held: r.Held,
		})
	}
	if a.rule == "" && len(off) > 0 {
		return refusal(note.NotDone, note.Refused{Detail: strings.Join(off, "; ")}), nil
	}
	if a.rule == "" {
		return refusal(kind, note.Refused{Resumed: shown}), nil
	}
	a.reply = note.Resuming(shown)
	return a, nil
}

// resumption decides which roots of an environment and project a request resumes. A server resumes them only with
// applyOnMerge; a CI job can get that setting from a flag.
func (rs *resumer) resumption(ctx context.Context, at place, t applying.Target, ask rootstate.Request) (rootstate.Resumption, error) {
	switch {
	case t.Commit == "" || t.Refusal != "":
	case !t.Done && (rs.Job != nil || t.Policy.Env.ApplyOnMerge):
		running, err := rs.runningHere(ctx, at)
		if err != nil {
			return rootstate.Resumption{}, err
		}
		return applying.Resumption(t, ask, hosting.Applies(running))
	case t.Done && !rs.ByJob(at):
		run, found, err := rs.Store.NewestRun(ctx, rs.client.Repo, at.Env.Name, at.Project)
		if err != nil || !found || !run.CanRetry() || !applying.OpenCorrection(run.Apply) {
			return rootstate.Resumption{}, err
		}
		var roots []string
		for _, m := range run.Apply.Report.Members {
			roots = append(roots, m.Member)
		}
		return rootstate.ResumeCorrection(roots, ask), nil
	}
	return rootstate.Resumption{}, nil
}

// runningHere returns the applies that this server is running in an environment and project. Those of CI jobs are not
// stored, so it returns none there.
func (rs *resumer) runningHere(ctx context.Context, at place) ([]hosting.Run, error) {
	if rs.ByJob(at) {
		return nil, nil
	}
	return rs.Store.Running(ctx, rs.client.Repo, at.Env.Name, at.Project)
}

// resume asks for an apply in an environment and project. A CI job gets a function that does so, to call after its
// reply.
func (rs *resumer) resume(ctx context.Context, at place, t applying.Target, scope rootstate.Scope) (start func() error, _ error) {
	endHolds := func() error { return applying.EndHolds(ctx, rs.client, at.Project, at.Env.Name, scope) }
	switch {
	case rs.Job != nil:
		return func() error {
			if err := endHolds(); err != nil {
				return err
			}
			return applying.MarkRequested(ctx, rs.client, t)
		}, nil
	case at.Env.InCI():
		if err := endHolds(); err != nil {
			return nil, err
		}
		return nil, rs.requestDispatch(ctx, rs.client.Repo, at, rs.commentURL)
	}
	return nil, rs.queueResume(ctx, at.Env.Name, at.Project, scope)
}

// queueResume queues a server's apply. The roots stay stopped until it runs, so cancelling it before then changes nothing.
func (rs *resumer) queueResume(ctx context.Context, env, projectName string, scope rootstate.Scope) error {
	if !scope.All {
		return rs.Queue.RequestRoots(ctx, rs.client.Repo, rs.branch, env, projectName, scope.Roots)
	}
	return rs.Queue.RequestApply(ctx, rs.client.Repo, rs.branch, env, projectName)
}

// retryOrApply lets a plain `chant apply` restart the jobs that were postponed after crashes of the server. If there are
// none, it resumes roots.
func (q *request) retryOrApply(ctx context.Context) (answer, error) {
	if len(q.cmd.Names()) > 0 {
		return q.apply(ctx)
	}
	switch n, err := q.Queue.RetrySetAside(ctx, q.client.Repo); {
	case err != nil:
		return answer{}, err
	case n == 0:
		return q.apply(ctx)
	}
	a := answer{rule: "retry of jobs that were set aside", reply: "The jobs that were set aside after crashes of the server are tried again. No stopped root is resumed."}
	o, err := q.read().ObstacleAt(ctx, q.client, gather.RejectedFact(q.branch))
	if err != nil || o.Rejected == nil || o.Rejected.Aside == nil {
		return a, err
	}
	return a, errors.Join(gather.RejectedFact(q.branch).Save(ctx, q.Facts, q.client.Repo, gather.Obstacle{}), q.Wake(ctx, q.client.Repo, q.branch))
}
