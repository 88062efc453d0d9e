package removals

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// RefuseDropped refuses a change that removes a root. It is for commands that cannot destroy one.
func RefuseDropped(ctx context.Context, s *scoping.Scope, before *scanning.Scan) error {
	for _, name := range s.AsDeclared.DroppedSince(before) {
		left, err := droppedWithFiles(ctx, s.Client.Clone, before, s.AsDeclared, name)
		if err != nil {
			return err
		}
		if root := before.Project.Roots[name]; !left && !before.Roots[name].Empty && !s.Project.Abandons(name) {
			return repository.Refusef("%s:%d: root %q is no longer declared, and only an apply or a promote destroys its resources; %s", root.File, root.Line, name, AbandonHint(s.Project, name))
		}
	}
	return nil
}

// find adds a component for each root that this environment has applied and the change removes.
func (f *finder) find(ctx context.Context) (err error) {
	now := f.scope
	var onto *scanning.Scan
	if f.scope.Onto != "" {
		if onto, err = f.scope.Scanner.AtIfChanged(ctx, f.scope.Onto, now.IsDeclaration); onto == nil {
			return err
		}
		f.left.Renamed, err = f.scope.Scanner.Renames(ctx, onto, now.Scan)
		if err != nil {
			return err
		}
		if len(now.DroppedSince(onto))+len(f.droppedSteps(onto)) == 0 {
			return nil
		}
	}
	past, err := f.scope.History.Progress(ctx)
	if err != nil {
		return err
	}
	commits, err := f.scope.History.CommitsOf(ctx, past)
	if err != nil {
		return err
	}
	var found trails
	for i, commit := range commits {
		dropped, err := f.droppedSince(ctx, commit, func(name string) bool { return past.MayHaveRun(name, commits, i) })
		if err != nil {
			return err
		}
		for _, t := range dropped {
			removedByEarlierMerge := onto != nil && t.gone
			if found.have(t.name, t.state) || now.HasRoot(t.name, t.state) || removedByEarlierMerge {
				continue
			}
			last := past.States[t.names[0]]
			before, _ := now.Scanner.Cached(commit)
			if own, err := f.removeRoot(ctx, before, t, last.Destroyed && last.Started == commit); err != nil {
				return err
			} else if own {
				found = append(found, t)
			}
		}
	}
	if err := f.findRemovedSteps(ctx, past, commits, onto); err != nil {
		return err
	}
	if onto == nil && len(now.Removals) > 0 { // only an apply needs to order the destroys
		return f.findReaders(ctx, past, commits)
	}
	if onto != nil {
		for _, name := range now.DroppedSince(onto) {
			if !found.have(name, onto.StateOf(name)) && f.scope.Env.Deploys(onto.ComponentOf(name)) {
				f.left.Notices = append(f.left.Notices, fmt.Sprintf("root %s is removed before environment %s has applied it, so nothing is destroyed", name, f.scope.Env.Name))
			}
		}
	}
	return nil
}

type trails []trail

func (all trails) have(name string, state scanning.StateID) bool {
	return slices.ContainsFunc(all, func(t trail) bool { return slices.Contains(t.names, name) || t.state == state })
}

// droppedSince returns the history of each root that was applied with the code of a commit, and is no longer declared.
func (f *finder) droppedSince(ctx context.Context, commit string, ran func(root string) bool) (all trails, err error) {
	before, err := f.scope.Scanner.AtIfChanged(ctx, commit, f.scope.IsDeclaration)
	if before == nil {
		return nil, err
	}
	names := slices.DeleteFunc(f.scope.DroppedSince(before), func(name string) bool { return !ran(name) })
	if len(names) == 0 {
		return nil, nil
	}
	landings, err := f.scope.History.LandingsSince(ctx, commit)
	all = make(trails, len(names))
	for i := 0; i < len(names) && err == nil; i++ {
		all[i], err = f.follow(ctx, before, names[i], landings)
	}
	return all, err
}

// removeRoot adds the destroy of a removed root, or a notice that its resources stay. own is false if the root belongs
// to another environment.
func (f *finder) removeRoot(ctx context.Context, before *scanning.Scan, t trail, destroyed bool) (own bool, err error) {
	name := t.names[0]
	old, err := f.scope.At(ctx, before)
	if err != nil {
		return false, err
	}
	now := f.scope
	claim := before.Project.Claims()[name]
	c := old.Components[claim]
	r := &scoping.Removal{Component: claim, Old: old, Destroyed: destroyed}
	owners := scoping.EnvsWith(old.Envs, before.ComponentOf(name))
	if c != nil && c.Excluded != "" && slices.ContainsFunc(now.Envs, func(env project.Env) bool { return slices.Contains(owners, env.Name) }) {
		return false, nil
	}
	if t.abandoned {
		f.left.Notices = append(f.left.Notices, fmt.Sprintf("root %s is removed and listed in terraform.abandon, so its resources and its state stay in place", t.name))
		return true, nil
	}
	if why, err := f.whyLeft(ctx, t); err != nil {
		return false, err
	} else if why != "" {
		f.left.Notices = append(f.left.Notices, why)
		if slices.Contains(owners, f.scope.Env.Name) {
			f.left.States[before.StateOf(name).Hash()] = record.LeftState{Root: t.name, Commit: before.Checkout.Commit, Envs: owners}
		}
		return true, nil
	}
	if t.at != before {
		r.Unapplied = t.at.Checkout.Commit
	}
	_, hasEnv := now.Scan.DeclaredEnv(f.scope.Env.Name)
	successor, certain, err := f.successorElsewhere(before, name)
	wasInactive := c == nil || c.Disabled
	switch {
	case err != nil, certain, wasInactive && before.Roots[name].Empty:
		return true, err
	case successor != "":
		r.Err = MayBeRenamedError(name, successor)
	case !hasEnv, c != nil && c.Excluded != "" && len(owners) > 0:
		r.Err = repository.Refusef("its environment is removed too; keep or restore the environment until the removal of its roots has applied")
	case wasInactive:
		r.Err = repository.Refusef("at %s it was disabled, had no component or was in no environment, so that code may never have applied; restore and apply it first", project.Short(before.Checkout.Commit))
	default:
		r.Step, r.Err = stepref.OfRoot(c, name), old.Conflicts[claim]
		if r.Err == nil && !destroyed {
			r.Err = f.checkTrail(ctx, before, t)
		}
	}
	return true, f.scope.AddRemoval(r, before.Project.Roots[name], c)
}

// successorElsewhere looks in the other workspace projects for a root that has a removed root's state. If it cannot be
// certain, it returns a new root that may have it.
func (f *finder) successorElsewhere(before *scanning.Scan, name string) (root string, certain bool, err error) {
	for _, p := range f.scope.Checkout.Workspace.Projects {
		if p.ProjectName == f.scope.Project.ProjectName {
			continue
		}
		other, err := f.scope.Scanner.Scan(f.scope.Checkout, p)
		if err != nil || other.HasState(before.StateOf(name)) {
			return "", true, err
		}
		then, _ := repository.FindProject(before.Checkout.Workspace, p.ProjectName) // the project may not have existed then
		for _, candidate := range lists.Without(slices.Sorted(maps.Keys(p.Roots)), slices.Collect(maps.Keys(then.Roots))) {
			if other.Roots[candidate].State.MayBe(before.Roots[name].State) {
				root = candidate
			}
		}
	}
	return root, false, nil
}
