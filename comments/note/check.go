package note

import (
	"fmt"
	"strings"

	"github.com/chant-bot/chant/engine/report"
)

// CheckTitle returns the title of the check run of a head's plans, and whether one has failed or is denied.
func CheckTitle(plans []Input) (title string, failed bool) {
	var problems []string
	for _, in := range plans {
		if problem := checkProblem(in.local()); problem != "" {
			problems = append(problems, strings.TrimSuffix(in.Report.Env+"/"+in.Report.Project, "/")+": "+unmarked(problem))
		}
	}
	if len(problems) == 0 {
		return "Planned without errors", false
	}
	return cut(strings.Join(problems, "; ")), true
}

func checkProblem(in Input) string {
	if in.Report.Status == report.PlanFailed {
		return verdict(in)
	}
	if policies, _ := in.lacking(); len(policies) > 0 {
		return "denied by policy " + nameList(policies, 3)
	}
	return ""
}

// CheckSummary returns the Markdown of that check run, in at most limit bytes. It omits approvals,
// because the check run is not updated when they change.
func CheckSummary(plans []Input, limit int) string {
	const footerRoom = 200
	var b strings.Builder
	omitted := 0
	for _, in := range plans {
		section := checkSection(in.local())
		if b.Len()+len(section)+footerRoom > limit {
			omitted++
			continue
		}
		b.WriteString(section)
	}
	if omitted > 0 {
		fmt.Fprintf(&b, "%s did not fit here. ", plural(omitted, "plan"))
	}
	return b.String() + "The notes on the pull request have the changes and the approvals.\n"
}

func checkSection(in Input) string {
	r := in.Report
	title := "### " + Inline(r.Env)
	if r.Project != "" {
		title += " in member " + Inline(r.Project)
	}
	if problem := checkProblem(in); problem != "" {
		title += ": " + problem
	} else if r.Status == report.Nothing {
		title += ": " + verdict(in)
	}
	var b strings.Builder
	for _, part := range []string{title, weightLine(in, false), shortenText(r.Message, 1500), errorBlocks(r), link("Plan page", in.RunURL)} {
		if part != "" {
			b.WriteString(strings.TrimSpace(part) + "\n\n")
		}
	}
	return b.String()
}

// Annotation is Plain, shortened to about limit code points.
func Annotation(text string, limit int) string { return shorten(Plain(text), limit) }
