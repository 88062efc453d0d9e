package project

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

// RuleSet has one commit's owner rules, policies and approval settings for one environment and workspace project.
type RuleSet struct {
	Commit string
	Rules  []Rule
	// Env is nil if the commit does not declare the environment.
	Env *Env
	// Declaration is nil if the commit has no valid declaration. EnvName names the environment, which may be the
	// undeclared default one.
	Declaration *Declaration
	EnvName     string
	// Members says where each root and command is. It is needed only if ByRoot is true for one of the compared sets.
	Members map[string]Location
	// Inputs has the files of each member. See Rulebook.NeedsInputs.
	Inputs map[string][]string
}

// Location is the directory of a member, and the settings that choose its state.
type Location struct {
	Dir, State string
	// Roots lists the roots in a command's component, one a line. The owners of those roots own the command too.
	Roots string
}

// Locations returns the location of each of a project's roots and commands.
func Locations(p Project) map[string]Location {
	all := map[string]Location{}
	for _, c := range p.Components {
		for _, step := range c.Steps() {
			if roots := c.Roots(); step.IsCommand() && len(roots) > 0 {
				all[c.MemberOf(step)] = Location{Dir: path.Join(p.Dir, p.Roots[roots[0]].Dir), Roots: strings.Join(roots, "\n")}
			} else if step.Gate == nil {
				all[c.MemberOf(step)] = Location{Dir: path.Dir(c.File)}
			}
		}
	}
	for name, root := range p.Roots {
		state := []string{root.Workspace}
		for _, key := range slices.SortedFunc(maps.Keys(root.BackendConfig), digest.Compare) {
			state = append(state, key, root.BackendConfig[key])
		}
		for _, key := range slices.Sorted(maps.Keys(root.EnvVars)) {
			state = append(state, key, root.EnvVars[key])
		}
		all[name] = Location{Dir: path.Join(p.Dir, root.Dir), State: strings.Join(state, "\n")}
	}
	return all
}

// ByRoot reports whether an owner rule or policy selects particular roots or uses CODEOWNERS, so that s.Members is needed.
func (s RuleSet) ByRoot() bool {
	return slices.ContainsFunc(s.Rules, func(r Rule) bool { return r.Roots != nil || r.CodeOwners != nil })
}

// expand replaces each owner rule that has a CODEOWNERS file with one for each member to which that file gives owners.
func (s RuleSet) expand(members map[string]Location) (rules []Rule) {
	for _, r := range s.Rules {
		for name, at := range members {
			if at.Roots != "" && !r.IsPolicy() && slices.ContainsFunc(strings.Split(at.Roots, "\n"), r.Selects) {
				r.also = append(r.also, name)
			}
		}
		if r.CodeOwners == nil {
			rules = append(rules, r)
			continue
		}
		for _, name := range slices.DeleteFunc(slices.Sorted(maps.Keys(members)), func(name string) bool { return !r.Selects(name) }) {
			for _, entry := range r.CodeOwners.ofRoot(members[name].Dir) {
				rules = append(rules, r.withEntry(name, name, entry))
			}
		}
	}
	return rules
}

// moved returns the members that another set lacks, or has elsewhere.
func (s RuleSet) moved(other RuleSet) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.Members)), func(name string) bool { return s.Members[name] == other.Members[name] })
}

// lostQuorum returns the environment's quorum in the form of an owner rule, if a later set has a lower one.
func (s RuleSet) lostQuorum(later RuleSet) []Rule {
	if s.Env == nil || later.Env == nil && s.Env.MinApprovals <= 1 || later.Env != nil && later.Env.MinApprovals >= s.Env.MinApprovals {
		return nil
	}
	return []Rule{{Name: "minApprovals", Approvers: s.Env.Approvers, MinApprovals: s.Env.MinApprovals}}
}

// RuleChange is an owner rule or policy that a later commit changes or removes, or whose roots it renames, moves or
// removes.
type RuleChange struct {
	Old Rule
	New *Rule
	// Moved names the roots that are renamed, moved or removed.
	Moved []string
	// From and To are the old and new value if the change is to a setting of the environment, which Old then names. ByMerge
	// reports that merging is enough to approve it.
	From, To string
	ByMerge  bool
}

// Changes returns the changes to owner rules, policies and approval settings that must be approved before a later set
// replaces s.
func (s RuleSet) Changes(later RuleSet) []RuleChange { return s.changes(later, nil) }

// changes is like Changes, but leaves out the files that only get back the code owners that they had in an earlier set.
func (s RuleSet) changes(later RuleSet, earlier Rulebook) (changes []RuleChange) {
	now, moved := later.expand(later.Members), s.moved(later)
	if later.Env != nil {
		now = append(now, Rule{Name: "minApprovals", Approvers: later.Env.Approvers, MinApprovals: later.Env.MinApprovals})
	}
	named := map[string][]Rule{}
	for _, r := range now {
		named[r.Name] = append(named[r.Name], r)
	}
	before := slices.Concat(s.expand(s.Members), s.lostQuorum(later))
	for _, r := range before {
		c := RuleChange{Old: r, Moved: slices.DeleteFunc(slices.Clone(moved), func(name string) bool { return r.Roots == nil || !r.Selects(name) })}
		if len(c.Moved) > 0 || !hasRule(named[r.Name], r) {
			c.New = successor(r, before, named[r.Name])
			changes = append(changes, c)
		}
	}
	return slices.Concat(changes, s.fileChanges(later, earlier), s.weakenedSettings(later))
}

// successor returns the later version of an owner rule or policy, or nil. A name alone does not identify it, because
// the CODEOWNERS lines that match one root share a name.
func successor(r Rule, before, later []Rule) *Rule {
	if hasRule(later, r) {
		return &r
	}
	for i := range later {
		if !hasRule(before, later[i]) {
			return &later[i]
		}
	}
	return nil
}

// Rulebook has the base branch's RuleSet, followed by those of earlier commits that are still in force because nobody
// approved changing them.
type Rulebook []RuleSet

// For returns the owner rules and policies for the plans of a commit. A rule whose root is gone also selects the new and
// moved roots, because one of them may have that root's state.
func (b Rulebook) For(planned RuleSet) (rules []Rule) {
	byKey := map[string]int{}
	for _, s := range b {
		gone, added := s.moved(planned), planned.moved(s)
		for _, r := range slices.Concat(s.expand(s.Members), s.expand(planned.Members), s.lostQuorum(b[0]), s.fileRules()) {
			if own := cmp.Or(r.files, &r); own.Roots != nil && slices.ContainsFunc(gone, own.Selects) {
				own.also = slices.Concat(own.also, added)
			}
			key := r.Name + r.Key()
			if i, known := byKey[key]; known {
				rules[i].also = slices.Concat(rules[i].also, r.also)
			} else {
				byKey[key] = len(rules)
				rules = append(rules, r)
			}
		}
	}
	return rules
}

// Changes returns the changes from each set to a later one, and the commits whose sets stay in force unless those
// changes are approved.
func (b Rulebook) Changes(later RuleSet) (changes []RuleChange, held []string) {
	for i, s := range b {
		own := slices.DeleteFunc(s.changes(later, b[i+1:]), func(c RuleChange) bool {
			return b[i+1:].restores(c.Old.Name, s, later) || slices.ContainsFunc(changes, func(known RuleChange) bool {
				return hasRule([]Rule{known.Old}, c.Old) && slices.Equal(known.Moved, c.Moved) && known.From == c.From
			})
		})
		// A missing environment could be declared again with weaker settings, so the old ones stay in force.
		missing := later.Env == nil && s.Env != nil || later.Declaration == nil && s.Declaration != nil
		if changes = append(changes, own...); len(own) > 0 || missing {
			held = append(held, s.Commit)
		}
	}
	return changes, held
}

// restores reports whether the set later undoes a change that the set unapproved made to the named owner rule or
// policy. It does so if it returns to a version in b, which is still in force.
func (b Rulebook) restores(rule string, unapproved, later RuleSet) bool {
	named := func(c RuleChange) bool { return c.Old.Name == rule }
	return slices.ContainsFunc(b, func(s RuleSet) bool {
		return slices.ContainsFunc(s.Changes(unapproved), named) && !slices.ContainsFunc(s.Changes(later), named)
	})
}

// Owners returns every user and team that the rulebook names.
func (b Rulebook) Owners() (all []string) {
	for _, s := range b {
		for _, r := range slices.Concat(s.Rules, s.lostQuorum(b[0])) {
			if all = append(all, r.Approvers...); r.CodeOwners != nil {
				for _, e := range r.CodeOwners.entries {
					all = append(all, e.Owners...)
				}
			}
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Key changes whenever a plan would be checked against other owner rules or policies. It is "" without any.
func (b Rulebook) Key() string {
	var keys []string
	for _, s := range b {
		for _, r := range slices.Concat(s.expand(s.Members), s.lostQuorum(b[0]), s.fileRules()) {
			keys = append(keys, r.Key())
		}
	}
	if slices.Sort(keys); len(keys) == 0 {
		return ""
	}
	return Rule{Roots: slices.Compact(keys)}.Key()
}
