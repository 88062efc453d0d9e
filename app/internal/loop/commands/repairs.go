package commands

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/repairing"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges"
)

func openRepairs(ctx context.Context, client *repository.Client, projectName, env string) ([]record.Repair, error) {
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	return repository.OpenRepairs(snap, project.LedgerPrefix(projectName), env)
}

// readRepair reads the commands on a repair's pull request, which may have been closed or applied since.
func (h Handler) readRepair(ctx context.Context, client *repository.Client, repair record.Repair) error {
	change, err := client.Forge.Change(ctx, client.Repo, repair.PR)
	if errors.Is(err, forges.ErrNotFound) || err == nil && change.BaseBranch != h.Job.Branch {
		return nil
	} else if err != nil {
		return err
	}
	comments, err := client.Forge.RecentComments(ctx, client.Repo, repair.PR)
	return thread{Handler: h, client: client, change: change, comments: comments, onlyEnv: true, repairSince: repair.At}.read(ctx, err)
}

// DueRepair runs the new commands about open repairs, and returns one that is due, or nil.
func (h Handler) DueRepair(ctx context.Context, client *repository.Client) (*record.Repair, error) {
	if client.Forge == nil { // its result could not be posted
		return nil, nil
	}
	open, err := openRepairs(ctx, client, h.Job.Project, h.Job.Env)
	for i := 0; i < len(open) && err == nil; i++ {
		err = h.readRepair(ctx, client, open[i])
	}
	if err != nil {
		return nil, err
	}
	return repairing.Due(ctx, client, h.Job.Project, h.Job.Env, h.Now())
}
