package repository

import (
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
)

// Landing is a merge or a pushed commit. Merge is nil unless it is recorded.
type Landing struct {
	From, To string
	Merge    *record.Merge
}

// Landings groups a mainline, newest first. The commits of a recorded rebase merge are one landing.
func Landings(snap *ledger.Snapshot, prefix, env string, line []git.Commit) (all []Landing, err error) {
	for _, c := range line {
		if len(all) > 0 && all[len(all)-1].From != c.SHA {
			continue
		}
		l := Landing{From: c.Parent, To: c.SHA}
		if l.Merge, err = ReadMerge(snap, prefix, env, c.SHA); err != nil {
			return nil, err
		}
		if l.Merge != nil {
			l.From = l.Merge.Base
		}
		all = append(all, l)
	}
	return all, nil
}
