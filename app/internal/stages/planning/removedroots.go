package planning

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/rules/deployable"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/app/internal/util/settings"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// removal is a root or a step that is no longer declared. A component of its own destroys its resources,
// with the code of an earlier commit.
type removal struct {
	order     int // as it was declared
	component string
	kind      string // of a step without a state
	old       *Session
	step      StepRef // in old
	destroyed bool
	// undecided says that the step had no field "delete", so its destroy must be empty.
	undecided bool
	unapplied string // the last commit that changed the root after old's
	err       error  // why it cannot be planned
	// readers are the components whose deployed code needs it.
	readers []string
}

// removalOf returns nil for a step that is still declared.
func (s *scope) removalOf(ref StepRef) *removal {
	if r := s.removals[ref.Member()]; r != nil && !ref.IsGate() && r.component == ref.Component.Name {
		return r
	}
	return nil
}

func (r *removal) noun() string {
	if r.kind != "" {
		return "step"
	}
	return "root"
}

// notices describe the destroy.
func (r *removal) notices(p project.Project, name string) []string {
	notices := []string{fmt.Sprintf("%s %s is removed, so this plan destroys its resources with its code of %s; %s", r.noun(), name, project.Short(r.old.in.Checkout.Commit), abandonHint(p, name))}
	if r.unapplied != "" {
		notices = append(notices, fmt.Sprintf("the changes to %s %s up to %s have not applied, and the destroy does not use them", r.noun(), name, project.Short(r.unapplied)))
	}
	return notices
}

func abandonHint(p project.Project, root string) string {
	return "to leave them in place, " + settings.In(deployable.ConfigFile(p), settings.Set("terraform.abandon", settings.Texts(root))).Add()
}

// dropped returns the roots of before whose name and state are both gone. One that still has either
// was only renamed or moved.
func (s *scanned) dropped(before *scanned) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(before.roots)), func(name string) bool { return s.has(name, before.stateOf(name)) })
}

func (s *scanned) has(name string, state stateID) bool {
	return s.roots[name] != nil || s.hasState(state)
}

func (s *scanned) hasState(state stateID) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(s.roots)), func(name string) bool { return s.stateOf(name) == state })
}

// componentOf returns a component without a name for a root that has none.
func (s *scanned) componentOf(root string) *project.Component {
	for _, c := range s.project.Components {
		if slices.Contains(c.Roots(), root) {
			return c
		}
	}
	return &project.Component{}
}

// refuseDropped refuses a removal in a command that cannot destroy.
func (in PlanInput) refuseDropped(ctx context.Context, before *scanned) error {
	s := in.scope
	for _, name := range s.declared.dropped(before) {
		left, err := in.leftByRules(ctx, before, s.declared, name)
		if err != nil {
			return err
		}
		if root := before.project.Roots[name]; !left && !before.roots[name].Empty && !s.project.Abandons(name) {
			return failure.Refusef("%s:%d: root %q is no longer declared, and only an apply or a promote destroys its resources; %s", root.File, root.Line, name, abandonHint(s.project, name))
		}
	}
	return nil
}

// findRemovals adds a component for each root that this environment has applied and the change removes.
func (s *Session) findRemovals(ctx context.Context) (err error) {
	in, now := s.in, s.in.scope
	var onto *scanned
	if in.Onto != "" {
		if onto, err = in.scanIf(ctx, in.Onto, now.declares); onto == nil {
			return err
		}
		now.renamed, err = in.renames(ctx, onto, now.scanned)
		if err != nil {
			return err
		}
		if len(now.dropped(onto))+len(in.droppedSteps(onto)) == 0 {
			return nil
		}
	}
	past, err := in.progress(ctx)
	if err != nil {
		return err
	}
	commits, err := in.commitsOf(ctx, past)
	if err != nil {
		return err
	}
	var found trails
	for i, commit := range commits {
		dropped, err := in.droppedSince(ctx, commit, func(name string) bool { return past.mayHaveRun(name, commits, i) })
		if err != nil {
			return err
		}
		for _, t := range dropped {
			if found.have(t.name, t.state) || now.has(t.name, t.state) || onto != nil && t.gone {
				continue
			}
			last := past.states[t.names[0]]
			if own, err := s.remove(ctx, now.earlier[commit], t, last.Destroyed && last.Started == commit); err != nil {
				return err
			} else if own {
				found = append(found, t)
			}
		}
	}
	if err := s.findRemovedSteps(ctx, past, commits, onto); err != nil {
		return err
	}
	if onto == nil && len(now.removals) > 0 { // only an apply has an order
		return s.findReaders(ctx, past, commits)
	}
	if onto != nil {
		for _, name := range now.dropped(onto) {
			if !found.have(name, onto.stateOf(name)) && in.Env.Deploys(onto.componentOf(name)) {
				now.notices = append(now.notices, fmt.Sprintf("root %s is removed before environment %s has applied it, so nothing is destroyed", name, in.Env.Name))
			}
		}
	}
	return nil
}

type trails []trail

func (all trails) have(name string, state stateID) bool {
	return slices.ContainsFunc(all, func(t trail) bool { return slices.Contains(t.names, name) || t.state == state })
}

// droppedSince follows the roots of a commit that ran with its code and are now gone.
func (in PlanInput) droppedSince(ctx context.Context, commit string, ran func(root string) bool) (all trails, err error) {
	before, err := in.scanIf(ctx, commit, in.scope.declares)
	if before == nil {
		return nil, err
	}
	names := slices.DeleteFunc(in.scope.dropped(before), func(name string) bool { return !ran(name) })
	if len(names) == 0 {
		return nil, nil
	}
	landings, err := in.landingsSince(ctx, commit)
	all = make(trails, len(names))
	for i := 0; i < len(names) && err == nil; i++ {
		all[i], err = in.follow(ctx, before, names[i], landings)
	}
	return all, err
}

// remove handles one removed root, and reports whether it was this environment's.
func (s *Session) remove(ctx context.Context, before *scanned, t trail, destroyed bool) (own bool, err error) {
	name := t.names[0]
	old, err := s.sessionAt(ctx, before)
	if err != nil {
		return false, err
	}
	now, claim := s.in.scope, before.project.Claims()[name]
	c, r := old.components[claim], &removal{component: claim, old: old, destroyed: destroyed}
	owners := envsWith(old.in.Envs, before.componentOf(name))
	if c != nil && c.Excluded != "" && slices.ContainsFunc(now.envs, func(env project.Env) bool { return slices.Contains(owners, env.Name) }) {
		return false, nil
	}
	if t.abandoned {
		now.notices = append(now.notices, fmt.Sprintf("root %s is removed and listed in terraform.abandon, so its resources and its state stay in place", t.name))
		return true, nil
	}
	if why, err := s.in.whyLeft(ctx, t); err != nil {
		return false, err
	} else if why != "" {
		now.notices = append(now.notices, why)
		if slices.Contains(owners, s.in.Env.Name) {
			now.left[before.stateOf(name).hash()] = record.LeftState{Root: t.name, Commit: before.checkout.Commit, Envs: owners}
		}
		return true, nil
	}
	if t.at != before {
		r.unapplied = t.at.checkout.Commit
	}
	_, hasEnv := now.scanned.env(s.in.Env.Name)
	successor, certain, err := s.successorElsewhere(before, name)
	switch {
	case err != nil, certain, (c == nil || c.Disabled) && before.roots[name].Empty:
		return true, err
	case successor != "":
		r.err = mayBeRenamed(name, successor)
	case !hasEnv, c != nil && c.Excluded != "" && len(owners) > 0:
		r.err = failure.Refusef("its environment is removed too; keep or restore the environment until the removal of its roots has applied")
	case c == nil || c.Disabled:
		r.err = failure.Refusef("at %s it was disabled, had no component or was in no environment, so that code may never have applied; restore and apply it first", project.Short(before.checkout.Commit))
	default:
		if r.step, r.err = stepOf(c, name), old.in.scope.conflicts[claim]; r.err == nil && !destroyed {
			r.err = s.in.checkTrail(ctx, before, t)
		}
	}
	return true, s.addRemoval(r, before.project.Roots[name], c)
}

func (s *Session) addRemoval(r *removal, root project.Root, old *project.Component) error {
	for n, claim := 1, r.component; r.component == "" || s.components[r.component] != nil; n++ {
		r.component = fmt.Sprintf("%s-removed-%d", cmp.Or(claim, "root"), n)
	}
	c, err := project.Removal(r.component, root, old)
	if err != nil {
		return err
	}
	r.order = root.Order
	now, p := s.in.scope, &s.in.Project
	now.removals[root.Name], now.secretReaders[root.Name], s.components[c.Name] = r, r.old.in.scope.secretReaders[root.Name], c
	p.Components = append(p.Components, c)
	if r.kind != "" {
		asStep(c, r.kind, root.Name)
		return nil
	}
	p.Roots = maps.Clone(p.Roots)
	p.Roots[root.Name] = root
	return nil
}

// successorElsewhere finds a root of another project of the workspace that has, or may have, a removed root's state.
func (s *Session) successorElsewhere(before *scanned, name string) (root string, certain bool, err error) {
	for _, p := range s.in.Checkout.Workspace.Projects {
		if p.Member == s.in.Project.Member {
			continue
		}
		other, err := s.in.scan(s.in.Checkout, p)
		if err != nil || other.hasState(before.stateOf(name)) {
			return "", true, err
		}
		then, _ := repository.FindProject(before.checkout.Workspace, p.Member) // it may be new
		for _, candidate := range lists.Without(slices.Sorted(maps.Keys(p.Roots)), slices.Collect(maps.Keys(then.Roots))) {
			if other.roots[candidate].State.MayBe(before.roots[name].State) {
				root = candidate
			}
		}
	}
	return root, false, nil
}

func mayBeRenamed(removed, successor string) error {
	return failure.Refusef("chant cannot tell whether root %s now has its state; if it does not, remove %s after %[1]s has applied", successor, removed)
}

// orderRemovals reverses the old dependencies of removed roots on and from the selected components.
// An order that would form a cycle is left out, so deployed readers come first.
func (in PlanInput) orderRemovals(selected []string) {
	s := in.scope
	after := func(later, earlier string) {
		if !slices.Contains(s.components[later].DependsOn, earlier) {
			project.Infer(s.components, later, earlier, nil)
		}
	}
	removals := slices.DeleteFunc(s.sortedRemovals(), func(r *removal) bool { return r.err != nil })
	for _, r := range removals {
		for _, reader := range lists.Among(selected, r.readers) {
			after(r.component, reader)
		}
	}
	for _, r := range removals {
		selected = lists.Without(selected, []string{r.component})
		for _, other := range removals {
			name, its := r.step.Component.Name, other.step.Component.Name
			if name == its && other.step.Index < r.step.Index || name != its && r.old.needs(name, its) {
				after(other.component, r.component)
			}
		}
	}
	for _, r := range removals {
		for _, name := range selected {
			if r.old.needs(r.step.Component.Name, name) {
				after(name, r.component)
			} else if r.old.needs(name, r.step.Component.Name) {
				after(r.component, name)
			}
		}
	}
	s.destroyLast(selected)
	for i, c := range in.Project.Components {
		in.Project.Components[i] = s.components[c.Name]
	}
}

func (s *scope) sortedRemovals() []*removal {
	return slices.SortedFunc(maps.Values(s.removals), func(a, b *removal) int { return cmp.Compare(a.component, b.component) })
}

// needs reports whether a component is another, or depends on it at any depth.
func (s *Session) needs(component, upstream string) bool {
	return slices.Contains(s.withDependencies([]string{component}), upstream)
}

// removedMembers describes the projects that a change takes out of the workspace. No plan is made for them.
func removedMembers(before *project.Declaration, now []project.Project) (notices []string) {
	for _, m := range before.Members {
		if m.Kind == "chant" && !slices.ContainsFunc(now, func(p project.Project) bool { return p.Member == m.Name || p.Dir == m.Dir }) {
			notices = append(notices, fmt.Sprintf("workspace member %s is removed, and any resources of its roots are left behind; to destroy them, remove and apply those roots first", m.Name))
		}
	}
	return notices
}

func (p *PullPlan) addStateChanges(notices []string) {
	p.Report.StateChanges, p.Report.Warnings = slices.Concat(notices, p.Report.StateChanges), slices.Concat(notices, p.Report.Warnings)
}
