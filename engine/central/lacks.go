package central

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/report"
)

// Lacks lists what a plan still needs to pass a gate with the given quorum. It is empty if the plan is approved.
func Lacks(forge engine.Instance, plan digest.Digest, a report.Approval, quorum int) (all []string) {
	quorum = max(1, quorum)
	given := a.Partial
	switch {
	case a.Status == report.Approved:
	case len(given) == 0 && quorum == 1:
		all = append(all, "an approval")
	case len(given) == 0:
		all = append(all, fmt.Sprintf("%d approvals", quorum))
	case len(given) < quorum:
		all = append(all, fmt.Sprintf("%d of %d approvals (so far %s)", quorum-len(given), quorum, strings.Join(shortNames(forge, given), ", ")))
	case len(a.Missing) == 0:
		all = append(all, "an approval that covers the whole plan; its note says why")
	}
	for _, need := range a.Missing {
		all = append(all, need.String())
	}
	if len(all) == 0 {
		return nil
	}
	for _, r := range a.Rejected {
		if line := "not counted: " + r.Message; digest.Same(r.Digest, plan) && !slices.Contains(given, r.Approver) && !slices.Contains(all, line) {
			all = append(all, line)
		}
	}
	return all
}
