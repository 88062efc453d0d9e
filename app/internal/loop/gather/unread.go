package gather

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/app/internal/stages/repairing"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/unread"
	"github.com/chant-bot/chant/forges"
)

// UnreadHold returns the comments and reviews that block the next apply in an environment and project: a webhook has
// named them, but the server has not read them. wait reports that one may still become readable.
func (r Reader) UnreadHold(ctx context.Context, client *repository.Client, branch, env, projectName string) (held unread.List, wait bool, _ error) {
	items, err := r.Unread(ctx, client.Repo)
	if err != nil || !slices.ContainsFunc(items, func(i unread.Item) bool { return len(i.Stops) > 0 }) {
		return nil, false, err
	}
	next, err := r.NextApply(ctx, client, place{Env: project.Env{Name: env, Branch: branch}, Project: projectName})
	held, wait = items.Hold(next, r.Now())
	return held, wait, err
}

// NextApply returns the pull requests whose merges or repairs an environment and project would apply now.
func (r Reader) NextApply(ctx context.Context, client *repository.Client, at place) (unread.Apply, error) {
	next := unread.Apply{Branch: at.Env.Branch, Env: at.Env.Name}
	repair, repairErr := repairing.Due(ctx, client, at.Project, at.Env.Name, r.Now())
	if repair != nil {
		next.Pulls = append(next.Pulls, repair.PR)
	}
	snap, snapErr := client.Snapshot(ctx)
	t, err := r.GreenTarget(ctx, client, at)
	if err := errors.Join(repairErr, snapErr, err); err != nil || t.Commit == "" || t.Done || t.Refusal != "" {
		return next, err
	}
	merges, err := applying.MergesOf(snap, t)
	for _, m := range merges {
		if m.PR != nil {
			next.Pulls = append(next.Pulls, *m.PR)
		}
	}
	return next, err
}

// HeldUnread says which unreadable comment or review blocks the next apply in an environment and project. It omits one
// that may still become readable.
func (r Reader) HeldUnread(ctx context.Context, client *repository.Client, at place) (mergestatus.Wait, error) {
	if !at.Env.ApplyOnMerge {
		return mergestatus.Wait{}, nil
	}
	held, _, err := r.UnreadHold(ctx, client, at.Env.Branch, at.Env.Name, at.Project)
	return r.waitFor(held), err
}

func (r Reader) waitFor(held unread.List) mergestatus.Wait {
	held = held.Where(func(i unread.Item) bool { return i.Overdue(r.Now()) })
	if len(held) == 0 {
		return mergestatus.Wait{}
	}
	return mergestatus.Wait{Reason: mergestatus.ReasonUnread, Description: HeldBy(held[0]), Details: UnreadDetails(held[0])}
}

// RecordHolds returns the unread revocations and dismissals on merges that an environment has yet to record. NextApply
// knows only recorded merges.
func (r Reader) RecordHolds(ctx context.Context, client *repository.Client, at place) (held unread.List, _ error) {
	items, err := r.Unread(ctx, client.Repo)
	if err != nil {
		return nil, err
	}
	for _, item := range items.Where(unread.Item.Objects) {
		due, err := approvalUnrecorded(ctx, client, at, item.Ref.Number)
		if err != nil {
			return nil, err
		}
		if due {
			held = append(held, item)
		}
	}
	return held, nil
}

// approvalUnrecorded reports whether a pull request is merged but its approvals are not yet recorded in an environment.
func approvalUnrecorded(ctx context.Context, client *repository.Client, at place, number int) (bool, error) {
	change, err := client.Forge.Change(ctx, client.Repo, number)
	if errors.Is(err, forges.ErrNotFound) {
		return false, nil
	}
	if err != nil || change.State != engine.Merged || change.BaseBranch != at.Env.Branch {
		return false, err
	}
	commit, commitErr := repository.MergeCommit(ctx, client, change)
	snap, err := client.Snapshot(ctx)
	if err := errors.Join(commitErr, err); err != nil {
		return false, err
	}
	m, err := repository.ReadMerge(snap, project.LedgerPrefix(at.Project), at.Env.Name, commit)
	return m == nil || recording.ReviewedLate(snap, m), err
}

// heldUnread returns the unread comment or review that holds back a merge's apply, or its record if that is still due.
func (m *merge) heldUnread(ctx context.Context) (mergestatus.Wait, error) {
	wait, err := m.HeldUnread(ctx, m.client, m.at)
	if err != nil || wait.Reason != "" || !m.facts.Progress.RecordDue {
		return wait, err
	}
	held, err := m.RecordHolds(ctx, m.client, m.at)
	return m.waitFor(held), err
}

// DescribeUnread names an item, such as "the revoke by ana on #3". quote escapes a login, so that it mentions nobody.
func DescribeUnread(item unread.Item, quote func(string) string) string {
	where := fmt.Sprintf("#%d", item.Ref.Number)
	if item.Ref.Number == 0 {
		where = project.Short(item.Ref.Commit)
	}
	if item.Kind == unread.Withdrawal {
		return "the withdrawal of the review by " + quote(item.Author.Login) + " on " + where
	}
	var verbs []string
	for _, s := range item.Stops {
		verbs = append(verbs, s.Verb)
	}
	return "the " + strings.Join(slices.Compact(verbs), " and ") + " by " + quote(item.Author.Login) + " on " + where
}

// HeldBy says, for a commit status, which unread comment or review blocks an apply.
func HeldBy(item unread.Item) string {
	return note.WithHint("held: cannot read "+DescribeUnread(item, func(login string) string { return login }), "comment `chant apply` to continue without it")
}

// UnreadDetails says in Markdown what an unreadable comment or review blocks, and how to unblock it.
func UnreadDetails(item unread.Item) string {
	return "A webhook announced " + DescribeUnread(item, note.Inline) + ", but chant cannot read it from the forge. " +
		"The applies that it could stop are held until chant can. If it was deleted or no longer applies, comment `chant apply` to end the hold.\n"
}
