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

// straight says that no merge among all first parents of a commit brings in one that a version of the ledger marks.
type straight struct {
	top    string
	ledger ledger.Version
}

// knownStraight has the newest such fact about each history, so that only what is new since must be read.
var knownStraight, _ = lru.New[string, straight](512)

// straightKey is empty unless a line is a whole history.
func (m Mainline) straightKey(line []git.Commit, stop string) string {
	first := line[len(line)-1]
	if stop != "" || first.Parent != "" || len(m.tips) > 0 || m.client.Clone.Shallow() {
		return ""
	}
	return fmt.Sprintf("%q %q %q %q", m.client.Clone.Dir(), m.envs, m.members, first.SHA)
}

// staysStraight reports whether an earlier fact extends to a line and to this ledger. In doubt it does not.
func (m Mainline) staysStraight(ctx context.Context, line []git.Commit, known straight) bool {
	newer := IndexOf(line, known.top)
	if newer < 0 {
		return false
	}
	merged, mergedErr := m.client.Clone.Merged(ctx, line[:newer])
	changed, err := m.snap.ChangedSince(known.ledger)
	if mergedErr != nil || err != nil || m.mayMark(merged) {
		return false
	}
	marked := m.markedBy(changed)
	return len(marked) < manyMerges && !slices.ContainsFunc(marked, func(commit string) bool { return IndexOf(line, commit) < 0 })
}

// markedBy returns the commits that some files of the ledger may mark, and those that are deployed.
func (m Mainline) markedBy(files []string) (commits []string) {
	for _, member := range m.members {
		prefix := project.LedgerPrefix(member)
		for _, name := range m.envs {
			env, _ := ReadEnv(m.snap, prefix, name) // whatever needs an invalid record reports it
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
