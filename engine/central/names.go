package central

import (
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/project"
)

// NameList is a list of people and teams, of whom someone must approve or waive.
type NameList struct {
	// Where names the list in a message.
	Where string
	Names []string
}

// RuleLists returns the lists of owners and waivers in central rules.
func RuleLists(rules []project.CentralRule) (all []NameList) {
	for _, rule := range rules {
		where := "the server's rule " + rule.Name
		all = append(all, NameList{where, rule.ApprovalFrom}, NameList{where, rule.WaivedBy})
	}
	return all
}

// DeclaredLists returns the lists of a declaration's environments, owners and policies.
func DeclaredLists(d *project.Declaration, defaultEnv string) (all []NameList) {
	for _, env := range d.Envs(defaultEnv) {
		all = append(all, NameList{"the environment " + env.Name, env.Approvers})
	}
	if d.Bot == nil {
		return all
	}
	for _, rule := range d.Bot.Rules {
		all = append(all, NameList{"the rule " + rule.Name, rule.Approvers})
		if rule.CodeOwners == nil {
			continue
		}
		for _, owners := range rule.CodeOwners.Lists() {
			all = append(all, NameList{rule.CodeOwners.File, owners})
		}
	}
	return all
}

// NameLookup is what the forge says about one user or team in a [NameList]. The zero value has no fault.
type NameLookup struct {
	// Name is a login or org/team.
	Name   string
	IsTeam bool
	Absent bool
	// Needs is the permission that chant lacks to list the team, if the forge refused.
	Needs string
}

// Fault says why nobody can approve under the name, or returns "".
func (l NameLookup) Fault() string {
	switch {
	case l.Needs != "":
		return "chant cannot see the members of the team " + l.Name
	case l.Absent && l.IsTeam:
		return "the team " + l.Name + " does not exist, or is hidden from chant"
	case l.Absent:
		return "the account " + l.Name + " does not exist"
	}
	return ""
}

// NameFault is an entry of a [NameList] under which nobody can approve, such as a user who does not exist.
type NameFault struct {
	Obstacle

	// Blocks reports that a plan which needs the list cannot apply.
	Blocks bool
}

// NameFaults returns the faulty entries of the lists, once each. A team that chant cannot read blocks its whole list,
// because checking anyone who is not listed by name then fails.
func NameFaults(lists []NameList, found map[string]NameLookup) (all []NameFault) {
	for _, list := range lists {
		someoneExists := slices.ContainsFunc(list.Names, func(entry string) bool { return found[entry].Fault() == "" })
		for _, entry := range list.Names {
			lookup := found[entry]
			if lookup.Fault() == "" {
				continue
			}
			fault := NameFault{Blocks: !someoneExists}
			fault.Code = "name"
			fault.Message = fmt.Sprintf("%s, but %s names it", lookup.Fault(), list.Where)
			fault.Fix = "correct or remove the name in " + list.Where
			if lookup.Needs != "" {
				fault.Code = "team"
				fault.Fix = "give chant's account " + lookup.Needs
				fault.Blocks = true
			}
			if !slices.Contains(all, fault) {
				all = append(all, fault)
			}
		}
	}
	return all
}
