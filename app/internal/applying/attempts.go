package applying

import (
	"encoding/json"
	"path"
	"slices"

	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// attemptedChanges is Before.Plans on the ledger, for hosts that store no runs. It has no values.
type attemptedChanges struct {
	Commit string        `json:"commit"`
	Plans  []AppliedPlan `json:"plans"`
}

func (a *Apply) attemptedPath() string {
	return a.Prefix + "_attempted-changes/" + path.Base(record.GreenApplyPath("", a.Policy.Env.Name))
}

// readAttempted ignores an invalid file, because counts must not block an apply.
func (a *Apply) readAttempted(snap *ledger.Snapshot) error {
	if a.Correction != nil || len(a.Before.Plans) > 0 {
		return nil
	}
	data, found, err := snap.Read(a.attemptedPath())
	var stored attemptedChanges
	if found && json.Unmarshal(data, &stored) == nil && stored.Commit == a.Report.Head {
		a.Before.Plans = stored.Plans
	}
	return err
}

func (a *Apply) attemptedFiles() ([]ledger.File, error) {
	own := a.appliedPlans()
	if a.Correction != nil || a.Release != nil || len(own) == 0 {
		return nil, nil
	}
	stored := attemptedChanges{Commit: a.Report.Head}
	for _, p := range slices.Concat(a.Before.Plans, own) {
		bare := AppliedPlan{Member: p.Member, Entries: withoutValues(p.Entries), Tried: withoutValues(p.Tried)}
		if p.Cover != nil && p.Cover.Status == report.Covered {
			bare.Cover = &report.Cover{Member: p.Member, Status: report.Covered, By: p.Cover.By}
		}
		stored.Plans = append(stored.Plans, bare)
	}
	data, err := json.Marshal(stored)
	return []ledger.File{{Path: a.attemptedPath(), Content: append(data, '\n')}}, err
}

// withoutValues also omits an entry whose address seems to have a secret.
func withoutValues(entries []changeset.Entry) (bare []changeset.Entry) {
	for _, e := range entries {
		if redact.Text(e.Address) == e.Address {
			bare = append(bare, changeset.Entry{Member: e.Member, Lexicon: e.Lexicon, Planner: e.Planner, Type: e.Type, Address: e.Address, Deposed: e.Deposed, Action: e.Action, Importing: e.Importing})
		}
	}
	return bare
}
