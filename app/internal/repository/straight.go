package repository

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// straight records that, for one version of the ledger, a commit's mainline is simply its first parents: none of their
// merges brings in a commit that the ledger names.
type straight struct {
	// newest are that commit and its next few first parents, for which the same holds.
	newest []string
	ledger ledger.Version
}

const straightNewest = 64

// knownStraight caches, for each history, the newest commit whose mainline is all first parents. Later checks then read
// only newer commits and records.
var knownStraight, _ = lru.New[string, straight](512)

// isStraight reports whether the mainline of a commit is all its first parents.
func (m Mainline) isStraight(ctx context.Context, tip string) (bool, error) {
	line, err := m.client.Clone.Line(ctx, tip)
	if err != nil {
		return false, err
	}
	key := fmt.Sprintf("%q %q %q %q", m.client.Clone.Dir(), m.envs, m.projectNames, line[len(line)-1].SHA)
	known, found := knownStraight.Get(key)
	if !found || !m.staysStraight(ctx, line, known) {
		known.newest = nil
		if turns, err := m.bringsMarked(ctx, line, ""); err != nil || turns {
			return false, err
		}
	}
	if !slices.Contains(known.newest, tip) {
		known.newest = SHAs(line[:min(len(line), straightNewest)])
	}
	known.ledger = m.snap.Version()
	knownStraight.Add(key, known)
	return true, nil
}

// staysStraight reports whether the mainline is still all first parents, given the cached result known, the newer
// commits in line and the current ledger. In doubt it returns false.
func (m Mainline) staysStraight(ctx context.Context, line []git.Commit, known straight) bool {
	newer := slices.IndexFunc(line, func(c git.Commit) bool { return slices.Contains(known.newest, c.SHA) })
	if newer < 0 {
		return false
	}
	merged, mergedErr := m.client.Clone.Merged(ctx, line[:newer])
	changed, err := m.snap.ChangedSince(known.ledger)
	if mergedErr != nil || err != nil || m.mayMark(merged) {
		return false
	}
	// A newly recorded commit is harmless if it is itself a first parent: no older merge can have brought it in.
	marked := slices.Concat(m.tips, m.markedBy(changed))
	isElsewhere := func(commit string) bool { return !slices.Contains(known.newest, commit) && IndexOf(line, commit) < 0 }
	return len(marked) < manyMerges && !slices.ContainsFunc(marked, isElsewhere)
}

// markedBy returns the commits that the given ledger files may name, and those that are deployed.
func (m Mainline) markedBy(files []string) (commits []string) {
	for _, projectName := range m.projectNames {
		prefix := project.LedgerPrefix(projectName)
		for _, name := range m.envs {
			env, _ := ReadEnv(m.snap, prefix, name) // an invalid record is reported by the code that needs it
			commits = append(commits, env.Deployments()...)
			dirs := []string{ShardsOf(record.MergePath(prefix, name, "00")), ShardsOf(record.AppliesPath(prefix, name, "00"))}
			for _, file := range files {
				if slices.Contains(dirs, ShardsOf(file)) {
					commits = append(commits, strings.TrimSuffix(path.Base(file), ".json"))
				}
			}
		}
	}
	return commits
}

// ShardsOf returns the directory that has the records of the same kind and environment as a file.
func ShardsOf(file string) string { return path.Dir(path.Dir(file)) }
