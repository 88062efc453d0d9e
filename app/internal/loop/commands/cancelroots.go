package commands

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/rootstate"
)

// unfinished is what a merged pull request has yet to apply in one environment and project.
type unfinished struct {
	at    place
	merge string
	roots []string
}

// findUnfinished returns what a merged pull request has yet to apply in each environment and project. It returns
// nothing if the pull request is not merged, or no environment applies by root.
func (c *canceller) findUnfinished(ctx context.Context) (all []unfinished, _ error) {
	places := c.OfServer(c.places)
	if c.change.State != engine.Merged || !slices.ContainsFunc(places, func(at place) bool { return at.Env.ByRoot }) {
		return nil, nil
	}
	merge, err := repository.MergeCommit(ctx, c.client, c.change)
	if err != nil {
		return nil, err
	}
	for _, at := range places {
		if !at.Env.ApplyOnMerge {
			continue
		}
		changed, changedErr := c.changedRoots(ctx, at, merge)
		t, targetErr := c.GreenTarget(ctx, c.client, at)
		running, err := c.Store.Running(ctx, c.client.Repo, at.Env.Name, at.Project)
		if err := errors.Join(changedErr, targetErr, err); err != nil {
			return nil, err
		}
		roots, err := applying.UnfinishedRoots(t, merge, changed, hosting.Applies(running))
		if err != nil {
			return nil, err
		}
		if len(roots) > 0 {
			all = append(all, unfinished{at: at, merge: merge, roots: roots})
		}
	}
	return all, nil
}

// changedRoots returns the roots that a merge changes. Until the merge is recorded, the pull request's plan says which.
func (c *canceller) changedRoots(ctx context.Context, at place, merge string) ([]string, error) {
	snap, err := c.client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	m, err := repository.ReadMerge(snap, project.LedgerPrefix(at.Project), at.Env.Name, merge)
	if err != nil {
		return nil, err
	}
	if m != nil {
		return m.Changed, nil
	}
	plans, err := c.Store.Planned(ctx, c.client.Repo, c.change.Number, c.change.Head, c.branch)
	plan, _ := hosting.PlanAt(plans, at)
	return planning.OriginOf(plan.Shown).Changed, err
}

// cancelRoots stops a pull request's roots and nothing else. Where an environment applies as a whole, it cancels the jobs.
func (c *canceller) cancelRoots(ctx context.Context, which hosting.CancelFilter, all []unfinished) (answer, error) {
	var names, shared []string
	for _, u := range all {
		which.Env = u.at.Env.Name
		which.Project = &u.at.Project
		if !u.at.Env.ByRoot {
			jobs, err := c.requestCancel(ctx, which)
			if err != nil {
				return answer{}, err
			}
			names = append(names, jobs...)
			continue
		}
		hold := func(env *rootstate.Env) { env.CancelMerge(u.merge, u.roots, c.principal, gate.Timestamp(c.Now())) }
		holdErr := repository.EditHolds(ctx, c.client, "Pull request cancelled", project.LedgerPrefix(u.at.Project), u.at.Env.Name, hold)
		// The cancel is on the ledger first. So each step is either running and is interrupted here, or will find it
		// there.
		continuing, err := c.interrupt(ctx, which, u)
		if err := errors.Join(holdErr, err); err != nil {
			return answer{}, err
		}
		names = append(names, strings.Join(u.roots, ", ")+" in "+u.at.Env.Name)
		shared = append(shared, continuing...)
	}
	reply := "Cancelling: " + note.Inline(strings.Join(names, "; ")) + ". To resume, comment `chant apply`.\n"
	if len(shared) > 0 {
		reply += "\nNot interrupted: " + note.Inline(strings.Join(shared, ", ")) +
			". Its group has started, and has changes of other pull requests. To stop those too, cancel the apply on its page.\n"
	}
	return answer{rule: ruleCancel, reply: reply}, nil
}

// interrupt cancels the runs that have only a pull request's roots left, and its steps in the others. It returns
// the roots that continue because they share a step with others.
func (c *canceller) interrupt(ctx context.Context, which hosting.CancelFilter, u unfinished) (shared []string, _ error) {
	running, err := c.Store.Running(ctx, c.client.Repo, u.at.Env.Name, u.at.Project)
	for _, run := range running {
		if !slices.Contains(run.Apply.Range, u.merge) || run.Apply.Set == nil {
			continue
		}
		open := applying.Reserved(run.Apply)
		if len(open) > 0 && len(lists.Without(open, u.roots)) == 0 {
			which.Run = run.ID
			_, cancelErr := c.requestCancel(ctx, which)
			err = errors.Join(err, cancelErr)
			continue
		}
		steps, others := applying.RunningSteps(run.Apply, u.roots)
		shared = append(shared, others...)
		for _, step := range steps {
			err = errors.Join(err, stepFact(run.ID, step).Save(ctx, c.Facts, c.client.Repo, c.login))
		}
	}
	return shared, err
}

func stepFact(run int64, step string) hosting.Fact[string] {
	return hosting.NewFact[string]("cancelled", strconv.FormatInt(run, 10), step)
}

// StepCancelledBy returns who has cancelled one step of a run, or "".
func StepCancelledBy(ctx context.Context, r Handler, repo engine.Repo, run int64, step string) (string, error) {
	return stepFact(run, step).Load(ctx, r.Facts, repo)
}
