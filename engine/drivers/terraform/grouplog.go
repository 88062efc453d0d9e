package terraform

import (
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
)

// groupingDetail matches the start of each paragraph of the groupingWarnings.
var groupingDetail = regexp.MustCompile(`^(  on |Any selected backend|This is a warning rather|Earlier versions of|If you control this module|\(and .* similar warning)`)

// withoutGroupingWarnings drops the warnings that grouping itself causes. Terraform does not mark
// the end of a warning, so any unknown paragraph ends it and is shown.
func withoutGroupingWarnings(sink engine.Sink) engine.Sink {
	var dropping, afterBlank bool
	return func(line string) {
		if summary, isWarning := strings.CutPrefix(line, "Warning: "); isWarning {
			dropping = slices.Contains(groupingWarnings, summary)
		} else if strings.HasSuffix(line, " has been successfully initialized!") { // no blank line precedes it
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
