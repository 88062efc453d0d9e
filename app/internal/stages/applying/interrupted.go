package applying

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards/statelock"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

func creates(action changeset.Action) bool {
	return action == changeset.Create || action == changeset.Replace
}

// onceOnly returns the members whose plans do harm if they are applied twice: they create resources, or
// run commands, actions or destroy-time provisioners. The plan of a hole is not known yet.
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

// readUnended gives each member with an unended step the resources that the step was to create.
func (a *Apply) readUnended(snap *ledger.Snapshot) error {
	if len(a.Holds.Running) == 0 {
		return nil
	}
	groups, err := statelock.ReadGroups(snap, a.Prefix, a.Policy.Env.Name)
	if err != nil {
		return err
	}
	a.unlocked = groups.Released
	facts := a.facts()
	for i, m := range a.Report.Members {
		for _, step := range facts.Unended(m.Member) {
			created, err := a.plannedCreates(snap, step)
			if err != nil {
				return err
			}
			a.Report.Members[i].MayExist = lists.Union(a.Report.Members[i].MayExist, created)
		}
	}
	return nil
}

func (a *Apply) plannedCreates(snap *ledger.Snapshot, step record.Running) (addresses []string, _ error) {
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

// warnOfUnended tells of the unended steps that do not stop their members. Those that do keep their MayExist,
// and get the advice of the run that lost them.
func (a *Apply) warnOfUnended(in ApplyInput) {
	facts := a.facts()
	for i, m := range a.Report.Members {
		if a.Stops[m.Member].Cause.Lost() {
			a.inheritAdvice(in.Earlier, m.Member)
			continue
		}
		a.Report.Members[i].MayExist = nil
		p := facts.Plans[m.Member]
		notStarted := in.Resume != nil && !slices.Contains(in.Resume.Failed, m.Component) // a resume record lists running steps as failed
		if len(facts.Unended(m.Member)) == 0 || p.Empty || notStarted {
			continue
		}
		warning := m.Member + ": an earlier apply was interrupted, and its outcome is unknown."
		if p.Once {
			warning += mayExistSentence(m.MayExist)
		}
		a.Report.Warnings = lists.Union(a.Report.Warnings, []string{warning})
	}
}

// inheritAdvice repeats what the error of a lost step advised, such as how to release the lock that it left.
func (a *Apply) inheritAdvice(earlier *Apply, member string) {
	if earlier == nil {
		return
	}
	i := slices.IndexFunc(earlier.Report.Members, func(m report.Member) bool { return m.Member == member })
	if i < 0 {
		return
	}
	if a.Errors == nil {
		a.Errors = map[string]string{}
	}
	a.Errors[member] = earlier.errorOf(earlier.Report.Members[i])
	_, advice := report.SplitAdvice(a.Errors[member])
	for _, line := range advice {
		line = strings.Replace(line, "`chant unlock ENV ", "`chant unlock "+a.Report.Env+" ", 1) // a driver does not know it
		a.Report.Warnings = lists.Union(a.Report.Warnings, []string{member + ": " + line})
	}
}

// mayExistSentence starts with a space, or is "".
func mayExistSentence(addresses []string) string {
	const shown = 20
	if len(addresses) == 0 {
		return ""
	}
	if rest := len(addresses) - shown; rest > 0 {
		addresses = append(slices.Clone(addresses[:shown]), fmt.Sprintf("and %d more", rest))
	}
	return " These may exist outside its state: " + strings.Join(addresses, ", ") + "."
}
