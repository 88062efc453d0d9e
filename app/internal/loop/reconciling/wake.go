package reconciling

import (
	"context"
	"crypto/rand"

	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/engine"
)

// NewsTarget is the post that changes whenever a fact about a branch is stored in the database.
func NewsTarget(branch string) string { return "news:" + branch }

// Wake has a branch reconciled after a fact about it was stored. The branch finds the merges that it concerns.
func (r *Reconciler) Wake(ctx context.Context, repo engine.Repo, branch string) error {
	if err := r.Poster.Posts.SavePost(ctx, repo, NewsTarget(branch), posting.Post{Hash: rand.Text()}); err != nil {
		return err
	}
	return r.raise(ctx, repo, BranchOf(branch))
}

// fingerprint changes with the facts that a branch's standings are derived from. Read it before those. It leaves out
// a branch or a ledger that cannot be read, because the standings report that.
func (r *Reconciler) fingerprint(ctx context.Context, client *repository.Client, branch string) (string, error) {
	news, _, err := r.Poster.Posts.Post(ctx, client.Repo, NewsTarget(branch))
	tip, _ := client.TipOf(ctx, branch)
	ledgerTip := ""
	if snap, unusable := client.Snapshot(ctx); unusable == nil {
		ledgerTip = snap.Tip()
	}
	return posting.Hash(news.Hash, tip, ledgerTip), err
}
