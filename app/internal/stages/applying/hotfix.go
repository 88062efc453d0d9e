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

// findHotfixes finds the roots that an approved hotfix lets apply before the earlier environments have.
func findHotfixes(a *Apply, approved []cover.Merge) error {
	a.hotfixes = map[string][]*cover.Merge{}
	isHotfix := func(p *cover.Merge) bool { return project.IsHotfixGate(p.Gate) }
	var plans []*cover.Merge
	for i := range approved {
		plans = append(plans, &approved[i])
	}
	if !slices.ContainsFunc(slices.Concat(plans, a.quorum.Votes.Plans()), isHotfix) {
		return nil
	}
	facts := a.facts()
	for _, component := range a.Set.Selection.Order() {
		set, err := a.hotfixPlan(component)
		if err != nil {
			return err
		}
		name := project.HotfixGate(a.Policy.Env.Gate, component)
		atGate := slices.DeleteFunc(slices.Clone(plans), func(p *cover.Merge) bool { return p.Gate != name })
		roots := slices.Sorted(maps.Keys(set.Members))
		found := facts.Hotfix(name, atGate, roots)
		maps.Copy(a.hotfixes, found)
		if len(found) == 0 {
			warnOfHotfixes(a, component, set, atGate)
		}
	}
	return nil
}

// warnOfHotfixes says why the approvals of a component's current hotfix plan do not count.
func warnOfHotfixes(a *Apply, component string, set *planning.PlanSet, approved []*cover.Merge) {
	for _, p := range approved {
		why := cmp.Or(p.Invalid, strings.Join(slices.Sorted(maps.Values(p.Lacks)), "; "))
		if why != "" && digest.Same(p.Digest, sideWith(set, p.Digest).Doc.Digest) {
			a.Warnings = lists.Union(a.Warnings, []string{"the hotfix of " + component + " is not approved: " + why})
		}
	}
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
