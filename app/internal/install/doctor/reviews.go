package doctor

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

var requireReview = map[engine.ForgeKind]string{
	engine.GitHub:  "under Settings, Rules, Rulesets, require a pull request with an approval",
	engine.GitLab:  "protect the branch, and add an approval rule under Settings, Merge requests (Premium)",
	engine.Forgejo: "under Settings, Branches, disable pushes and require an approval",
}

// reviews checks the deployed branches, which hold the rules for approvals.
func (r *repository) reviews(ctx context.Context) (out []finding) {
	fix, seen := requireReview[r.repo.Instance.Kind], map[string]bool{}
	for _, env := range r.envs() {
		if seen[env.Branch] {
			continue
		}
		seen[env.Branch] = true
		switch why, err := r.forge.Unreviewed(ctx, r.repo, env.Branch); {
		case errors.Is(err, forges.ErrNeedsPaidPlan):
			out = append(out, warning("code and rules can reach %s without a review: %v", env.Branch, forges.ErrNeedsPaidPlan).fixBy(upgradePlan))
		case err != nil:
			out = append(out, unchecked("the rules for %s could not be read: %v", env.Branch, err).fixBy("check by hand: %s", fix))
		case why != "":
			out = append(out, warning("code and rules can reach %s without a review: %s", env.Branch, why).fixBy("%s", fix))
		default:
			out = append(out, passed("a merge into %s needs a review", env.Branch))
		}
	}
	return out
}
