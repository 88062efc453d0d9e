package auditing

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/rules/changelog"
	"github.com/chant-bot/chant/app/internal/rules/lineage"
	"github.com/chant-bot/chant/app/internal/rules/resources"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// Root is what the ledger says about one root.
type Root struct {
	// History has the changes at the filter's address. All has those at any address.
	History

	All   []Change
	Facts resources.Facts
	Names lineage.Names
}

// ReadRoot reads the root that f names. applied is the newest merge that the root is up to date with, or "".
func ReadRoot(ctx context.Context, site *repository.Site, current *project.Declaration, f Filter, applied string) (Root, error) {
	var root Root
	a, err := eachEnvironment(ctx, site, current, func(e *environment) (err error) {
		if e.name == f.Env && e.member == f.Member {
			root, err = e.readRoot(ctx, f, applied)
		}
		return err
	})
	if errors.Is(err, errNoLedger) {
		return Root{}, nil
	} else if err != nil {
		return Root{}, err
	}
	root.Warnings = slices.Compact(slices.Sorted(slices.Values(a.warnings()))) // some records are read twice
	return root, nil
}

func (e *environment) readRoot(ctx context.Context, f Filter, applied string) (Root, error) {
	log, err := e.readLog(ctx)
	if err != nil {
		return Root{}, err
	}
	root := Root{Names: lineage.NamesOf(log.Merges)}
	// A new root can have the name that another one had before a rename.
	log.Runs = slices.DeleteFunc(log.Runs, func(run record.Changes) bool { return root.Names.Had(run, f.Root) == "" })
	root.Changes = f.selectFrom(e.member, root.Names, log.Runs)
	root.All = Filter{Root: f.Root}.selectFrom(e.member, root.Names, log.Runs)
	for _, c := range slices.Backward(root.All) {
		root.Facts.Changes = append(root.Facts.Changes, resources.Change{ResourceChange: c.ResourceChange, Commit: c.Commit, Timestamp: c.Timestamp, Cause: c.Cause})
	}
	if env, err := repository.ReadStates(e.snap, e.prefix, e.name); err == nil { // the list of roots reports an error
		root.Facts.Count = env.States.Roots[f.Root].Resources
	}
	root.Facts.Plans, err = e.appliedPlan(log, root.Names, f.Root)
	if i := slices.IndexFunc(log.Merges, func(m record.Merge) bool { return m.Commit == applied }); i >= 0 && err == nil && len(root.Facts.Plans) == 0 {
		root.Facts.Plans, err = e.mergedPlan(log.Merges[i], root.Names, f.Root)
	}
	return root, err
}

// mostPlans limits the plans that are parsed for one root, among the applies that changed it and again among the others.
const mostPlans = 10

// appliedPlan returns the newest plan of a root that has applied, if the ledger has it.
func (e *environment) appliedPlan(log changelog.Env, names lineage.Names, root string) ([]resources.Plan, error) {
	runs := map[string][]record.Changes{}
	for _, run := range log.Runs {
		name := names.Had(run, root)
		if slices.ContainsFunc(run.Roots, func(r record.RootChanges) bool { return r.Root == name }) {
			runs[run.Commit] = append(runs[run.Commit], run)
		}
	}
	parsed := map[bool]int{}
	for _, r := range slices.SortedStableFunc(slices.Values(log.Applies), func(x, y record.Apply) int { return cmp.Compare(y.Timestamp, x.Timestamp) }) {
		name := names.Had(record.Changes{Commit: r.Commit, Timestamp: r.Timestamp}, root)
		started := startOf(r, runs[r.Commit])
		ran := started != ""
		if r.Via == record.ViaNothing || isPart(r) && !slices.Contains(r.Members, name) || parsed[ran] == mostPlans {
			continue
		}
		parsed[ran]++
		side, err := gating.ApprovedSide(e.snap, e.prefix, r.Digest, "")
		if err != nil {
			return nil, err
		}
		if plan, found := resources.PlanOf(side.Doc, name, cmp.Or(started, r.Timestamp), true); found && fits(side.Doc.EntriesOf(name), ran) {
			return []resources.Plan{plan}, nil
		}
	}
	return nil, nil
}

// startOf returns when the last of some runs before an apply record started, or "".
func startOf(r record.Apply, runs []record.Changes) string {
	for _, run := range slices.Backward(runs) {
		if run.Timestamp <= r.Timestamp && run.Cause == causeOf(r) {
			return run.Timestamp
		}
	}
	return ""
}

// fits is false for a plan whose changes no run has recorded, and for the empty one of a root that was not planned again.
func fits(entries []changeset.Entry, ran bool) bool {
	return len(entries) > 0 && (ran || !slices.ContainsFunc(entries, func(e changeset.Entry) bool { return lineage.Changing(e) && e.Action != changeset.Read }))
}

// mergedPlan returns a root's plan in a pull request. An apply without changes stores none of its own.
func (e *environment) mergedPlan(m record.Merge, names lineage.Names, root string) ([]resources.Plan, error) {
	name := names.Had(record.Changes{Commit: m.Commit}, root)
	for _, d := range []digest.Digest{m.Digest, *cmp.Or(m.Approved, &m.Digest)} {
		if d.IsZero() {
			continue
		}
		side, err := gating.ApprovedSide(e.snap, e.prefix, d, "")
		if err != nil {
			return nil, err
		}
		if plan, found := resources.PlanOf(side.Doc, name, m.Timestamp, false); found {
			return []resources.Plan{plan}, nil
		}
	}
	return nil, nil
}
