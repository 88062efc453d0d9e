package note

import (
	"strings"

	"github.com/chant-bot/chant/engine/record"
)

// Repair is the comment with the result of a repair's run, at most limit code points long. It mentions
// who has to act. problem is why the repair failed, unless the report says so.
func Repair(in Input, r record.Repair, problem string, limit int) string {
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
		outcome += " Comment " + Inline("chant apply") + " to retry an apply that failed."
	case r.Status == record.RepairDone:
	case r.Replaced:
		outcome = "is done, but the roots that depend on it were not updated. Update them with a drift correction or a pull request; a new request would replace again."
	case r.Status == record.RepairExpired:
		outcome = "has expired. Ask again if it is still needed."
	default:
		outcome = "has failed. It is not retried; ask again once the cause is fixed."
	}
	for i, name := range who {
		who[i] = Mention(name)
	}
	text := strings.Join(who, " ") + ": the request for " + Inline(r.Env) + " to " + r.Describe(Inline) + " " + outcome + "\n"
	if problem != "" {
		text += "\n" + Fence("", shorten(visible(problem), 1500))
	}
	if in.Report.Head == "" {
		return text
	}
	in.Marker, in.repair = "", true
	return text + Render(in, limit-length(text))
}
