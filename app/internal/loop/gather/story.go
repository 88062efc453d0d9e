package gather

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/story"
)

// ViewInRun is the view of a merge for a host that has only the apply which has just ended. m may be nil.
func (r Reader) ViewInRun(ctx context.Context, client *repository.Client, at place, a *applying.Apply, m *record.Merge) (pullview.View, error) {
	account, v, runErr := r.mergeInRun(ctx, client, at, a.Policy, hosting.Run{Apply: a, Status: hosting.RunEnded}, m)
	missed, err := missedRoots(ctx, client, at, m)
	s := mergestatus.Merge{Record: m, Run: &account, Missed: missed}.InRun()
	if s.Source == "" {
		v = pullview.View{}
	}
	return v.WithStanding(at, s), errors.Join(runErr, err)
}

// mergeInRun returns what a run has done with one merge's changes, and the note that shows it. m may be nil.
func (r Reader) mergeInRun(ctx context.Context, client *repository.Client, at place, policy guards.Policy, run hosting.Run, m *record.Merge) (mergestatus.Account, pullview.View, error) {
	a := run.Apply
	noChanges := m == nil || m.Status == string(report.Nothing)
	neverPlanned := len(a.Report.Members) == 0 && !hosting.HasSucceeded(run)
	if noChanges || neverPlanned || a.Report.Refusal == report.NotGreen {
		facts, v := r.wholeRun(client.Repo, at, policy, run) // nothing in the run is specific to this merge
		return mergestatus.Account{Run: facts}, v, nil
	}
	past, pastErr := readPast(ctx, client, at, *m, a.Report.Head)
	told, err := readStoryRun(ctx, client, run)
	if err := errors.Join(pastErr, err); err != nil {
		return mergestatus.Account{}, pullview.View{}, err
	}
	s := story.Tell(past, told)
	if s.Finished && r.superseded(ctx, client, at, past, a.Report.Head) {
		account, v := undoneMerge(past, a.Report.Head)
		return account, v, nil
	}
	run.Apply = runview.AsTold(a, s)
	if !s.Applying {
		run.Status = hosting.RunEnded
	}
	v := r.reportView(client.Repo, at, policy, run, s.Report, mergestatus.NoteStory(s))
	v.AppliedAt = s.Credits.AppliedAt()
	for _, g := range applying.ClosedGates(run.Apply) { // each root may have a gate, so collect all their needs
		if g.Kind == applygates.Root && len(g.Missing) > 0 && !slices.ContainsFunc(v.Note.Ask.Missing, func(n gate.Need) bool { return n.Member == g.Missing[0].Member }) {
			v.Note.Ask.Missing = slices.Concat(v.Note.Ask.Missing, g.Missing)
		}
	}
	return mergestatus.AccountOf(hosting.RunFacts(run, v.Note, r.RetryAdvice(at)), s), v, nil
}

// mergeOnLedger is mergeInRun for an applied merge whose run is not stored. It reads the ledger instead.
func (r Reader) mergeOnLedger(ctx context.Context, client *repository.Client, at place, commit string, m record.Merge) (mergestatus.Account, pullview.View, error) {
	past, err := readPast(ctx, client, at, m, commit)
	if err != nil {
		return mergestatus.Account{}, pullview.View{}, err
	}
	if r.superseded(ctx, client, at, past, commit) {
		account, v := undoneMerge(past, commit)
		return account, v, nil
	}
	s := past.Result(commit)
	in := note.Input{Report: s.Report, Story: mergestatus.NoteStory(s), Forge: client.Repo.Instance}
	return mergestatus.AccountOf(mergestatus.Run{Report: s.Report, Shown: in}, s), pullview.View{Note: in, AppliedAt: s.Credits.AppliedAt()}, nil
}

// undoneMerge describes a merge that was reverted. It lists what a failed run had already applied, because a revert restores
// no data.
func undoneMerge(past story.Past, commit string) (mergestatus.Account, pullview.View) {
	var v pullview.View
	v.Note.Story.Settled = mergestatus.NoteStory(story.Story{Settled: past.DoneDespite(commit)}).Settled
	return mergestatus.Account{Run: mergestatus.Run{Report: report.Report{Head: commit}}, Finished: true, Undone: true}, v
}

func readStoryRun(ctx context.Context, client *repository.Client, run hosting.Run) (story.Run, error) {
	told := runview.StoryRun(run.Apply, run.Status == hosting.RunRunning)
	snap, err := client.Ledger.Fetched(ctx)
	if err == nil {
		told.Earlier, err = applying.EarlierRuns(snap, run.Apply)
	}
	return told, err
}

// readPast reads the records from a merge up to a later commit.
func readPast(ctx context.Context, client *repository.Client, at place, m record.Merge, upTo string) (story.Past, error) {
	past := story.Past{Merge: m}
	prefix := project.LedgerPrefix(at.Project)
	snap, err := client.Ledger.Fetched(ctx) // the client's snapshot may be from before the run ended
	if err != nil {
		return past, err
	}
	commits := []string{m.Commit}
	if upTo != m.Commit {
		var line []git.Commit
		line, err = hosting.MainlineAt(client, snap, at).Walk(ctx, upTo, git.Walk{Max: repository.SearchDepth, Stop: m.Commit})
		commits = append(repository.SHAs(line), m.Commit)
	}
	for i := 0; i < len(commits) && err == nil; i++ {
		later, mergeErr := repository.ReadMerge(snap, prefix, m.Env, commits[i])
		runs, runsErr := repository.ReadChanges(snap, prefix, m.Env, commits[i])
		err = errors.Join(mergeErr, runsErr)
		if later != nil && commits[i] != m.Commit {
			past.Later = append(past.Later, *later)
		}
		past.Runs = append(slices.DeleteFunc(runs, func(run record.Changes) bool { return run.Cause != "" }), past.Runs...)
	}
	if len(past.Runs) > 1 {
		past.Approved = approvedEntries(snap, prefix, m)
	}
	return past, err
}

// approvedEntries returns the entries of a merge's approved plan. It returns nil if the plan cannot be read, because a
// note is still true without their values.
func approvedEntries(snap *ledger.Snapshot, prefix string, m record.Merge) map[report.Part]changeset.Entry {
	if m.Approved == nil {
		return nil
	}
	side, err := guards.ApprovedSide(snap, prefix, *m.Approved, m.Evidence)
	if err != nil || side.Doc == nil {
		return nil
	}
	entries := map[report.Part]changeset.Entry{}
	for _, e := range side.Doc.Entries {
		entries[report.PartOf(e)] = e
	}
	return entries
}

// inheritedBy is the changes in a stored plan that come from earlier, unapplied merges.
type inheritedBy struct {
	Plan  int64           `json:"plan"`
	Head  string          `json:"head"`
	Parts []inheritedPart `json:"parts"`
}

type inheritedPart struct {
	report.Part

	Merges []report.Merge `json:"merges"`
}

// of returns the stored origins of a plan's changes. For a newer plan of the same head, it keeps only the changes that
// the pull request shares with other merges.
func (known inheritedBy) of(plan hosting.Plan) map[note.Part][]report.Merge {
	parts := map[note.Part][]report.Merge{}
	for _, p := range known.Parts {
		switch {
		case known.Plan == plan.ID:
			parts[p.Part] = p.Merges
		case known.Head == plan.Head && p.Shared:
			parts[p.Part] = nil
		}
	}
	return parts
}

func inheritedFact(number int, plan hosting.Plan) hosting.Fact[inheritedBy] {
	return hosting.PullFact[inheritedBy]("inherited", number, plan.Env, plan.Project)
}

// PullPlan returns a pull request's plan for a reply that asks for its approval, with the earlier merges whose changes it
// includes.
func PullPlan(ctx context.Context, facts hosting.Facts, repo engine.Repo, number int, plan hosting.Plan) (note.Asked, error) {
	known, err := inheritedFact(number, plan).Load(ctx, facts, repo)
	r := plan.Report
	return note.Asked{Gate: r.Gate, Document: plan.Document, RunsCode: r.RunsCode, Details: r.Details, Origins: note.Origins{Parts: known.of(plan)}}, err
}

// AddInherited labels the changes of an open pull request's plan that are from unapplied merges. They are
// stored, because the plan still has them after those merges have applied, until it is replaced.
func (r Reader) AddInherited(ctx context.Context, snap *ledger.Snapshot, q recording.PullQuestion, plan hosting.Plan, in *note.Input) error {
	fact := inheritedFact(q.Number, plan)
	known, err := fact.Load(ctx, r.Facts, q.Client.Repo)
	var others lineage.Others
	if err == nil && len(in.Report.Approval.Includes) > 0 {
		_, others, err = recording.Split(ctx, snap, q)
	}
	parts := known.of(plan)
	grown := false
	for part, merges := range mergestatus.InheritedParts(others) {
		if parts[part] == nil {
			parts[part] = merges
			grown = true
		}
	}
	in.Story.Inherited = parts
	if err != nil || !grown {
		return err
	}
	known = inheritedBy{Plan: plan.ID, Head: plan.Head}
	for part, merges := range parts {
		known.Parts = append(known.Parts, inheritedPart{part, merges})
	}
	return fact.Save(ctx, r.Facts, q.Client.Repo, known)
}
