package applying

import (
	"time"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

// lastChangesFiles returns the environment's record of last changes, if the run has finished a member that it lacks.
func lastChangesFiles(a *Apply, snap *ledger.Snapshot, now time.Time) ([]ledger.File, error) {
	env := a.Policy.Env.Name
	last, err := repository.ReadLastChanges(snap, a.Prefix, env)
	if err != nil {
		return nil, err
	}
	added := false
	for _, p := range a.AllPasses() {
		for _, name := range p.State.Order {
			m := p.State.Members[name]
			if m.Status == run.Running || outcomeOf(a, m, true) == "" {
				continue
			}
			if last.Add(name, a.Token, p.changedOutputs(name), now) {
				added = true
			}
		}
	}
	if !added {
		return nil, nil
	}
	last.DropOld(now)
	return []ledger.File{{Path: record.LastChangesPath(a.Prefix, env), Content: last.JSON()}}, nil
}

// changedOutputs returns the outputs that applying a member has changed, or may have if it did not succeed.
func (p *Pass) changedOutputs(member string) []string {
	if p.Set == nil || p.Set.Members[member] == nil {
		return nil
	}
	return terraform.OutputsOf(p.Set.Members[member].Planned.Moves)
}
