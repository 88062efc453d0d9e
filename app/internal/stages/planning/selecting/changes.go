package selecting

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/stages/planning/removals"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/lists"
)

// mayDropStateRead reports whether a change to these roots may have removed a read of another state. A secret that was
// read that way is then still in the root's state, and must be hidden in its plan.
func (sel Selector) mayDropStateRead(ctx context.Context, from string, roots, files []string) bool {
	if slices.ContainsFunc(roots, func(name string) bool { return len(sel.Scope.Roots[name].RemoteStates) > 0 }) {
		return true
	}
	// A removed module call matters only if there is a secret that it could have read.
	secrets := false
	for _, root := range sel.Scope.Roots {
		secrets = secrets || len(root.Sensitive) > 0
	}
	return len(roots) > 0 && slices.ContainsFunc(files, func(file string) bool {
		if secrets && strings.HasSuffix(file, ".hcl") { // a Terragrunt file may have had a dependency block
			return true
		}
		if !strings.Contains(file, ".tf") && !strings.Contains(file, ".tofu") {
			return false
		}
		old, _, err := sel.Scope.Client.Clone.ReadFile(ctx, from, file)
		mayReadInModule := secrets && bytes.Contains(old, []byte("module"))
		return err != nil || bytes.Contains(old, []byte("terraform_remote_state")) || mayReadInModule
	})
}

// changes finds the roots and components whose inputs differ, in any environment.
func (sel Selector) changes(ctx context.Context) (graph.Changes, error) {
	s := sel.Scope
	ch := graph.Changes{Components: append(slices.Sorted(maps.Keys(s.Moves)), sel.Components...), Roots: slices.Collect(maps.Keys(sel.Roots))}
	for _, r := range s.SortedRemovals() {
		ch.Components = append(ch.Components, r.Component)
	}
	if states := s.History.States; states != nil && states.Rewrite != nil && states.Rewrite.Base == sel.Base { // after a force push, no commit tells what is deployed
		for _, c := range sel.Scope.Linked.Components {
			if !c.Disabled {
				ch.Components = append(ch.Components, c.Name)
			}
		}
	}
	for _, from := range append([]string{sel.Base}, sel.Tried...) {
		files, err := sel.changedFiles(ctx, from)
		if err != nil {
			return ch, err
		}
		if !scanning.TouchesAny(sel.Paths, files) {
			continue
		}
		for name, root := range s.Roots {
			if root.Inputs.Touched(files) {
				ch.Roots = append(ch.Roots, name)
			}
		}
		for _, c := range sel.Scope.Linked.Components {
			_, changed := slices.BinarySearch(files, c.File)
			ownFileChanged := changed && !c.Plain // Plain components all share one file, so ignore edits to it
			if ownFileChanged || s.StepTouched(c, files) {
				ch.Components = append(ch.Components, c.Name)
			}
		}
		declares := slices.ContainsFunc(files, s.IsDeclaration)
		if !declares && !sel.mayDropStateRead(ctx, from, ch.Roots, files) {
			continue
		}
		// Compare a pull request with its base branch's tip, because its checkout includes what was merged since it branched off.
		if err := sel.Scope.Scanner.WithCommit(ctx, cmp.Or(sel.Scope.Onto, from), func(before *scanning.Scan) error {
			if before != nil {
				scoping.MarkSecretReaders(before, s.SecretReaders)
			}
			if !declares {
				return nil
			}
			sel.compare(before, files, &ch)
			if before == nil || sel.Scope.History.TracksStates() || sel.IgnoreRemoved {
				return nil
			}
			return removals.RefuseDropped(ctx, sel.Scope, before)
		}); err != nil {
			return ch, err
		}
	}
	slices.Sort(ch.Roots)
	ch.Roots = slices.Compact(ch.Roots)
	return ch, nil
}

// changedFiles returns the files that differ between a commit and Head, sorted. For a pull request, it adds the
// paths that those have after the merge, because the base branch may have moved them.
func (sel Selector) changedFiles(ctx context.Context, from string) ([]string, error) {
	files, err := sel.Scope.Client.Clone.ChangedFiles(ctx, from, sel.Head)
	if err != nil || sel.Scope.Onto == "" || sel.Scope.Onto == from {
		return files, err
	}
	merged, err := sel.Scope.Client.Clone.ChangedFiles(ctx, sel.Scope.Onto, sel.Scope.Checkout.Commit)
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(files, merged)))), err
}

// compare adds to ch the roots and components that edits of the declarations change. before is nil if the earlier
// declarations were invalid.
func (sel Selector) compare(before *scanning.Scan, files []string, ch *graph.Changes) {
	s := sel.Scope
	if before == nil {
		ch.Components = append(ch.Components, s.Project.TouchedBy(files)...)
		return
	}
	ch.Roots = append(ch.Roots, s.AsDeclared.Project.RootsChangedSince(before.Project)...)
	env, had := before.DeclaredEnv(s.Env.Name)
	_, has := s.Scan.DeclaredEnv(s.Env.Name)
	if had {
		sel.Findings.deletesEnv = !has && before.Checkout.Workspace.Declaration.HasEnvs() && len(s.Envs) > 0
	}
	for _, c := range s.Project.Components {
		envEdited := had && c.ChangedByEnv(env, s.Env)
		envAdded := !had && has && s.Env.Deploys(c)
		if envEdited || envAdded {
			ch.Components = append(ch.Components, c.Name)
		}
	}
	sel.Findings.removed = lists.Union(sel.Findings.removed, lists.Without(before.StatelessSteps(), s.StatelessSteps()))
}

// reach returns the components that changes affect, in all environments. indirect lists those of this environment that
// are affected only through a dependency.
func (sel Selector) reach(changes graph.Changes) (reached map[string]bool, indirect []string) {
	s := sel.Scope
	followers := map[string][]string{}
	disabled := map[string]bool{}
	for _, c := range s.Project.Components {
		if c.Disabled {
			disabled[c.Name] = true
		}
		for _, upstream := range slices.Concat(s.Components[c.Name].Dependencies(), s.Unordered[c.Name]) {
			followers[upstream] = append(followers[upstream], c.Name)
		}
	}
	queue := slices.Clone(changes.Components)
	for _, root := range changes.Roots {
		queue = append(queue, s.Claims[root])
	}
	reached = map[string]bool{}
	for _, name := range queue {
		reached[name] = true
	}
	queue = slices.DeleteFunc(queue, func(name string) bool { return name == "" || disabled[name] })
	for ; len(queue) > 0; queue = queue[1:] {
		for _, name := range followers[queue[0]] {
			if reached[name] {
				continue
			}
			reached[name] = true
			queue = append(queue, name)
			if !s.Components[name].Disabled {
				indirect = append(indirect, name)
			}
		}
	}
	return reached, indirect
}
