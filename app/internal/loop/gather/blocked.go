package gather

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/engine/project"
)

// whyBlocked says why no green commit includes a merge, or which rejected push delays it. It uses the stored results of the
// checks, and asks the forge only if late reports that they should have started by now.
func (r Reader) whyBlocked(ctx context.Context, client *repository.Client, change engine.Change, late func(tip string) bool) (mergestatus.Wait, error) {
	tip, err := client.TipOf(ctx, change.BaseBranch)
	if err != nil {
		return mergestatus.Wait{}, hosting.UnlessGone(err)
	}
	if rejected, err := r.rejectedWrite(ctx, client, change.BaseBranch); err != nil || rejected != nil {
		return BlockedByPush(rejected), err
	}
	d, err := client.Declaration(ctx, tip)
	if err != nil || d.Green == nil || d.Green.Branch != change.BaseBranch {
		return mergestatus.Wait{}, err
	}
	line, tags, err := client.Carriers(ctx, change.BaseBranch, change.MergeCommit)
	if err != nil {
		return mergestatus.Wait{}, err
	}
	var last Obstacle
	if i := slices.IndexFunc(line, func(c git.Commit) bool { return tags.Green[c.SHA] }); i >= 0 {
		last, err = r.ObstacleAt(ctx, client, TickFact(line[i].SHA))
		if err != nil || len(last.Failed) == 0 {
			return mergestatus.Wait{}, err
		}
		return BlockedByPush(last.Rejected), nil // green, but a check failed: the revoking tag may have been rejected
	}
	for _, c := range line {
		last, err = r.ObstacleAt(ctx, client, TickFact(c.SHA))
		if err != nil || last.Rejected != nil {
			return BlockedByPush(last.Rejected), err
		}
	}
	facts := mergestatus.NotGreen{
		Green: *d.Green, Commit: change.MergeCommit, Revoked: tags.Revoked[change.MergeCommit], Failed: last.Failed,
		Tip: tip, Tagged: d.Bot == nil || d.Bot.Tick,
	}
	if !facts.Wait().Failure && late(tip) {
		runs, err := client.CheckRuns(ctx, *d.Green, tip)
		if err != nil {
			return mergestatus.Wait{}, err
		}
		facts.Late = new(green.WaitsFor(*d.Green, runs))
	}
	return facts.Wait(), nil
}

// checksAreLate reports whether a commit was recorded long enough ago for its checks to have started.
func (m *merge) checksAreLate(commit string) bool {
	recorded, err := repository.ReadMerge(m.snap, project.LedgerPrefix(m.at.Project), m.at.Env.Name, commit)
	if err != nil || recorded == nil {
		return false
	}
	at, _ := time.Parse(time.RFC3339Nano, recorded.Timestamp) // checked when it was parsed
	return m.Now().Sub(at) > mergestatus.ChecksPatience
}

// awaiting says why no apply includes a merge. It calls the code that starts applies, so the two cannot disagree.
func (m *merge) awaiting(ctx context.Context) (mergestatus.Wait, error) {
	if w, err := m.blocked(ctx); err != nil || w.Reason != "" {
		return w, err
	}
	facts := mergestatus.Target{Merge: m.change.MergeCommit, ByJob: m.facts.Progress.ByJob}
	t, err := applying.GreenTarget(ctx, m.Stage, applying.ApplyInput{Client: m.client, Branch: m.change.BaseBranch, Env: m.at.Env.Name, Project: m.at.Project})
	if refusal, ok := errors.AsType[*repository.Refusal](err); ok {
		if w, err := m.awaitingTip(ctx, t); err != nil || w.Reason != "" {
			return w, err
		}
		facts.Refused = refusal.Message
		return facts.Wait(), nil
	} else if err != nil {
		return mergestatus.Wait{}, err
	}
	facts.Commit = t.Commit
	facts.NotGreen = t.Refusal
	facts.Includes = applying.Reaches(t, m.change.MergeCommit)
	facts.NotOnMerge, err = m.WhyNotOnMerge(ctx, m.client, m.at, t)
	return facts.Wait(), err
}

// awaitingTip says why the branch's tip is not green, if the green commit is older than the merge's environment.
func (m *merge) awaitingTip(ctx context.Context, t applying.Target) (mergestatus.Wait, error) {
	if !applying.Predates(t) {
		return mergestatus.Wait{}, nil
	}
	tip, err := m.client.TipOf(ctx, m.change.BaseBranch)
	if err != nil {
		return mergestatus.Wait{}, hosting.UnlessGone(err)
	}
	newest := m.change
	newest.MergeCommit = tip
	w, err := m.whyBlocked(ctx, m.client, newest, m.checksAreLate)
	if w.Reason != "" {
		w.Details = "Only a later merge declares " + note.Inline(m.at.Env.Name) + ", so this change waits for that one. " + w.Details
	}
	return w, err
}

// blocked returns why the central rules cannot be enforced, or else whyBlocked. The result is cached.
func (m *merge) blocked(ctx context.Context) (mergestatus.Wait, error) {
	if m.block == nil {
		w, err := repository.Unenforceable(ctx, m.client, m.snap, m.at.Env)
		if err == nil && w.Reason == "" {
			w, err = m.whyBlocked(ctx, m.client, m.change, m.checksAreLate)
		}
		if err != nil {
			return w, err
		}
		m.block = &w
	}
	return *m.block, nil
}

// WhyNotOnMerge says why the server does not apply a green commit although applyOnMerge is set, or returns "".
func (r Reader) WhyNotOnMerge(ctx context.Context, client *repository.Client, at place, t applying.Target) (string, error) {
	if r.Job != nil || !at.Env.ApplyOnMerge || t.Commit == "" || t.Policy.Env.ApplyOnMerge {
		return "", nil
	}
	tip := t.Policy.Env.DeclaredAt
	snap, snapErr := client.Snapshot(ctx)
	d, err := client.Declaration(ctx, tip)
	if err := errors.Join(snapErr, err); err != nil {
		return "", err
	}
	recorded, err := repository.ReadMerge(snap, project.LedgerPrefix(at.Project), at.Env.Name, tip)
	switch {
	case err != nil:
		return "", err
	case recorded != nil:
		return "applyOnMerge was turned on without an approval; approve and merge a pull request with any edit to " + d.File, nil
	case at.Env.InCI():
		return "applyOnMerge takes effect when " + project.Short(tip) + " is recorded; run its record job again if that has failed", nil
	}
	return "applyOnMerge takes effect when " + project.Short(tip) + " is recorded", nil
}

// ExplainMerge is whyBlocked for chant explain, with the current state of each check.
func (r Reader) ExplainMerge(ctx context.Context, client *repository.Client, change engine.Change) (string, error) {
	why, err := r.whyBlocked(ctx, client, change, func(string) bool { return false })
	if err != nil || why.Reason == "" {
		return "", err
	}
	b, _, err := client.BoundNow(ctx, change.BaseBranch)
	if err != nil || b.Green == nil {
		return why.Details, err
	}
	runs, err := client.CheckRuns(ctx, *b.Green, change.MergeCommit)
	if err != nil {
		return "", err
	}
	checks := note.NotGreen(change.MergeCommit, green.WaitsFor(*b.Green, runs))
	if !why.Failure && checks != "" {
		return checks, nil
	}
	_, list, _ := strings.Cut(checks, "\n") // why.Details replaces the first line of checks
	return why.Details + list, nil
}
