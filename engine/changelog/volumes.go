package changelog

import (
	"cmp"
	"slices"
	"time"
)

// Extent has the count and the time range of a batch of changelog lines, so that a page can tell whether it needs to read
// them.
type Extent struct {
	Count  int    `json:"count,omitempty"`
	Oldest string `json:"oldest,omitempty"`
	Newest string `json:"newest,omitempty"`
}

// ExtentOf returns the extent of changelog lines, which may be in any order.
func ExtentOf(lines []Line) Extent {
	e := Extent{Count: len(lines)}
	for _, l := range lines {
		e.Oldest = min(cmp.Or(e.Oldest, l.Timestamp), l.Timestamp)
		e.Newest = max(e.Newest, l.Timestamp)
	}
	return e
}

// Days are the first and the last day of a period, in UTC. An empty one leaves that end open.
type Days struct{ From, To string }

// Include reports whether a record's timestamp is in the period.
func (d Days) Include(timestamp string) bool {
	return dayOf(timestamp) >= d.From && !d.endBefore(timestamp)
}

func (d Days) endBefore(timestamp string) bool { return d.To != "" && dayOf(timestamp) > d.To }

func dayOf(timestamp string) string { return timestamp[:min(len(timestamp), len(time.DateOnly))] }

// Needed says which extents must be read to find the newest n lines of a period. others is the number of the period's
// lines in the remaining extents.
func Needed(extents []Extent, days Days, n int) (read []bool, others int) {
	within := func(e Extent) bool { return e.Count > 0 && days.Include(e.Oldest) && days.Include(e.Newest) }
	inside := slices.DeleteFunc(slices.Clone(extents), func(e Extent) bool { return !within(e) })
	slices.SortFunc(inside, func(a, b Extent) int { return cmp.Compare(b.Oldest, a.Oldest) })
	since := "" // at least n lines are this new
	for _, e := range inside {
		n -= e.Count
		if n <= 0 {
			since = e.Oldest
			break
		}
	}
	read = make([]bool, len(extents))
	for i, e := range extents {
		switch {
		case e.Count == 0, dayOf(e.Newest) < days.From, days.endBefore(e.Oldest):
		case within(e) && e.Newest < since:
			others += e.Count
		default:
			read[i] = true
		}
	}
	return read, others
}
