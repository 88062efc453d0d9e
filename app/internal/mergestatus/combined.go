package mergestatus

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/note"
)

// Part is the status of one environment, as an input to [Combine].
type Part struct {
	Status

	Name string
}

// NotStarted is the status of an environment that applies on merge, but has not reported on the commit yet.
var NotStarted = Status{Outcome: note.Pending, Summary: "its apply has not started"}

// Combine returns the worst of the statuses in parts, which must not be empty. Of equally bad ones, the first wins. The
// summary names the environments with that status, unless all have it. places is their total number.
func Combine(parts []Part, places int) Status {
	worst := parts[0]
	order := []string{note.Success, note.Pending, note.Failure}
	for _, p := range parts {
		if slices.Index(order, p.Outcome) > slices.Index(order, worst.Outcome) {
			worst = p
		}
	}
	var names []string
	for _, p := range parts {
		if p.Outcome == worst.Outcome && p.Summary == worst.Summary {
			names = append(names, p.Name)
		}
	}
	switch {
	case len(names) == places:
	case worst.Outcome == note.Success:
		return results(parts)
	default:
		worst.Summary = prefixed("in "+firstNames(names)+", ", worst.Summary)
	}
	return worst.Status
}

// results returns one status that sums up the result of each environment that had something to do, such as "applied in
// dev".
func results(parts []Part) Status {
	var words []string
	names := map[string][]string{}
	last := parts[0].Status
	for _, p := range parts {
		result, _, _ := strings.Cut(strings.Replace(p.Summary, ";", ":", 1), ":")
		if strings.HasPrefix(result, "nothing to ") {
			continue
		}
		if names[result] == nil {
			words = append(words, result)
		}
		names[result] = append(names[result], p.Name)
		last = p.Status
	}
	if len(words) == 0 {
		return last
	}
	for i, result := range words {
		words[i] += " in " + firstNames(names[result])
	}
	last.Summary = note.Description(strings.Join(words, "; "))
	return last
}

func firstNames(names []string) string {
	const shown = 4
	if len(names) > shown {
		return strings.Join(names[:shown], ", ") + " and others"
	}
	return strings.Join(names, ", ")
}

// prefixed adds a prefix to a description. If the result is too long, it shortens the middle, because the last clause
// may be the next step.
func prefixed(prefix, description string) string {
	if i := strings.LastIndex(description, "; "); i >= 0 && len(description)-i < note.MaxDescription*2/3 {
		return note.WithHint(prefix+description[:i], description[i+2:])
	}
	return note.Description(prefix + description)
}
