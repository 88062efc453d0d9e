package applygates

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/report"
)

// Closure has what is needed to explain why a gate is closed.
type Closure struct {
	gate.Verdict

	// Difference is a sentence, with a leading space, on how the plan differs from the approved one.
	Difference string
	// Line is the `chant approve` command for the plan at the gate.
	Line report.Line
}

// Explain says why a gate is closed. It returns "" where the gate's row in the report says enough.
func Explain(kind Kind, c Closure) string {
	changed := c.Code == gate.CodeOtherDigest
	switch kind {
	case Main:
		if changed {
			return report.PlanChangedReason(c.Basis.PlanDigest, c.Line.Digest) + c.Difference
		}
	case Root:
		if changed || slices.Contains([]gate.Code{gate.CodeNotApproved, gate.CodeNoOwner, gate.CodeDenied}, c.Code) {
			return ""
		}
		c.Missing = nil // listed separately
	case Round, Wave:
		if changed {
			return c.Line.PlanChanged(c.Basis.PlanDigest) + c.Difference
		}
		if c.Code == gate.CodeNotApproved && len(c.Missing) == 0 {
			return ""
		}
	default:
	}
	_, reason := report.WhyClosed(c.Verdict)
	if c.Difference != "" {
		reason += "." + c.Difference
	}
	return reason
}

// Refuse returns the refusal and the message for an apply whose main gate is closed, with the command that opens it.
// covered says why the approvals of the merged pull requests do not suffice.
func Refuse(c Closure, covered cover.Report, correction bool) (report.Refusal, string) {
	refusal, message := report.WhyClosed(c.Verdict)
	switch c.Code {
	case gate.CodeUnenforced, gate.CodeUnknownInputs, gate.CodeUnrecorded: // no approval helps yet
	case gate.CodeOtherDigest:
		message = c.Line.PlanChanged(c.Basis.PlanDigest) + c.Difference
	case gate.CodeNotApproved:
		message = askToApprove(c.Line, covered, correction)
	case gate.CodeRevoked:
		message = "At this gate, " + c.Message + ". " + askToApprove(c.Line, covered, correction)
	case gate.CodeTooFew:
		message = "This gate has " + c.Message + ". " + askToApprove(c.Line, covered, correction)
	case gate.CodeOtherSources, gate.CodeNoSources, gate.CodeNoOwner, gate.CodeDenied:
		message = "Nothing was applied: " + message + "." + c.Line.Advice()
	case gate.CodeUnknownAuthor: // no one is eligible
		message = "No approval counts, so nothing was applied: " + c.Message + "." + c.Line.Advice()
	case gate.CodeAuthor:
		message += c.Line.Advice()
		if !correction {
			message += " " + report.WithoutOutsider
		}
	default:
		message += c.Line.Advice()
	}
	if missing := gate.WhyMissing(c.Missing).Message; !strings.Contains(message, missing) {
		message = "At this gate, " + missing + ". " + message
	}
	return refusal, message
}

func askToApprove(line report.Line, covered cover.Report, correction bool) string {
	if !correction {
		return line.NotCovered(covered)
	}
	var names []string
	for _, v := range covered.Uncovered() {
		names = append(names, v.Member)
	}
	return fmt.Sprintf("Correcting the drift changes %s. Read the plan, and if it is right, approve it: %s", strings.Join(names, ", "), line.Command())
}
