package recording

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// PrunedDir lists the commits whose green tags were pruned.
const PrunedDir = "_pruned-tags"

// pruneBatch limits the tags that one push deletes. Later calls delete the rest.
const pruneBatch = 200

func prunedPath(sha string) string { return PrunedDir + "/" + sha[:min(2, len(sha))] + ".txt" }

// WasPruned reports whether the ledger says that a commit had a green tag.
func WasPruned(snap *ledger.Snapshot, sha string) (bool, error) {
	data, _, err := snap.Read(prunedPath(sha))
	return slices.Contains(strings.Fields(string(data)), sha), err
}

// PruneGreenTags deletes the green tags that are older than x-bot.greenTagRetention and that no decision needs,
// after it has listed their commits on the ledger. It returns their number.
func PruneGreenTags(ctx context.Context, st *stage.Stage, client *repository.Client, branch string) (int, error) {
	tip, err := client.TipOf(ctx, branch)
	if errors.Is(err, repository.ErrGone) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	d, err := client.Declaration(ctx, tip)
	if err != nil && repository.ForUser(err) == nil {
		return 0, err
	}
	if err != nil || d.GreenTagRetention() == 0 || d.Green.Branch != branch {
		return 0, nil //nolint:nilerr // an invalid declaration has no setting
	}
	// Round the cutoff to whole days, so that tags are deleted at most once a day.
	tags, err := recordPrunable(ctx, st, client, branch, tip, st.Now().Add(-d.GreenTagRetention()).Truncate(24*time.Hour))
	if err != nil || len(tags) == 0 {
		return 0, err
	}
	if remover, ok := client.Forge.(forges.TagRemover); ok && client.Repo.Instance.Kind == engine.GitLab { // git cannot delete its protected tags
		for i := 0; i < len(tags) && err == nil; i++ {
			err = remover.RemoveTag(ctx, client.Repo, tags[i].Name)
		}
	} else {
		err = client.Clone.DeleteTags(ctx, tags)
	}
	if err != nil {
		return 0, fmt.Errorf("pruning green tags: %w; let chant delete ci/green/* tags, or remove x-bot.greenTagRetention", err)
	}
	return len(tags), client.Refetch(ctx, branch)
}

func recordPrunable(ctx context.Context, st *stage.Stage, client *repository.Client, branch, tip string, before time.Time) (tags []git.TagRef, _ error) {
	b, boundErr := client.BoundAt(ctx, tip)
	_, history, historyErr := client.History(ctx, branch)
	all, err := client.GreenTags(ctx)
	if err := errors.Join(boundErr, historyErr, err); err != nil {
		return nil, err
	}
	line := make([]green.Commit, len(history))
	for i, c := range history {
		line[i] = green.Commit{SHA: c.SHA, At: c.CommitterTime}
	}
	if len(green.Prunable(line, all, nil, before)) == 0 { // saves fetching the ledger
		return nil, nil
	}
	var commits []string
	err = repository.Pushed(client.Ledger.Update(ctx, "Pruned green tags", func(snap *ledger.Snapshot) (files []ledger.File, _ error) {
		needed, err := neededCommits(snap, b, st.DefaultEnv)
		commits = green.Prunable(line, all, needed, before)
		commits = commits[:min(len(commits), pruneBatch)]
		for i := 0; i < len(commits) && err == nil; i++ {
			var listed bool
			if listed, err = WasPruned(snap, commits[i]); !listed {
				files = append(files, ledger.File{Path: prunedPath(commits[i]), Content: []byte(commits[i]), Append: true})
			}
		}
		return files, err
	}))
	if err != nil {
		return nil, err
	}
	names := make([]string, len(commits))
	for i, commit := range commits {
		names[i] = green.GreenPrefix + commit
	}
	return client.Clone.Tags(ctx, names...)
}

// neededCommits returns the commits that the environments last applied or attempted. Without declared environments, any
// name on the ledger may be in use.
func neededCommits(snap *ledger.Snapshot, b repository.Bound, defaultEnv string) (map[string]bool, error) {
	needed := map[string]bool{}
	for _, projectName := range repository.ProjectsOf(b) {
		prefix := project.LedgerPrefix(projectName)
		var names []string
		for _, env := range b.Envs(defaultEnv) {
			names = append(names, env.Name)
		}
		if !b.HasEnvs() {
			deployed, err := repository.DeployedEnvs(snap, prefix)
			if err != nil {
				return nil, err
			}
			names = append(names, deployed...)
		}
		for _, name := range names {
			env, err := repository.ReadEnv(snap, prefix, name)
			if err != nil {
				return nil, err
			}
			needed[env.Base()] = true
			needed[env.Attempted()] = true
		}
	}
	return needed, nil
}
