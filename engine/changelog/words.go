package changelog

import (
	"fmt"
	"strings"

	"github.com/chant-bot/chant/engine/lists"
)

// The server's audit trail stores these words and its page looks for them, so they must not change.
const (
	Nothing    = "changed nothing"
	ApprovedBy = "; approved by "
)

// Describe returns a summary such as "changed db (1 destroyed); may have changed app (2 updated)".
func (all Roots) Describe() string {
	var done, possible clause
	for _, r := range all {
		if r.certain() {
			done.add(r.Root, r.Done)
		}
		if r.possible() {
			possible.add(r.Root, r.Possible)
		}
	}
	switch {
	case len(all) == 0:
		return Nothing
	case len(possible.roots) == 0:
		return "changed " + done.String()
	case len(done.roots) == 0:
		return "may have changed " + possible.String()
	}
	return "changed " + done.String() + "; may have changed " + possible.String()
}

// String is Describe with the approvers.
func (all Roots) String() string {
	if names := all.Approvers(); len(names) > 0 {
		return all.Describe() + ApprovedBy + strings.Join(names, ", ")
	}
	return all.Describe()
}

// clause names a few roots, and counts the changes of all of them.
type clause struct {
	roots []string
	sum   Counts
}

func (c *clause) add(root string, n Counts) {
	c.roots = lists.Union(c.roots, []string{root})
	c.sum.Create += n.Create
	c.sum.Update += n.Update
	c.sum.Replace += n.Replace
	c.sum.Delete += n.Delete
	c.sum.Forget += n.Forget
	c.sum.Import += n.Import
	c.sum.Move += n.Move
}

func (c *clause) String() string {
	const shown = 3
	text := strings.Join(c.roots[:min(shown, len(c.roots))], ", ")
	if more := len(c.roots) - shown; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	var counts []string
	count := func(n int, verb string) {
		if n > 0 {
			counts = append(counts, fmt.Sprint(n, " ", verb))
		}
	}
	count(c.sum.Delete, "destroyed")
	count(c.sum.Replace, "replaced")
	count(c.sum.Forget, "forgotten")
	count(c.sum.Create, "created")
	count(c.sum.Update, "updated")
	count(c.sum.Import, "imported")
	count(c.sum.Move, "moved")
	if len(counts) == 0 {
		return text
	}
	return text + " (" + strings.Join(counts, ", ") + ")"
}
