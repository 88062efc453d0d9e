package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/project"
)

// Unreviewed is a merge without a valid approval, whose code runs for the first time in some members of a plan.
type Unreviewed struct {
	Name    string   `json:"name"` // such as #20
	Commit  string   `json:"commit"`
	Members []string `json:"members"`
	// Adopted reports that a member began to use the code after the merge.
	Adopted bool `json:"adopted,omitempty"`
	// Unrecorded reports that the merge has no record yet, so it may turn out to be approved.
	Unrecorded bool `json:"unrecorded,omitempty"`
}

// UnreviewedAdvice ends an [Unreviewed.Warning].
const UnreviewedAdvice = " before you approve"

// Warning tells an approver to read the merge.
func (u Unreviewed) Warning() string {
	members := strings.Join(u.Members, ", ")
	what := "changed " + members + " with nothing to apply, and has no valid approval"
	switch {
	case u.Unrecorded:
		what = "changed " + members + ", and is not recorded yet, so it may have no approval"
	case u.Adopted:
		what = "changed code that is new to " + members + ", and has no valid approval"
	}
	return fmt.Sprintf("%s %s; its code runs with this plan, so read commit %s", u.Name, what, project.Short(u.Commit)) + UnreviewedAdvice
}

// SetApproval sets the approval of a pull request's plan, and warns about its unreviewed merges.
func (r *Report) SetApproval(a Approval) {
	r.Approval = a
	var first []string
	for _, m := range a.Unreviewed {
		if !slices.Contains(r.Warnings, m.Warning()) {
			first = append(first, m.Warning())
		}
	}
	r.Warnings = append(first, r.Warnings...) // first, because a note may have no room for all warnings
}
