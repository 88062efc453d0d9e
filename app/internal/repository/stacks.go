package repository

import (
	"context"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/forges"
)

// addLowerAuthors adds the authors of the pull requests below this one in a stack. Its plan includes their changes,
// which they could otherwise approve here. commits are those that were planned.
func (s *Client) addLowerAuthors(ctx context.Context, known *forges.Authors, change engine.Change, commits []git.Commit, base string) error {
	stacks, ok := s.Forge.(forges.Stacks)
	if !ok || change.Layer < 2 {
		return nil
	}
	below, err := stacks.Below(ctx, s.Repo, change.Number)
	if err != nil {
		return err
	}
	for _, lower := range below {
		if lower.State == engine.Merged && !slices.Contains(SHAs(commits), lower.Head) {
			continue
		}
		found, err := s.Forge.Authors(ctx, s.Repo, lower.Number)
		if err != nil {
			return fmt.Errorf("reading who wrote #%d: %w", lower.Number, err)
		}
		for email, login := range found.ByEmail {
			known.Add(email, login)
		}
		for _, email := range found.Unresolved {
			known.Add(email, "")
		}
		openers, err := s.openers(ctx, lower)
		if err != nil {
			return err
		}
		known.Logins, err = s.withPushers(ctx, slices.Concat(known.Logins, found.Logins, openers), lower, base)
		if err != nil {
			return err
		}
	}
	return nil
}
