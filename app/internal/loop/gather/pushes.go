package gather

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// maxPushes bounds the directly pushed commits whose state is derived in one environment and project.
const maxPushes = 10

// Pushes derives the state of each unapplied commit that was pushed to a branch without a pull request.
func (r Reader) Pushes(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, b repository.Bound, branch, tip string) ([]mergestatus.Entry, error) {
	facts := branchFacts{Reader: r, client: client, snap: snap, declaration: b.Declaration, places: b.Places(branch, r.DefaultEnv)}
	for _, at := range r.OfServer(facts.places) {
		if !at.Env.ApplyOnMerge {
			continue
		}
		env, err := repository.ReadDeployed(snap, project.LedgerPrefix(at.Project), at.Env.Name)
		if err != nil {
			return nil, err
		}
		merges, err := MergesBetween(ctx, client, snap, at, tip, env.Base())
		merges = slices.DeleteFunc(merges, func(m record.Merge) bool { return !m.Direct() || m.Status == string(report.Nothing) })
		for _, m := range merges[:min(len(merges), maxPushes)] {
			err = errors.Join(err, facts.add(ctx, engine.Change{BaseBranch: branch, MergeCommit: m.Commit}, at))
		}
		if err != nil {
			return nil, err
		}
	}
	return facts.board().Merges, nil
}

// MergesBetween returns the records of the commits from one back to another, newest first. Without the older one in
// that history, it reads only the newest.
func MergesBetween(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, at place, newer, older string) ([]record.Merge, error) {
	if newer == older || newer == "" {
		return nil, nil
	}
	walk := git.Walk{Max: repository.FirstContact}
	if precedes, _ := client.Clone.IsAncestor(ctx, older, newer); precedes { // it fails for a commit that the clone lacks
		walk = git.Walk{Max: repository.SearchDepth, Stop: older}
	}
	line, err := hosting.MainlineAt(client, snap, at).Walk(ctx, newer, walk)
	if errors.Is(err, git.ErrUnknownRevision) { // the ledger is newer than the clone's copy of the branch
		return nil, nil
	}
	var merges []record.Merge
	for _, c := range line {
		if m, _ := repository.ReadMerge(snap, project.LedgerPrefix(at.Project), at.Env.Name, c.SHA); m != nil { // an apply reports an invalid one
			merges = append(merges, *m)
		}
	}
	return merges, err
}
