package changelog

import (
	"regexp"

	"github.com/chant-bot/chant/engine/changeset"
)

// ResourcePlan is the resources that a plan found in a root.
type ResourcePlan struct {
	// At is when the plan's run started, in the format of a change's timestamp.
	At        string
	Addresses []string
	// Exact reports that the root had exactly these resources at the time At, before any later change.
	Exact bool
}

// ResourcePlanOf returns the resources in a root's plan, if the document has one. applied says that the plan has been
// applied or was empty. Otherwise it may be outdated, or have the addresses from a move that has not happened yet.
func ResourcePlanOf(doc *changeset.Document, root, at string, applied bool) (_ ResourcePlan, found bool) {
	if doc == nil {
		return ResourcePlan{}, false
	}
	m, found := doc.Member(root)
	if !found || m.Status != changeset.Planned || m.Provisional || len(m.Holes) > 0 {
		return ResourcePlan{}, false
	}
	// Other kinds of step may list only what they change.
	p := ResourcePlan{At: at, Exact: applied && m.Lexicon == "terraform"}
	for _, e := range doc.EntriesOf(root) {
		if e.Action != changeset.Create && e.Action != changeset.Read && !e.Importing && e.Deposed == "" && managed(e.Address) {
			p.Addresses = append(p.Addresses, e.Address)
		}
	}
	return p, true
}

var unmanaged = regexp.MustCompile(`^(?:module\.[^.\[]+(?:\[(?:"(?:\\.|[^"\\])*"|\d+)\])?\.)*(?:data|ephemeral)\.`)

// managed reports whether an address is that of a managed resource, and not a data source or an ephemeral one.
func managed(address string) bool { return !unmanaged.MatchString(address) }
