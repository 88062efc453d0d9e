package applying

import (
	"context"

	"github.com/chant-bot/chant/app/internal/recording"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stage"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/engine/record"
)

// baseOf is where the change is measured from (step 2): the commit last applied.
// Where nothing was applied yet it is the furthest back of what the ledger and the
// caller name, so that what waited, failed or was tried before stays part of the
// change until it is applied; a wider range plans more and applies nothing twice,
// since what is applied already plans empty. Only where none of them is below the
// commit is it the green commit before, else the parent.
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

// recordedFrom is the commit before the furthest back of those that are recorded,
// nil for none: what they merged before anything went green would else be no part
// of the first change.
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
		if since > recording.FirstContact { // recording began no further back
			break
		}
	}
	return first, nil
}

// storeBase writes from where an env of which nothing was applied yet is measured,
// before anything is planned, once. Without it §6.4 step 2 would measure the next
// green commit from this one, whatever becomes of this one, and its changes would
// be lost. It is in the ledger, where a server and a pipeline that take turns both
// see it, and means nothing any more once something was applied.
func storeBase(ctx context.Context, st *stage.Stage, in ApplyInput, t Target) error {
	if !t.first || t.Done {
		return nil
	}
	snap, err := in.Site.Snapshot(ctx)
	if err != nil {
		return err
	}
	if kept, err := repository.ReadBase(snap, t.Prefix, in.Env); err != nil || kept != nil && kept.Commit == t.base {
		return err
	}
	path := record.BasePath(t.Prefix, in.Env)
	written, err := in.Site.Ledger.Update(ctx, "Base of the first apply", func(snap *ledger.Snapshot) ([]ledger.File, error) {
		kept, err := repository.ReadBase(snap, t.Prefix, in.Env)
		if err != nil || kept != nil && kept.Commit == t.base {
			return nil, err
		}
		if kept != nil && repository.Older(t.line, kept.Commit, t.base) {
			return nil, nil
		}
		return []ledger.File{{Path: path, Content: record.Base{Env: in.Env, Commit: t.base}.JSON()}}, nil
	})
	return repository.Pushed(written, err)
}
