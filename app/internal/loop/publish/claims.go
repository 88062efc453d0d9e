package publish

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// Claim is what one pull request wants a status of its head to be. A commit has one status of each name,
// and can be the head of several pull requests.
type Claim struct {
	State       string `json:"state"`
	Description string `json:"description"`
	URL         string `json:"url,omitempty"`
	Merged      bool   `json:"merged,omitempty"`
	// Declined reports that chant does not plan the pull request.
	Declined bool `json:"declined,omitempty"`
	// Asks marks a plan status that has succeeded, and whose description asks for something before the merge.
	Asks bool `json:"asks,omitempty"`
	// Released marks a pending plan status whose pull request was closed or has a new head. Any new claim replaces it.
	// It is kept so that the status is still ended if the pull request is reopened and merged without a new plan.
	Released bool `json:"released,omitempty"`
}

// claims has the claims on one commit, by the name of the status and then by pull request.
type claims map[string]map[int]Claim

// namesOf returns the statuses of a stage that a pull request has a claim on.
func (all claims) namesOf(number int, stage string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(name string) bool {
		c, had := all[name][number]
		return !had || c.Released || pullview.StageOf(name) != stage
	})
}

func claimsFact(sha string) hosting.Fact[claims] {
	return hosting.NewFact[claims]("claims", sha)
}

// claiming orders the edits of claims within a process. Replicas agree at the next reconciliation.
var claiming sync.Mutex

// worstClaim returns the claim that a commit's status shows: a failure, or else a pending one. If several compete, it names
// its pull request.
func worstClaim(all map[int]Claim) Claim {
	numbers := slices.Sorted(maps.Keys(all))
	if planned := slices.DeleteFunc(slices.Clone(numbers), func(n int) bool { return all[n].Declined }); len(planned) > 0 {
		numbers = planned
	}
	order := []string{note.Success, note.Pending, note.Failure}
	number := slices.MaxFunc(numbers, func(a, b int) int {
		return cmp.Compare(slices.Index(order, all[a].State), slices.Index(order, all[b].State))
	})
	worst := all[number]
	if len(numbers) > 1 {
		worst.Description = note.Description(fmt.Sprintf("#%d: %s", number, worst.Description))
	}
	return worst
}

// editClaims edits the claims on a commit and returns them. edit reports whether it changed any, which are then stored.
func (w Writer) editClaims(ctx context.Context, repo engine.Repo, sha string, edit func(claims) bool) (claims, error) {
	if w.Job != nil { // a CI job could never release a claim, because it does not see pull requests close
		all := claims{}
		edit(all)
		return all, nil
	}
	claiming.Lock()
	defer claiming.Unlock()
	stored, err := claimsFact(sha).Load(ctx, w.Facts, repo)
	all := claims{}
	maps.Copy(all, stored)
	if err != nil || !edit(all) {
		return all, err
	}
	return all, claimsFact(sha).Save(ctx, w.Facts, repo, all)
}

// ClaimStatuses sets some statuses of a pull request's head, by name, unless another pull request has a worse one.
func (w Writer) ClaimStatuses(ctx context.Context, client *repository.Client, change engine.Change, names []string, own map[string]Claim) error {
	all, err := w.editClaims(ctx, client.Repo, change.Head, func(all claims) (changed bool) {
		for _, name := range slices.Sorted(maps.Keys(all)) { // after the merge, drop the claims from before it
			if c, had := all[name][change.Number]; had && !c.Merged && change.State == engine.Merged {
				delete(all[name], change.Number)
				outdated := c.State == note.Pending || c.Asks
				if outdated && len(all[name]) == 0 && pullview.StageOf(name) == project.StagePlan {
					all[name][change.Number] = Claim{State: note.Success, Description: "merged; see the status of its apply", URL: c.URL, Merged: true}
				}
				names = lists.Union(names, []string{name})
				changed = true
			}
		}
		for name, c := range own {
			if all[name] == nil {
				all[name] = map[int]Claim{}
			}
			c.Merged = change.State == engine.Merged
			changed = changed || all[name][change.Number] != c
			maps.DeleteFunc(all[name], func(_ int, other Claim) bool { return other.Released })
			all[name][change.Number] = c
		}
		return changed
	})
	if err != nil {
		return err
	}
	return w.postClaims(ctx, client, change.Head, names, all)
}

// SetPullStatus is ClaimStatuses for one status.
func (w Writer) SetPullStatus(ctx context.Context, client *repository.Client, change engine.Change, at place, s pullview.Status) error {
	name := w.StatusName(at, s.Stage)
	return w.ClaimStatuses(ctx, client, change, []string{name}, map[string]Claim{name: {State: s.State, Description: s.Description}})
}

// releaseClaims removes the claims of a pull request that was closed or has a new head, and updates the commit's statuses.
func (w Writer) releaseClaims(ctx context.Context, client *repository.Client, sha string, number int) error {
	var shared []string
	all, err := w.editClaims(ctx, client.Repo, sha, func(all claims) (changed bool) {
		for _, name := range slices.Sorted(maps.Keys(all)) {
			c, had := all[name][number]
			switch {
			case !had || c.Released:
				continue
			case len(all[name]) == 1 && c.State == note.Pending && pullview.StageOf(name) == project.StagePlan:
				c.Released = true
				all[name][number] = c
			default:
				delete(all[name], number)
				shared = append(shared, name)
			}
			changed = true
		}
		return changed
	})
	if err != nil {
		return err
	}
	return w.postClaims(ctx, client, sha, shared, all)
}

func (w Writer) postClaims(ctx context.Context, client *repository.Client, sha string, names []string, all claims) (err error) {
	for _, name := range names {
		if len(all[name]) > 0 {
			c := worstClaim(all[name])
			err = errors.Join(err, w.Poster.Status(ctx, client, sha, forges.Status{Context: name, State: forges.StatusState(c.State), Description: c.Description, TargetURL: c.URL}))
		}
	}
	return err
}

// claimedByMerge reports whether a commit of a branch is also the head of a merged pull request, as after a
// fast-forward. Its status is then about that pull request.
func (w Writer) claimedByMerge(ctx context.Context, repo engine.Repo, sha, name string) (bool, error) {
	all, err := claimsFact(sha).Load(ctx, w.Facts, repo)
	return slices.ContainsFunc(slices.Collect(maps.Values(all[name])), func(c Claim) bool { return c.Merged }), err
}

// ReleaseDeleted removes the claims of a pull request that was deleted on the forge.
func (w Writer) ReleaseDeleted(ctx context.Context, client *repository.Client, number int) error {
	states, err := pullview.StatesFact(number).Load(ctx, w.Facts, client.Repo)
	for _, head := range formerHeads(states, engine.Change{}) {
		err = errors.Join(err, w.releaseClaims(ctx, client, head, number))
	}
	return err
}

// formerHeads returns the commits whose statuses a pull request has set, but that are no longer its open head.
func formerHeads(before []pullview.PullState, change engine.Change) (heads []string) {
	for _, state := range before {
		if (state.Head != change.Head || change.State == engine.Closed) && !slices.Contains(heads, state.Head) {
			heads = append(heads, state.Head)
		}
	}
	return heads
}
