package note

import (
	"strings"

	"github.com/chant-bot/chant/engine/record"
)

// RepairResult is the state of a repair, such as a drift correction, after one of its runs.
type RepairResult struct {
	record.Repair

	// Problem is why the repair failed, unless the report says so.
	Problem string
	// Behind are the dependent roots that the repair leaves out, because they have merges to apply.
	Behind []string
}

// Repair is the comment with the result of a repair's run, at most limit code points long. It mentions
// who has to act.
func Repair(in Input, r RepairResult, limit int) string {
	who, outcome := []string{r.By[strings.LastIndex(r.By, ":")+1:]}, "is done."
	switch {
	case r.Open():
		if outcome = "is waiting."; r.Replaced {
			outcome = "is done, and the roots that depend on it are waiting."
		}
		if _, _, _, asks := AskedFor(in); asks && len(in.local().eligible()) > 0 {
			who = in.local().eligible()
		}
	case r.Status == record.RepairDone && r.LockID != "":
		outcome += " Comment " + Inline("chant apply "+r.Env+" "+r.Root) + " to retry an apply that failed."
	case r.Status == record.RepairDone && r.Drift && (r.InSync || len(r.Passed) == 0):
		outcome = "has ended, because there is no drift."
	case r.Status == record.RepairDone:
	case r.Replaced && r.Drift:
		outcome = "is done, but the roots that depend on it were not updated. Ask again to update them."
	case r.Replaced:
		outcome = "is done, but the roots that depend on it were not updated. Update them with " + Inline("chant correct "+r.Env+" "+r.Root) + "; a new request would replace again."
	case r.Status == record.RepairExpired:
		outcome = "has expired. Ask again if it is still needed."
	case len(r.Passed) > 0:
		outcome = "did not finish, so the resources may be missing or tainted. It is not retried; check them, and ask again if needed."
	default:
		outcome = "has failed. It is not retried; ask again once the cause is fixed."
	}
	for i, name := range who {
		who[i] = Mention(name)
	}
	text := strings.Join(who, " ") + ": the request for " + Inline(r.Env) + " to " + r.Describe(Inline) + " " + outcome + "\n"
	if len(r.Behind) > 0 {
		text += "\n**Not updated:** " + subjects(r.Behind) + "depends on it, but has a merge to apply first. It gets the new outputs with that merge; see its note.\n"
	}
	if r.Problem != "" {
		text += "\n" + errorBlock(r.Problem, 1500)
	}
	if in.Report.Head == "" {
		return text
	}
	in.Marker, in.repair = "", true
	return text + Render(in, limit-length(text))
}
