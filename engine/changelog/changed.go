package changelog

// This file derives what a run has changed, or may have changed.

import (
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
)

// Roots is what one run changed. It is empty if the run changed nothing.
type Roots []Root

// Root is what one plan of a root changed. A step can also change something that is not a resource, so both
// counts may be zero.
type Root struct {
	Root    string         `json:"root"`
	Outcome record.Outcome `json:"outcome"`
	// Done counts the changes that are known to have happened, and Possible those that may have.
	Done      Counts     `json:"done"`
	Possible  Counts     `json:"possible"`
	Approvers []string   `json:"approvers,omitempty"`
	Resources []Resource `json:"resources,omitempty"`
	// Op is the op whose approval the run relied on, if it is known.
	Op string `json:"-"`
}

// Resource is a change that has started, or may have.
type Resource struct {
	Address string `json:"address"`
	Deposed string `json:"deposed,omitempty"`
	Action  string `json:"action"` // as planned

	record.Result
}

// Counts has the number of resources for each action.
type Counts struct {
	Create  int `json:"create,omitempty"`
	Update  int `json:"update,omitempty"`
	Replace int `json:"replace,omitempty"`
	Delete  int `json:"delete,omitempty"`
	Forget  int `json:"forget,omitempty"`
	Import  int `json:"import,omitempty"`
	Move    int `json:"move,omitempty"`
}

func (c *Counts) add(action changeset.Action) {
	switch action {
	case "":
	case changeset.Create:
		c.Create++
	case changeset.Replace:
		c.Replace++
	case changeset.Delete:
		c.Delete++
	case changeset.Forget:
		c.Forget++
	case record.ActionImport:
		c.Import++
	case record.ActionMove:
		c.Move++
	default:
		c.Update++
	}
}

// RootsOf returns what the roots of a run changed. It leaves out a root that failed before its first change.
func RootsOf(started []record.RootChanges) Roots {
	all := Roots{}
	for _, s := range started {
		root := Root{Root: s.Root, Outcome: s.Outcome, Op: s.Op}
		for _, c := range s.Resources {
			result := s.ResultOf(c)
			if result.Outcome == record.OutcomeNotStarted {
				continue
			}
			root.Done.add(result.Effect(changeset.Action(c.Action)))
			if result.MayHaveApplied() {
				root.Possible.add(changeset.Action(c.Action))
			}
			root.Approvers = lists.Union(root.Approvers, c.Approvers)
			root.Resources = append(root.Resources, Resource{Address: c.Address, Deposed: c.Deposed, Action: c.Action, Result: result})
		}
		if len(root.Resources) > 0 || len(s.Resources) == 0 {
			all = append(all, root)
		}
	}
	return all
}

// certain reports whether the root is known to have changed.
func (r Root) certain() bool { return r.Outcome == record.OutcomeApplied || r.Done != Counts{} }

// possible reports whether the root may have changed in ways that are not known.
func (r Root) possible() bool { return !r.certain() || r.Possible != Counts{} }

// Certain reports whether the run is known to have changed something.
func (all Roots) Certain() bool { return slices.ContainsFunc(all, Root.certain) }

// Approvers returns everyone who approved one of the changes.
func (all Roots) Approvers() (names []string) {
	for _, r := range all {
		names = lists.Union(names, r.Approvers)
	}
	return names
}

// Stored is the part of a stored run's summary that lists its changes. Changed is nil if they were not stored.
type Stored struct {
	Changed Roots `json:"changed,omitzero"`
}
