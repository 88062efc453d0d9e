package gather

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// ReadCommits reads the facts for the apply statuses of commits, in one environment and project. due is the commit
// whose apply is due, or "".
func (r Reader) ReadCommits(ctx context.Context, client *repository.Client, at place, newest hosting.Run, due string, running []hosting.Run) (mergestatus.Commits, error) {
	head := newest.Apply.Report.Head
	facts := mergestatus.Commits{Place: hosting.PlaceOf(at), Head: head, Runs: map[string]mergestatus.Status{}}
	awaited, awaitedErr := r.Awaited(ctx, client.Repo, newest.Apply)
	retrying, retryErr := r.retrying(ctx, client.Repo, newest)
	tracked, err := pullview.PendingFact(at).Load(ctx, r.Facts, client.Repo)
	if err := errors.Join(awaitedErr, retryErr, err); err != nil {
		return facts, err
	}
	hint := strings.Replace(hosting.RetryHint, "chant apply", "chant apply "+at.Env.Name, 1) // valid on any pull request
	for _, run := range append(awaited, newest) {
		s := hosting.RunCommitStatus(run, hint)
		s.Summary = withPushHint(s.Summary, run.Apply)
		s.URL = r.RunURL(run.ID, run.Apply.Report.Head)
		facts.Runs[run.Apply.Report.Head] = s
	}
	switch {
	case retrying:
		facts.Runs[head] = mergestatus.Status{Outcome: note.Pending, Summary: mergestatus.RetrySummary(head), URL: r.RunURL(newest.ID, head)}
	case due == head && hosting.HasStopped(newest), due != "" && due != head && len(running) > 0:
		facts.Runs[due] = mergestatus.Status{Outcome: note.Pending, Summary: hosting.DueBehind(due, at, running).Summary(), URL: cmp.Or(facts.Runs[due].URL, r.RunURL(newest.ID, head))}
	}
	facts.Tracked = tracked
	if hosting.HasStopped(newest) {
		for _, m := range applying.RangeOf(newest.Apply).Merges {
			facts.Included = append(facts.Included, m.Commit)
		}
	}
	overtaken := lists.Without(lists.Union(tracked, facts.Included), slices.Collect(maps.Keys(facts.Runs)))
	if len(overtaken) == 0 && hosting.HasStopped(newest) {
		facts.Stored, err = r.storedOf(ctx, client, at, []string{head})
		return facts, err
	}
	if len(overtaken) == 0 {
		return facts, nil
	}
	line, lineErr := hosting.MainlineAt(client, nil, at).Of(ctx, at.Env.Branch)
	facts.Line = repository.SHAs(line)
	facts.Stored, err = r.storedOf(ctx, client, at, append(overtaken, head))
	if err := errors.Join(lineErr, err); err != nil || facts.Runs[head].Outcome != note.Success {
		return facts, err
	}
	facts.Overtaken = map[string]mergestatus.Overtaken{}
	for _, commit := range overtaken {
		if !repository.Older(line, commit, head) {
			continue
		}
		facts.Overtaken[commit], err = r.ReadOvertaken(ctx, client, at, commit, head)
		if err != nil {
			return facts, err
		}
	}
	return facts, nil
}

// ReadOvertaken reads what has become of a commit, once the apply of a later one is complete. It asks what the note of its
// pull request asks, so the two agree.
func (r Reader) ReadOvertaken(ctx context.Context, client *repository.Client, at place, commit, applied string) (o mergestatus.Overtaken, _ error) {
	snap, err := client.Ledger.Fetched(ctx)
	if err == nil {
		o.Record, err = repository.ReadMerge(snap, project.LedgerPrefix(at.Project), at.Env.Name, commit)
	}
	if err != nil || o.Record == nil || o.Record.Status == string(report.Nothing) {
		return o, err
	}
	past, err := readPast(ctx, client, at, *o.Record, applied)
	if err != nil {
		return o, err
	}
	o.Undone = r.superseded(ctx, client, at, past, applied)
	o.Missed, err = missedRoots(ctx, client, at, o.Record)
	return o, err
}

// withPushHint says how to see and approve a waiting plan that has a direct push, which has no note.
func withPushHint(summary string, a *applying.Apply) string {
	closed := applying.ClosedGates(a)
	pushed := func(m record.Merge) bool { return m.Direct() && m.Status == string(report.Planned) }
	waits := a.Report.Status == report.Waiting || a.Report.Status == report.Refused
	if !waits || len(closed) == 0 || !slices.ContainsFunc(applying.RangeOf(a).Merges, pushed) {
		return summary
	}
	return note.WithHint(summary, "comment `chant approve "+a.Report.Op+" "+closed[0].Name+"` on any pull request")
}

// storedOf returns the stored states of the merges at some commits. It may return others too.
func (r Reader) storedOf(ctx context.Context, client *repository.Client, at place, commits []string) (entries []mergestatus.Entry, _ error) {
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	facts := []hosting.Fact[pullview.Standings]{pullview.PushesFact(at.Env.Branch)}
	for _, commit := range commits {
		m, readErr := repository.ReadMerge(snap, project.LedgerPrefix(at.Project), at.Env.Name, commit)
		err = errors.Join(err, readErr)
		if m != nil && m.PR != nil {
			facts = append(facts, pullview.StandingsFact(*m.PR))
		}
	}
	for _, fact := range facts {
		stored, loadErr := fact.Load(ctx, r.Facts, client.Repo)
		err = errors.Join(err, loadErr)
		entries = append(entries, stored.Entries...)
	}
	return entries, err
}
