package repository

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/forges"
)

// withoutUpdaters removes the people who only merged the base branch into a pull request,
// as the "Update branch" button does. They wrote none of its code.
func (s *Client) withoutUpdaters(ctx context.Context, all forges.Authors, commits []git.Commit, base string) (forges.Authors, error) {
	var updated, wrote []string
	for _, c := range commits {
		addresses, err := s.Clone.Addresses(ctx, c)
		if err != nil {
			return all, err
		}
		if s.Clone.OnlyMerges(ctx, c, base) {
			updated = lists.Union(updated, addresses)
		} else {
			wrote = lists.Union(wrote, addresses)
		}
	}
	updated = lists.Without(updated, wrote)
	var updaters, writers []string
	for address, login := range all.ByEmail {
		if slices.Contains(updated, address) {
			updaters = append(updaters, login)
		} else {
			writers = append(writers, login)
		}
	}
	all.Logins, all.Unresolved = lists.Without(all.Logins, lists.Without(updaters, writers)), lists.Without(all.Unresolved, updated)
	return all, nil
}
