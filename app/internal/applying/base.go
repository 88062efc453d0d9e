package applying

import (
	"context"

	"github.com/chant-bot/chant/app/internal/recording"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/engine/record"
)

// baseOf returns the last applied commit. Before the first apply, it returns the oldest base that
// the ledger or caller names, so that no unapplied change is lost. Failing that, it uses the
// previous green commit or the parent.
func baseOf(commit, given string, line []git.Commit, attempt *record.Attempt, applied *record.Apply, first *record.Base, counting green.Counting) string {
	if applied != nil {
		return applied.Commit
	}
	named := map[string]bool{given: given != ""}
	if attempt != nil {
		named[attempt.Base] = true
	}
	if first != nil {
		named[first.Commit] = true
	}
	below, parent, before, furthest := false, "", "", ""
	for _, c := range line {
		if below && named[c.SHA] {
			furthest = c.SHA
		}
		if below && before == "" && counting.Green[c.SHA] {
			before = c.SHA
		}
		if c.SHA == commit {
			below, parent = true, c.Parent
		}
	}
	for _, base := range []string{furthest, given, before} {
		if base != "" {
			return base
		}
	}
	return parent
}

// recordedFrom returns the parent of the oldest recorded merge, or nil. The first apply must
// include merges from before the first green commit.
func recordedFrom(snap *ledger.Snapshot, prefix, env string, line []git.Commit) (*record.Base, error) {
	var first *record.Base
	since := 0
	for _, c := range line {
		_, found, err := snap.Read(record.MergePath(prefix, env, c.SHA))
		if err != nil {
			return nil, err
		}
		if since++; found {
			first, since = &record.Base{Env: env, Commit: c.Parent}, 0
		}
		if since > recording.FirstContact { // recording started here
			break
		}
	}
	return first, nil
}

// storeBase records the base of an environment's first apply, once. Otherwise the next green commit
// would be compared with this one even if it never applied.
func storeBase(ctx context.Context, in ApplyInput, t Target) error {
	if !t.first || t.Done {
		return nil
	}
	snap, err := in.Site.Snapshot(ctx)
	if err != nil {
		return err
	}
	if stored, err := repository.ReadBase(snap, t.Prefix, in.Env); err != nil || stored != nil && stored.Commit == t.base {
		return err
	}
	path := record.BasePath(t.Prefix, in.Env)
	written, err := in.Site.Ledger.UpdateFetched(ctx, "Base of the first apply", func(snap *ledger.Snapshot) ([]ledger.File, error) {
		stored, err := repository.ReadBase(snap, t.Prefix, in.Env)
		if err != nil || stored != nil && stored.Commit == t.base {
			return nil, err
		}
		if stored != nil && repository.Older(t.line, stored.Commit, t.base) {
			return nil, nil
		}
		return []ledger.File{{Path: path, Content: record.FirstRoots{Base: record.Base{Env: in.Env, Commit: t.base}, Ahead: t.ahead}.JSON()}}, nil
	})
	return repository.Pushed(written, err)
}
