package commands

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/unread"
	"github.com/chant-bot/chant/forges"
)

// announcement is what a webhook says about a comment or a review.
type announcement struct {
	comment forges.Comment
	verdict engine.Verdict
}

func announcementOf(event engine.Event) announcement {
	switch e := event.(type) {
	case engine.CommandPosted:
		return announcement{forges.Comment{Ref: e.Comment, Author: e.Author, Body: e.Text}, e.Verdict}
	case engine.ReviewChanged:
		return announcement{forges.Comment{Ref: engine.CommentRef{Kind: engine.Review, Number: e.Number}, Author: e.Verdict.Reviewer, Body: e.Text}, e.Verdict}
	}
	return announcement{}
}

func (a announcement) commands(ctx context.Context, client *repository.Client) ([]command.Command, error) {
	if a.comment.Body == "" || repository.ByMachine(a.comment) {
		return nil, nil
	}
	self, err := client.Forge.Self(ctx)
	return parse(client, a.comment, self).Commands, err
}

func isStop(cmd command.Command) bool {
	return cmd.Verb == command.Revoke || cmd.Verb == command.Freeze || cmd.Verb == command.Cancel
}

func textHash(text string) string { return hosting.PostHash(strings.Fields(text)...) }

// MayStop reports whether a webhook is about something that could stop an apply: a dismissed review, or a comment
// with `chant revoke`, `chant freeze` or `chant cancel`. It does not check that the author has permission.
func MayStop(ctx context.Context, client *repository.Client, event engine.Event) (bool, error) {
	a := announcementOf(event)
	commands, err := a.commands(ctx, client)
	return a.verdict.Withdraws || slices.ContainsFunc(commands, isStop), err
}

// Announced returns the comments and reviews in a webhook that the server must wait for, until the forge's API returns
// them. The caller sets their times. It omits a comment that has an ID and cannot stop an apply, because the job that
// reads that comment already waits for it.
func (h Handler) Announced(ctx context.Context, client *repository.Client, event engine.Event) (items unread.List, _ error) {
	a := announcementOf(event)
	commands, err := a.commands(ctx, client)
	if err != nil {
		return nil, err
	}
	item := unread.Item{Kind: unread.Comment, Ref: a.comment.Ref, Author: a.comment.Author}
	item.Stops, err = stopsOf(ctx, client, a.comment, commands)
	if err != nil {
		return nil, err
	}
	if !item.Named() {
		item.Text = textHash(a.comment.Body)
	}
	if len(item.Stops) > 0 || len(commands) > 0 && !item.Named() {
		items = append(items, item)
	}
	number := a.comment.Ref.Number
	v := a.verdict
	review := unread.Item{Kind: unread.Approval, Ref: engine.CommentRef{Kind: engine.Review, ID: v.ID, Number: number}, Author: v.Reviewer}
	switch {
	case v.Reviewer.Bot:
	case v.Withdraws:
		review.Kind = unread.Withdrawal
		review.Stops = []unread.Stop{{Verb: unread.Dismiss, Pull: number}}
		items = append(items, review)
	case v.Approves:
		items = append(items, review)
		if v.WhileOpen {
			err = whileOpenFact(number, v.Reviewer).Save(ctx, h.Facts, client.Repo, strconv.FormatInt(v.ID, 10))
		}
	}
	return items, err
}

// whileOpenFact stores the ID of a user's last approving review from before the merge. The value is "0" if
// its webhook had no ID.
func whileOpenFact(number int, reviewer engine.Actor) hosting.Fact[string] {
	return hosting.PullFact[string]("reviewed", number, strconv.FormatInt(reviewer.ID, 10))
}

// stopsOf returns what a comment's commands could stop. That is nothing unless its author may write.
func stopsOf(ctx context.Context, client *repository.Client, c forges.Comment, commands []command.Command) (stops []unread.Stop, _ error) {
	if !slices.ContainsFunc(commands, isStop) {
		return nil, nil
	}
	if writer, err := repository.CanWrite(ctx, client, c.Author.Login); err != nil || !writer {
		return nil, err
	}
	branch := client.DefaultBranch // becomes "" for an unmerged pull request
	if c.Ref.Number > 0 {
		change, err := client.Forge.Change(ctx, client.Repo, c.Ref.Number)
		if err != nil && !errors.Is(err, forges.ErrNotFound) {
			return nil, err
		}
		branch = change.BaseBranch
		if change.State != engine.Merged {
			branch = ""
		}
	}
	for _, cmd := range commands {
		switch {
		case cmd.Verb == command.Freeze:
			stops = append(stops, unread.Stop{Verb: string(cmd.Verb), Env: cmd.Env})
		case isStop(cmd) && branch != "":
			stops = append(stops, unread.Stop{Verb: string(cmd.Verb), Branch: branch})
		case cmd.Verb == command.Revoke:
			stops = append(stops, unread.Stop{Verb: string(cmd.Verb), Pull: c.Ref.Number})
		}
	}
	return stops, nil
}

// FindAnnounced looks on the forge for an announced review, or for a comment whose webhook had no ID. For a comment, it also
// returns its reference.
func FindAnnounced(ctx context.Context, client *repository.Client, item unread.Item) (ref engine.CommentRef, found bool, _ error) {
	if item.Kind == unread.Comment {
		comments, err := client.Forge.RecentComments(ctx, client.Repo, item.Ref.Number)
		for _, c := range slices.Backward(comments) {
			if c.Author.ID == item.Author.ID && textHash(c.Body) == item.Text && c.CreatedAt.After(item.Received.Add(-clockSkew)) {
				return c.Ref, true, nil
			}
		}
		return ref, false, err
	}
	reviews, err := repository.ApprovingReviews(ctx, client.Forge, client.Repo, item.Ref.Number)
	if err != nil {
		return ref, false, err
	}
	listed := make([]unread.Review, len(reviews))
	for i, review := range reviews {
		listed[i] = hosting.ListedReview(review)
	}
	if item.Kind == unread.Approval {
		return ref, item.Listed(listed), nil
	}
	approvals, err := approvalsBy(ctx, client, item.Ref.Number, item.Author)
	return ref, err == nil && item.Withdrawn(listed, approvals), err
}

// approvalsBy returns a person's approvals of a pull request, in every project.
func approvalsBy(ctx context.Context, client *repository.Client, number int, who engine.Actor) (all []gate.Record, _ error) {
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	projectNames, err := ledgerDirs(snap, "_members")
	for _, projectName := range append(projectNames, "") {
		lines, linesErr := gather.GateLines(ctx, client, projectName, project.OpPull(number, projectName))
		err = errors.Join(err, linesErr)
		for _, l := range lines {
			if l.SamePerson(gate.Record{ResolvedBy: client.Repo.Instance.Principal(who.Login), Account: who.ID}) {
				all = append(all, l)
			}
		}
	}
	return all, err
}
