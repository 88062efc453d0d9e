package auditing

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
)

// extend updates the stored index with the records that have changed since. In any doubt it returns errRebuild.
func (x *Index) extend(ctx context.Context) error {
	version := x.snap.Version()
	if x.catalog.Format != indexFormat || x.catalog.Signed != x.needsSignatures() {
		return errRebuild
	}
	if version.Equal(x.catalog.Ledger) {
		return nil
	}
	files, err := x.snap.ChangedSince(x.catalog.Ledger)
	if err != nil || !x.sameHistory(ctx) || slices.ContainsFunc(files, x.isRedaction) {
		return errRebuild
	}
	var envs []envIndex
	err = x.auditor().eachProject(func(e *environment) error {
		env, found := x.env(e.name, e.projectName)
		if !found {
			return errRebuild
		}
		err := x.extendEnv(ctx, e, &env, files)
		envs = append(envs, env)
		return err
	})
	if err != nil {
		return err
	}
	x.catalog.Envs = envs
	x.catalog.Ledger = version
	x.store(ctx)
	return nil
}

// sameHistory reports whether the stored index is of this ledger's history. It also accepts one that another replica
// has taken further.
func (x *Index) sameHistory(ctx context.Context) bool {
	descends := func(a, b string) bool {
		yes, err := x.client.Clone.IsAncestor(ctx, a, b)
		return err == nil && yes
	}
	return descends(x.catalog.Ledger.Tip, x.snap.Tip()) || descends(x.snap.Tip(), x.catalog.Ledger.Tip)
}

func (x *Index) isRedaction(file string) bool {
	return path.Dir(file) == ledger.RedactionsDir || x.catalog.Vouched[file]
}

func (x *Index) env(name, projectName string) (envIndex, bool) {
	i := slices.IndexFunc(x.catalog.Envs, func(env envIndex) bool { return env.Name == name && env.Project == projectName })
	if i < 0 {
		return envIndex{}, false
	}
	return x.catalog.Envs[i], true
}

func (x *Index) extendEnv(ctx context.Context, e *environment, env *envIndex, files []string) error {
	touched := e.commitsOf(files)
	if slices.Contains(files, record.GreenApplyPath(e.prefix, e.name)) {
		touched = append(touched, slices.DeleteFunc(e.lastApplied(), e.hasOwnApply)...)
	}
	if len(touched) == 0 {
		return nil
	}
	open := slices.Compact(slices.Sorted(slices.Values(slices.Concat(env.Recent, touched))))
	below, err := e.carriedWith(open)
	if err != nil {
		return errRebuild
	}
	e.report.Gaps = nil
	log, err := e.readCommits(ctx, slices.Concat(open, below, env.Renames))
	if err != nil {
		return err
	}
	starts := startsIn(log)
	if !env.accepts(log, starts, touched, files) || !isComplete(log, open) || len(lists.Without(e.warnings(), env.Warnings)) > 0 {
		return errRebuild
	}
	open = slices.DeleteFunc(open, func(commit string) bool { return starts[commit] == "" })
	return x.fill(ctx, env, log, inOrder(open, starts))
}

// hasOwnApply reports whether a commit has its own apply record. An old ledger may have only the record of the newest
// apply.
func (e *environment) hasOwnApply(commit string) bool {
	_, found, _ := e.snap.Read(record.AppliesPath(e.prefix, e.name, commit)) // readLog reports an error
	return found
}

// commitsOf returns the commits that have records of the environment among some files.
func (e *environment) commitsOf(files []string) (commits []string) {
	var dirs []string
	for _, one := range []string{
		record.MergePath(e.prefix, e.name, "00"), record.AppliesPath(e.prefix, e.name, "00"),
		record.PartPath(e.prefix, e.name, "00", 1), record.CorrectionPath(e.prefix, e.name, "00", 1),
		record.ChangesPath(e.prefix, e.name, "00", ""), record.DeploymentPath(e.prefix, e.name, "00", ""),
	} {
		dirs = append(dirs, repository.ShardsOf(one))
	}
	for _, file := range files {
		if slices.Contains(dirs, repository.ShardsOf(file)) {
			commits = append(commits, commitOfFile(path.Base(file)))
		}
	}
	return commits
}

func commitOfFile(name string) string {
	commit, _, _ := strings.Cut(strings.TrimSuffix(name, ".json"), "-")
	return commit
}

// carriedWith returns the older merges that the runs of some commits may have applied too. commits must be sorted.
func (e *environment) carriedWith(commits []string) (below []string, _ error) {
	seen := map[string]bool{}
	for next := slices.Clone(commits); len(next) > 0; next = next[1:] {
		m, err := repository.ReadMerge(e.snap, e.prefix, e.name, next[0])
		if err != nil {
			return nil, err
		}
		if m == nil || seen[m.Base] || !git.IsCommitID(m.Base) {
			continue
		}
		if _, given := slices.BinarySearch(commits, m.Base); given {
			continue
		}
		seen[m.Base] = true
		below = append(below, m.Base)
		applied, err := repository.ReadApply(e.snap, e.prefix, e.name, m.Base)
		if err != nil {
			return nil, err
		}
		if applied == nil || len(applied.Members)+len(applied.Behind) > 0 {
			next = append(next, m.Base)
		}
	}
	return below, nil
}

// accepts reports whether the index can be updated in place after some records have changed. It cannot if they concern
// a commit in env.Closed, a rename, or a file that a warning names.
func (env envIndex) accepts(log changelog.Env, starts map[string]string, touched, files []string) bool {
	for _, commit := range touched {
		closed := !slices.Contains(env.Recent, commit) && starts[commit] <= env.ClosedAt
		if closed || slices.Contains(env.Renames, commit) {
			return false
		}
	}
	for _, warning := range env.Warnings {
		if slices.ContainsFunc(files, func(file string) bool { return strings.Contains(warning, file) }) {
			return false
		}
	}
	return slices.Equal(renamesIn(log), env.Renames)
}

// isComplete reports whether a log has the merge of every pull request that the runs of some sorted commits name.
func isComplete(log changelog.Env, commits []string) bool {
	merged := map[int]bool{}
	for _, m := range log.Merges {
		if m.PR != nil {
			merged[*m.PR] = true
		}
	}
	lacksPull := func(c record.ResourceChange) bool {
		return slices.ContainsFunc(c.Pulls, func(number int) bool { return !merged[number] })
	}
	for _, run := range log.Runs {
		_, given := slices.BinarySearch(commits, run.Commit)
		for _, root := range run.Roots {
			if given && log.Requesters[root.Op] == "" && slices.ContainsFunc(root.Resources, lacksPull) {
				return false
			}
		}
	}
	return true
}
