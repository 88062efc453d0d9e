package note

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// rootsWith returns the roots that are stopped for one of some causes.
func rootsWith(r report.Report, causes ...record.Cause) (roots []string) {
	for _, m := range r.Members {
		if slices.Contains(causes, m.Cause) {
			roots = append(roots, m.Member)
		}
	}
	return roots
}

// releaseCommand returns the command that releases the roots whose steps have an unknown outcome. It names them unless
// they are too many for a status.
func releaseCommand(r report.Report) string {
	const longest = 40
	if roots := strings.Join(rootsWith(r, record.Unreachable, record.Interrupted), " "); len(roots) <= longest {
		return strings.TrimSpace("chant apply " + r.Env + " " + roots)
	}
	return "chant apply " + r.Env
}

// mayExistBlock names the resources that may have been created by steps whose outcome is unknown.
func mayExistBlock(r report.Report) string {
	const shown = 30
	var lines []string
	for _, m := range r.Members {
		if m.Cause.Lost() && len(m.MayExist) > 0 {
			lines = append(lines, "In "+Inline(m.Member)+": "+nameList(m.MayExist, shown))
		}
	}
	if len(lines) == 0 {
		return ""
	}
	return "These resources may exist outside the state. Import or delete each one that does, before you apply again:\n\n" + bullets(lines)
}
