package httpd

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/server/inventory"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/sql/store"
)

// frozen lists the freezes of some repositories. It reads what reconciliation stored, not the ledger.
func (h *overviewPages) frozen(ctx context.Context, repos []store.Repo) (rows []pages.Frozen, _ error) {
	subjects, err := h.facts.Subjects.ToSettle(ctx)
	if err != nil {
		return nil, err
	}
	branches := inventory.Branches(subjects)
	var keys []store.PostKey
	byKey := map[string]store.Repo{}
	for _, repo := range repos {
		byKey[repo.Key()] = repo
		for _, branch := range branches[repo.Key()] {
			keys = append(keys, store.PostKey{RepoKey: repo.Key(), Target: gather.FreezesTarget(branch)})
		}
	}
	stored, err := h.facts.Said.Hashes(ctx, keys)
	if err != nil {
		return nil, err
	}
	for _, key := range keys {
		if stored[key] == "" {
			continue
		}
		var freezes []gather.Freeze
		if err := json.Unmarshal([]byte(stored[key]), &freezes); err != nil {
			return nil, fmt.Errorf("reading %s: %w", key.Target, err)
		}
		for _, f := range freezes {
			rows = append(rows, frozenRow(byKey[key.RepoKey], f))
		}
	}
	return rows, nil
}

func frozenRow(repo store.Repo, f gather.Freeze) pages.Frozen {
	return pages.Frozen{
		Repo: repo.FullName(), Env: f.Env, Member: f.Member, URL: "/roots?" + placeQuery(repo.Key(), f.Env, f.Member),
		Roots: f.Hold.Members, Except: f.Hold.Except, By: wording(repo.Instance).name(f.Hold.By), Reason: f.Hold.Reason, Since: timeOf(f.Hold.Timestamp),
	}
}
