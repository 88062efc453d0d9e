package applying

import (
	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
)

func creates(action changeset.Action) bool {
	return action == changeset.Create || action == changeset.Replace
}

// onceOnly returns the roots whose plans do harm if they are applied twice: they create resources, or run commands,
// actions or destroy-time provisioners. A root that has no plan yet counts too.
func onceOnly(set *planning.PlanSet) map[string]bool {
	once := map[string]bool{}
	for name, m := range set.Members {
		once[name] = m.IsHole()
	}
	for _, effect := range set.Document.SideEffects {
		once[effect.Member] = true
	}
	for _, e := range set.Document.Entries {
		m := set.Members[e.Member]
		if creates(e.Action) || e.Action == changeset.Delete && m != nil && len(m.Planned.Code.Provisioners) > 0 {
			once[e.Member] = true
		}
	}
	return once
}

// readUnended reads what the ledger knows of steps that started and never reported their end.
func readUnended(a *Apply, snap *ledger.Snapshot) error {
	if len(a.Holds.Running) == 0 {
		return nil
	}
	groups, err := guards.ReadGroupLocks(snap, a.Prefix, a.Policy.Env.Name)
	if err != nil {
		return err
	}
	a.unlocked = groups.Released
	return reportMayExist(a, snap)
}

func plannedCreates(a *Apply, snap *ledger.Snapshot, step record.Running) (addresses []string, _ error) {
	recorded, err := repository.ReadRunChanges(snap, a.Prefix, a.Policy.Env.Name, step.Commit, step.Token)
	for _, root := range recorded.Roots {
		for _, r := range root.Resources {
			if root.Root == step.Member && root.Outcome == record.OutcomeUnknown && creates(changeset.Action(r.Action)) {
				addresses = append(addresses, r.Address)
			}
		}
	}
	if len(addresses) > 0 || step.Repeatable {
		return addresses, err
	}
	// The ledger lacks the plans of later rounds, and has a renamed root under its old name.
	for _, e := range a.Set.Document.EntriesOf(step.Member) {
		if creates(e.Action) {
			addresses = append(addresses, redact.Text(e.Address))
		}
	}
	return addresses, err
}
