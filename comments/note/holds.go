package note

import (
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/record"
)

// Held is what stops the roots of an apply, or would stop those of an open pull request.
type Held struct {
	Holds record.Holds
	// Roots are those that an open pull request changes, and those that they depend on.
	Roots []string
	// ByRoot is false if any stopped root blocks all.
	ByRoot bool
}

const (
	heldStart   = "\n**Blocked:** "
	rootsPrefix = "<!-- chant-roots "
	// allRoots replaces a list of roots that would be too long.
	allRoots = "*"
)

func (h Held) has(root string) bool {
	return slices.Contains(h.Roots, root) || slices.Contains(h.Roots, allRoots)
}

// heldLine says what stops the roots, such as a freeze. It is one line directly below the heading, so that RestateHeld
// can find it without hidden markers.
func heldLine(in Input) string {
	h := in.Held
	if len(h.Roots) == 0 {
		return ""
	}
	parts, then := in.freezes(), "This change waits after the merge."
	var stopped tally
	for _, root := range slices.Sorted(maps.Keys(h.Holds.Stopped)) {
		stop, freeze := h.Holds.Stopped[root], h.Holds.Freeze(root)
		switch {
		case h.ByRoot && !h.has(root):
		case freeze != nil && !h.has(root):
			stopped.add(in.frozenBy(*freeze), root)
		case freeze != nil, stop.Cause == record.Frozen: // the freeze is listed already, or has ended
		case stop.Busy(): // waiting for another apply needs no action
		case stop.Cause != record.NotStarted || h.ByRoot:
			stopped.add(in.stopWords(stop), root)
		}
	}
	for _, words := range stopped.words {
		parts, then = append(parts, subjects(stopped.names[words])+words), "Unless this change resolves that, it waits after the merge."
	}
	const shown = 8
	if rest := len(parts) - shown; rest > 0 {
		parts = append(parts[:shown], fmt.Sprintf("and %d more", rest))
	}
	if len(parts) == 0 {
		return ""
	}
	return heldStart + strings.Join(parts, "; ") + ". " + then + "\n"
}

// subjects returns "ROOT " or "each of ROOTS ", so that a verb in the singular can follow.
func subjects(roots []string) string {
	if len(roots) > 1 {
		return "each of " + nameList(roots, 5) + " "
	}
	return nameList(roots, 1) + " "
}

func (in Input) freezes() (parts []string) {
	h := in.Held
	for i, hold := range h.Holds.Holds {
		roots := slices.DeleteFunc(slices.Concat(hold.Members, h.Roots), func(root string) bool {
			return !h.has(root) || h.Holds.Freeze(root) != &h.Holds.Holds[i]
		})
		if slices.Sort(roots); len(roots) == 0 {
			continue
		}
		if len(hold.Members) == 0 {
			roots = []string{in.Report.Env}
		}
		parts = append(parts, subjects(slices.Compact(roots))+in.frozenBy(hold))
	}
	return parts
}

func (in Input) frozenBy(hold record.Hold) string {
	words := in.stopWords(record.Stop{Cause: record.Frozen, By: hold.By})
	if hold.Reason != "" {
		words += " (" + Inline(hold.Reason) + ")"
	}
	return words
}

// stopWords is record.Stop.String with the names escaped for Markdown.
func (in Input) stopWords(s record.Stop) string {
	if s.Cause == record.Frozen {
		s.By = people(in.here([]string{s.By}))[0]
	}
	s.By = Inline(s.By)
	return s.String()
}

// rootsLine is a hidden line with the roots, so that a later CI job can update why they are stopped without the plan.
func (h Held) rootsLine() string {
	const longest = 4000
	names := strings.Join(h.Roots, "\n")
	if len(names) > longest {
		names = allRoots
	}
	return rootsPrefix + base64.StdEncoding.EncodeToString([]byte(names)) + " -->"
}

// RestateHeld updates, in a note that a CI job posted, which roots are frozen or stopped. It reads the roots from the
// note, and the causes from in.Held. Any other note is returned unchanged.
func RestateHeld(body string, in Input) string {
	text := strings.ReplaceAll(body, "\r\n", "\n")
	hidden, rest, _ := strings.Cut(text, "\n### ")
	_, encoded, marked := strings.Cut(hidden, "\n"+rootsPrefix)
	names, err := base64.StdEncoding.DecodeString(strings.TrimSuffix(encoded, " -->"))
	if !marked || err != nil {
		return body
	}
	title, rest, _ := strings.Cut(rest, "\n")
	if old, found := strings.CutPrefix(rest, heldStart); found {
		_, rest, _ = strings.Cut(old, "\n")
	}
	in.Held.Roots = strings.Split(string(names), "\n")
	if restated := hidden + "\n### " + title + "\n" + heldLine(in) + rest; restated != text {
		return restated
	}
	return body
}
