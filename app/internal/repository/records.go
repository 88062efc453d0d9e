package repository

import (
	"context"

	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// ReadBase reads from where an env was first measured, nil when it never was.
func ReadBase(snap *ledger.Snapshot, prefix, env string) (*record.Base, error) {
	data, found, err := snap.Read(record.BasePath(prefix, env))
	if err != nil || !found {
		return nil, err
	}
	b, err := record.ParseBase(data)
	if err != nil {
		return nil, err
	}
	return &b, nil
}

// AppliedWith finds the record of the apply that carried a merge, whoever made it;
// nil when there is none. Applies follow one another along the branch, so it is
// the first at or above the merge.
func (s *Site) AppliedWith(ctx context.Context, snap *ledger.Snapshot, branch, member, env, merge string) (*record.Apply, error) {
	prefix := project.LedgerPrefix(member)
	_, newest, err := ReadProgress(snap, prefix, env)
	if err != nil || newest == nil {
		return nil, err
	}
	_, line, err := s.History(ctx, branch)
	if err != nil {
		return nil, err
	}
	if newest.Commit != merge && !Older(line, merge, newest.Commit) {
		return nil, nil //nolint:nilnil // none is an answer
	}
	carrying := newest
	for _, c := range line { // newest first: the last one found stands lowest
		data, found, err := snap.Read(record.AppliesPath(prefix, env, c.SHA))
		if err != nil {
			return nil, err
		}
		if found {
			a, err := record.ParseApply(data)
			if err != nil {
				return nil, err
			}
			carrying = &a
		}
		if c.SHA == merge {
			break
		}
	}
	if !Older(line, carrying.Base, merge) {
		return nil, nil //nolint:nilnil // it was measured from above the merge
	}
	return carrying, nil
}

// ReadApply returns the record of the apply of a commit, or nil if it has none.
func ReadApply(snap *ledger.Snapshot, prefix, env, sha string) (*record.Apply, error) {
	data, found, err := snap.Read(record.AppliesPath(prefix, env, sha))
	if err != nil || !found {
		return nil, err
	}
	a, err := record.ParseApply(data)
	return &a, err
}

// ReadMerge returns the record of a commit, or nil if it has none.
func ReadMerge(snap *ledger.Snapshot, prefix, env, sha string) (*record.Merge, error) {
	data, found, err := snap.Read(record.MergePath(prefix, env, sha))
	if err != nil || !found {
		return nil, err
	}
	m, err := record.ParseMerge(data)
	return &m, err
}

// ReadProgress reads the attempt and the last apply of an env.
func ReadProgress(snap *ledger.Snapshot, prefix, env string) (*record.Attempt, *record.Apply, error) {
	var attempt *record.Attempt
	var applied *record.Apply
	data, found, err := snap.Read(record.AttemptPath(prefix, env))
	if err != nil {
		return nil, nil, err
	}
	if found {
		a, err := record.ParseAttempt(data)
		if err != nil {
			return nil, nil, err
		}
		attempt = &a
	}
	if data, found, err = snap.Read(record.GreenApplyPath(prefix, env)); err != nil {
		return nil, nil, err
	}
	if found {
		a, err := record.ParseApply(data)
		if err != nil {
			return nil, nil, err
		}
		applied = &a
	}
	return attempt, applied, nil
}
