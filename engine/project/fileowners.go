package project

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// forFiles returns an owner rule that selects no member, and only carries r's CODEOWNERS file to FileOwners.
func (r Rule) forFiles() Rule {
	return Rule{Name: fmt.Sprint(r.Key(), r.CodeOwners.sum, r.CodeOwners.gitLab), Roots: []string{}, files: &r}
}

// withEntry returns the owner rule that one line of r's CODEOWNERS file gives a member. of names what the line matched.
func (r Rule) withEntry(member, of string, entry ownersEntry) Rule {
	r.Name, r.Roots, r.CodeOwners = strings.TrimSpace(r.Name+" of "+of+" "+entry.Section), []string{member}, nil
	r.Approvers, r.MinApprovals, r.also = entry.Owners, max(r.MinApprovals, entry.Count), nil
	r.exact = true
	return r
}

// asksAsMuch reports whether approvals that satisfy owner rule r also satisfy other, for a member that both select.
func (r Rule) asksAsMuch(other Rule) bool {
	return !r.IsPolicy() && r.MinApprovals >= other.MinApprovals && slices.Equal(r.Approvers, other.Approvers) &&
		slices.Equal(r.Types, other.Types) && slices.Equal(r.Actions, other.Actions)
}

// OwnsFiles reports whether a CODEOWNERS file applies to a member's inputs. rules are those of Rulebook.For.
func OwnsFiles(rules []Rule, member string) bool {
	return slices.ContainsFunc(rules, func(r Rule) bool { return r.files != nil && r.files.Selects(member) })
}

// FileOwners returns the owner rules that CODEOWNERS adds to those of Rulebook.For when the given inputs of a member
// change. Each is named after the first file that needs it.
func FileOwners(rules []Rule, member string, files []string) []Rule {
	if len(files) == 0 {
		return nil
	}
	asked := slices.DeleteFunc(slices.Clone(rules), func(r Rule) bool { return !r.Selects(member) })
	known := len(asked)
	for _, r := range rules {
		if r.files == nil || !r.files.Selects(member) {
			continue
		}
		for _, file := range files {
			for _, entry := range r.files.CodeOwners.of(file) {
				own := r.files.withEntry(member, file, entry)
				if !slices.ContainsFunc(asked, func(other Rule) bool { return other.asksAsMuch(own) }) {
					asked = append(asked, own)
				}
			}
		}
	}
	return asked[known:]
}

// fileRules returns Rule.forFiles of each owner rule that has a CODEOWNERS file.
func (s RuleSet) fileRules() (rules []Rule) {
	for _, r := range s.Rules {
		if r.CodeOwners != nil {
			rules = append(rules, r.forFiles())
		}
	}
	return rules
}

// NeedsInputs reports whether Changes needs RuleSet.Inputs to compare the rulebook with a later set. They are costly to
// read.
func (b Rulebook) NeedsInputs(later RuleSet) bool {
	now := later.fileRules()
	return slices.ContainsFunc(b, func(s RuleSet) bool {
		return slices.ContainsFunc(s.fileRules(), func(r Rule) bool { return !hasRule(now, r) })
	})
}

// ownersOf returns the owner rules that CODEOWNERS files give one of a member's inputs.
func (s RuleSet) ownersOf(member, file string) (rules []Rule) {
	for _, r := range s.Rules {
		if r.CodeOwners != nil && r.Selects(member) {
			for _, entry := range r.CodeOwners.of(file) {
				rules = append(rules, r.withEntry(member, file, entry))
			}
		}
	}
	return rules
}

// restoresFile reports whether later gives a file back the owners that it had in one of b's sets, and lost in the set
// unapproved. It ignores which CODEOWNERS line names them in each set.
func (b Rulebook) restoresFile(rule, member, file string, unapproved, later RuleSet) bool {
	asks := func(s RuleSet, held Rule) bool {
		return slices.ContainsFunc(s.ownersOf(member, file), func(r Rule) bool { return r.asksAsMuch(held) })
	}
	return slices.ContainsFunc(b, func(s RuleSet) bool {
		return slices.ContainsFunc(s.ownersOf(member, file), func(held Rule) bool {
			return held.Name == rule && !asks(unapproved, held) && asks(later, held)
		})
	})
}

// rulesOf returns the owner rules and policies that select a member, with CODEOWNERS expanded.
func (s RuleSet) rulesOf(member string) []Rule {
	only := map[string]Location{}
	if at, found := s.Members[member]; found {
		only[member] = at
	}
	return slices.DeleteFunc(s.expand(only), func(r Rule) bool { return !r.Selects(member) })
}

// fileChanges returns, as changes to approve, the CODEOWNERS lines whose owners would no longer have to approve one of
// s.Inputs under a later set.
func (s RuleSet) fileChanges(later RuleSet, earlier Rulebook) (changes []RuleChange) {
	ofLaterFiles := later.fileRules()
	for _, r := range s.fileRules() {
		if hasRule(ofLaterFiles, r) {
			continue
		}
		for _, member := range slices.DeleteFunc(slices.Sorted(maps.Keys(s.Inputs)), func(name string) bool { return !r.files.Selects(name) }) {
			asked := slices.Concat(s.rulesOf(member), later.rulesOf(member)) // compared separately, for the whole root
			for _, file := range s.Inputs[member] {
				before := s.ownersOf(member, file)
				now := FileOwners(ofLaterFiles, member, []string{file})
				for _, entry := range r.files.CodeOwners.of(file) {
					old := r.files.withEntry(member, entry.pattern, entry)
					old.Roots = r.files.Roots
					old.exact = false
					name := r.files.withEntry(member, file, entry).Name
					if slices.ContainsFunc(slices.Concat(asked, now), func(other Rule) bool { return other.asksAsMuch(old) }) ||
						slices.ContainsFunc(changes, func(c RuleChange) bool { return hasRule([]Rule{c.Old}, old) }) ||
						earlier.restoresFile(name, member, file, s, later) {
						continue
					}
					c := RuleChange{Old: old}
					if i := slices.IndexFunc(now, func(n Rule) bool { return n.Name == name && !hasRule(before, n) }); i >= 0 {
						c.New = new(now[i])
						c.New.Roots = old.Roots
						c.New.exact = false
					}
					changes = append(changes, c)
				}
			}
		}
	}
	return changes
}
