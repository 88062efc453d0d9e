package history

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges"
)

// ErrNoForge means that a signed approval of a merge cannot be checked.
var ErrNoForge = errors.New("approvals must be signed, so the forge has to confirm which pull request a commit merged; add --forge, and a token in CHANT_FORGE_TOKEN")

// confirmMerge asks the forge whether a merge record names the right pull request. Merge records are
// not signed, so a forged one could otherwise reuse the approval of an old or unmerged pull request.
func confirmMerge(ctx context.Context, client *repository.Client, m record.Merge) (bool, error) {
	if client.Forge == nil {
		return false, ErrNoForge
	}
	change, err := client.Forge.Change(ctx, client.Repo, *m.PR)
	if errors.Is(err, forges.ErrNotFound) {
		return false, nil
	}
	if err != nil || change.State != engine.Merged {
		return false, err
	}
	commit, err := repository.MergeCommit(ctx, client, change)
	return commit == m.Commit && m.Op == project.OpPull(*m.PR, project.ProjectOfOp(m.Op)), err
}
