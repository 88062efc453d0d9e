package command

import (
	"slices"
	"strings"
)

// What to do in place of the commands and flags of Atlantis and Terraform.
const (
	insteadOfPlanFilter  = "every root that the pull request affects is planned; comment `chant plan` alone, and give a root its own pull request to plan it separately"
	insteadOfApplyFilter = "changes apply after the pull request is approved and merged; to resume a root that then stopped, comment `chant apply ENV ROOT`"
	insteadOfTarget      = "a root is always planned in full; to apply part of a change first, put that part in a pull request of its own"
	insteadOfDestroy     = "to destroy resources, delete them or their root from the code in a pull request"
	insteadOfVariable    = "variables come from the repository; commit the value in a var file that the root declares"
	insteadOfRefresh     = "the plan of every apply refreshes the state; to undo drift, comment `chant correct ENV ROOT`"
	insteadOfReplace     = "to replace a resource, " + replaceUsage
	insteadOfImport      = "add an import block to the root in a pull request; the import is then planned, approved and applied like any change"
	insteadOfStateRm     = "to forget a resource without destroying it, replace it in the code with a removed block that sets destroy to false"
	insteadOfStateMv     = "to change the address of a resource, add a moved block to the root in a pull request"
	insteadOfForceUnlock = "to release a state lock, write `chant unlock ENV ROOT --lock-id ID`"
	insteadOfPolicies    = "an owner of the policy waives each denial with the `chant waive` line from the note"
	insteadOfOtherFlags  = "a comment passes no flags to Terraform; settings come from the repository"
)

// foreignVerb says what to do in place of a command that chant does not have, or "".
func foreignVerb(words []string) string {
	name := strings.ToLower(words[0])
	if name == "state" && len(words) > 1 {
		name += " " + strings.ToLower(words[1])
	}
	instead := map[string]string{
		"import": insteadOfImport, "state rm": insteadOfStateRm, "state mv": insteadOfStateMv, "destroy": insteadOfDestroy, "taint": insteadOfReplace,
		"refresh": insteadOfRefresh, "force-unlock": insteadOfForceUnlock, "approve_policies": insteadOfPolicies,
	}[name]
	if instead == "" {
		return ""
	}
	return quote(name) + " is not a command; " + instead
}

// foreignFlags says what to do in place of the flags of a plan or an apply, which take none. It is "" without flags.
func foreignFlags(verb Verb, args []string) string {
	var advice []string
	for _, arg := range args {
		if instead := insteadOfFlag(verb, arg); instead != "" && !slices.Contains(advice, instead) {
			advice = append(advice, instead)
		}
	}
	if len(advice) == 0 && slices.ContainsFunc(args, isFlag) {
		return insteadOfOtherFlags
	}
	return strings.Join(advice, ". Also, ")
}

func insteadOfFlag(verb Verb, arg string) string {
	if !isFlag(arg) {
		return ""
	}
	switch name, _, _ := strings.Cut(strings.TrimLeft(arg, "-–—"), "="); name {
	case "d", "dir", "p", "project", "w", "workspace", "env":
		if verb == Plan {
			return insteadOfPlanFilter
		}
		return insteadOfApplyFilter
	case "target", "exclude":
		return insteadOfTarget
	case "destroy":
		return insteadOfDestroy
	case "var", "var-file":
		return insteadOfVariable
	case "refresh", "refresh-only":
		return insteadOfRefresh
	case "replace":
		return insteadOfReplace
	}
	return ""
}
