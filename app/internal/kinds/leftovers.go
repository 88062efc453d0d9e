package kinds

// This file names the resources that have left a step's files and that its plan does not delete.

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/project"
)

// PlanFunc makes a plan or a preview.
type PlanFunc func(context.Context, engine.Target, engine.Sink) (engine.Planned, error)

// StepToPlan is a step to plan.
type StepToPlan struct {
	// Lister is nil for a kind that lists no resources.
	Lister Lister
	Target engine.Target
	// Pending has the versions of merges that the step has not applied. Merged says that it never will.
	Pending []engine.Target
	Merged  bool
}

// Plan calls plan, and returns notices about the resources that have left the step's files but stay deployed. An earlier
// version that cannot be read any more gets a notice too, because no later commit could correct it.
func (s StepToPlan) Plan(ctx context.Context, plan PlanFunc, sink engine.Sink) (engine.Planned, []string, error) {
	if s.Lister == nil {
		planned, err := plan(ctx, s.Target, sink)
		return planned, nil, err
	}
	past, err := s.readPast(ctx)
	if err != nil {
		return engine.Planned{}, nil, err
	}
	s.Target.Earlier = past.readable
	planned, err := plan(ctx, s.Target, sink)
	if err != nil || len(past.deployed)+len(past.pending) == 0 && !s.Target.Destroy {
		return planned, past.notices, err
	}
	declared, err := s.Lister.Declared(ctx, s.Target)
	if err != nil {
		return engine.Planned{}, nil, err
	}
	if s.Target.Destroy {
		past.deployed = append(past.deployed, declared...)
		declared = nil
	}
	staying := notDeleted(ResourcesWithout(past.deployed, declared), planned.Part)
	if err := refuseStranded(ctx, s.Target, staying); err != nil {
		return engine.Planned{}, nil, err
	}
	pending := notDeleted(ResourcesWithout(past.pending, slices.Concat(declared, past.deployed)), planned.Part)
	return planned, slices.Concat(past.notices, DescribeLeftovers(ctx, s.Target, whyStaying(s.Target), staying), s.describePending(ctx, pending)), nil
}

// refuseStranded fails a step that does not say what is to become of resources that no step declares any more.
func refuseStranded(ctx context.Context, t engine.Target, staying []Resource) error {
	if !t.Input["delete"].IsAbsent() {
		return nil
	}
	stranded := byClaimant(ctx, t, staying)[""]
	if len(stranded) == 0 {
		return nil
	}
	return engine.Tell(fmt.Errorf(`step %s no longer declares %s; give it "delete": "owned-only" to delete what leaves its files, or "delete": "never" to leave that in place`,
		t.Member, SomeNames(stranded)))
}

// past is what the other versions of a step declare.
type past struct {
	readable          []engine.EarlierStep
	deployed, pending []Resource
	notices           []string
}

func (s StepToPlan) readPast(ctx context.Context) (past, error) {
	var p past
	for _, version := range s.Target.Earlier {
		if version.Same {
			p.readable = append(p.readable, version)
			continue
		}
		resources, err := s.Lister.Declared(ctx, version.Target)
		switch {
		case unusable(err):
			p.notices = append(p.notices, UnreadableNotice(s.Target.Member, version.Commit, err.Error()))
		case errors.Is(err, ErrUnavailable):
			return p, engine.Tell(fmt.Errorf("reading what the step deployed at %s: %w; if that destination is gone for good, disable the component, and enable it once that has applied",
				project.Short(version.Commit), err))
		case err != nil:
			return p, err
		default:
			p.readable = append(p.readable, version)
			p.deployed = append(p.deployed, resources...)
		}
	}
	for _, version := range s.Pending {
		resources, err := s.Lister.Declared(ctx, version)
		switch {
		case unusable(err): // skip it: such a version cannot have been applied
		case s.Merged && errors.Is(err, ErrUnavailable): // skip it: its destination may never have existed
		case err != nil:
			return p, err
		default:
			p.pending = append(p.pending, resources...)
		}
	}
	return p, nil
}

// unusable reports whether an error of Declared is about the step's files or fields.
func unusable(err error) bool {
	_, told := errors.AsType[*engine.Told](err)
	return told && !errors.Is(err, ErrUnavailable)
}

// ResourcesWithout returns each resource of all that others lacks, once.
func ResourcesWithout(all, others []Resource) (rest []Resource) {
	seen := map[string]bool{}
	for _, r := range others {
		seen[r.ID] = true
	}
	for _, r := range all {
		if !seen[r.ID] {
			rest = append(rest, r)
		}
		seen[r.ID] = true
	}
	return rest
}

func notDeleted(resources []Resource, plan changeset.Part) []Resource {
	deleted := map[string]bool{}
	for _, e := range plan.Entries {
		if e.Action == changeset.Delete {
			deleted[e.Address] = true
		}
	}
	return slices.DeleteFunc(resources, func(r Resource) bool { return deleted[r.Address] })
}
