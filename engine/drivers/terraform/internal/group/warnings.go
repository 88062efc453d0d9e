package group

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
)

// groupingWarnings are the summaries of warnings caused by calling a root as a module.
var groupingWarnings = []string{"Backend configuration ignored", "Redundant empty provider block"}

// warningsOf returns the group's warnings that concern m, or no member in particular.
func (grp *group) warningsOf(m *member) []string {
	var own []sandbox.Warning
	for _, a := range m.w.TF.RootConfig.Undeclared { // Terraform never sees a member's variable files
		own = append(own, sandbox.Warning{Text: fmt.Sprintf("Value for undeclared variable: %s sets %q, which the root does not declare.", a.File, a.Name)})
	}
	for _, one := range grp.root.TF.Warnings {
		if summary, _, _ := strings.Cut(one.Text, ": "); slices.Contains(groupingWarnings, summary) {
			continue
		}
		concerns := func(m *member) bool {
			if one.Address != "" {
				return strings.HasPrefix(one.Address, "module."+m.id+".")
			}
			return strings.HasPrefix(one.File, m.w.TF.Rel+"/")
		}
		if concerns(m) || !slices.ContainsFunc(grp.members, concerns) {
			one.Text = grp.withMemberNames(one.Text)
			own = append(own, one)
		}
	}
	return grp.root.TF.RenderWarnings(own)
}

// groupingDetail matches the start of each paragraph of the groupingWarnings.
var groupingDetail = regexp.MustCompile(`^(  on |Any selected backend|This is a warning rather|Earlier versions of|If you control this module|\(and .* similar warning)`)

// withoutGroupingWarnings drops the warnings that grouping itself causes. Terraform does not mark
// the end of a warning, so any unknown paragraph ends it and is shown.
func withoutGroupingWarnings(sink engine.Sink) engine.Sink {
	var dropping, afterBlank bool
	return func(line string) {
		if summary, isWarning := strings.CutPrefix(line, "Warning: "); isWarning {
			dropping = slices.Contains(groupingWarnings, summary)
		} else if strings.HasSuffix(line, " has been successfully initialized!") { // this line can follow a warning without a blank line
			dropping = false
		} else if dropping && afterBlank && line != "" {
			dropping = groupingDetail.MatchString(line)
		}
		afterBlank = line == ""
		if !dropping {
			sink(line)
		}
	}
}
