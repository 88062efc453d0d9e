package hosting

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/drivers/ledger"
)

// GreenTarget returns the newest green commit for an environment and project, or the zero Target if none could apply.
func (h *Host) GreenTarget(ctx context.Context, client *repository.Client, at place) (applying.Target, error) {
	in := applying.ApplyInput{Client: client, Branch: at.Env.Branch, Env: at.Env.Name, Project: at.Project}
	if j := h.Job; j != nil && j.Owns(at.Env.Name, at.Project) {
		if j.Applying != nil {
			return *j.Applying, nil
		}
		in.Gate = j.Gate
		in.RequireReview = j.RequireReview
	}
	t, err := applying.GreenTarget(ctx, h.Stage, in)
	if _, refused := errors.AsType[*repository.Refusal](err); refused {
		return applying.Target{}, nil
	}
	return t, err
}

// UnappliedTarget returns the green commit that an apply would apply now, if there is one. A server has one only with
// applyOnMerge; a CI job can get that setting from a flag.
func (h *Host) UnappliedTarget(ctx context.Context, client *repository.Client, at place) (t applying.Target, found bool, err error) {
	if h.Job == nil && !at.Env.ApplyOnMerge {
		return t, false, nil
	}
	t, err = h.GreenTarget(ctx, client, at)
	if err != nil || t.Commit == "" || t.Done || t.Refusal != "" || h.Job == nil && !t.Policy.Env.ApplyOnMerge {
		return applying.Target{}, false, err
	}
	return t, true, nil
}

// MainlineAt returns the line of commits that an environment deploys, which may differ from git's first parents. snap
// may be nil.
func MainlineAt(client *repository.Client, snap *ledger.Snapshot, at place) repository.Mainline {
	return repository.MainlineOf(client, snap, at.Env.Name, at.Project)
}

// place is one workspace project in one environment. Each has its own plans, applies and statuses.
type place = repository.StatusPlace

// OfServer returns the environments and projects that the server plans and applies itself.
func (h *Host) OfServer(places []repository.StatusPlace) []repository.StatusPlace {
	return slices.DeleteFunc(slices.Clone(places), func(at place) bool { return h.ByJob(at) || h.OnlyEnv != "" && at.Env.Name != h.OnlyEnv })
}

// OfJobs returns the environments and projects that CI jobs plan and apply. Their plans are in notes and on the ledger.
func (h *Host) OfJobs(places []repository.StatusPlace) []repository.StatusPlace {
	return slices.DeleteFunc(slices.Clone(places), func(at place) bool { return !h.ByJob(at) })
}

// ByJob reports whether CI jobs plan and apply an environment.
func (h *Host) ByJob(at place) bool { return h.Job != nil || at.Env.InCI() }

// PlacesOf returns the declaration at a branch's tip, and each of its pairs of environment and project. A deleted
// branch has none.
func (h *Host) PlacesOf(ctx context.Context, client *repository.Client, branch string) (repository.Bound, []repository.StatusPlace, error) {
	b, _, err := client.BoundNow(ctx, branch)
	if err != nil {
		return repository.Undeclared(), nil, UnlessGone(err)
	}
	places := b.Places(branch, h.DefaultEnv)
	if h.Job != nil {
		places, err = h.Job.adjust(places)
	}
	return b, places, err
}

// UnlessGone returns err, or nil if it only says that a branch was deleted.
func UnlessGone(err error) error {
	if errors.Is(err, repository.ErrGone) {
		return nil
	}
	return err
}

// PlaceOf returns the names of an environment and project, as package mergestatus takes them.
func PlaceOf(at place) mergestatus.Place {
	return mergestatus.Place{Env: at.Env.Name, Project: at.Project}
}
