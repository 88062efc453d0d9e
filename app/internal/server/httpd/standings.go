package httpd

import (
	"context"
	"slices"
	"strconv"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/server/inventory"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
	"github.com/chant-bot/chant/sql/store"
)

// rootStanding is the status of a root, with the ID of the apply that is running it.
type rootStanding struct {
	mergestatus.RootStanding

	run int64
}

// storedStandings reads the stored statuses of the unfinished pull requests and the branches in one query, by
// repository.
func (rr *rootReader) storedStandings(ctx context.Context, subjects []store.SubjectState) (map[string][]mergestatus.Entry, error) {
	var keys []storage.RepoFact[pullview.Standings]
	for _, subject := range subjects {
		number, _ := strconv.Atoi(subject.Name) // a pull request's name is its number
		switch subject.Kind {
		case store.SubjectPull:
			keys = append(keys, storage.FactOf(subject.RepoKey, pullview.StandingsFact(number)))
		case store.SubjectBranch:
			keys = append(keys, storage.FactOf(subject.RepoKey, pullview.PushesFact(subject.Name)))
		}
	}
	stored, err := storage.LoadFacts(ctx, rr.facts.DB, keys)
	all := map[string][]mergestatus.Entry{}
	for _, key := range keys {
		all[key.RepoKey] = append(all[key.RepoKey], stored[key].Entries...)
	}
	return all, err
}

// deriveRoots computes the status of each root of a repository.
func (rr *rootReader) deriveRoots(ctx context.Context, repo *repoRoots, merges []mergestatus.Entry) (err error) {
	repo.standings = map[inventory.Place][]rootStanding{}
	for _, env := range repo.Envs {
		var running []hosting.Run
		if env.MayBeApplying() { // whole runs are costly to read
			running, err = rr.facts.Running(ctx, repo.stored.Repo, env.Env, env.Project)
		}
		if err != nil {
			return err
		}
		facts := mergestatus.Facts{Stored: merges, Roots: env.Facts()}
		runs := addProgress(facts.Roots, running)
		for i, root := range mergestatus.Derive(facts).Roots {
			repo.standings[env.Place] = append(repo.standings[env.Place], rootStanding{root, runs[i]})
		}
	}
	return nil
}

// addProgress adds how far each root is in the newest running apply that has it, and returns those applies.
func addProgress(roots []mergestatus.Root, running []hosting.Run) []int64 {
	runs := make([]int64, len(roots))
	for _, r := range slices.Backward(running) {
		stops := applying.StopsSoFar(r.Apply)
		passes := r.Apply.Passes()
		for i, root := range roots {
			member := passes.Member(root.Name)
			if runs[i] == 0 && member != nil && stops[root.Name].Cause != record.Applying {
				runs[i] = r.ID
				roots[i].InRun = mergestatus.InRun{Stop: stops[root.Name], Applied: member.Status == run.Applied}
			}
		}
	}
	return runs
}
