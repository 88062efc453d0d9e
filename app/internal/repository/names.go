package repository

import (
	"context"
	"errors"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/central"
	"github.com/chant-bot/chant/forges"
)

// NameFaults looks up the people and teams of some lists. With an error, it returns the faults among the others.
func NameFaults(ctx context.Context, forge forges.Forge, repo engine.Repo, lists []central.NameList) ([]central.NameFault, error) {
	found := map[string]central.NameLookup{}
	var first error
	for _, list := range lists {
		for _, entry := range list.Names {
			if _, known := found[entry]; known {
				continue
			}
			lookup, err := LookUp(ctx, forge, repo, entry)
			found[entry] = lookup
			if first == nil {
				first = err
			}
		}
	}
	return central.NameFaults(lists, found), first
}

// LookUp asks the forge for an entry of an approver list or of CODEOWNERS. It finds no fault in one of another forge.
func LookUp(ctx context.Context, forge forges.Forge, repo engine.Repo, entry string) (central.NameLookup, error) {
	name := strings.TrimPrefix(repo.Instance.ShortName(entry), "@")
	if name == entry || strings.HasPrefix(name, "@") || forge == nil {
		return central.NameLookup{}, nil
	}
	org, team, isTeam := strings.Cut(name, "/")
	if !isTeam {
		_, err := forge.Permission(ctx, repo, name)
		if errors.Is(err, forges.ErrNotFound) {
			return central.NameLookup{Name: name, Absent: true}, nil
		}
		return central.NameLookup{}, err
	}
	exists, err := forge.HasTeam(ctx, org, team)
	if exists { // Forgejo lists a team to people who may not see its members
		const anyone = "chant" // the forge refuses before it looks for the account
		_, err = forge.TeamMember(ctx, org, team, anyone)
	}
	if refusal, denied := errors.AsType[*forges.Forbidden](err); denied {
		return central.NameLookup{Name: name, IsTeam: true, Needs: refusal.Permission}, nil
	}
	if err != nil {
		return central.NameLookup{}, err
	}
	return central.NameLookup{Name: name, IsTeam: true, Absent: !exists}, nil
}
