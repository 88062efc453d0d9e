package rootstate

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/lists"
)

// Settings are the expanded settings of a member at one commit. Each value is listed under its path.
// They are nil where the member is not declared.
type Settings map[string]string

// SettingsEdit is a member's settings at two commits.
type SettingsEdit struct{ Before, After Settings }

// Paths returns the sorted paths of the settings that the edit changed.
func (e SettingsEdit) Paths() []string {
	paths := slices.AppendSeq(slices.Collect(maps.Keys(e.Before)), maps.Keys(e.After))
	paths = slices.DeleteFunc(paths, func(path string) bool { return e.Before[path] == e.After[path] })
	slices.Sort(paths)
	return slices.Compact(paths)
}

// Reverts reports whether an edit undoes an earlier one, and does nothing else.
func (e SettingsEdit) Reverts(earlier SettingsEdit) bool {
	differs := func(path string) bool {
		return e.Before[path] != earlier.After[path] || e.After[path] != earlier.Before[path]
	}
	return slices.Equal(e.Paths(), earlier.Paths()) && !slices.ContainsFunc(e.Paths(), differs)
}

// RestoredBy returns the edited paths to which a later edit gives their former values. A new member had none.
func (e SettingsEdit) RestoredBy(later SettingsEdit) []string {
	both := lists.Among(e.Paths(), later.Paths())
	return slices.DeleteFunc(both, func(path string) bool { return e.Before == nil || later.After[path] != e.Before[path] })
}

// Reaches reports whether another member's settings have one of the new values of the edit, at the same path. The roots of
// one root rule share values in this way.
func (e SettingsEdit) Reaches(other Settings) bool {
	shared := func(path string) bool { return e.After[path] != "" && other[path] == e.After[path] }
	return e.Before != nil && slices.ContainsFunc(e.Paths(), shared)
}
