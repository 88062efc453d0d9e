package setup

import (
	"context"
	"errors"
	"fmt"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/forgejo"
)

// protection is the rules that the user asked for.
type protection struct{ Refs, Review bool }

// add reports on each rule. Setup succeeds without them.
func (p protection) add(ctx context.Context, conn connection, repo engine.Repo, done *doneView) {
	if p == (protection{}) {
		return
	}
	name := repo.FullName()
	report := func(what string, err error) {
		switch {
		case err == nil:
			done.Protected = append(done.Protected, what+" of "+name)
		case errors.Is(err, forges.ErrRuleExists):
			done.Notes = append(done.Notes, fmt.Sprintf("%s: no rule was added for %s: %v; chant doctor checks that rule", name, what, err))
		default:
			done.Notes = append(done.Notes, fmt.Sprintf("%s: protect %s by hand: %v", name, what, err))
		}
	}
	var info forges.RepoInfo
	forge, err := conn.For(ctx, repo)
	if err == nil {
		repo, info, err = forge.Repository(ctx, repo)
	}
	if err != nil {
		report("the repository", err)
		return
	}
	if f, ok := forge.(forges.Protector); ok && p.Refs {
		report("the branch "+ledger.Branch, f.ReserveBranch(ctx, repo, ledger.Branch))
		report("the ci/ tags", f.ReserveTags(ctx, repo, "ci/"))
	}
	if f, ok := forge.(*forgejo.Conn); ok && p.Review {
		report("the branch "+info.DefaultBranch, f.RequireReview(ctx, repo, info.DefaultBranch, "chant/plan*"))
	}
}
