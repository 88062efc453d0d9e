package recording

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/forges"
)

// readPeople reads the authors, and the reviewers if the review rule holds before or after the commit.
func (r *recording) readPeople(ctx context.Context, reviewed bool) error {
	client := r.in.Client
	if reviewed && client.Forge == nil {
		return repository.ErrNoReviews
	}
	var err error
	if r.merged {
		err = r.readPullPeople(ctx, reviewed)
	} else if reviewed {
		err = r.readPushPeople(ctx)
	}
	if err != nil || !reviewed {
		return err
	}
	r.accounts, err = repository.FindAccounts(ctx, client, r.accounts, r.authors)
	return err
}

func (r *recording) readPullPeople(ctx context.Context, reviewed bool) (err error) {
	client := r.in.Client
	r.authors, err = client.Authors(ctx, r.change, r.base())
	if err != nil || !reviewed {
		return err
	}
	r.accounts = append(r.accounts, repository.AccountOf(client, r.change.Author))
	r.rule, err = client.ReviewRule(ctx, r.change, r.base())
	if err != nil || !repository.IsServer(client) {
		return err
	}
	// A forge marks a pull request merged once any pushed commit contains its head. If that commit has other content too,
	// its pusher is an author.
	_, tree, _, err := client.Clone.DraftMerge(ctx, r.base(), r.change.Head)
	if err != nil || tree == r.commit.Tree {
		return err
	}
	return r.addPusher(ctx)
}

func (r *recording) readPushPeople(ctx context.Context) error {
	client := r.in.Client
	claimed, err := repository.PushAuthors(ctx, client, r.commit)
	if err != nil && !errors.Is(err, forges.ErrNotSupported) {
		return err
	}
	// Drop unknown addresses: a pushed commit cannot be rewritten, so they would close the gate forever.
	r.authors = applygates.AuthorsRule(claimed).Authors
	if !repository.IsServer(client) {
		return nil
	}
	if err := r.addPusher(ctx); err != nil {
		return err
	}
	if slices.Contains(r.authors, cover.UnknownPusher) { // addresses can be forged: require an extra approver
		r.authors = []string{cover.UnknownPusher}
	}
	return nil
}

// addPusher makes the pusher an author, because git does not verify the addresses in a commit.
func (r *recording) addPusher(ctx context.Context) error {
	pusher, err := repository.Pusher(ctx, r.in.Client, r.in.Branch, r.commit.SHA)
	if err != nil {
		return err
	}
	if pusher.Login == "" {
		r.addAuthors([]string{cover.UnknownPusher})
		return nil
	}
	account := repository.AccountOf(r.in.Client, pusher)
	r.accounts = append(r.accounts, account)
	r.addAuthors([]string{account.Name})
	return nil
}
