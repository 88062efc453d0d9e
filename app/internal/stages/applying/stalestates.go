package applying

import (
	"context"
	"fmt"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/engine/run"
)

// extraPlans is the margin in the limit on how often one root is planned. The longest chain of dependents needs one
// plan for each root of the apply; the limit is that number plus extraPlans.
const extraPlans = 4

// refuseEndless returns an error if a waiting root has been planned too often, because its inputs keep changing.
func refuseEndless(a *Apply, held []string) error {
	for _, member := range held {
		if reads := a.Passes().Member(member).Reads; len(reads) > 0 && len(a.plansOf(member)) > len(a.Set.Members)+extraPlans {
			return repository.Refusef("output %s of %s changes every time root %s is planned; if roots read each other's state, break that cycle", reads[0].Output, reads[0].From, member)
		}
	}
	return nil
}

// holdStaleReaders runs after every root has ended, and checks whether a remote state has changed since its readers
// were planned. If so, those readers and their dependents are planned and approved again.
func (ex *execution) holdStaleReaders(ctx context.Context) error {
	a := ex.apply
	if !a.Passes().Complete() {
		return nil
	}
	controls := runctl.From(ctx)
	controls.Cancel = nil // every step has run, so a late cancel must not prevent the record
	ctx = runctl.With(ctx, controls)
	own, err := ex.ownMembers(ctx)
	if err != nil {
		return err
	}
	var names []string
	stale, tasks := map[string][]run.InputRead{}, executor.TasksOf(ex.session, a.Set)
	for _, name := range own {
		set := a.Set
		for _, p := range a.Later {
			if p.Set.Members[name] != nil {
				set = p.Set
			}
		}
		if stale[name], err = ex.session.StaleStates(ctx, tasks[name].Ref, set); err != nil {
			return err
		}
		if len(stale[name]) > 0 {
			ex.session.Progress(fmt.Sprintf("%s is held: a remote state that it reads has changed", name))
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return ex.holdAgain(ctx, a.Set.WithDependents(a.Passes(), names), stale)
}

func (ex *execution) holdAgain(ctx context.Context, names []string, reads map[string][]run.InputRead) error {
	a := ex.apply
	subset, err := a.Set.Only(names)
	if err != nil {
		return err
	}
	set := *subset
	set.Groups = nil // or the report would list the applied groups twice
	p := &Pass{Set: &set}
	p.State, err = a.newState(p.Set, set.Document.Digest)
	if err != nil {
		return err
	}
	for _, name := range names {
		if err := p.State.HoldBack(name, reads[name]); err != nil {
			return err
		}
	}
	return ex.begin(ctx, p)
}
