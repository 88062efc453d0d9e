package note

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/report"
)

// Stop is one reason why an apply needs a person.
type Stop struct {
	// Roots is empty if the apply failed as a whole.
	Roots []string
	// Failed is false if the roots wait for an approval. InPlan reports that the failure was in planning.
	Failed, InPlan bool
	// Lost reports that the roots' steps may still be running on another machine.
	Lost bool
	// Interrupted reports that the roots' steps have ended with an unknown outcome.
	Interrupted bool
}

// Stopped is the comment that mentions who has to act: the author after a failure, and the approvers at a gate.
// It has no approve line, because the next green commit would outdate it.
func Stopped(in Input, stops []Stop, author, noteURL string) string {
	var b strings.Builder
	where := Inline(in.Report.Env)
	if in.Report.Project != "" {
		where += " in member " + Inline(in.Report.Project)
	}
	for _, s := range stops {
		in := in.local()
		in.Ask.Excluded = in.excludedFor(s.Roots)
		who, roots, what := []string{author}, "", "failed"
		if len(s.Roots) > 0 {
			roots = " of " + nameList(s.Roots, 10)
		}
		switch {
		case s.Lost:
			what = "may still be running on a machine that was lost"
		case s.Interrupted:
			what = "was interrupted, and its outcome is unknown"
		case s.InPlan:
			what = "failed to plan"
		case s.Failed:
		case in.whyNobody() != "":
			what = "needs an approval that no one can give yet"
		default:
			who, what = in.whoCanOpen(s.Roots, author)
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

// Resolved rewrites a comment with a new marker and a verdict in Markdown. The original text is folded
// below, unless the result would exceed limit code points.
func Resolved(body, marker, verdict string, limit int) string {
	_, original, _ := strings.Cut(body, "\n")
	short := marker + "\n" + verdict + "\n"
	full := short + "\n<details><summary>Original comment</summary>\n\n" + strings.TrimSpace(original) + "\n\n</details>\n"
	if length(full) > limit {
		return short
	}
	return full
}

// whoCanOpen returns who to mention at the gate of some roots, and what it waits for: the missing owners, the
// listed approvers, or else the pull request's reviewers. Failing that, the author has to find someone.
func (in Input) whoCanOpen(roots []string, author string) (who []string, what string) {
	in.Ask.Missing, what = needsOf(in.Ask.Missing, roots), "waits for an approval"
	policies, owners := in.lacking()
	if len(in.deniedForGood()) > 0 {
		return []string{author}, "is denied by policy " + nameList(policies, 3) + ", which nobody can waive"
	}
	if len(policies) > 0 {
		what = "waits for a waiver of policy " + nameList(policies, 3)
	}
	if in.asksAgain() {
		what += " and an approval"
	}
	approvers := in.Ask.Approvers
	if len(approvers) == 0 && len(owners) == 0 {
		approvers = in.Ask.Reviewers
	}
	for _, name := range in.mentionable(slices.Concat(owners, approvers)) {
		if !slices.Contains(who, name) {
			who = append(who, name)
		}
	}
	if len(who) > 0 {
		return who, what
	}
	if slices.Contains(in.Ask.Excluded, author) {
		what += " from someone else"
	}
	return []string{author}, what
}

// CallOwners is the comment that mentions the owners of an open pull request once only they are missing, or "".
func CallOwners(in Input) string {
	in = in.local()
	policies, missing := in.lacking()
	var owners []string
	for _, handle := range handles(missing) {
		owners = append(owners, strings.TrimPrefix(handle, "@"))
	}
	owners = in.mentionable(slices.Compact(slices.Sorted(slices.Values(owners))))
	if len(owners) == 0 || !in.hasQuorum() || !needsApproval(in) || in.Report.Stage != report.Plan {
		return ""
	}
	for i, name := range owners {
		owners[i] = Mention(name)
	}
	what := "your approval"
	if len(policies) > 0 {
		what = "your waiver of policy " + nameList(policies, 3)
	}
	return strings.Join(owners, " ") + ": the plan for " + Inline(in.Report.Env) + " waits only for " + what + ". The note has the details.\n" + in.mainOffer().inComment(in.RunURL)
}

// eligible returns the listed approvers and teams of this forge who did not write the change.
func (in Input) eligible() []string { return in.mentionable(in.Ask.Approvers) }

func (in Input) mentionable(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(who string) bool {
		return slices.Contains(in.Ask.Excluded, who) || slices.Contains(in.Ask.Absent, who) || !person.MatchString(who)
	})
}
