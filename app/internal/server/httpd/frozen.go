package httpd

import (
	"context"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/server/inventory"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/sql/store"
)

// frozen lists the freezes of some repositories. It reads what reconciliation stored, not the ledger.
func (h *overviewPages) frozen(ctx context.Context, repos []store.Repo) (rows []pages.Frozen, _ error) {
	subjects, err := h.facts.Subjects.ToSettle(ctx)
	if err != nil {
		return nil, err
	}
	branches := inventory.Branches(subjects)
	var keys []storage.RepoFact[[]gather.Freeze]
	byKey := map[string]store.Repo{}
	for _, repo := range repos {
		byKey[repo.Key()] = repo
		for _, branch := range branches[repo.Key()] {
			keys = append(keys, storage.FactOf(repo.Key(), gather.FreezesFact(branch)))
		}
	}
	stored, err := storage.LoadFacts(ctx, h.facts.DB, keys)
	if err != nil {
		return nil, err
	}
	for _, key := range keys {
		for _, f := range stored[key] {
			rows = append(rows, frozenRow(byKey[key.RepoKey], f))
		}
	}
	return rows, nil
}

func frozenRow(repo store.Repo, f gather.Freeze) pages.Frozen {
	return pages.Frozen{
		Repo: repo.FullName(), Env: f.Env, Project: f.Project, URL: "/roots?" + placeQuery(repo.Key(), f.Env, f.Project),
		Roots: f.Hold.Members, Except: f.Hold.Except, By: wording(repo.Instance).name(f.Hold.By), Reason: f.Hold.Reason, Since: timeOf(f.Hold.Timestamp),
	}
}
