package gather

import (
	"context"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// Freeze is a freeze on the ledger, as it is stored for the overview.
type Freeze struct {
	Env    string      `json:"env"`
	Member string      `json:"member,omitempty"`
	Hold   record.Hold `json:"hold"`
}

// FreezesTarget is the storage key of the freezes in a branch's environments.
func FreezesTarget(branch string) string { return "freezes:" + branch }

// StoreFreezes copies the freezes of a branch's places from the ledger. If it cannot read them, it keeps
// the earlier copy. The statuses report that problem.
func StoreFreezes(ctx context.Context, posts hosting.Posts, client *repository.Client, branch string, places []place) error {
	freezes, readable := freezesIn(ctx, client, places)
	if !readable {
		return nil
	}
	stored, err := hosting.LoadFact[[]Freeze](ctx, posts, client.Repo, FreezesTarget(branch))
	if err != nil || len(stored)+len(freezes) == 0 {
		return err
	}
	return hosting.SaveChangedFact(ctx, posts, client.Repo, FreezesTarget(branch), freezes)
}

func freezesIn(ctx context.Context, client *repository.Client, places []place) (freezes []Freeze, readable bool) {
	for _, at := range places {
		snap, err := client.Snapshot(ctx)
		if err != nil {
			return nil, false
		}
		env, err := repository.ReadHolds(snap, project.LedgerPrefix(at.Member), at.Env.Name)
		if err != nil {
			return nil, false
		}
		for _, hold := range env.Holds.Freezes() {
			freezes = append(freezes, Freeze{Env: at.Env.Name, Member: at.Member, Hold: hold})
		}
	}
	return freezes, true
}
