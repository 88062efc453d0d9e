package history

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"hash/fnv"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/source/tfscan"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/record"
)

// LayoutEdits returns the Terraform files that differ between two commits only in comments and spacing.
func LayoutEdits(ctx context.Context, clone *git.Clone, from, to string) ([]string, error) {
	files, err := clone.ChangedFiles(ctx, from, to)
	return slices.DeleteFunc(files, func(file string) bool { return !onlyLayout(ctx, clone, file, from, to) }), err
}

// onlyLayout is false for what cannot be read, such as a link.
func onlyLayout(ctx context.Context, clone *git.Clone, file, from, to string) bool {
	if !tfscan.HasLayout(file) {
		return false
	}
	before, had, beforeErr := clone.ReadFile(ctx, from, file)
	after, has, afterErr := clone.ReadFile(ctx, to, file)
	shadows := had != has && strings.HasSuffix(file, ".tofu") // even an empty one replaces the .tf file of its name
	return errors.Join(beforeErr, afterErr) == nil && !shadows && tfscan.SameCode(before, after)
}

// codeAmong returns those of some changed files that change the code in inputs.
func codeAmong(inputs *tfscan.Inputs, changed []string, isLayout func(file string) bool) []string {
	return slices.DeleteFunc(inputs.Among(changed), func(file string) bool { return !inputs.ReadsAsData(file) && isLayout(file) })
}

// CodeAmong returns those of the files edited between two commits that change the code in inputs.
func CodeAmong(ctx context.Context, clone *git.Clone, inputs *tfscan.Inputs, edited []string, from, to string) []string {
	return codeAmong(inputs, edited, func(file string) bool { return onlyLayout(ctx, clone, file, from, to) })
}

// Project tells what a project declares, at the commit that is planned and at earlier ones.
type Project interface {
	// Inputs returns the present inputs of each member, of any environment.
	Inputs() map[string]*tfscan.Inputs
	// InputsAt returns those of each root at a commit. It returns none if the project is not valid there.
	InputsAt(ctx context.Context, commit string) (map[string]*tfscan.Inputs, error)
	// Declares reports whether a file is a part of the declaration.
	Declares(file string) bool
	// Lost reports whether a member that an environment had at one commit is disabled or gone at a later one,
	// under any name. isCommand describes the member.
	Lost(ctx context.Context, env, member, from, to string) (lost, isCommand bool, err error)
}

// edits tells what merges did to the present code of members. A member may be of any
// environment. After a failure the answers are not valid, and Err is set.
type edits struct {
	Err error

	project Project
	clone   *git.Clone
	inputs  map[string]*tfscan.Inputs
	changed map[[2]string][]string
	layout  map[[2]string]bool
	sums    map[[2]string]uint64
	replays map[[3]string]string
}

func newEdits(clone *git.Clone, p Project) *edits {
	return &edits{
		project: p, clone: clone, inputs: p.Inputs(),
		changed: map[[2]string][]string{}, layout: map[[2]string]bool{}, sums: map[[2]string]uint64{}, replays: map[[3]string]string{},
	}
}

func (e *edits) note(err error) { e.Err = cmp.Or(e.Err, err) }

// Between returns the files that differ between two commits.
func (e *edits) Between(ctx context.Context, from, to string) []string {
	files, known := e.changed[[2]string{from, to}]
	if !known {
		var err error
		files, err = e.clone.ChangedFiles(ctx, from, to)
		e.note(err)
		e.changed[[2]string{from, to}] = files
	}
	return slices.Clone(files)
}

// Files returns the inputs of some members whose code a merge changed.
func (e *edits) Files(ctx context.Context, m record.Merge, members ...string) (files []string) {
	for _, name := range members {
		if inputs := e.inputs[name]; inputs != nil {
			files = lists.Union(files, e.codeIn(ctx, m, inputs))
		}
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

// Declarations returns those that a merge changed.
func (e *edits) Declarations(ctx context.Context, m record.Merge) []string {
	return slices.DeleteFunc(e.Between(ctx, m.Base, m.Commit), func(file string) bool { return !e.project.Declares(file) })
}

// Reverts reports whether a merge undoes exactly what an earlier one did to some members and to the declarations.
func (e *edits) Reverts(ctx context.Context, later, earlier record.Merge, members ...string) bool {
	filesOf := func(m record.Merge) []string {
		return slices.Sorted(slices.Values(lists.Union(e.Files(ctx, m, members...), e.Declarations(ctx, m))))
	}
	files := filesOf(earlier)
	if len(files) == 0 || !slices.Equal(files, filesOf(later)) {
		return false
	}
	// The sums rule out nearly every pair without starting git.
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

// replay returns "" after a conflict.
func (e *edits) replay(ctx context.Context, from, to, onto string) string {
	commit, known := e.replays[[3]string{from, to, onto}]
	if !known {
		var err error
		commit, err = e.clone.Replay(ctx, from, to, onto)
		e.note(err)
		e.replays[[3]string{from, to, onto}] = commit
	}
	return commit
}

// Altered returns those of a merge's files in which its change is not intact at a later commit.
func (e *edits) Altered(ctx context.Context, m record.Merge, at string, files []string) []string {
	if files = lists.Among(files, e.Between(ctx, m.Commit, at)); len(files) == 0 {
		return nil
	}
	// Making the change again alters nothing where it is intact.
	if again := e.replay(ctx, m.Base, m.Commit, at); again != "" {
		return lists.Among(files, e.Between(ctx, at, again))
	}
	return files
}

// Restored returns those of a merge's files in which a later commit has the content from before it.
func (e *edits) Restored(ctx context.Context, m record.Merge, at string, files []string) []string {
	if files = e.Altered(ctx, m, at, files); len(files) == 0 {
		return nil
	}
	// Undoing the change alters nothing where it is undone.
	if undone := e.replay(ctx, m.Commit, m.Base, at); undone != "" {
		return lists.Without(files, e.Between(ctx, at, undone))
	}
	return lists.Without(files, e.Between(ctx, m.Base, at))
}

// Lost calls Project.Lost.
func (e *edits) Lost(ctx context.Context, env, member, from, to string) (lost, isCommand bool) {
	lost, isCommand, err := e.project.Lost(ctx, env, member, from, to)
	e.note(err)
	return lost, isCommand
}

// LostSince returns a root whose code a merge changed, and that an environment lost between an earlier commit
// and the merge's base, or "".
func (e *edits) LostSince(ctx context.Context, env, commit string, m record.Merge) string {
	if commit == m.Base || len(e.Declarations(ctx, record.Merge{Base: commit, Commit: m.Base})) == 0 {
		return ""
	}
	then, err := e.project.InputsAt(ctx, commit)
	e.note(err)
	for _, name := range slices.Sorted(maps.Keys(then)) {
		if len(e.codeIn(ctx, m, then[name])) == 0 {
			continue
		}
		if lost, _ := e.Lost(ctx, env, name, commit, m.Base); lost {
			return name
		}
	}
	return ""
}
