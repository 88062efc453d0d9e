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

// ReadChangesAt is ReadChanges for several commits.
func ReadChangesAt(snap *ledger.Snapshot, prefix, env string, commits []string) (all []record.Changes, _ error) {
	for _, commit := range commits {
		runs, err := ReadChanges(snap, prefix, env, commit)
		if err != nil {
			return nil, err
		}
		all = append(all, runs...)
	}
	return all, nil
}

// ReadLastChanges returns when an environment's members and outputs last changed. An invalid record counts as empty, so
// that the next apply replaces it.
func ReadLastChanges(snap *ledger.Snapshot, prefix, env string) (record.LastChanges, error) {
	data, _, err := snap.Read(record.LastChangesPath(prefix, env))
	last, _ := record.ParseLastChanges(data)
	return last, err
}
