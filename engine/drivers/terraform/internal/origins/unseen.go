package origins

import (
	"cmp"
	"maps"
	"slices"
)

// Unseen describes the first place that the inputs reach and whose effect no planned value shows, such as a provider or
// a data source. It returns "" if there is none.
func (d *Derived) Unseen() string {
	byAddress := func(a, b *block) int { return cmp.Compare(a.address(), b.address()) }
	for _, b := range slices.SortedFunc(maps.Values(d.config.blocks), byAddress) {
		if slices.ContainsFunc(d.config.sourcesOf(b, b.provisioners, false), d.has) {
			return "a provisioner of " + b.address()
		}
		if !b.isManaged() && slices.ContainsFunc(d.config.sourcesInBlock(b, node{name: b.name}), d.has) {
			return b.address()
		}
	}
	if d.Imports() {
		return "an import block"
	}
	return ""
}

// Counts reports whether the count of any resource or module may derive from the inputs.
func (d *Derived) Counts() bool {
	for _, blocks := range []map[name]*block{d.config.blocks, d.config.calls} {
		for _, b := range blocks {
			if slices.ContainsFunc(d.config.sourcesOf(b, b.count, false), d.has) {
				return true
			}
		}
	}
	return false
}
