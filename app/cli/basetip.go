package cli

import (
	"context"
	"fmt"

	"github.com/chant-bot/chant/engine/project"
)

// baseTip returns the commit to merge a pull request into. In the pull request's own job that is
// the target branch's tip now: forges give jobs a merge base or an old tip, and a plan against
// that would undo what was merged since.
func (h *Host) baseTip(ctx context.Context, c *checkout, number int, base string) (string, error) {
	given, givenErr := c.resolve(ctx, base)
	if givenErr != nil {
		givenErr = fmt.Errorf("--base: %w", givenErr)
	}
	branch := c.job.base
	if branch == "" || c.job.number != 0 && c.job.number != number {
		return given, givenErr
	}
	if target := h.process().env("CI_MERGE_REQUEST_PROJECT_PATH"); target != "" && target != h.process().env("CI_PROJECT_PATH") {
		h.out().warnf("this pipeline runs in a fork, which does not have the target branch; using --base, which may be behind it")
		return given, givenErr
	}
	tip, err := c.client.TipOf(ctx, branch)
	if err != nil {
		// A job without git credentials still has what its checkout step fetched.
		tip, _ = c.client.Clone.Resolve(ctx, c.client.BranchRef(branch))
		if hasBase, _ := c.client.Clone.IsAncestor(ctx, given, tip); givenErr != nil || !hasBase {
			return "", fmt.Errorf("fetching the target branch %s: %w; set CHANT_FORGE_TOKEN, or check out with the full history of all branches", branch, err)
		}
		h.out().warnf("%s could not be fetched, so the checkout's copy is used: %v", branch, err)
	}
	if tip != given {
		h.out().progress(fmt.Sprintf("using %s, the tip of %s, instead of --base %s", project.Short(tip), branch, base))
	}
	return tip, nil
}
