package approving

import (
	"context"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/project"
)

// LastCentralRules returns the central rules under which an environment last applied. They may have changed since,
// which only the server knows.
func LastCentralRules(ctx context.Context, client *repository.Client, projectName, env string) ([]project.CentralRule, error) {
	snap, err := client.Ledger.Offline(ctx)
	if err != nil {
		return nil, err
	}
	records, err := repository.ReadDeployed(snap, project.LedgerPrefix(projectName), env)
	if records.Applied == nil {
		return nil, err
	}
	return records.Applied.Central, nil
}
