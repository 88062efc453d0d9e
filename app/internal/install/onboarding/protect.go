package onboarding

import (
	"context"
	"errors"
	"fmt"

	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/forgejo"
)

// Protect adds the requested rules where the forge allows it, and reports on each.
func (r *Repository) Protect(ctx context.Context, request Request, result *Result) {
	name := r.Repo.FullName()
	report := func(what string, err error) {
		switch {
		case err == nil:
			result.Protected = append(result.Protected, what+" of "+name)
		case errors.Is(err, forges.ErrRuleExists):
			result.Notes = append(result.Notes, fmt.Sprintf("%s: no rule was added for %s: %v; chant doctor checks that rule", name, what, err))
		default:
			result.Notes = append(result.Notes, fmt.Sprintf("%s: protect %s by hand: %v", name, what, err))
		}
	}
	if f, ok := r.Forge.(forges.Protector); ok && request.Refs {
		report("the branch "+ledger.Branch, f.ReserveBranch(ctx, r.Repo, ledger.Branch))
		report("the ci/ tags", f.ReserveTags(ctx, r.Repo, "ci/"))
	}
	if f, ok := r.Forge.(*forgejo.Conn); ok && (request.Review || request.ReviewNew && result.Number > 0) {
		report("the branch "+r.Info.DefaultBranch, f.RequireReview(ctx, r.Repo, r.Info.DefaultBranch, "chant/plan*"))
	}
}
