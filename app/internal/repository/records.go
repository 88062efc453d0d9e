package repository

import (
	"context"

	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// ReadBase returns the record of an environment's first base commit, or nil.
func ReadBase(snap *ledger.Snapshot, prefix, env string) (*record.Base, error) {
	return read(snap, record.BasePath(prefix, env), record.ParseBase)
}

// AppliedWith returns the record of the first apply that finished a merge in all its roots, or nil.
func (s *Client) AppliedWith(ctx context.Context, snap *ledger.Snapshot, branch, projectName, env, merge string) (*record.Apply, error) {
	prefix := project.LedgerPrefix(projectName)
	records, err := ReadEnv(snap, prefix, env)
	newest := records.Applied
	if err != nil || newest == nil && records.Attempt == nil {
		return nil, err
	}
	line, err := MainlineOf(s, snap, env, projectName).Of(ctx, branch)
	if err != nil {
		return nil, err
	}
	including, err := FirstWith(snap, prefix, env, line, merge)
	if including == nil && newest != nil && (newest.Commit == merge || Older(line, merge, newest.Commit)) {
		including = newest
	}
	if err != nil || including == nil {
		return nil, err
	}
	if !Older(line, including.Base, merge) {
		return nil, nil
	}
	return including, nil
}

// ReadApply returns the record of the apply of a commit, or nil if it has none.
func ReadApply(snap *ledger.Snapshot, prefix, env, sha string) (*record.Apply, error) {
	return read(snap, record.AppliesPath(prefix, env, sha), record.ParseApply)
}

// ReadCorrections returns the records of a commit's drift corrections, oldest first.
func ReadCorrections(snap *ledger.Snapshot, prefix, env, sha string) (all []record.Apply, err error) {
	for {
		next, err := read(snap, record.CorrectionPath(prefix, env, sha, len(all)+1), record.ParseApply)
		if err != nil || next == nil {
			return all, err
		}
		all = append(all, *next)
	}
}

// ReadMerge returns the record of a commit, or nil if it has none.
func ReadMerge(snap *ledger.Snapshot, prefix, env, sha string) (*record.Merge, error) {
	return read(snap, record.MergePath(prefix, env, sha), record.ParseMerge)
}

// ReadMark returns the mark of an environment's last apply job, or nil.
func ReadMark(snap *ledger.Snapshot, prefix, env string) (*record.Mark, error) {
	return read(snap, record.MarkPath(prefix, env), record.ParseMark)
}

// read parses a ledger file. It returns nil if the file does not exist.
func read[T any](snap *ledger.Snapshot, path string, parse func([]byte) (T, error)) (*T, error) {
	data, found, err := snap.Read(path)
	if err != nil || !found {
		return nil, err
	}
	parsed, err := parse(data)
	return &parsed, err
}
