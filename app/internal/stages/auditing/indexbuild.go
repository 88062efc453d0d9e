package auditing

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/record"
)

const (
	// recentCommits is how many of the newest commits the index can update in place. Once there are twice as many, the
	// older half is moved to a volume that is never updated.
	recentCommits = 16
	// A full volume takes no more commits. It is full at this many changelog lines or resource changes.
	volumeLines   = 128
	volumeChanges = 4096
)

// rebuild reads all records.
func (x *Index) rebuild(ctx context.Context) error {
	x.catalog = catalog{Format: indexFormat, Ledger: x.snap.Version(), Signed: x.needsSignatures()}
	a := &auditor{client: x.client, snap: x.snap, current: x.current}
	if err := a.readRedactions(ctx); err != nil {
		return err
	}
	x.catalog.Vouched = a.trusted(x.current.Identity)
	x.catalog.Warnings = a.warnings()
	err := a.eachProject(func(e *environment) error {
		a.report.Gaps = nil
		log, err := e.readLog(ctx)
		if err != nil {
			return err
		}
		env := envIndex{Name: e.name, Project: e.projectName, Warnings: a.warnings(), Renames: renamesIn(log)}
		starts := startsIn(log)
		err = x.fill(ctx, &env, log, inOrder(slices.Collect(maps.Keys(starts)), starts))
		x.catalog.Envs = append(x.catalog.Envs, env)
		return err
	})
	if err == nil {
		x.store(ctx)
	}
	return err
}

func renamesIn(log changelog.Env) (commits []string) {
	for _, m := range log.Merges {
		if len(m.Renamed) > 0 {
			commits = append(commits, m.Commit)
		}
	}
	slices.Sort(commits)
	return commits
}

// startsIn returns when each commit got its first ledger record. A commit's changelog lines depend only on the commits
// that got theirs earlier.
func startsIn(log changelog.Env) map[string]string {
	starts := map[string]string{}
	add := func(commit, timestamp string) { starts[commit] = min(cmp.Or(starts[commit], timestamp), timestamp) }
	for _, m := range log.Merges {
		add(m.Commit, m.Timestamp)
	}
	for _, run := range log.Runs {
		add(run.Commit, run.Timestamp)
	}
	for _, r := range log.Applies {
		add(r.Commit, r.Timestamp)
	}
	return starts
}

// inOrder sorts commits by their times in starts, the result of startsIn.
func inOrder(commits []string, starts map[string]string) []string {
	slices.SortFunc(commits, func(a, b string) int { return cmp.Or(cmp.Compare(starts[a], starts[b]), cmp.Compare(a, b)) })
	return commits
}

// contents are the changes in a volume. Both lists are oldest first.
type contents struct {
	lines   []changelog.Line
	changes []Change
}

func (c *contents) add(more contents) {
	c.lines = append(c.lines, more.lines...)
	c.changes = append(c.changes, more.changes...)
}

func (c *contents) isFull() bool {
	return len(c.lines) >= volumeLines || len(c.changes) >= volumeChanges
}

func (x *Index) makeVolume(c contents) volume {
	if len(c.lines)+len(c.changes) == 0 {
		return volume{}
	}
	lines := slices.Clone(c.lines)
	slices.Reverse(lines)
	return volume{Extent: changelog.ExtentOf(lines), Lines: makePart(x, lines), Changes: makePart(x, c.changes)}
}

// contentsByCommit groups changes by commit, with each root under its current name.
func contentsByCommit(log changelog.Env) map[string]contents {
	all := map[string]contents{}
	add := func(commit string, more contents) {
		c := all[commit]
		c.add(more)
		all[commit] = c
	}
	for _, line := range slices.Backward(changelog.Lines(log)) {
		add(line.Commit, contents{lines: []changelog.Line{line}})
	}
	names := lineage.NamesOf(log.Merges)
	for _, run := range log.Runs {
		for _, root := range run.Roots {
			// A new root can have the name that another one had before a rename.
			if now := names.Now(run, root.Root); names.In(run, now) == root.Root {
				add(run.Commit, contents{changes: startedChanges(log.Project, now, run, root.Resources)})
			}
		}
	}
	return all
}

func startedChanges(projectName, root string, run record.Changes, planned []record.ResourceChange) (started []Change) {
	for _, r := range planned {
		if r.Outcome != record.OutcomeNotStarted {
			r.Created = ""
			started = append(started, Change{ResourceChange: r, Env: run.Env, Project: projectName, Root: root, Commit: run.Commit, Timestamp: run.Timestamp, Cause: run.Cause})
		}
	}
	return started
}

// fill adds to an environment's index the changes of its recent commits, which open lists oldest first.
func (x *Index) fill(ctx context.Context, env *envIndex, log changelog.Env, open []string) error {
	byCommit := contentsByCommit(log)
	if len(open) >= 2*recentCommits {
		closing := open[:len(open)-recentCommits]
		open = open[len(closing):]
		env.ClosedAt = startsIn(log)[closing[len(closing)-1]]
		if err := x.closeCommits(ctx, env, closing, byCommit); err != nil {
			return err
		}
	}
	var latest contents
	for _, commit := range open {
		latest.add(byCommit[commit])
	}
	env.Recent = open
	env.Latest = x.makeVolume(latest)
	return nil
}

func (x *Index) closeCommits(ctx context.Context, env *envIndex, commits []string, byCommit map[string]contents) error {
	filling, err := x.reopenLast(ctx, env)
	if err != nil {
		return err
	}
	byRoot := map[string][]Change{}
	for _, commit := range commits {
		if filling.isFull() {
			env.Closed = append(env.Closed, x.makeVolume(filling))
			filling = contents{}
		}
		filling.add(byCommit[commit])
		for _, c := range byCommit[commit].changes {
			byRoot[c.Root] = append(byRoot[c.Root], c)
		}
	}
	env.Closed = append(env.Closed, x.makeVolume(filling))
	if env.Roots == nil {
		env.Roots = map[string]string{}
	}
	for root, changes := range byRoot {
		var summary rootSummary
		if err := readPart(ctx, x, env.Roots[root], &summary); err != nil {
			return err
		}
		env.Roots[root] = makePart(x, summary.with(changes))
	}
	return nil
}

// reopenLast removes the newest volume of env.Closed, and returns its contents so that more can be added.
func (x *Index) reopenLast(ctx context.Context, env *envIndex) (c contents, _ error) {
	if len(env.Closed) == 0 {
		return c, nil
	}
	last := env.Closed[len(env.Closed)-1]
	env.Closed = env.Closed[:len(env.Closed)-1]
	err := errors.Join(readPart(ctx, x, last.Lines, &c.lines), readPart(ctx, x, last.Changes, &c.changes))
	slices.Reverse(c.lines)
	return c, err
}

// auditor returns an auditor that trusts the redactions that were checked when the index was built.
func (x *Index) auditor() *auditor {
	return &auditor{client: x.client, snap: x.snap.Vouching(x.catalog.Vouched), current: x.current}
}

// readCommits is [environment.readLog] for some commits, and for the newest applied one.
func (e *environment) readCommits(ctx context.Context, commits []string) (changelog.Env, error) {
	e.only = map[string]bool{}
	for _, commit := range slices.Concat(commits, e.lastApplied()) {
		e.only[commit] = true
	}
	return e.readLog(ctx)
}

// lastApplied returns the commit of the newest apply record, if there is a valid one.
func (e *environment) lastApplied() []string {
	data, _, _ := e.snap.Read(record.GreenApplyPath(e.prefix, e.name)) // readLog reports an error
	r, err := record.ParseApply(data)
	if err != nil {
		return nil
	}
	return []string{r.Commit}
}
