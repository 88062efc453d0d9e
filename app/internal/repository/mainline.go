package repository

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Mainline reads the commits that a branch has pointed to, which after a fast-forward may not be git's first parents;
// see lineage.Mainline. Code that orders merges or applies must use it.
type Mainline struct {
	client *Client
	// snap is nil for the client's snapshot, which is then read only if the history has a merge commit.
	snap *ledger.Snapshot
	// The records of envs in the named projects show where the branch has been. So do tips, which have no
	// record yet.
	envs, projectNames, tips []string
}

// MainlineOf returns the mainline according to an environment's records in the given workspace projects. snap may be
// nil.
func MainlineOf(client *Client, snap *ledger.Snapshot, env string, projectNames ...string) Mainline {
	return Mainline{client: client, snap: snap, envs: []string{env}, projectNames: projectNames}
}

// BranchMainline returns the mainline according to the records of all environments of a branch. Green tags use it,
// because the environments share them. It reads the ledger as last fetched.
func BranchMainline(ctx context.Context, client *Client, branch, tip string) (Mainline, error) {
	if client.Ledger == nil {
		return Mainline{client: client}, nil
	}
	b, boundErr := client.Bound(ctx, tip)
	snap, err := client.Ledger.Offline(ctx)
	if err := errors.Join(boundErr, err); err != nil {
		return Mainline{}, err
	}
	m := Mainline{client: client, snap: snap, projectNames: b.projectNames}
	if b.HasEnvs() {
		for _, env := range b.EnvsOf(branch, "") {
			m.envs = append(m.envs, env.Name)
		}
		return m, nil
	}
	for _, projectName := range b.projectNames { // the default environment can have any name
		names, _ := DeployedEnvs(snap, project.LedgerPrefix(projectName)) // an apply reports an invalid record
		m.envs = append(m.envs, names...)
	}
	return m, nil
}

// Through returns a mainline that must also include commit, for one that has no ledger record yet.
func (m Mainline) Through(commit string) Mainline {
	m.tips = append(slices.Clip(m.tips), commit)
	return m
}

// Of returns the whole mainline of a fetched branch, newest first. It is shared, so it must not be changed.
func (m Mainline) Of(ctx context.Context, branch string) ([]git.Commit, error) {
	return m.Whole(ctx, m.client.BranchRef(branch))
}

// Whole is [Mainline.Of] for any revision.
func (m Mainline) Whole(ctx context.Context, tip string) ([]git.Commit, error) {
	line, err := m.client.Clone.Line(ctx, tip)
	if err != nil {
		return nil, err
	}
	return m.correct(ctx, line, git.Walk{})
}

// Walk is [git.Clone.FirstParents] along the mainline, limited by w.Stop and w.Max. The Parent of each commit is the one
// that the branch pointed to before it.
func (m Mainline) Walk(ctx context.Context, tip string, w git.Walk) ([]git.Commit, error) {
	line, err := m.client.Clone.FirstParents(ctx, tip, w)
	if err != nil {
		return nil, err
	}
	return m.correct(ctx, line, w)
}

// Recent is [Mainline.Walk] for [SearchDepth] commits, but may stop early once all further commits are older than
// since.
func (m Mainline) Recent(ctx context.Context, tip string, since time.Time) ([]git.Commit, error) {
	w := git.Walk{Max: SearchDepth}
	line, err := m.client.Clone.FirstParents(ctx, tip, w)
	if err != nil {
		return nil, err
	}
	for len(line) > 0 && line[len(line)-1].CommitterTime.Before(since) {
		line = line[:len(line)-1]
	}
	return m.correct(ctx, line, w)
}

// correct returns the mainline within the limits of w. That is usually just line, git's first parents.
func (m Mainline) correct(ctx context.Context, line []git.Commit, w git.Walk) ([]git.Commit, error) {
	if len(m.envs) == 0 || mergesIn(line) == 0 {
		return line, nil
	}
	found, err := m.route(ctx, line, w.Stop)
	if err != nil || found.runs == nil {
		return line, err
	}
	line = nil
	for i, run := range found.runs {
		commits, err := m.client.Clone.FirstParents(ctx, run.Top, git.Walk{Max: run.Len})
		if err != nil {
			return nil, err
		}
		line = append(line, commits...)
		line[len(line)-1].Parent = found.parentOf(i)
		if w.Max > 0 && len(line) >= w.Max {
			return line[:w.Max], nil
		}
	}
	return line, nil
}

// Missing returns a commit that one of some environments has deployed, and that the mainline of a tip lacks. It
// returns "" if there is none, or if the clone is too shallow to tell.
func (m Mainline) Missing(ctx context.Context, tip string, envs ...rootstate.Env) (missing string, _ error) {
	const recent = 20 // usually enough, and cheap
	for _, most := range []int{recent, 0} {
		line, err := m.Walk(ctx, tip, git.Walk{Max: most})
		if err != nil || m.client.Clone.Shallow() {
			return "", err
		}
		missing = ""
		for _, env := range envs {
			missing = cmp.Or(missing, env.Missing(SHAs(line)))
		}
		if missing == "" {
			break
		}
	}
	return missing, nil
}

// Unclaimed returns the mainline commits directly below a merge that belong to no other merge. They have no ledger
// record, or one that marks them as part of this merge.
func (m Mainline) Unclaimed(ctx context.Context, merge git.Commit) ([]git.Commit, error) {
	m, err := m.withSnapshot(ctx)
	if err != nil {
		return nil, err
	}
	marks, marksErr := m.marks()
	line, err := m.Whole(ctx, merge.Parent)
	end := slices.IndexFunc(line, func(c git.Commit) bool {
		isPart := func(r record.Merge) bool { return r.PartOf == merge.SHA }
		return marks[c.SHA] != 0 && !slices.ContainsFunc(m.recordsOf(c.SHA), isPart)
	})
	return slices.Clone(line[:max(end, 0)]), errors.Join(marksErr, err)
}

func (m Mainline) withSnapshot(ctx context.Context) (_ Mainline, err error) {
	if m.snap == nil {
		m.snap, err = m.client.Snapshot(ctx)
	}
	return m, err
}

// route is a result of [lineage.Mainline]. The zero value follows the first parents.
type route struct {
	runs  []lineage.CommitRun
	below string
}

// parentOf returns the mainline commit below r.runs[run], which is one stretch of first parents.
func (r route) parentOf(run int) string {
	if run+1 < len(r.runs) {
		return r.runs[run+1].Top
	}
	return r.below
}

// knownRoutes caches routes, because one job walks the same history many times.
var knownRoutes, _ = lru.New[string, route](128)

func cachedRoute(key string, find func() (route, error)) (route, error) {
	if known, found := knownRoutes.Get(key); found {
		return known, nil
	}
	found, err := find()
	if err == nil {
		knownRoutes.Add(key, found)
	}
	return found, err
}

// route returns the mainline that starts at line[0]. line is a list of first parents. Usually the mainline is just
// line, so the whole history and all records are read only if mayTurn is true.
func (m Mainline) route(ctx context.Context, line []git.Commit, stop string) (route, error) {
	m, err := m.withSnapshot(ctx)
	if err != nil {
		return route{}, err
	}
	tip := line[0].SHA
	key := fmt.Sprintf("%q %q %q %q %q %q %t", m.snap.Tip(), m.envs, m.projectNames, m.tips, tip, stop, m.client.Clone.Shallow())
	return cachedRoute(fmt.Sprintf("%s %d", key, len(line)), func() (route, error) {
		turns, err := m.mayTurn(ctx, line, stop)
		if err != nil || !turns {
			return route{}, err
		}
		return cachedRoute(key, func() (route, error) { return m.findRoute(ctx, tip, stop) })
	})
}

// manyMerges is the number of ledger directories over which one kind of record is spread. With more commits than this,
// listing all records is cheaper than looking each commit up.
const manyMerges = 256

// mayTurn reports whether the mainline may differ from line, a list of first parents. It may if a second parent of one
// of its merges leads to stop, or to a commit that the ledger names.
func (m Mainline) mayTurn(ctx context.Context, line []git.Commit, stop string) (bool, error) {
	if mergesIn(line) < manyMerges {
		merged, err := m.client.Clone.Merged(ctx, line)
		return err == nil && (slices.Contains(merged, stop) || m.mayMark(merged)), err
	}
	if stop == "" && !m.client.Clone.Shallow() {
		isStraight, err := m.isStraight(ctx, line[0].SHA)
		if isWhole := line[len(line)-1].Parent == ""; err != nil || isStraight || isWhole {
			return !isStraight, err
		}
	}
	return m.bringsMarked(ctx, line, stop)
}

// bringsMarked is [Mainline.mayTurn] from a list of all records.
func (m Mainline) bringsMarked(ctx context.Context, line []git.Commit, stop string) (bool, error) {
	elsewhere, err := m.marksTo(stop)
	for _, c := range line {
		delete(elsewhere, c.SHA)
	}
	delete(elsewhere, line[len(line)-1].Parent)
	if err != nil || len(elsewhere) == 0 {
		return false, err
	}
	merged, err := m.client.Clone.Merged(ctx, line)
	return slices.ContainsFunc(merged, func(commit string) bool { return elsewhere[commit] != 0 }), err
}

// mergesIn counts the merge commits in a line, up to manyMerges.
func mergesIn(line []git.Commit) (n int) {
	for i := 0; i < len(line) && n < manyMerges; i++ {
		if len(line[i].Parents) > 1 {
			n++
		}
	}
	return n
}

// marksTo is [Mainline.marks], and also marks stop, unless it is empty, as the commit that the mainline must reach.
func (m Mainline) marksTo(stop string) (map[string]lineage.Mark, error) {
	marks, err := m.marks()
	if err == nil && stop != "" {
		marks[stop] = lineage.MarkEnd
	}
	return marks, err
}

func (m Mainline) findRoute(ctx context.Context, tip, stop string) (route, error) {
	marks, err := m.marksTo(stop)
	if err != nil {
		return route{}, err
	}
	commits, err := m.client.Clone.Commits(ctx, stop, tip)
	if err != nil {
		return route{}, err
	}
	parents := make(map[string][]string, len(commits))
	for _, c := range commits {
		parents[c.SHA] = c.Parents
	}
	runs, below := lineage.Mainline(tip, parents, lineage.BranchRecords{Marks: marks, Timestamp: m.recordedAt})
	for i, run := range runs { // otherwise the cache would retain the whole log
		runs[i].Top = strings.Clone(run.Top)
	}
	return route{runs, strings.Clone(below)}, nil
}

// mayMark reports whether [Mainline.marks] has one of some commits, without listing the records.
// A record that cannot be read counts as one.
func (m Mainline) mayMark(commits []string) bool {
	if len(lists.Among(m.tips, commits)) > 0 {
		return true
	}
	for _, projectName := range m.projectNames {
		prefix := project.LedgerPrefix(projectName)
		for _, name := range m.envs {
			env, _ := ReadEnv(m.snap, prefix, name) // an invalid record is reported by the code that needs it
			if len(lists.Among(env.Deployments(), commits)) > 0 {
				return true
			}
			for _, commit := range commits {
				_, recorded, recordedErr := m.snap.Read(record.MergePath(prefix, name, commit))
				_, applied, err := m.snap.Read(record.AppliesPath(prefix, name, commit))
				if recorded || applied || errors.Join(recordedErr, err) != nil {
					return true
				}
			}
		}
	}
	return false
}

// marks returns the commits that the ledger names.
func (m Mainline) marks() (map[string]lineage.Mark, error) {
	marks := map[string]lineage.Mark{}
	add := func(mark lineage.Mark, commits []string) {
		for _, commit := range commits {
			marks[commit] = max(marks[commit], mark)
		}
	}
	add(lineage.MarkRecorded, m.tips)
	for _, projectName := range m.projectNames {
		prefix := project.LedgerPrefix(projectName)
		for _, name := range m.envs {
			recorded, recordedErr := commitsWith(m.snap, record.MergePath, prefix, name)
			applied, err := commitsWith(m.snap, record.AppliesPath, prefix, name)
			if err := errors.Join(recordedErr, err); err != nil {
				return nil, err
			}
			env, _ := ReadEnv(m.snap, prefix, name) // an invalid record is reported by the code that needs it
			add(lineage.MarkRecorded, recorded)
			add(lineage.MarkApplied, applied)
			add(lineage.MarkDeployed, env.Deployments())
		}
	}
	return marks, nil
}

// recordsOf returns the valid merge records of a commit. Invalid ones are reported by the code that needs them.
func (m Mainline) recordsOf(commit string) (all []record.Merge) {
	for _, projectName := range m.projectNames {
		for _, env := range m.envs {
			if merge, err := ReadMerge(m.snap, project.LedgerPrefix(projectName), env, commit); err == nil && merge != nil {
				all = append(all, *merge)
			}
		}
	}
	return all
}

// recordedAt returns the timestamp of a commit's newest merge record.
func (m Mainline) recordedAt(commit string) (timestamp string) {
	for _, merge := range m.recordsOf(commit) {
		timestamp = max(timestamp, merge.Timestamp)
	}
	if timestamp == "" && slices.Contains(m.tips, commit) {
		return afterEveryRecord
	}
	return timestamp
}

const afterEveryRecord = "9999-12-31T00:00:00.000Z"

// commitsWith lists the commits that have a record of one kind.
func commitsWith(snap *ledger.Snapshot, pathOf func(prefix, env, sha string) string, prefix, env string) (commits []string, _ error) {
	dir := ShardsOf(pathOf(prefix, env, "00"))
	shards, err := snap.List(dir)
	if err != nil {
		return nil, err
	}
	for _, shard := range shards {
		if !strings.HasSuffix(shard, "/") {
			continue
		}
		files, err := snap.List(path.Join(dir, shard))
		if err != nil {
			return nil, err
		}
		for _, file := range files {
			commits = append(commits, strings.TrimSuffix(file, ".json"))
		}
	}
	return commits, nil
}
