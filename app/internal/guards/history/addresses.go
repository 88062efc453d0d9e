package history

import (
	"context"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
)

// withAccounts returns the scope with its authors resolved again: former names are added, and unknown email addresses
// are looked up.
func withAccounts(ctx context.Context, client *repository.Client, scope applygates.Scope) (_ applygates.Scope, err error) {
	if !scope.ReviewRules {
		return scope, nil
	}
	scope.Records, err = repository.ResolveMerges(ctx, client, scope.Records)
	if err != nil {
		return scope, err
	}
	scope.Merges, err = repository.ResolveMerges(ctx, client, scope.Merges)
	if err != nil {
		return scope, err
	}
	if scope.Repair != nil {
		scope.Requester, err = repository.WithOtherNames(ctx, client, []string{scope.Repair.By})
	}
	if err != nil {
		return scope, err
	}
	scope.Idle, err = repository.ResolveIdle(ctx, client, scope.Idle)
	return scope, err
}
