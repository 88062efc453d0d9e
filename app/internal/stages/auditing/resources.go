package auditing

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
)

// RootQuery names a root in [Filter.Env] of [Filter.Project].
type RootQuery struct {
	Filter

	// Applied is the newest merge that the root has applied, or "".
	Applied string
	// Commits are further commits for which [Root.Names] must be right.
	Commits []string
}

// Root is what the ledger says about one root.
type Root struct {
	// History has the changes at the filter's address.
	History

	// Newest has changes at any address, newest first: all of them if the filter has an address, or else
	// [NewestChanges] of Total.
	Newest []Change
	Total  int
	Facts  changelog.ResourceFacts
	Names  lineage.Names
}

// Root returns what the ledger says about one root, which need not be declared any more.
func (x *Index) Root(ctx context.Context, q RootQuery) (root Root, _ error) {
	err := x.retrying(ctx, func() (err error) {
		root, err = x.readRoot(ctx, q)
		return err
	})
	return root, err
}

func (x *Index) readRoot(ctx context.Context, q RootQuery) (Root, error) {
	env, found := x.env(q.Env, q.Project)
	if !found {
		return Root{Warnings: x.warnings(nil)}, nil
	}
	var summary rootSummary
	recent, recentErr := x.changesIn(ctx, []volume{env.Latest}, q.Root)
	if err := errors.Join(recentErr, readPart(ctx, x, env.Roots[q.Root], &summary)); err != nil {
		return Root{}, err
	}
	summary = summary.with(recent)
	root := Root{Newest: newestFirst(summary.Newest), Total: summary.Total}
	root.Warnings = x.warnings([]envIndex{env})
	root.Facts.Changes = factsOf(summary.Deciding)
	if q.Address != "" {
		all, err := x.changesIn(ctx, env.volumes(), q.Root)
		if err != nil {
			return Root{}, err
		}
		root.Newest = newestFirst(all)
		root.Changes = q.following(root.Newest)
	}
	q.Commits = slices.Concat(q.Commits, env.Recent, env.Renames, lastCommits(root.Newest, mostPlans))
	err := x.auditor().environment(q.Env, q.Project).addPlans(ctx, &root, q)
	return root, err
}

// changesIn returns a root's changes in some volumes, oldest first.
func (x *Index) changesIn(ctx context.Context, volumes []volume, root string) (all []Change, _ error) {
	for _, v := range volumes {
		var changes []Change
		if err := readPart(ctx, x, v.Changes, &changes); err != nil {
			return nil, err
		}
		all = append(all, slices.DeleteFunc(changes, func(c Change) bool { return c.Root != root })...)
	}
	return byTime(all), nil
}

// addPlans adds the resources that only a root's plans show. It reads only the records of the query's commits.
func (e *environment) addPlans(ctx context.Context, root *Root, q RootQuery) error {
	log, err := e.readCommits(ctx, lists.Without(append(q.Commits, q.Applied), []string{""}))
	if err != nil {
		return err
	}
	root.Names = lineage.NamesOf(log.Merges)
	if env, err := repository.ReadStates(e.snap, e.prefix, e.name); err == nil { // the list of roots reports an error
		root.Facts.Count = env.States.Roots[q.Root].Resources
	}
	root.Facts.Plans, err = e.appliedPlan(log, root.Names, q.Root)
	if i := slices.IndexFunc(log.Merges, func(m record.Merge) bool { return m.Commit == q.Applied }); i >= 0 && err == nil && len(root.Facts.Plans) == 0 {
		root.Facts.Plans, err = e.mergedPlan(log.Merges[i], root.Names, q.Root)
	}
	return err
}

// mostPlans limits the plans that are parsed for one root, among the applies that changed it and again among the others.
const mostPlans = 10

// appliedPlan returns the newest plan of a root that has applied, if the ledger has it.
func (e *environment) appliedPlan(log changelog.Env, names lineage.Names, root string) ([]changelog.ResourcePlan, error) {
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
		side, err := guards.ApprovedSide(e.snap, e.prefix, r.Digest, "")
		if err != nil {
			return nil, err
		}
		if plan, found := changelog.ResourcePlanOf(side.Doc, name, cmp.Or(started, r.Timestamp), true); found && fits(side.Doc.EntriesOf(name), ran) {
			return []changelog.ResourcePlan{plan}, nil
		}
	}
	return nil, nil
}

// startOf returns the start time of the last run with the same cause that began before an apply was recorded, or "".
func startOf(r record.Apply, runs []record.Changes) string {
	for _, run := range slices.Backward(runs) {
		if run.Timestamp <= r.Timestamp && run.Cause == causeOf(r) {
			return run.Timestamp
		}
	}
	return ""
}

// fits reports whether a plan's entries can describe a root's resources. They cannot if there are none, or if they have
// changes and no run has recorded any.
func fits(entries []changeset.Entry, ran bool) bool {
	return len(entries) > 0 && (ran || !slices.ContainsFunc(entries, func(e changeset.Entry) bool { return lineage.Changing(e) && e.Action != changeset.Read }))
}

// mergedPlan returns a root's plan in a pull request. An apply without changes stores none of its own.
func (e *environment) mergedPlan(m record.Merge, names lineage.Names, root string) ([]changelog.ResourcePlan, error) {
	name := names.Had(record.Changes{Commit: m.Commit}, root)
	for _, d := range []digest.Digest{m.Digest, *cmp.Or(m.Approved, &m.Digest)} {
		if d.IsZero() {
			continue
		}
		side, err := guards.ApprovedSide(e.snap, e.prefix, d, "")
		if err != nil {
			return nil, err
		}
		if plan, found := changelog.ResourcePlanOf(side.Doc, name, m.Timestamp, false); found {
			return []changelog.ResourcePlan{plan}, nil
		}
	}
	return nil, nil
}
