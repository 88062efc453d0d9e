package planning

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
)

// addRuleChanges adds a pull request's changes to policies and owner rules to its plan as an extra member, so that they
// are approved like any other change. That member is never applied.
func (p *planner) addRuleChanges(set *PlanSet, members []*member) error {
	r := p.in.rules
	set.rules, set.Warnings = r.key, append(set.Warnings, r.warnings...)
	if len(r.changes) == 0 {
		return nil
	}
	const name = project.RulesMember
	part := changeset.Part{Member: changeset.Member{Member: name, Lexicon: "chant", Planner: "chant", Status: changeset.Planned}}
	evidence := &terraform.Evidence{}
	seen := map[string]int{}
	var keys []string
	for _, c := range r.changes {
		e, key := ruleEntry(c)
		if seen[c.Old.Name]++; seen[c.Old.Name] > 1 { // several versions of a rule can be in force, so number them
			e.Address += fmt.Sprintf("[%d]", seen[c.Old.Name])
		}
		part.Entries = append(part.Entries, e)
		keys = append(keys, key)
		if !c.ByMerge {
			evidence.Objections = append(evidence.Objections, terraform.Objection{Rule: c.Old.Name, Message: "the change to it", Owners: c.Old.Approvers, Count: c.Old.MinApprovals, Change: true})
		}
	}
	d, err := digest.Of("rule-changes", textList(keys))
	if err != nil {
		return err
	}
	part.Member.PlanDigest = &d
	parts := []changeset.Part{part}
	for _, m := range members {
		parts = append(parts, m.part)
	}
	set.Members[name] = &PlannedMember{Component: name, Planned: engine.Planned{Evidence: evidence}}
	set.Sources[name] = d.String()
	set.Document, err = changeset.Compose(parts, p.Version)
	return err
}

func ruleEntry(c project.RuleChange) (e changeset.Entry, key string) {
	e = changeset.Entry{Member: project.RulesMember, Lexicon: "chant", Planner: "chant", Type: "rule", Address: "rule." + c.Old.Name, Action: changeset.Update}
	if c.From != "" {
		e.Attributes = []changeset.Attribute{{Path: "value", Before: digest.StringOf(c.From), After: digest.StringOf(c.To)}}
		return e, fmt.Sprintf("%s %q %q", c.Old.Key(), c.From, c.To)
	}
	if c.New == nil { // shown as an update, because a delete would be counted as a destroyed resource
		e.Attributes = []changeset.Attribute{{Path: "state", Before: digest.StringOf("in force"), After: digest.StringOf("removed")}}
		return e, c.Old.Key()
	}
	before := ruleFields(c.Old)
	after := ruleFields(*c.New)
	after["moved or removed roots"] = strings.Join(c.Moved, ", ")
	for _, field := range slices.Sorted(maps.Keys(after)) {
		if before[field] != after[field] {
			e.Attributes = append(e.Attributes, changeset.Attribute{Path: field, Before: digest.StringOf(before[field]), After: digest.StringOf(after[field])})
		}
	}
	return e, fmt.Sprint(c.Old.Key(), c.New.Key(), c.Moved)
}

func ruleFields(r project.Rule) map[string]string {
	fields := map[string]string{"minApprovals": strconv.Itoa(r.MinApprovals), "command": r.Check.Command, "timeout": r.Check.Timeout.String(), "content": r.Check.Content}
	for name, list := range map[string][]string{
		"roots": r.Roots, "types": r.Types, "actions": r.Actions, "owners": r.Approvers, "policy": r.Check.Policy, "args": r.Check.Args, "files": r.Check.Files,
	} {
		fields[name] = strings.Join(list, ", ")
	}
	fields["input"] = "terraform"
	if r.Check.ChangeSet {
		fields["input"] = "change-set"
	}
	return fields
}
