package repairing

import (
	"cmp"
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// ProjectOf returns the workspace project that has a root. projectName may be "", and "." names the root project.
func (e Env) ProjectOf(ctx context.Context, root, projectName string) (string, error) {
	rootsByProject := map[string][]string{}
	for _, p := range e.Projects {
		roots, err := e.identities(ctx, e.tip, p)
		if err != nil {
			return "", err
		}
		rootsByProject[p] = namesOf(roots)
	}
	if err := e.checkRoots([]string{root}, rootsByProject); err != nil {
		return "", err
	}
	var names, chosen []string
	for _, p := range e.Projects {
		if name := cmp.Or(p, "."); slices.Contains(rootsByProject[p], root) {
			if names = append(names, name); projectName == "" || projectName == name {
				chosen = append(chosen, p)
			}
		}
	}
	if len(chosen) != 1 {
		return "", repository.Refusef("name the workspace member of %s with --member, one of: %s", root, listed(names))
	}
	return chosen[0], nil
}

// Request stores a repair for the next apply job, once for each line of a comment.
func (e Env) Request(ctx context.Context, projectName string, r record.Repair, by record.Account) error {
	defer repository.SetSnapshot(e.client, nil)
	prefix := project.LedgerPrefix(projectName)
	return repository.Pushed(e.client.Ledger.Update(ctx, "Repair requested", func(snap *ledger.Snapshot) ([]ledger.File, error) {
		all, err := repository.ReadRepairs(snap, prefix)
		if err != nil || slices.ContainsFunc(all, func(other record.Repair) bool { return other.Comment == r.Comment }) {
			return nil, err
		}
		r.Number, r.Env, r.Status = len(all)+1, e.Name, record.RepairWaiting
		files, err := repository.RepairFiles(snap, prefix, r)
		if err != nil {
			return nil, err
		}
		account, err := repository.AccountFiles(snap, by)
		return append(files, account...), err
	}))
}
