package repository

import (
	"bytes"
	"context"
	"slices"

	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
)

// ReadHolds returns what stops the members of an environment.
func ReadHolds(snap *ledger.Snapshot, prefix, env string) (record.Holds, error) {
	holds, err := read(snap, record.HoldsPath(prefix, env), record.ParseHolds)
	if err != nil || holds == nil {
		return record.Holds{Env: env}, err
	}
	return *holds, nil
}

// HoldsFiles returns the ledger file with an edit of an environment's holds, or none if nothing changes.
func HoldsFiles(snap *ledger.Snapshot, prefix, env string, edit func(*record.Holds)) ([]ledger.File, error) {
	holds, err := ReadHolds(snap, prefix, env)
	if err != nil {
		return nil, err
	}
	before := holds.JSON()
	if edit(&holds); bytes.Equal(before, holds.JSON()) {
		return nil, nil
	}
	return []ledger.File{{Path: record.HoldsPath(prefix, env), Content: holds.JSON()}}, nil
}

// EditHolds stores an edit of an environment's holds. edit runs again if another writer was first.
func EditHolds(ctx context.Context, client *Client, message, prefix, env string, edit func(*record.Holds)) error {
	defer SetSnapshot(client, nil)
	return Pushed(client.Ledger.Update(ctx, message, func(snap *ledger.Snapshot) ([]ledger.File, error) {
		return HoldsFiles(snap, prefix, env, edit)
	}))
}

// ReadRoots returns the commit of each member of an environment.
func ReadRoots(snap *ledger.Snapshot, prefix, env string) (record.Roots, error) {
	applied, err := read(snap, record.GreenApplyPath(prefix, env), record.ParseApply)
	if err != nil {
		return record.Roots{}, err
	}
	if applied != nil {
		return record.Roots{Commit: applied.Commit, Ahead: applied.Ahead}, nil
	}
	first, err := read(snap, record.BasePath(prefix, env), record.ParseFirstRoots)
	if err != nil || first == nil {
		return record.Roots{}, err
	}
	return record.Roots{Ahead: first.Ahead}, nil
}

// ReadStates returns the states of an environment's roots. Roots is not nil.
func ReadStates(snap *ledger.Snapshot, prefix, env string) (record.States, error) {
	states, err := read(snap, record.StatesPath(prefix, env), record.ParseStates)
	if err != nil || states == nil || states.Roots == nil {
		return record.States{Env: env, Roots: map[string]record.State{}}, err
	}
	return *states, nil
}

// ReadParts returns the records of the applies that applied only some members at a commit, oldest first.
func ReadParts(snap *ledger.Snapshot, prefix, env, commit string) ([]record.Apply, error) {
	var parts []record.Apply
	for {
		part, err := read(snap, record.PartPath(prefix, env, commit, len(parts)+1), record.ParseApply)
		if err != nil || part == nil {
			return parts, err
		}
		parts = append(parts, *part)
	}
}

// FirstWith returns the record of the first apply after which no member had a commit left to apply, or nil.
// line is the branch, newest first.
func FirstWith(snap *ledger.Snapshot, prefix, env string, line []git.Commit, commit string) (*record.Apply, error) {
	for _, c := range slices.Backward(line[:1+slices.Index(SHAs(line), commit)]) {
		parts, err := ReadParts(snap, prefix, env, c.SHA)
		if i := slices.IndexFunc(parts, func(p record.Apply) bool { return !slices.Contains(p.Pending, commit) }); i >= 0 {
			return &parts[i], nil
		} else if err != nil {
			return nil, err
		}
		if applied, err := ReadApply(snap, prefix, env, c.SHA); err != nil || applied != nil {
			return applied, err
		}
	}
	return nil, nil
}
