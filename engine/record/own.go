package record

// OwnChanges has, by root and ChangeName, the changes that a merge adds to those of the unapplied merges before it.
// A value is the action and a hash of the new values, or Undone. It attributes changes, and never counts as an
// approval.
type OwnChanges map[string]map[string]string

// Undone marks an earlier merge's unapplied change that the plan of this merge no longer has.
const Undone = "undone"

// Set adds a change.
func (o OwnChanges) Set(root, name, effect string) {
	if o[root] == nil {
		o[root] = map[string]string{}
	}
	o[root][name] = effect
}

// ChangeName returns the address of a resource, with the key of a deposed object.
func ChangeName(address, deposed string) string {
	if deposed == "" {
		return address
	}
	return address + " (deposed " + deposed + ")"
}
