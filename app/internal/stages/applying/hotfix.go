package applying

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
)

// maxHotfixes bounds the plans that one apply offers, because each is stored on the ledger.
const maxHotfixes = 10

// hotfixPlan returns the plan that a component's hotfix gate is about.
func (a *Apply) hotfixPlan(component string) (*planning.PlanSet, error) {
	members := slices.DeleteFunc(slices.Collect(maps.Keys(a.Set.Members)), func(name string) bool { return a.Set.Members[name].Component != component })
	return a.Set.Only(a.Set.WithGroups(members))
}

// HotfixWith returns the plan of the component whose hotfix gate has a digest, or nil.
func (a *Apply) HotfixWith(d digest.Digest) *planning.PlanSet {
	if a.Set == nil {
		return nil
	}
	for _, component := range a.Set.Selection.Order() {
		if set, err := a.hotfixPlan(component); err == nil && digest.Same(set.Document.Digest, d) {
			return set
		}
	}
	return nil
}

// findHotfixes finds the roots whose current plan is approved as a hotfix, which lets them apply before the earlier
// environments have.
func findHotfixes(a *Apply, approved []cover.Merge) error {
	a.hotfixes = map[string][]*cover.Merge{}
	if err := findHotfixQuorums(a); err != nil {
		return err
	}
	for i, p := range approved {
		if !project.IsHotfixGate(p.Gate) {
			continue
		}
		for _, component := range a.Set.Selection.Order() {
			if p.Gate != project.HotfixGate(a.Policy.Env.Gate, component) {
				continue
			}
			set, err := a.hotfixPlan(component)
			if err != nil {
				return err
			}
			plan := sideWith(set, p.Digest)
			lacks := slices.Collect(maps.Values(p.Lacks))
			switch {
			case !digest.Same(p.Digest, plan.Doc.Digest):
			case p.Revoked && a.hotfixes[plan.Doc.Members[0].Member] != nil: // it has its quorum with approvals at other commits
			case p.Revoked || len(lacks) > 0:
				a.Warnings = lists.Union(a.Warnings, []string{"the hotfix of " + component + " is not approved: " + cmp.Or(p.Invalid, strings.Join(slices.Sorted(slices.Values(lacks)), "; "))})
			case p.Hash() == plan.Hash():
				for name := range set.Members {
					a.hotfixes[name] = []*cover.Merge{&approved[i]}
				}
			}
		}
	}
	return nil
}

// findHotfixQuorums finds the hotfixes that have enough approvals only when those given at different commits are added
// up.
func findHotfixQuorums(a *Apply) error {
	for _, component := range a.Set.Selection.Order() {
		name := project.HotfixGate(a.Policy.Env.Gate, component)
		votes := a.quorum.Votes.Where(func(v rootstate.Vote) bool { return v.Gate == name })
		if len(votes) == 0 {
			continue
		}
		set, err := a.hotfixPlan(component)
		if err != nil {
			return err
		}
		votes = votes.Where(func(v rootstate.Vote) bool {
			return digest.Same(v.Digest, set.Document.Digest) && v.Hash() == set.Side().Hash()
		})
		found := map[string][]*cover.Merge{}
		for member := range set.Members {
			if plans := a.quorum.Met(votes, member).Plans(); len(plans) > 0 {
				found[member] = plans
			}
		}
		if len(found) == len(set.Members) {
			maps.Copy(a.hotfixes, found)
		}
	}
	return nil
}

// relyOnHotfixes adds the approvals of hotfixes to those that are checked before each step and recorded at the end.
func relyOnHotfixes(a *Apply) {
	r := cover.Report{Also: a.hotfixes}
	for _, name := range slices.Sorted(maps.Keys(a.hotfixes)) {
		if a.Stops[name].Cause == "" {
			r.Members = append(r.Members, cover.Verdict{Member: name})
		}
	}
	for key, members := range a.rely(r) {
		if a.Covering == nil {
			a.Covering = map[string][]string{}
		}
		a.Covering[key] = lists.Union(a.Covering[key], members)
	}
}

// hotfixRequests returns the gates at which the plans that wait for an earlier environment can be approved as hotfixes.
func hotfixRequests(a *Apply) (requests []request, _ error) {
	for _, component := range waitingComponents(a) {
		set, err := a.hotfixPlan(component)
		if err != nil {
			return nil, err
		}
		g := applygates.Gate{Kind: applygates.Hotfix, Op: a.Op, Name: project.HotfixGate(a.Policy.Env.Gate, component), Component: component, Digest: set.Document.Digest}
		requests = append(requests, request{GatedPlan: GatedPlan{Gate: g, Plan: set}})
	}
	return requests, nil
}

// waitingComponents returns the components that wait for an earlier environment. Those that the newest merges changed
// come first.
func waitingComponents(a *Apply) (components []string) {
	var members []string
	for _, m := range a.Merges {
		members = append(members, m.Changed...)
	}
	for _, name := range append(members, slices.Sorted(maps.Keys(a.decided))...) {
		if a.decided[name].Cause == record.After && len(components) < maxHotfixes {
			components = lists.Union(components, []string{a.Set.Members[name].Component})
		}
	}
	return components
}

// HotfixLine returns the `chant approve` command that was offered for a hotfix, or the zero Line if there was none or
// its commit has applied.
func HotfixLine(snap *ledger.Snapshot, t Target, named report.Line) (report.Line, error) {
	plans, err := guards.WaitingPlans(snap, t.Prefix, gate.Query{Op: named.Op, Gate: named.Gate, Env: t.Policy.Env.Name, Digest: named.Digest})
	unapplied := slices.ContainsFunc(Range(t), func(commit string) bool { return project.OpGreen(commit, t.projectName) == named.Op })
	if len(plans) == 0 || !unapplied {
		return report.Line{}, err
	}
	named.Sources = plans[len(plans)-1].Sources
	named.Project = t.projectName
	return named, err
}
