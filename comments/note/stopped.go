package note

import (
	"slices"
	"strings"
)

// Stop is one reason why an apply needs a person.
type Stop struct {
	// Roots is empty if the apply failed as a whole.
	Roots []string
	// Failed is false if the roots wait for an approval.
	Failed, InPlan bool
}

// Stopped is the comment that mentions who has to act: the author after a failure, and the approvers at a gate.
// It has no approve line, because the next green commit would outdate it.
func Stopped(in Input, stops []Stop, author, noteURL string) string {
	var b strings.Builder
	where := Inline(in.Report.Env)
	if in.Report.Member != "" {
		where += " in member " + Inline(in.Report.Member)
	}
	for _, s := range stops {
		in := in.local()
		in.Ask.Excluded = in.excludedFor(s.Roots)
		who, roots, what := []string{author}, "", "failed"
		if len(s.Roots) > 0 {
			roots = " of " + nameList(s.Roots, 10)
		}
		switch {
		case s.InPlan:
			what = "failed to plan"
		case s.Failed:
		case in.whyNobody() != "":
			what = "needs an approval that no one can give yet"
		default:
			if what = "waits for an approval"; len(in.eligible()) > 0 {
				who = in.eligible()
			}
		}
		for i, name := range who {
			who[i] = Mention(name)
		}
		b.WriteString(strings.Join(who, " ") + ": the apply" + roots + " for " + where + " " + what + ", at " + sha(in.Report.Head) + ".\n\n")
	}
	if l := link("The note", noteURL); l != "" {
		return b.String() + l + " has the details and the next step.\n"
	}
	return b.String() + "The note has the details and the next step.\n"
}

// eligible returns the listed approvers and teams of this forge who did not write the change.
func (in Input) eligible() []string {
	return slices.DeleteFunc(slices.Clone(in.Ask.Approvers), func(who string) bool { return slices.Contains(in.Ask.Excluded, who) || !person.MatchString(who) })
}
