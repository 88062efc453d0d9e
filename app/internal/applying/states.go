package applying

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

func (a *Apply) readStates(ctx context.Context, site *repository.Site) error {
	snap, err := site.Snapshot(ctx)
	if err != nil || a.Correction != nil {
		return err
	}
	states, err := repository.ReadStates(snap, a.Prefix, a.Policy.Env.Name)
	a.States = &states
	return err
}

// statesFiles records the state of each root that the apply reached. complete says that all have applied.
func (a *Apply) statesFiles(snap *ledger.Snapshot, complete bool) ([]ledger.File, error) {
	if a.States == nil || a.Set == nil {
		return nil, nil
	}
	states, err := repository.ReadStates(snap, a.Prefix, a.Policy.Env.Name)
	if err != nil {
		return nil, err
	}
	before := states.JSON()
	for _, p := range append([]*Pass{&a.Pass}, a.Later...) {
		a.addStates(states.Roots, p)
	}
	if complete {
		for name, s := range states.Roots {
			s.Started = ""
			states.Roots[name] = s
		}
		maps.DeleteFunc(states.Roots, func(name string, s record.State) bool { return s.Resources == 0 || !slices.Contains(a.Members, name) })
	}
	if bytes.Equal(before, states.JSON()) {
		return nil, nil
	}
	return []ledger.File{{Path: record.StatesPath(a.Prefix, states.Env), Content: states.JSON()}}, nil
}

func (a *Apply) addStates(roots map[string]record.State, p *Pass) {
	nothing := p.Set.Nothing()
	for name, m := range p.Set.Members {
		s, stored, ran := roots[name], m.Planned.Stored, cmp.Or(p.State.Members[name], &run.MemberState{})
		switch {
		case stored != nil && (ran.Status == run.Applied || nothing[name]):
			if s.Resources, s.Lineage, s.Destroyed = stored.After, stored.Lineage, m.RemovedAt != ""; stored.Empty {
				s.Lineage = "" // the apply chooses it
			}
			s.Started = cmp.Or(m.RemovedAt, a.Report.Head)
		case m.RemovedAt != "", stored != nil && ran.Started > 0:
			s.Started, s.Destroyed = cmp.Or(m.RemovedAt, a.Report.Head), false
		case a.Unfinished != nil && m.Error+m.Planned.File != "": // a run that died may have started it
			s.Started = cmp.Or(s.Started, a.Unfinished.Commit)
		default:
			continue
		}
		roots[name] = s
	}
}
