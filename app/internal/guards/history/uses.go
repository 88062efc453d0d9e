package history

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Pull is a pull request that is being planned.
type Pull struct {
	// Below has the merges under the pull request that are unapplied, or whose code never ran because a plan was empty.
	Below rootstate.Span
	// Merged is the commit that results from merging the pull request into Base.
	Base, Merged string
	// Roots has the planned members, with true for one whose state is empty.
	Roots map[string]bool
	// Renamed has the new names of roots.
	Renamed map[string]string
}

// Uses returns, by root, the unapplied commits whose code a pull request brings into that root. See [guards.Origin.Uses].
func (r Records) Uses(ctx context.Context, clone *git.Clone, p Project, pull Pull) (map[string][]string, error) {
	uses := map[string][]string{}
	var commits []string
	for _, m := range pull.Below.Adoptable() {
		commits = append(commits, m.Commit)
	}
	if len(commits)+len(pull.Below.Unrecorded) == 0 {
		return uses, nil
	}
	merges, unreadable := r.Merges(commits)
	if len(unreadable) > 0 {
		return nil, unreadable[0].Err
	}

	u := usesReader{Pull: pull, edits: newEdits(clone, p, r.env)}
	u.atBase = sync.OnceValue(func() map[string]*tfscan.Inputs {
		inputs, err := p.InputsAt(ctx, r.env, pull.Base)
		u.edits.keepErr(err)
		renamed := maps.Clone(inputs)
		for old, name := range pull.Renamed {
			renamed[name] = inputs[old]
		}
		return renamed
	})
	for _, m := range slices.Concat(merges, pull.Below.Unrecorded) {
		for root := range pull.Roots {
			if u.uses(ctx, m, root) {
				uses[root] = append(uses[root], m.Commit)
			}
		}
	}
	return uses, u.edits.Err
}

type usesReader struct {
	Pull
	edits *edits
	// atBase returns each root's input files at the pull request's base. It needs a checkout, so it is called last.
	atBase func() map[string]*tfscan.Inputs
}

func (u usesReader) uses(ctx context.Context, m record.Merge, root string) bool {
	switch {
	case slices.Contains(m.Changed, root) && !u.Below.IsReverted(m.Commit, root):
		return false
	case !u.edits.canRead(ctx, m): // its edits are unknown, so assume that a new root uses them
		return u.Roots[root]
	}
	files := u.edits.Files(ctx, m, root)
	switch {
	case len(files) == 0:
		return u.Roots[root] && u.sharesSettings(ctx, m, root)
	case m.Status == "": // no record says yet which roots it changed
		return true
	}
	before := u.atBase()[root]
	return before == nil || len(before.Among(files)) < len(files)
}

// sharesSettings reports whether a root is new, and has a setting that a merge gave other roots.
func (u usesReader) sharesSettings(ctx context.Context, m record.Merge, root string) bool {
	e := u.edits
	if len(e.Declarations(ctx, m)) == 0 || u.atBase()[root] != nil {
		return false
	}
	own, err := e.code.Settings(ctx, e.env, root, u.Merged, u.Merged)
	e.keepErr(err)
	return m.Status == "" || slices.ContainsFunc(m.Changed, func(other string) bool { return e.Settings(ctx, m, e.env, other).Reaches(own.After) })
}

// canRead reports whether the clone has a merge's commits. A shallow or stale clone may not.
func (e *edits) canRead(ctx context.Context, m record.Merge) bool {
	if _, known := e.changed[[2]string{m.Base, m.Commit}]; known {
		return true
	}
	_, baseErr := e.clone.TreeOf(ctx, m.Base)
	_, err := e.clone.TreeOf(ctx, m.Commit)
	return baseErr == nil && err == nil
}
