package repository

import (
	"context"
	"errors"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/central"
	"github.com/chant-bot/chant/forges"
)

// NameFaults looks up the users and teams in some lists, and returns the problems. After an error, it still returns
// those of the names that it could look up.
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

// LookUp asks the forge whether the user or team in an approver list or CODEOWNERS entry exists. An entry for another
// forge is not checked.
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
	if exists { // on Forgejo, a visible team may still have hidden members, so try to read one
		const anyone = "chant" // any login will do: the forge checks access first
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
