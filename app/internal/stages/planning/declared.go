package planning

import (
	"cmp"
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/source/tfscan"
)

// Declared tells package history what the project of a session declares.
type Declared struct{ Session *Session }

// Inputs implements history.Code.
func (d Declared) Inputs() map[string]*tfscan.Inputs {
	all := map[string]*tfscan.Inputs{}
	for _, c := range d.Session.components {
		for _, ref := range MembersOf(c) {
			owner, step := d.Session.owner(ref)
			_, all[ref.Member()] = owner.in.scope.inputsOf(step)
		}
	}
	return all
}

// InputsAt implements history.Project.
func (d Declared) InputsAt(ctx context.Context, env, commit string) (map[string]*tfscan.Inputs, error) {
	all := map[string]*tfscan.Inputs{}
	then, err := d.scan(ctx, commit)
	if then == nil {
		return all, err
	}
	declared, found := then.env(env)
	for name, ref := range then.members() {
		if _, inputs := then.inputsOf(ref); inputs != nil && found && !ref.Component.Disabled && declared.Deploys(ref.Component) {
			all[name] = inputs
		}
	}
	return all, err
}

// Declares implements history.Code.
func (d Declared) Declares(file string) bool { return d.Session.in.scope.declares(file) }

// Lost implements history.Project.
func (d Declared) Lost(ctx context.Context, env, member, from, to string) (lost, isCommand bool, err error) {
	in := d.Session.in
	if _, found := in.scope.enabled(env, member); found && to == in.Checkout.Commit {
		return false, false, nil
	}
	before, beforeErr := d.scan(ctx, from)
	after, afterErr := d.scan(ctx, to)
	ref, had := before.enabled(env, member)
	if err := cmp.Or(beforeErr, afterErr); err != nil || !had || after == nil {
		return false, false, err
	}
	if before.roots[member] != nil {
		member = cmp.Or(after.rootWith(member, before.stateOf(member)), member)
	} else if _, found := after.member(member); !found {
		member, err = d.laterName(ctx, member, before, after)
	}
	_, has := after.enabled(env, member)
	return !has && err == nil, ref.Step().IsCommand(), err
}

// laterName follows a member without a state merge by merge, because one may move its files and another edit them.
func (d Declared) laterName(ctx context.Context, member string, before, after *scanned) (string, error) {
	in := d.Session.in
	landings, err := in.landingsSince(ctx, before.checkout.Commit)
	if err != nil {
		return "", err
	}
	for _, l := range landings {
		if l.base == after.checkout.Commit {
			break
		}
		if !slices.ContainsFunc(l.files, in.scope.declares) {
			continue
		}
		at, err := d.scan(ctx, l.commit)
		if err != nil {
			return "", err
		}
		if _, found := at.member(member); !found && at != nil {
			member, err = d.nameAfter(ctx, member, l.base, at)
		}
		if err != nil {
			return "", err
		}
		if _, found := at.member(member); found {
			before = at
		}
	}
	return d.nameAfter(ctx, member, before.checkout.Commit, after) // it may have been missing for a while
}

// nameAfter returns the name that after has for a member of an earlier commit.
func (d Declared) nameAfter(ctx context.Context, member, commit string, after *scanned) (string, error) {
	before, err := d.scan(ctx, commit)
	if before == nil {
		return member, err
	}
	renamed, err := d.Session.in.renames(ctx, before, after)
	return cmp.Or(renamed[member], member), err
}

// scan returns nil for a commit without a valid project.
func (d Declared) scan(ctx context.Context, commit string) (*scanned, error) {
	in := d.Session.in
	if commit == in.Checkout.Commit {
		return in.scope.scanned, nil
	}
	return in.scanAt(ctx, commit)
}

// enabled finds a member that an environment applies. s may be nil.
func (s *scanned) enabled(env, member string) (_ StepRef, found bool) {
	ref, found := s.member(member)
	if !found {
		return ref, false
	}
	declared, found := s.env(env)
	return ref, found && !ref.Component.Disabled && declared.Deploys(ref.Component)
}
