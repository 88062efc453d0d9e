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
	Env     string      `json:"env"`
	Project string      `json:"member,omitempty"`
	Hold    record.Hold `json:"hold"`
}

// FreezesFact stores the freezes in a branch's environments.
func FreezesFact(branch string) hosting.Fact[[]Freeze] {
	return hosting.NewFact[[]Freeze]("freezes", branch)
}

// StoreFreezes copies the freezes of a branch's environments from the ledger. If it cannot read them, it keeps the
// earlier copy. The statuses report that problem.
func StoreFreezes(ctx context.Context, facts hosting.Facts, client *repository.Client, branch string, places []place) error {
	freezes, readable := freezesIn(ctx, client, places)
	if !readable {
		return nil
	}
	stored, err := FreezesFact(branch).Load(ctx, facts, client.Repo)
	if err != nil || len(stored)+len(freezes) == 0 {
		return err
	}
	return FreezesFact(branch).SaveIfChanged(ctx, facts, client.Repo, freezes)
}

func freezesIn(ctx context.Context, client *repository.Client, places []place) (freezes []Freeze, readable bool) {
	for _, at := range places {
		snap, err := client.Snapshot(ctx)
		if err != nil {
			return nil, false
		}
		env, err := repository.ReadHolds(snap, project.LedgerPrefix(at.Project), at.Env.Name)
		if err != nil {
			return nil, false
		}
		for _, hold := range env.Holds.Freezes() {
			freezes = append(freezes, Freeze{Env: at.Env.Name, Project: at.Project, Hold: hold})
		}
	}
	return freezes, true
}
