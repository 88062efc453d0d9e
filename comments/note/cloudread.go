package note

import (
	"fmt"
	"slices"
	"time"

	"github.com/chant-bot/chant/engine/report"
)

// cloudReadLine says when the resources were last refreshed, for the roots whose plans reused an earlier refresh.
func cloudReadLine(reports ...report.Report) string {
	var roots []string
	var times []time.Time
	for _, r := range reports {
		for _, m := range r.Members {
			if r.Stage != report.Plan || m.CloudReadAt.IsZero() {
				continue
			}
			times = append(times, m.CloudReadAt)
			if !slices.Contains(roots, m.Member) {
				roots = append(roots, m.Member)
			}
		}
	}
	if len(roots) == 0 {
		return ""
	}
	first := slices.MinFunc(times, time.Time.Compare).UTC()
	last := slices.MaxFunc(times, time.Time.Compare).UTC()
	when := "at " + first.Format("2006-01-02 15:04")
	if first.Minute() != last.Minute() {
		when = "between " + first.Format("2006-01-02 15:04") + " and " + last.Format("15:04")
	}
	return fmt.Sprintf("For %s, an earlier plan read the cloud %s UTC. The apply reads it again, and so does `chant plan`.\n\n", nameList(roots, 5), when)
}

func (in Input) cloudRead() string {
	if in.Story.Merged {
		return ""
	}
	return cloudReadLine(in.Report)
}

func (p Pull) cloudRead() string {
	if p.Merged {
		return ""
	}
	reports := make([]report.Report, len(p.Places))
	for i, at := range p.Places {
		reports[i] = at.Report
	}
	return cloudReadLine(reports...)
}
