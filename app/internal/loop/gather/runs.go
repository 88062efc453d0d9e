package gather

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// RetryFact stores the failed run that is being retried.
func RetryFact(env, projectName string) hosting.Fact[int64] {
	return hosting.NewFact[int64]("retry", env, projectName)
}

func (r Reader) retrying(ctx context.Context, repo engine.Repo, run hosting.Run) (bool, error) {
	if !hosting.HasFailed(run) {
		return false, nil
	}
	env := run.Apply.Report.Env
	projectName := run.Apply.Project
	if id, err := RetryFact(env, projectName).Load(ctx, r.Facts, repo); err != nil || id != run.ID {
		return false, err
	}
	newest, _, err := r.Store.NewestRun(ctx, repo, env, projectName)
	return newest.ID == run.ID, err
}

// RunView is the note and status of a whole apply, on every host.
func (r Reader) RunView(repo engine.Repo, at place, policy guards.Policy, run hosting.Run) pullview.View {
	facts, v := r.wholeRun(repo, at, policy, run)
	return v.WithStanding(at, facts.Standing())
}

func (r Reader) wholeRun(repo engine.Repo, at place, policy guards.Policy, run hosting.Run) (mergestatus.Run, pullview.View) {
	v := r.reportView(repo, at, policy, run, runview.Total(run.Apply), note.Story{})
	facts := hosting.RunFacts(run, v.Note, r.RetryAdvice(at))
	v.Note.Report.Green = withoutUntouched(v.Note.Report.Green, run.Apply)
	if runview.Uncounted(run.Apply) {
		const uncounted = " These counts leave out an earlier attempt; `chant why` lists its changes."
		v.Note.Report.Message = strings.TrimSpace(v.Note.Report.Message + uncounted)
		v.Message = strings.TrimSpace(v.Message + uncounted)
	}
	return facts, v
}

// reportView is the note of a run, without the line about the merge's state.
func (r Reader) reportView(repo engine.Repo, at place, policy guards.Policy, run hosting.Run, shown report.Report, s note.Story) pullview.View {
	a := run.Apply
	retry := r.RetryAdvice(at)
	v := pullview.View{At: at, RunID: run.ID, Note: note.Input{
		Report: shown, Story: s, Forge: repo.Instance,
		RunURL: r.RunURL(run.ID, a.Report.Head), LogURL: r.LogURL(steplog.OfApply(repo, at.Env.Name, at.Project, a.Report.Head)),
		BaseBranch: a.Branch, ApplyOnMerge: true, NotIsolated: r.NotIsolated, Ask: runview.Ask(a, policy), Asked: runview.Asked(a), Then: "Once approved, it applies automatically.",
	}}
	if retry != hosting.RetryHint {
		v.Note.Then = "Once approved, " + retry + "."
	}
	v.Note.Codes = r.Codes(repo)
	v.Note.ReviewURL = r.IfSignIn(repo, v.Note.RunURL)
	v.Note.ApprovedBy = runview.ApproversByRoot(a)
	v.Note.Held.Holds = record.Holds{Holds: a.Holds.Holds, Stopped: a.Stops}
	v.Note.Report.Message = hosting.WithRetry(run, runview.NoteMessage(a), retry)
	v.Message = strings.TrimPrefix(runview.NoteMessage(a), applying.NothingApplied)
	v.Retry = hosting.RetryStep(run, retry)
	if run.Status != hosting.RunRunning {
		v.Ended = a
	}
	return v
}

// withoutUntouched returns g without the merges that change nothing in this environment, unless none would be left. g may
// be nil.
func withoutUntouched(g *report.Green, a *applying.Apply) *report.Green {
	rest := *cmp.Or(g, &report.Green{})
	rest.Merges = slices.DeleteFunc(slices.Clone(rest.Merges), func(row report.Merge) bool { return runview.Untouched(a, row.Commit) })
	if len(rest.Merges) == 0 {
		return g
	}
	return &rest
}
