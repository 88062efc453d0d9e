package applygates

import (
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

// An owner rule for a resource type or an action requires its owners only for a plan that has a matching change. If
// that change has a sensitive or unknown ("unseen") value, the owners can judge it only by reading the code. So code
// that they were never asked to approve must not be able to set that value.

// rulesOfUnseen returns the owner rules for types or actions that select a change in the root with a sensitive or
// unknown value.
func rulesOfUnseen(plan gate.Plan, rules []project.Rule, root string) []project.Rule {
	unseen := &changeset.Document{}
	for _, e := range plan.Doc.EntriesOf(root) {
		hidden := slices.ContainsFunc(e.Attributes, func(a changeset.Attribute) bool { return a.Sensitive || a.Unknown })
		if hidden && e.Action != changeset.Delete && e.Action != changeset.Forget {
			unseen.Entries = append(unseen.Entries, e)
		}
	}
	if len(unseen.Entries) == 0 {
		return nil
	}
	all := slices.Concat(rules, project.FileOwners(rules, root, plan.ChangedInputs(root)))
	return slices.DeleteFunc(all, func(r project.Rule) bool {
		anyChange := r.Types == nil && r.Actions == nil
		return anyChange || !asks(unseen, r, root)
	})
}

// asks reports whether an owner rule selects a root's plan. doc may be nil.
func asks(doc *changeset.Document, rule project.Rule, root string) bool {
	return doc != nil && len(gate.Plan{Side: cover.Side{Doc: doc}}.NeedsByRules(root, []project.Rule{rule})) > 0
}

func whyUnseen(rule project.Rule) string {
	return fmt.Sprintf("the plan does not show every value that rule %s guards, and its owners did not approve all of the code behind them", rule.Name)
}

// WhyOwnersLapse says why a pull request's owners must approve a root again after other merges changed its code, or returns "".
func WhyOwnersLapse(approved *changeset.Document, others []cover.Other, fresh gate.Plan, rules []project.Rule, root string) string {
	for _, rule := range rulesOfUnseen(fresh, rules, root) {
		unasked := func(o cover.Other) bool { return o.Approved != nil && !asks(o.Approved, rule, root) }
		if asks(approved, rule, root) && slices.ContainsFunc(others, unasked) {
			return whyUnseen(rule)
		}
	}
	return ""
}

// RequireOwnersOfUnseen checks each owner rule that selects a change with a sensitive or unknown value in the fresh
// plan. Unless the rule's owners approved the root's current code, it sets Lacks for that root in every approved plan
// that did not require them.
func RequireOwnersOfUnseen(plans []cover.Merge, fresh gate.Plan, rules []project.Rule) {
	if !slices.ContainsFunc(rules, func(r project.Rule) bool { return !r.IsPolicy() }) {
		return
	}
	for _, root := range MembersOf(fresh.Doc) {
		for _, rule := range rulesOfUnseen(fresh, rules, root) {
			sawCode := func(p cover.Merge) bool {
				valid := !p.Revoked && p.Lacks[root] == ""
				return valid && asks(p.Doc, rule, root) && !slices.Contains(cover.OtherSources(p.Side, fresh.Side), root)
			}
			if slices.ContainsFunc(plans, sawCode) {
				continue
			}
			for i, p := range plans {
				if p.Lacks[root] == "" && !asks(p.Doc, rule, root) {
					plans[i].Lacks = map[string]string{}
					maps.Copy(plans[i].Lacks, p.Lacks)
					plans[i].Lacks[root] = whyUnseen(rule)
				}
			}
		}
	}
}
