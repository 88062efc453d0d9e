package approving

import (
	"context"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/project"
)

// LastCentralRules returns the server's rules of an environment's last apply. Only the server knows if they still hold.
func LastCentralRules(ctx context.Context, site *repository.Site, member, env string) ([]project.CentralRule, error) {
	snap, err := site.Ledger.Offline(ctx)
	if err != nil {
		return nil, err
	}
	records, err := repository.ReadDeployed(snap, project.LedgerPrefix(member), env)
	if records.Applied == nil {
		return nil, err
	}
	return records.Applied.Central, nil
}
