package history

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"hash/fnv"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// LayoutEdits returns the Terraform files that differ between two commits only in comments and spacing.
func LayoutEdits(ctx context.Context, clone *git.Clone, from, to string) ([]string, error) {
	files, err := clone.ChangedFiles(ctx, from, to)
	return slices.DeleteFunc(files, func(file string) bool { return !onlyLayout(ctx, clone, file, from, to) }), err
}

// onlyLayout reports whether a file differs only in comments and spacing. It is false for what cannot be read, such as
// a link.
func onlyLayout(ctx context.Context, clone *git.Clone, file, from, to string) bool {
	if !tfscan.HasLayout(file) {
		return false
	}
	before, had, beforeErr := clone.ReadFile(ctx, from, file)
	after, has, afterErr := clone.ReadFile(ctx, to, file)
	shadows := had != has && strings.HasSuffix(file, ".tofu") // even an empty one replaces the .tf file of its name
	return errors.Join(beforeErr, afterErr) == nil && !shadows && tfscan.SameCode(before, after)
}

// codeAmong returns the changed files that are among inputs, except those with only layout edits. A file that is read
// as data always counts.
func codeAmong(inputs *tfscan.Inputs, changed []string, isLayout func(file string) bool) []string {
	return slices.DeleteFunc(inputs.Among(changed), func(file string) bool { return !inputs.ReadsAsData(file) && isLayout(file) })
}

// CodeAmong returns the edited files that are among inputs, except those in which two commits differ only in layout.
func CodeAmong(ctx context.Context, clone *git.Clone, inputs *tfscan.Inputs, edited []string, from, to string) []string {
	return codeAmong(inputs, edited, func(file string) bool { return onlyLayout(ctx, clone, file, from, to) })
}

// Code tells what the members of a plan are made from.
type Code interface {
	// Inputs returns the present input files of each member, of any environment.
	Inputs() map[string]*tfscan.Inputs
	// Declares reports whether a file can change the settings of a member.
	Declares(file string) bool
	// Settings returns a member's settings at two commits, following renames. It returns none if either commit has no valid
	// project.
	Settings(ctx context.Context, env, member, from, to string) (rootstate.SettingsEdit, error)
}

// Project tells what a project declares, at the commit that is planned and at earlier ones.
type Project interface {
	Code
	// InputsAt returns the input files of each member that an environment applies at a commit. It returns none if the
	// project is not valid there.
	InputsAt(ctx context.Context, env, commit string) (map[string]*tfscan.Inputs, error)
	// Lost reports whether a member that an environment had at one commit is disabled or gone at a later one, and not just
	// renamed. isCommand reports that it is a command step and not a root.
	Lost(ctx context.Context, env, member, from, to string) (lost, isCommand bool, err error)
}

// edits reports, with a cache, how merges changed the files and settings of members in any environment. After a failure
// its answers are not valid, and Err is set.
type edits struct {
	Err error

	code     Code
	env      string
	clone    *git.Clone
	inputs   map[string]*tfscan.Inputs
	files    map[editKey][]string
	settings map[editKey]rootstate.SettingsEdit
	changed  map[[2]string][]string
	layout   map[[2]string]bool
	sums     map[[2]string]uint64
	replays  map[[3]string]string
}

// editKey identifies a cached diff. The cache matters because the search for reverts compares every pair of a member's
// merges.
type editKey struct{ from, to, env, member string }

func newEdits(clone *git.Clone, code Code, env string) *edits {
	return &edits{
		code: code, env: env, clone: clone, inputs: code.Inputs(), files: map[editKey][]string{}, settings: map[editKey]rootstate.SettingsEdit{},
		changed: map[[2]string][]string{}, layout: map[[2]string]bool{}, sums: map[[2]string]uint64{}, replays: map[[3]string]string{},
	}
}

func (e *edits) keepErr(err error) { e.Err = cmp.Or(e.Err, err) }

// Between returns the files that differ between two commits.
func (e *edits) Between(ctx context.Context, from, to string) []string {
	files, known := e.changed[[2]string{from, to}]
	if !known {
		var err error
		files, err = e.clone.ChangedFiles(ctx, from, to)
		e.keepErr(err)
		e.changed[[2]string{from, to}] = files
	}
	return slices.Clone(files)
}

// Files returns the inputs of some members whose code a merge changed.
func (e *edits) Files(ctx context.Context, m record.Merge, members ...string) (files []string) {
	for _, name := range members {
		key := editKey{from: m.Base, to: m.Commit, member: name}
		if _, known := e.files[key]; !known && e.inputs[name] != nil {
			e.files[key] = e.codeIn(ctx, m, e.inputs[name])
		}
		files = lists.Union(files, e.files[key])
	}
	return files
}

func (e *edits) codeIn(ctx context.Context, m record.Merge, inputs *tfscan.Inputs) []string {
	return codeAmong(inputs, e.Between(ctx, m.Base, m.Commit), func(file string) bool {
		key := [2]string{m.Commit, file}
		if _, known := e.layout[key]; !known {
			e.layout[key] = onlyLayout(ctx, e.clone, file, m.Base, m.Commit)
		}
		return e.layout[key]
	})
}

// Declarations returns the declaration files that a merge changed.
func (e *edits) Declarations(ctx context.Context, m record.Merge) []string {
	return slices.DeleteFunc(e.Between(ctx, m.Base, m.Commit), func(file string) bool { return !e.code.Declares(file) })
}

// Settings returns how a merge changed a member's settings in an environment. If the settings cannot be computed, the
// changed declaration files are compared instead.
func (e *edits) Settings(ctx context.Context, m record.Merge, env, member string) rootstate.SettingsEdit {
	key := editKey{from: m.Base, to: m.Commit, env: env, member: member}
	if _, known := e.settings[key]; !known {
		e.settings[key] = e.readSettings(ctx, m, env, member)
	}
	return e.settings[key]
}

func (e *edits) readSettings(ctx context.Context, m record.Merge, env, member string) rootstate.SettingsEdit {
	files := e.Declarations(ctx, m)
	if len(files) == 0 {
		return rootstate.SettingsEdit{}
	}
	edit, err := e.code.Settings(ctx, env, member, m.Base, m.Commit)
	e.keepErr(err)
	if edit.Before != nil || edit.After != nil {
		return edit
	}
	before, beforeErr := e.clone.ObjectIDs(ctx, m.Base, files...)
	after, afterErr := e.clone.ObjectIDs(ctx, m.Commit, files...)
	e.keepErr(errors.Join(beforeErr, afterErr))
	return rootstate.SettingsEdit{Before: before, After: after}
}

// Uncancelled leaves out each merge that a later one reverts for a member, together with that one.
func Uncancelled(ctx context.Context, clone *git.Clone, code Code, env, member string, oldestFirst []record.Merge) ([]record.Merge, error) {
	e := newEdits(clone, code, env)
	left := rootstate.Uncancelled(oldestFirst, func(later, earlier record.Merge) bool { return e.Reverts(ctx, later, earlier, member) })
	return left, e.Err
}

// Reverts reports whether a merge undoes exactly what an earlier one did to the files and settings of some members.
func (e *edits) Reverts(ctx context.Context, later, earlier record.Merge, members ...string) bool {
	filesOf := func(m record.Merge) []string { return slices.Sorted(slices.Values(e.Files(ctx, m, members...))) }
	files := filesOf(earlier)
	changed := len(files) > 0
	if !slices.Equal(files, filesOf(later)) {
		return false
	}
	if changed && !e.revertsFiles(ctx, later, earlier, files) {
		return false
	}
	for _, member := range members {
		edit := e.Settings(ctx, earlier, e.env, member)
		if !e.Settings(ctx, later, e.env, member).Reverts(edit) {
			return false
		}
		changed = changed || len(edit.Paths()) > 0
	}
	return changed
}

func (e *edits) revertsFiles(ctx context.Context, later, earlier record.Merge, files []string) bool {
	// The line sums of a merge and its revert cancel out, which rules out nearly every pair without a git command per
	// pair.
	if slices.ContainsFunc(files, func(file string) bool { return e.lineSum(ctx, earlier, file)+e.lineSum(ctx, later, file) != 0 }) {
		return false
	}
	same := func(a, b string) bool { return len(lists.Among(files, e.Between(ctx, a, b))) == 0 }
	if same(earlier.Commit, later.Base) {
		return same(earlier.Base, later.Commit)
	}
	undone := e.replay(ctx, earlier.Commit, earlier.Base, later.Base)
	return undone != "" && same(undone, later.Commit)
}

// lineSum adds the hashes of the lines that a merge added to a file, and subtracts those that it removed.
func (e *edits) lineSum(ctx context.Context, m record.Merge, file string) uint64 {
	sumAt := func(commit string) uint64 {
		sum, known := e.sums[[2]string{commit, file}]
		if known {
			return sum
		}
		text, _, _ := e.clone.ReadFile(ctx, commit, file) // a link or a submodule has no lines
		for line := range bytes.Lines(text) {
			h := fnv.New64a()
			_, _ = h.Write(line)
			sum += h.Sum64()
		}
		e.sums[[2]string{commit, file}] = sum
		return sum
	}
	return sumAt(m.Commit) - sumAt(m.Base)
}

// replay applies the diff between two commits onto a third, and returns the resulting commit, or "" after a conflict.
func (e *edits) replay(ctx context.Context, from, to, onto string) string {
	commit, known := e.replays[[3]string{from, to, onto}]
	if !known {
		var err error
		commit, err = e.clone.Replay(ctx, from, to, onto)
		e.keepErr(err)
		e.replays[[3]string{from, to, onto}] = commit
	}
	return commit
}

// Altered returns the files, among those given, in which merge m's change is no longer intact at the later commit at.
func (e *edits) Altered(ctx context.Context, m record.Merge, at string, files []string) []string {
	if files = lists.Among(files, e.Between(ctx, m.Commit, at)); len(files) == 0 {
		return nil
	}
	// Replaying the merge onto the later commit changes only the files where its change is not intact.
	if again := e.replay(ctx, m.Base, m.Commit, at); again != "" {
		return lists.Among(files, e.Between(ctx, at, again))
	}
	return files
}

// Restored returns the files, among those given, in which merge m's change has been undone at the later commit at.
func (e *edits) Restored(ctx context.Context, m record.Merge, at string, files []string) []string {
	if files = e.Altered(ctx, m, at, files); len(files) == 0 {
		return nil
	}
	// Reverting the merge on the later commit leaves alone the files where it is already undone.
	if undone := e.replay(ctx, m.Commit, m.Base, at); undone != "" {
		return lists.Without(files, e.Between(ctx, at, undone))
	}
	return lists.Without(files, e.Between(ctx, m.Base, at))
}
