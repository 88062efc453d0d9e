package note

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine/digest"
)

// ShownPlan is a hidden line of a note. It lets a later job, or a reviewer's command line,
// find the commits that a digest was shown for.
type ShownPlan struct {
	Digest     digest.Digest
	Head, Base string
	// Sources is the hash of the plan's sources and evidence. It is empty in old notes.
	Sources string
	// After is the Unix time, by the forge's clock, of the last command written before the note
	// showed this plan. It is Unordered in a server's note.
	After int64
}

// Unordered marks a plan to which no comment can be matched afterwards.
const Unordered = -1

const (
	shownStart  = "<!-- chant-shown "
	shownFormat = shownStart + "%s %s %s %d %s"
	placePrefix = "<!-- chant-shown-in "
	maxShown    = 10
)

func (p ShownPlan) line() string {
	return strings.TrimSpace(fmt.Sprintf(shownFormat, p.Digest, p.Head, p.Base, p.After, p.Sources)) + " -->"
}

// withShown adds the note's hidden lines, such as the plans that it has shown, directly below the marker, where no
// untrusted text can be.
func (in Input) withShown() Input {
	lines := []string{in.Marker}
	for _, p := range in.Shown[max(0, len(in.Shown)-maxShown):] {
		lines = append(lines, p.line())
	}
	in.byJob = len(in.Shown) > 0 && in.Shown[len(in.Shown)-1].After != Unordered
	if in.byJob && len(in.Report.Approval.Needs) > 0 {
		lines = append(lines, in.needsLine())
	}
	if in.Story.Final {
		lines = append(lines, finalLine)
	}
	if in.byJob && len(in.Held.Roots) > 0 {
		lines = append(lines, in.Held.rootsLine())
	}
	in.Marker, in.Shown = strings.Join(lines, "\n"), nil
	return in
}

// ParseShown reads the plans that a note has shown, oldest first.
func ParseShown(body string) []ShownPlan {
	var plans []ShownPlan
	_, rest, _ := strings.Cut(body, "\n")
	for line := range strings.Lines(rest) {
		p, valid := parseShownLine(line)
		if !valid {
			break
		}
		plans = append(plans, p)
	}
	return plans
}

func parseShownLine(line string) (p ShownPlan, valid bool) {
	var text string
	_, err := fmt.Sscanf(line, shownFormat, &text, &p.Head, &p.Base, &p.After, &p.Sources)
	if err == nil {
		p.Digest, err = digest.Parse(text)
	}
	if p.Sources == "-->" {
		p.Sources = ""
	} else if err == nil {
		_, err = digest.Parse(p.Sources)
	}
	return p, err == nil && strings.Trim(p.Head+p.Base, "0123456789abcdef") == ""
}

// placeStart returns the start of a combined note's hidden line for one environment and project. Other notes use
// shownStart.
func placeStart(env, projectName string) string {
	return placePrefix + url.QueryEscape(env) + ":" + url.QueryEscape(projectName) + " "
}

// hiddenLines returns the marker, and a hidden line for each plan that an environment shows. A plan whose line does not
// fit counts as not shown.
func (p Pull) hiddenLines(budget int) string {
	text := PullMarker + "\n"
	for _, at := range p.Places {
		for _, plan := range at.Shown {
			line := placeStart(at.Report.Env, at.Report.Project) + strings.TrimPrefix(plan.line(), shownStart) + "\n"
			if len(text)+len(line) <= budget {
				text += line
			}
		}
	}
	return text
}

// ParseShownIn reads the plans that a note of either form shows for an environment and project, oldest first.
func ParseShownIn(body, env, projectName string) (plans []ShownPlan) {
	marker, rest, _ := strings.Cut(body, "\n")
	if strings.TrimSpace(marker) != PullMarker {
		return ParseShown(body)
	}
	for line := range strings.Lines(rest) {
		if !strings.HasPrefix(line, placePrefix) {
			break
		}
		fields, own := strings.CutPrefix(line, placeStart(env, projectName))
		if p, valid := parseShownLine(shownStart + fields); own && valid {
			plans = append(plans, p)
		}
	}
	return plans
}

// ShownAt returns the plan that the note showed when a comment was written.
func ShownAt(plans []ShownPlan, written time.Time) (ShownPlan, bool) {
	for _, p := range slices.Backward(plans) {
		if p.After < written.Unix() {
			return p, p.After != Unordered
		}
	}
	return ShownPlan{}, false
}
