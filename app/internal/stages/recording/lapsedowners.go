package recording

import (
	"context"
	"maps"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/drivers/ledger"
)

// withLapsedOwners adds to an approval's missing owners those who must approve again. That is needed if other merges
// have changed the code behind values that the plan does not show.
func (q PullQuestion) withLapsedOwners(ctx context.Context, snap *ledger.Snapshot, v pullVerdict, traces map[string]trace, lacks map[string]string) (map[string]string, error) {
	if len(traces) == 0 || len(v.facts.Owners.Needs) == 0 || q.Who == nil {
		return lacks, nil
	}
	rules, _, err := repository.OwnerRules(ctx, q.Who, snap, q.Project)
	if err != nil {
		return nil, err
	}
	all := map[string]string{}
	maps.Copy(all, lacks)
	for root, t := range traces {
		if why := applygates.WhyOwnersLapse(v.approved.Doc, t.Others, q.Plan.gatePlan(), rules, root); why != "" && all[root] == "" {
			all[root] = why
		}
	}
	return all, nil
}
