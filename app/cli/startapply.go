package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/install/pipeline"
	"github.com/chant-bot/chant/app/internal/loop/publish"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges"
)

// startApply tells the job's next step to start the apply, unless that could harm a running one.
// The apply stays due on the ledger until a job runs it, so a run that is skipped or replaced loses nothing.
func (h *Host) startApply(ctx context.Context, c *checkout, where target, number int, mark record.Mark) error {
	// Gitea 1.25 cancels the earlier run, and servers without concurrency groups run both.
	if c.client.Repo.Instance.Kind == engine.Forgejo {
		if postponed, err := h.postpone(ctx, c, where, number, mark); err != nil || postponed {
			return err
		}
	}
	return h.process().setOutput("apply", "true")
}

// postpone reports whether an apply is active. If no schedule starts the next one, it says so on the pull request.
func (h *Host) postpone(ctx context.Context, c *checkout, where target, number int, mark record.Mark) (bool, error) {
	all, err := pipeline.FindApplying(os.DirFS(c.top))
	if err != nil {
		return false, err
	}
	var workflow pipeline.Applying
	if i := slices.IndexFunc(all, func(p pipeline.Applying) bool {
		return p.Forge == string(engine.Forgejo) && p.Env == where.env && p.Project == where.projectName
	}); i >= 0 {
		workflow = all[i]
	}
	if active, err := h.applyActive(ctx, c, where, workflow.File); err != nil || !active {
		return false, err
	}
	if workflow.Scheduled {
		h.out().progress("another apply is active; a scheduled run starts this one after it")
		return true, nil
	}
	text := "Another apply of `" + where.env + "` is active, so none was started. When it ends, comment `chant apply`."
	if h.out().progress(text); number == 0 {
		return true, nil
	}
	change, err := c.client.Forge.Change(ctx, c.client.Repo, number)
	if err != nil {
		return true, err
	}
	if change.State != engine.Merged { // before the merge, chant apply needs an environment and a root
		text = strings.Replace(text, "chant apply", "chant apply "+where.env+" ROOT", 1)
	}
	// Posting the comment starts this job again. The marker keeps that job from posting it a second time.
	marker := fmt.Sprintf("%spostponed %s %s %s -->", repository.CommentMarker, project.LeaseKey(where.env, where.projectName), mark.Commit, mark.News)
	return true, publish.Postponed(ctx, c.client, number, marker, text)
}

// applyActive reports whether a dispatched run is queued or running, or anything holds the lease.
func (h *Host) applyActive(ctx context.Context, c *checkout, where target, file string) (bool, error) {
	if c.client.Forge != nil && file != "" {
		last, err := c.client.Forge.LastApply(ctx, c.client.Repo, forges.ApplyJob{File: file, Branch: where.branch})
		if _, forbidden := errors.AsType[*forges.Forbidden](err); forbidden || errors.Is(err, forges.ErrNotFound) {
			h.out().progress("only the lease shows whether an apply is active: " + err.Error())
		} else if err != nil || last.Running {
			return last.Running, err
		}
	}
	held, err := c.client.Leases.Read(ctx, project.LeaseKey(where.env, where.projectName))
	if err != nil || held == nil {
		return false, err
	}
	expires, err := time.Parse(time.RFC3339, held.ExpiresAt)
	return h.Now().Before(expires), err
}
