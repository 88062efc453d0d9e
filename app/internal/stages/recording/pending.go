package recording

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// Unrecorded lists all commits after the newest recorded one, and earlier ones that need a new record, oldest first.
func (in RecordInput) Unrecorded(ctx context.Context, b repository.Bound, env project.Env) ([]git.Commit, error) {
	return in.unrecorded(ctx, b, env, in.mainline(b, env))
}

func (in RecordInput) mainline(b repository.Bound, env project.Env) repository.Mainline {
	return repository.MainlineOf(in.Client, nil, env.Name, repository.ProjectsOf(b)...)
}

func (in RecordInput) unrecorded(ctx context.Context, b repository.Bound, env project.Env, mainline repository.Mainline) ([]git.Commit, error) {
	snap, err := in.Client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	rewrite := rewriteOf(snap, b, env.Name)
	for most := repository.FirstContact; ; most *= 8 {
		line, err := mainline.Walk(ctx, in.Tip, git.Walk{Max: most})
		if err != nil {
			return nil, err
		}
		due, met, err := aboveRecorded(snap, b, env, line, cmp.Or(rewrite, &record.Rewrite{}).Base)
		if err != nil {
			return nil, err
		}
		if met {
			flawed, err := in.flawed(ctx, snap, b, env, mainline)
			again := slices.DeleteFunc(line[len(due):], func(c git.Commit) bool { return !flawed[c.SHA] })
			slices.Reverse(again)
			return append(again, due...), err
		}
		begun, err := Begun(snap, b, env)
		if err != nil {
			return nil, err
		}
		if !begun {
			due, err := in.sinceAdded(ctx, snap, b, env, line)
			if err != nil || len(due) > 0 {
				return due, err
			}
		}
		// No older record exists on the first run, or after a force push replaced all recorded commits.
		if !begun || len(line) < most {
			return in.beginning(ctx, snap, b, line[:min(len(line), repository.FirstContact)])
		}
	}
}

// aboveRecorded lists the commits after the newest recorded one, oldest first. met reports whether line
// has a recorded commit. The base of a rewrite, which may be "", counts as one.
func aboveRecorded(snap *ledger.Snapshot, b repository.Bound, env project.Env, line []git.Commit, rewriteBase string) (due []git.Commit, met bool, err error) {
	for _, c := range line {
		found, err := isRecorded(snap, b, env, c.SHA)
		if err != nil {
			return nil, false, err
		}
		if found || c.SHA == rewriteBase {
			slices.Reverse(due)
			return due, true, nil
		}
		if c.Parent != "" { // the first commit has no parent to compare with
			due = append(due, c)
		}
	}
	return nil, false, nil
}

// isRecorded reports whether a commit has a record. The workspace projects of b are recorded together, so a record in
// any of them will do.
func isRecorded(snap *ledger.Snapshot, b repository.Bound, env project.Env, commit string) (bool, error) {
	for _, projectName := range repository.ProjectsOf(b) {
		_, found, err := snap.Read(record.MergePath(project.LedgerPrefix(projectName), env.Name, commit))
		if err != nil || found {
			return found, err
		}
	}
	return false, nil
}

// Begun reports whether an environment has any merge record.
func Begun(snap *ledger.Snapshot, b repository.Bound, env project.Env) (bool, error) {
	for _, projectName := range repository.ProjectsOf(b) {
		held, err := snap.List(path.Dir(path.Dir(record.MergePath(project.LedgerPrefix(projectName), env.Name, strings.Repeat("0", 40)))))
		if err != nil || len(held) > 0 {
			return len(held) > 0, err
		}
	}
	return false, nil
}

// beginning lists the commits of an environment's first recording. They start after the previous green commit or Since,
// whichever is older, or at the oldest merge of a pull request that has a gate. The first apply starts where the
// records do, so it would miss a merge that is omitted here.
func (in RecordInput) beginning(ctx context.Context, snap *ledger.Snapshot, b repository.Bound, line []git.Commit) ([]git.Commit, error) {
	previous, err := repository.LastGreen(ctx, in.Client, line[1:])
	if err != nil {
		return nil, err
	}
	commits := repository.SHAs(line)
	newest := max(slices.Index(commits, previous), slices.Index(commits, in.Since))
	if newest < 0 {
		newest = 1
	}
	gates, err := pullGates(snap, b)
	if err != nil {
		return nil, err
	}
	count := newest
	for i := newest; i < len(line) && len(gates) > 0 && line[i].Parent != ""; i++ {
		change, merged, err := mergedBy(ctx, in.Client, line[i].SHA, in.Branch)
		if err != nil {
			return nil, err
		}
		if merged && gates[change.Number] {
			count = i + 1
		}
	}
	return toRecord(line[:count]), nil
}

// toRecord returns commits oldest first. It drops the repository's first commit, which has no parent to compare with.
func toRecord(line []git.Commit) []git.Commit {
	due := slices.DeleteFunc(slices.Clone(line), func(c git.Commit) bool { return c.Parent == "" })
	slices.Reverse(due)
	return due
}

// pullGates returns the numbers of the pull requests that have a gate file on the ledger.
func pullGates(snap *ledger.Snapshot, b repository.Bound) (map[int]bool, error) {
	gates := map[int]bool{}
	for _, projectName := range repository.ProjectsOf(b) {
		files, err := snap.List(path.Dir(gate.Path(project.LedgerPrefix(projectName), project.OpPull(1, projectName))))
		if err != nil {
			return nil, err
		}
		for _, file := range files {
			if n, _, ok := project.PullOf(strings.TrimSuffix(file, ".jsonl")); ok {
				gates[n] = true
			}
		}
	}
	return gates, nil
}
