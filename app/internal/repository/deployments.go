package repository

import (
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
)

// ReadLastDeployments returns the commits at which fan-outs, runs and Ops have left roots. Roots is never nil.
func ReadLastDeployments(snap *ledger.Snapshot, prefix, env string) (record.LastDeployments, error) {
	last, err := read(snap, record.LastDeploymentsPath(prefix, env), record.ParseLastDeployments)
	if last == nil || last.Roots == nil {
		return record.LastDeployments{Roots: map[string]record.LastDeployment{}}, err
	}
	return *last, err
}
