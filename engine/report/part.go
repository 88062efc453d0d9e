package report

import (
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/record"
)

// Part is a change in a root, by its record.ChangeName. Without a Name it is the whole root.
type Part struct {
	Root string `json:"root"`
	Name string `json:"name,omitempty"`
	// Shared makes the part stand only for what other merges add to a change that the pull request also makes.
	Shared bool `json:"shared,omitempty"`
}

// PartOf returns the part that an entry changes.
func PartOf(e changeset.Entry) Part {
	return Part{Root: e.Member, Name: record.ChangeName(e.Address, e.Deposed)}
}

// Share returns the part with Shared set.
func (p Part) Share() Part { return Part{Root: p.Root, Name: p.Name, Shared: true} }

// OutputsOf returns the part for all outputs of a root. Merge records do not list their changes to outputs, so this
// part is never attributed to one merge alone.
func OutputsOf(root string) Part { return Part{Root: root, Name: "outputs"} }
