package hosting

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine"
)

// Job describes a host that serves one environment of one project and has no database: a CI job or a poller.
type Job struct {
	Branch, Env, Project string
	// Gate and RequireReview are the flags --gate and --require-review, which add to the declaration.
	Gate          string
	RequireReview bool
	// Plan starts the plan that a comment asks for. It is nil if the host cannot.
	Plan func(engine.Change)
	// Polled is set for a stage that a poller runs. Requested is the head that a comment asked it to plan.
	Polled    bool
	Requested string
	// Unfroze is set once the job has run `chant unfreeze`. An apply may then be due, whichever pull request had the comment.
	Unfroze bool
	// Progress receives log lines. It may be nil.
	Progress func(line string)

	// Silent is set while the record or apply stage reads comments. It then stores approvals and revocations, and posts no
	// replies.
	Silent   bool
	Applying *applying.Target // of the running apply
}

// Owns reports whether the host acts on an environment and project. A server, whose Job is nil, acts on all.
func (j *Job) Owns(env, projectName string) bool {
	return j == nil || j.Env == env && j.Project == projectName
}

// Logf writes a line of the job's log.
func (j *Job) Logf(format string, args ...any) {
	if j.Progress != nil {
		j.Progress(fmt.Sprintf(format, args...))
	}
}

// adjust applies the job's flags to its own environment and project, and puts that first in places. The workspace
// project need not be declared yet, because a pull request may be adding it.
func (j *Job) adjust(places []place) ([]place, error) {
	i := slices.IndexFunc(places, func(at place) bool { return at.Env.Name == j.Env })
	if i < 0 {
		return nil, repository.Refusef("env %q is not declared for branch %s", j.Env, j.Branch)
	}
	own := places[i]
	own.Project = j.Project
	own.Env.Gate = cmp.Or(j.Gate, own.Env.Gate)
	own.Env.RequireReview = own.Env.RequireReview || j.RequireReview
	return append([]place{own}, slices.DeleteFunc(places, func(at place) bool { return j.Owns(at.Env.Name, at.Project) })...), nil
}

// JobPlace returns the declaration, and the environment and project of the host's job.
func (h *Host) JobPlace(ctx context.Context, client *repository.Client) (repository.Bound, repository.StatusPlace, error) {
	b, places, err := h.PlacesOf(ctx, client, h.Job.Branch)
	if len(places) == 0 {
		return b, place{}, cmp.Or(err, repository.ErrGone)
	}
	return b, places[0], nil
}
