package doctor

import (
	"context"
	"os"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/install/pipeline"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
)

// jobPushes checks that GitHub jobs can push a ledger that a ruleset restricts. On other forges, they use a bot's token.
func (r *repository) jobPushes(ctx context.Context) []finding {
	if r.repo.Instance.Kind != engine.GitHub || r.workspace == nil || !slices.ContainsFunc(r.envs(), project.Env.InCI) {
		return nil
	}
	const fix = "set CHANT_PUSH_APP_ID and CHANT_PUSH_APP_KEY for the record and apply jobs to an app in the ruleset's bypass list; see docs/guides/execution-ci.md"
	rules := r.rules(ctx, "refs/heads/"+ledger.Branch)
	if rules.err != nil {
		return []finding{unchecked("the rules for %s could not be read: %v", ledger.Branch, rules.err)}
	}
	if rules.Open != "" && !rules.OthersHidden && len(rules.Others) == 0 && rules.Blocked == "" {
		return nil // the check ledger-protection reports an unprotected ledger
	}
	root, err := os.OpenRoot(r.checkout)
	if err != nil {
		return []finding{unchecked("%v", err)}
	}
	defer root.Close()
	files, err := pipeline.ForgeFiles(root.FS())
	switch {
	case err != nil:
		return []finding{unchecked("%v", err)}
	case !slices.ContainsFunc(files, func(f pipeline.File) bool { return strings.Contains(f.Text, "CHANT_PUSH_APP_KEY") }):
		return []finding{warning("a ruleset restricts %s, which a job's own token cannot bypass, and no workflow pushes as an app", ledger.Branch).
			fixBy("regenerate the pipelines, and %s", fix)}
	}
	return []finding{unchecked("a ruleset restricts %s, and GitHub does not show chant the jobs' secrets", ledger.Branch).fixBy("check by hand: %s", fix)}
}
