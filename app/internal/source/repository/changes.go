package repository

import (
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
)

// ReadRunChanges is ReadChanges for the run with a token. The record is zero if it is missing or invalid.
func ReadRunChanges(snap *ledger.Snapshot, prefix, env, commit, token string) (record.Changes, error) {
	data, _, err := snap.Read(record.ChangesPath(prefix, env, commit, token))
	changes, _ := record.ParseChanges(data) // the audit reports an invalid one
	return changes, err
}
