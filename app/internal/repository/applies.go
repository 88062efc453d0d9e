package repository

import (
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
)

// ReadParts returns the records of the partial applies of a commit, which finished only some members, oldest first.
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

// ReadApplies is ReadParts, followed by the record of the commit's complete apply if it has one.
func ReadApplies(snap *ledger.Snapshot, prefix, env, commit string) ([]record.Apply, error) {
	applies, partsErr := ReadParts(snap, prefix, env, commit)
	whole, err := ReadApply(snap, prefix, env, commit)
	if err := errors.Join(partsErr, err); err != nil || whole == nil {
		return applies, err
	}
	return append(applies, *whole), nil
}

// FirstWith returns the record of the first apply after which every member had applied commit, or nil. line is the
// branch's commits, newest first.
func FirstWith(snap *ledger.Snapshot, prefix, env string, line []git.Commit, commit string) (*record.Apply, error) {
	for _, c := range slices.Backward(line[:1+IndexOf(line, commit)]) {
		applies, err := ReadApplies(snap, prefix, env, c.SHA)
		if i := slices.IndexFunc(applies, func(a record.Apply) bool { return !slices.Contains(a.Pending, commit) }); i >= 0 {
			return &applies[i], nil
		} else if err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// ReadChanges returns what each run of a commit changed, oldest first. It ignores an invalid record,
// because a missing one can only make an approval cover less.
func ReadChanges(snap *ledger.Snapshot, prefix, env, commit string) (runs []record.Changes, _ error) {
	dir := path.Dir(record.ChangesPath(prefix, env, commit, ""))
	names, err := snap.ListFrom(dir, commit)
	for _, name := range names {
		data, _, err := snap.Read(path.Join(dir, name))
		if err != nil {
			return nil, err
		}
		if run, err := record.ParseChanges(data); err == nil {
			runs = append(runs, run)
		}
	}
	slices.SortFunc(runs, func(x, y record.Changes) int { return strings.Compare(x.Timestamp, y.Timestamp) })
	return runs, err
}
