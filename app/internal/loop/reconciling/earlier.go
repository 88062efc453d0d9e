package reconciling

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/app/internal/rules/waiting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// withEarlierSteps adds what the earlier environments need for a rewrite or a direct push, because no other note may say so.
func (m *merge) withEarlierSteps(ctx context.Context, v view) (view, error) {
	awaited := v.awaited()
	if len(awaited) == 0 {
		return v, nil
	}
	_, places, err := m.placesOf(ctx, m.client, m.change.BaseBranch)
	if err != nil {
		return v, err
	}
	for _, env := range slices.Sorted(maps.Keys(awaited)) {
		i := slices.IndexFunc(places, func(at place) bool { return at.Env.Name == env && at.Member == m.at.Member })
		if i < 0 {
			continue
		}
		facts, err := m.readAhead(ctx, places[i], awaited[env], v.ended.Report.Head)
		if err != nil {
			return v, err
		}
		v.note.Blocked += facts.Step()
	}
	return v, nil
}

// awaited returns, by earlier environment, the commits that hold the view's roots or those that block them.
func (v view) awaited() map[string][]string {
	if v.ended == nil || v.done {
		return nil
	}
	var stops []record.Stop
	for _, root := range v.note.Story.Own(v.note.Report).Members {
		stops = append(stops, v.ended.Stops[root.Member])
	}
	for _, b := range v.note.Story.Blockers {
		stops = append(stops, b.Stop)
	}
	awaited := map[string][]string{}
	for _, stop := range stops {
		if stop.Cause == record.After && stop.Until.IsZero() {
			awaited[stop.By] = lists.Union(awaited[stop.By], stop.Merges)
		}
	}
	return awaited
}

// readAhead reads where an earlier environment is with some commits. green is the commit whose apply waits for them.
func (m *merge) readAhead(ctx context.Context, at place, commits []string, green string) (waiting.Ahead, error) {
	branch := m.change.BaseBranch
	facts := waiting.Ahead{Env: at.Env.Name, Branch: branch, OnMerge: at.Env.ApplyOnMerge, ByJob: m.byJob(at), Status: at.Context(project.StageApply), Green: green}
	env, err := repository.ReadEnv(m.snap, project.LedgerPrefix(at.Member), at.Env.Name)
	if err != nil {
		return facts, nil //nolint:nilerr // an apply reports an invalid record
	}
	if facts.Missing, err = missingOn(ctx, m.client, m.snap, at, branch, env); err != nil || facts.Missing != "" {
		return facts, err
	}
	if r := rootstate.Unapproved(&env.States); r != nil {
		facts.Rewrite = r.Commit
	}
	line, err := mainlineAt(m.client, m.snap, at).Of(ctx, branch)
	if err == nil {
		facts.Push, err = m.unappliedPush(at, line, commits)
	}
	commit := cmp.Or(facts.Rewrite, facts.Push)
	if err != nil || commit == "" {
		return facts, err
	}
	if facts.NotGreen, err = m.whyBlocked(ctx, m.client, engine.Change{BaseBranch: branch, MergeCommit: commit}, m.checksAreLate); err != nil || facts.ByJob {
		return facts, err
	}
	run, found, err := m.Store.NewestRun(ctx, m.client.Repo, at.Env.Name, at.Member)
	if err != nil || !found || !run.stopped() && run.Status != RunRunning {
		return facts, err
	}
	if head := run.Apply.Report.Head; head == commit || repository.Older(line, commit, head) {
		shown := m.runView(m.client.Repo, at, run.Apply.Policy, run)
		facts.Green = head
		facts.Run = shown.reason()
		facts.Verdict = run.Verdict()
		facts.URL = shown.note.RunURL
	}
	return facts, nil
}

// unappliedPush returns one of some commits that has no pull request and that a place has yet to apply, or "".
func (m *merge) unappliedPush(at place, line []git.Commit, commits []string) (string, error) {
	prefix := project.LedgerPrefix(at.Member)
	for _, commit := range commits {
		there, thereErr := repository.ReadMerge(m.snap, prefix, at.Env.Name, commit)
		here, err := repository.ReadMerge(m.snap, prefix, m.at.Env.Name, commit)
		if err := errors.Join(thereErr, err); err != nil {
			return "", err
		}
		untouched := there != nil && there.Status == string(report.Nothing) && len(there.Changed) == 0
		if known := cmp.Or(there, here); known == nil || !known.Direct() || untouched {
			continue
		}
		if applied, err := repository.FirstWith(m.snap, prefix, at.Env.Name, line, commit); err != nil || applied == nil {
			return commit, err
		}
	}
	return "", nil
}
