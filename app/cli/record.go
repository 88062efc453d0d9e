package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/chant-bot/chant/app/internal/loop/cijob"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/record"
)

// RecordOptions are those of `chant ci run record`.
type RecordOptions struct {
	CommonOptions

	Base string `env:"BASE_SHA" placeholder:"REF" help:"Tip of the branch before the push. The first recording starts after it, or after the previous green commit if that is older."`

	RequireReview bool `help:"Count only approvers who reviewed the pull request and did not write it. Needs --forge."`
	OnlyProject   bool `help:"Record merges only for the project in the working directory, not for all workspace members."`

	lastTry bool
}

// Record writes the merge records of the branch's commits that have none yet. It
// deploys nothing.
func Record(ctx context.Context, h *Host, o RecordOptions) error {
	c, err := h.openWith(ctx, o.Forge)
	if err != nil {
		return err
	}
	where, err := h.target(ctx, c, o.CommonOptions, "HEAD")
	if err != nil {
		return err
	}
	if err := repository.FetchForStage(ctx, c.client, where.branch); err != nil {
		return err
	}
	tip, err := c.client.Clone.Resolve(ctx, c.trackedRef(where.branch))
	if err != nil {
		return fmt.Errorf("branch %s: %w", where.branch, err)
	}
	since, err := c.commitBefore(ctx, o.Base)
	if errors.Is(err, git.ErrUnknownRevision) {
		// A force push has removed the base commit, so record without a base.
		h.out().warnf("--base: %v", err)
	} else if err != nil {
		return err
	}
	st, _, err := h.stage(ctx, c, o.Run, where.env)
	if err != nil {
		return err
	}
	written, err := recording.Record(ctx, st, recording.RecordInput{
		Client: c.client, Branch: where.branch, Tip: tip, Plans: recording.NoPlans{},
		Env: where.env, Gate: o.Gate, Since: since, Comments: cijob.StageComments{}, Progress: h.out().progress,
		RequireReview: o.RequireReview, Project: where.projectName, OnlyProject: o.OnlyProject, LastTry: o.lastTry,
	})
	if c.client.Forge == nil && len(written) > 0 {
		h.out().warnf("no forge was given, so merges cannot be matched to pull requests and no approval counts for them; for later merges, add --forge and set CHANT_FORGE_TOKEN")
	}
	if printed := h.out().printRecords(o.JSON, written); printed != nil && err == nil {
		return printed
	}
	if err == nil && len(written) == 0 && !o.JSON {
		h.out().progress("every merge is already recorded")
	}
	return err
}

func (term printer) printRecords(asJSON bool, written []record.Merge) error {
	if asJSON {
		if written == nil {
			written = []record.Merge{}
		}
		return term.json(written)
	}
	for _, m := range written {
		by := "no pull request"
		if m.PR != nil {
			by = fmt.Sprintf("#%d", *m.PR)
		}
		project := ""
		if m.Project != "" {
			project = " in " + m.Project
		}
		term.sayf("recorded %s in %s%s: %s, merged by %s, %s", m.Commit, m.Env, project, m.Status, by, m.Approval.Status)
	}
	return nil
}
