package commands

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/repairing"
	"github.com/chant-bot/chant/engine/reconcile"
)

// DriftCheck names the environment and workspace project to check for drift.
type DriftCheck struct{ Env, Project string }

// checkDrift queues a check. The caller has checked the permission.
func (q *request) checkDrift(ctx context.Context, at DriftCheck) (answer, error) {
	q.cmd.Env = at.Env
	return q.withRole(ctx, reconcile.Anyone, q.inEnv(func(ctx context.Context, env repairing.Env) (answer, error) {
		switch {
		case env.InCI():
			return answer{}, repository.Refusef("the server does not plan %s; run chant drift where it applies", env.Name)
		case !slices.Contains(env.Projects, at.Project):
			return answer{}, repository.Refusef("the workspace has no member %q; reload the list of roots", at.Project)
		}
		return answer{rule: "drift check of " + env.Name}, q.Queue.RequestDrift(ctx, q.client.Repo, env.Name, at.Project)
	}))
}
