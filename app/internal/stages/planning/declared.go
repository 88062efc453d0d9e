package planning

import (
	"cmp"
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
)

// Declared gives package history the members, inputs and settings of a session's project, at any commit.
type Declared struct{ Session *Session }

// Inputs implements history.Code.
func (d Declared) Inputs() map[string]*tfscan.Inputs {
	all := map[string]*tfscan.Inputs{}
	for _, c := range d.Session.components {
		for _, ref := range stepref.Members(c) {
			owner, step := d.Session.owner(ref)
			_, all[ref.Member()] = owner.Scope.InputsOf(step)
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
	declared, found := then.DeclaredEnv(env)
	for name, ref := range then.ByName() {
		if _, inputs := then.InputsOf(ref); inputs != nil && found && !ref.Component.Disabled && declared.Deploys(ref.Component) {
			all[name] = inputs
		}
	}
	return all, err
}

// Declares implements history.Code.
func (d Declared) Declares(file string) bool { return d.Session.Scope.IsDeclaration(file) }

// Lost implements history.Project.
func (d Declared) Lost(ctx context.Context, env, member, from, to string) (lost, isCommand bool, err error) {
	in := d.Session.in
	if _, found := in.scope.Enabled(env, member); found && to == in.Checkout.Commit {
		return false, false, nil
	}
	before, beforeErr := d.scan(ctx, from)
	after, afterErr := d.scan(ctx, to)
	ref, had := before.Enabled(env, member)
	if err := cmp.Or(beforeErr, afterErr); err != nil || !had || after == nil {
		return false, false, err
	}
	if before.Roots[member] != nil {
		member = cmp.Or(after.RootWith(member, before.StateOf(member)), member)
	} else if _, found := after.Member(member); !found {
		member, err = d.laterName(ctx, member, before, after)
	}
	_, has := after.Enabled(env, member)
	return !has && err == nil, ref.Step().IsCommand(), err
}

// laterName returns what a step without a Terraform state is called after a series of merges. It follows them one by
// one, because renames are found by file content, and one merge may move the files while another edits them.
func (d Declared) laterName(ctx context.Context, member string, before, after *scanning.Scan) (string, error) {
	in := d.Session.in
	landings, err := in.scope.History.LandingsSince(ctx, before.Checkout.Commit)
	if err != nil {
		return "", err
	}
	for _, l := range landings {
		if l.Base == after.Checkout.Commit {
			break
		}
		if !slices.ContainsFunc(l.Files, in.scope.IsDeclaration) {
			continue
		}
		at, err := d.scan(ctx, l.Commit)
		if err != nil {
			return "", err
		}
		if _, found := at.Member(member); !found && at != nil {
			member, err = d.nameAfter(ctx, member, l.Base, at)
		}
		if err != nil {
			return "", err
		}
		if _, found := at.Member(member); found {
			before = at
		}
	}
	return d.nameAfter(ctx, member, before.Checkout.Commit, after) // the commits in between may lack it, so compare directly
}

// nameAfter returns the name that a member of an earlier commit has in the scan after.
func (d Declared) nameAfter(ctx context.Context, member, commit string, after *scanning.Scan) (string, error) {
	before, err := d.scan(ctx, commit)
	if before == nil {
		return member, err
	}
	renamed, err := d.Session.Scope.Scanner.Renames(ctx, before, after)
	return cmp.Or(renamed[member], member), err
}

// scan returns the scan of the project at a commit, or nil if that commit has no valid project.
func (d Declared) scan(ctx context.Context, commit string) (*scanning.Scan, error) {
	in := d.Session.in
	if commit == in.Checkout.Commit {
		return in.scope.Scan, nil
	}
	return in.scope.Scanner.At(ctx, commit)
}
