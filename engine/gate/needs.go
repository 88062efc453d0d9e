package gate

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// Need is what one member's plan needs besides the gate's quorum: its owners' approvals, or a waiver.
type Need struct {
	Member string   `json:"member"`
	Rule   string   `json:"rule"`
	Owners []string `json:"owners,omitempty"` // nil for the environment's approvers
	Count  int      `json:"count"`
	// Finding is the ID to pass to `chant waive`. A policy denial is met only by waivers. A change to an owner rule or a
	// policy is met by its owners' approvals or, because they may have left, by an administrator's waiver.
	Finding string `json:"finding,omitempty"`
	Denied  bool   `json:"denied,omitempty"`
	Message string `json:"message,omitempty"`
	// Fingerprint identifies the member's plan. An approval of another digest still counts if this member had the same
	// fingerprint in it.
	Fingerprint string `json:"fingerprint,omitempty"`
	// Idle reports that the member has nothing to apply. The gate can then open without this need, but that does not
	// approve the member's code.
	Idle bool `json:"idle,omitempty"`
	// Given are the people whose approval or waiver counts for this need so far.
	Given []string `json:"given,omitempty"`
	// NotBy names a merge that needs more approvers who did not write it.
	NotBy string `json:"notBy,omitempty"`
	// NoForge reports that Owners has a team, and that no forge was available to say who is in it.
	NoForge bool `json:"noForge,omitempty"`
}

// who names the people that a need asks for.
func (n Need) who() string {
	who := fmt.Sprintf("%d of %s", n.Count, cmp.Or(strings.Join(n.Owners, ", "), "the environment's approvers"))
	if n.NotBy != "" {
		who += " who did not write " + n.NotBy
	}
	if len(n.Given) > 0 {
		who += " (so far " + strings.Join(n.Given, ", ") + ")"
	}
	if n.NoForge {
		who += " (a team counts only in a run with --forge)"
	}
	return who
}

// Final reports whether the need is a policy denial that nobody can waive.
func (n Need) Final() bool { return n.Denied && slices.Equal(n.Owners, []string{project.Nobody}) }

// String describes a need that is not met.
func (n Need) String() string {
	who := n.who()
	switch {
	case n.Final():
		return fmt.Sprintf("policy %s denies %s: %s; nobody can waive that, so change the plan", n.Rule, n.Member, n.Message)
	case n.Denied:
		return fmt.Sprintf("policy %s denies %s: %s; %s can waive that with `chant waive %s` and the arguments of the approve line", n.Rule, n.Member, n.Message, who, n.Finding)
	case n.Rule == project.LostRulesName && n.Finding != "":
		return fmt.Sprintf("the rules from before a force push cannot be read; an administrator can end them with `chant waive %s` and the arguments of the approve line", n.Finding)
	case n.Rule == project.LostRulesName:
		return n.Member + " is held by the rules from before a force push, which cannot be read; merge a pull request with any edit to the declaration, in which an administrator waives them"
	case n.Finding != "":
		return fmt.Sprintf("the change to rule %s needs the approval of %s; if they cannot approve, an administrator can use `chant waive %s` with the arguments of the approve line", n.Rule, who, n.Finding)
	}
	return fmt.Sprintf("%s needs the approval of %s, by rule %s", n.Member, who, n.Rule)
}

// Needs returns the owners and waivers that the plan needs. If the plan's document is missing, every owner rule that
// selects one of its members applies, whatever resource types and actions it names.
func (p Plan) Needs(rules []project.Rule) (needs []Need) {
	doc := p.Doc
	if doc == nil {
		doc = &changeset.Document{}
		for _, name := range slices.Sorted(maps.Keys(p.Sources)) {
			doc.Members = append(doc.Members, changeset.Member{Member: name})
		}
	}
	for _, m := range doc.Members {
		own := p.needsOf(m, rules)
		if len(own) > 0 && p.Doc != nil {
			fingerprint := p.Fingerprint(m.Member)
			idle := p.appliesNothing(m)
			for i := range own {
				own[i].Fingerprint = fingerprint
				own[i].Idle = idle
			}
		}
		needs = append(needs, own...)
	}
	return needs
}

func (p Plan) needsOf(m changeset.Member, rules []project.Rule) (needs []Need) {
	for _, o := range p.Objections(m.Member) {
		needs = append(needs, Need{Member: m.Member, Rule: o.Rule, Owners: o.Owners, Count: o.Count, Finding: o.ID(m.Member), Denied: !o.Change, Message: o.Message})
	}
	ofFiles := project.FileOwners(rules, m.Member, p.ChangedInputs(m.Member))
	return slices.Concat(needs, p.NeedsByRules(m.Member, rules), p.NeedsByRules(m.Member, ofFiles))
}

// NeedsByRules returns a need for each of the owner rules that selects the member's plan.
func (p Plan) NeedsByRules(member string, rules []project.Rule) (needs []Need) {
	for _, r := range rules {
		if r.IsPolicy() || !r.Selects(member) {
			continue
		}
		selects := func(e changeset.Entry) bool { return e.Member == member && r.SelectsChange(e.Type, actionsOf(e)...) }
		anyChange := r.Types == nil && r.Actions == nil
		if anyChange || p.Doc == nil || slices.ContainsFunc(p.Doc.Entries, selects) {
			needs = append(needs, Need{Member: member, Rule: r.Name, Owners: r.Approvers, Count: r.MinApprovals})
		}
	}
	return needs
}

// appliesNothing reports whether none of a member's code runs under this plan. The members of a group share a digest
// and apply together, so a change in one runs the code of all.
func (p Plan) appliesNothing(m changeset.Member) bool {
	if m.PlanDigest == nil || m.Provisional || m.ReadsUnknown() {
		return true
	}
	return !slices.ContainsFunc(p.Doc.Members, func(other changeset.Member) bool {
		if other.PlanDigest == nil || !digest.Same(*other.PlanDigest, *m.PlanDigest) {
			return false
		}
		if !p.Idle(other.Member) {
			return true
		}
		return p.Nothing != nil && !p.Nothing[other.Member]
	})
}

// actionsOf returns the action names by which an owner rule can select an entry. A replacement is also a destroy and a
// create.
func actionsOf(e changeset.Entry) []string {
	actions := map[changeset.Action][]string{
		changeset.Create: {"create"}, changeset.Update: {"update"}, changeset.Delete: {"destroy"},
		changeset.Replace: {"replace", "destroy", "create"}, changeset.Forget: {"forget"},
	}[e.Action]
	if e.Action == changeset.Replace && e.Forgets() {
		actions = []string{"replace", "forget", "create"}
	}
	if e.Importing {
		actions = append(actions, "import")
	}
	return actions
}

// Fingerprints returns the value of Record.Fingerprints for a plan's needs.
func Fingerprints(needs []Need) string {
	var all []string
	for _, n := range needs {
		all = append(all, n.Fingerprint)
	}
	return strings.Join(slices.Compact(all), " ")
}
