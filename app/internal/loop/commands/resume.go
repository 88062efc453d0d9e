package commands

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
)

// requestDispatch asks for one more apply job. url is that of the comment.
func (h Handler) requestDispatch(ctx context.Context, repo engine.Repo, at place, url string) error {
	if err := posting.Save(ctx, h.Poster.Posts, repo, gather.RequestTarget(at), url); err != nil {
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
	case q.change.State == engine.Open || q.comment.CreatedAt.Before(q.change.MergedAt): // it may be read late
		return refusal(note.AppliesAfterMerge, note.Refused{}), nil
	default:
		ask.Merge, err = repository.MergeCommit(ctx, q.client, q.change)
		if err != nil {
			return a, err
		}
	}
	return q.resumeIn(ctx, places, ask)
}

func (q *request) resumeIn(ctx context.Context, places []place, ask rootstate.Request) (a answer, _ error) {
	var shown []note.Resumed
	var off []string
	kind := note.NothingStopped
	if ask.Merge != "" {
		kind = note.NothingOfPull
	}
	for _, at := range places {
		t, err := q.GreenTarget(ctx, q.client, at)
		if err != nil {
			return a, err
		}
		if ask.Merge != "" && (t.Commit == "" || t.Refusal != "" || !applying.Includes(t, ask.Merge)) {
			kind = note.NotGreenYet
			continue
		}
		why, err := q.read().WhyNotOnMerge(ctx, q.client, at, t)
		if err != nil {
			return a, err
		}
		if why != "" {
			off = append(off, at.Env.Name+": "+why)
			continue
		}
		r, err := q.resumption(ctx, at, t, ask)
		if err == nil && r.Starts {
			a.rule = ruleApply
			a.start, err = q.resume(ctx, at, t, r.Scope)
		} else if err == nil && t.Done {
			r, err = q.releaseLost(ctx, at, t, ask.Roots)
			if r.Starts {
				a.rule = ruleApply
			}
		}
		if err != nil {
			return a, err
		}
		shown = append(shown, note.Resumed{
			Env: at.Env.Name, Member: at.Member, Starts: r.Starts, Whole: !at.Env.ByRoot, Roots: r.Roots, Waits: r.Waits, Held: r.Held,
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

// resumption decides a request in one place. A job may be started by its flags, so only a server asks for applyOnMerge.
func (q *request) resumption(ctx context.Context, at place, t applying.Target, ask rootstate.Request) (rootstate.Resumption, error) {
	switch {
	case t.Commit == "" || t.Refusal != "":
	case !t.Done && (q.Job != nil || t.Policy.Env.ApplyOnMerge):
		running, err := q.runningHere(ctx, at)
		if err != nil {
			return rootstate.Resumption{}, err
		}
		return applying.Resumption(t, ask, hosting.Applies(running))
	case t.Done && !q.ByJob(at):
		run, found, err := q.Store.NewestRun(ctx, q.client.Repo, at.Env.Name, at.Member)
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

// runningHere returns nothing for a place whose applies are jobs, because those are not stored.
func (q *request) runningHere(ctx context.Context, at place) ([]hosting.Run, error) {
	if q.ByJob(at) {
		return nil, nil
	}
	return q.Store.Running(ctx, q.client.Repo, at.Env.Name, at.Member)
}

// resume asks for the apply of a place. A job gets a function that does so, to call once it has replied.
func (q *request) resume(ctx context.Context, at place, t applying.Target, scope rootstate.Scope) (start func() error, _ error) {
	endHolds := func() error { return applying.EndHolds(ctx, q.client, at.Member, at.Env.Name, scope) }
	switch {
	case q.Job != nil:
		return func() error {
			if err := endHolds(); err != nil {
				return err
			}
			return applying.MarkRequested(ctx, q.client, t)
		}, nil
	case at.Env.InCI():
		if err := endHolds(); err != nil {
			return nil, err
		}
		return nil, q.requestDispatch(ctx, q.client.Repo, at, q.comment.URL)
	}
	return nil, q.queueResume(ctx, at.Env.Name, at.Member, scope)
}

// queueResume queues a server's apply. The holds end when it runs, so that a cancel until then leaves them.
func (q *request) queueResume(ctx context.Context, env, member string, scope rootstate.Scope) error {
	if !scope.All {
		return q.Queue.RequestRoots(ctx, q.client.Repo, q.branch, env, member, scope.Roots)
	}
	return q.Queue.RequestApply(ctx, q.client.Repo, q.branch, env, member)
}

// retryOrApply lets a plain `chant apply` start the jobs that are set aside.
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
	o, err := q.read().ObstacleAt(ctx, q.client, gather.RejectedTarget(q.branch))
	if err != nil || o.Rejected == nil || o.Rejected.Aside == nil {
		return a, err
	}
	return a, errors.Join(posting.Save(ctx, q.Poster.Posts, q.client.Repo, gather.RejectedTarget(q.branch), gather.Obstacle{}), q.Wake(ctx, q.client.Repo, q.branch))
}
