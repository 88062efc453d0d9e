package gitlab

import (
	"context"
	"fmt"
	"iter"
	"regexp"
	"slices"

	gogitlab "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/internal/people"
)

// Pushes implements forges.Pushes. GitLab logs no commits for a push of more than three branches, so that has none.
func (c *Conn) Pushes(ctx context.Context, repo engine.Repo, branch string) iter.Seq2[forges.Push, error] {
	const perPage = 100
	what := fmt.Sprintf("reading who pushed to %s of %s", branch, repo.FullName())
	return people.Pushes(func(page int) ([]forges.Push, bool, error) {
		pid, err := c.project(ctx, repo)
		if err != nil {
			return nil, false, err
		}
		options := &gogitlab.ListProjectVisibleEventsOptions{
			ListOptions: gogitlab.ListOptions{Page: int64(page), PerPage: perPage},
			Action:      new(gogitlab.PushedEventType),
		}
		events, err := answered[[]*gogitlab.ProjectEvent](what, needsRead)(c.client.Events.ListProjectVisibleEvents(pid, options, with(ctx)))
		if err != nil {
			return nil, false, err
		}
		var pushes []forges.Push
		for _, event := range events {
			data := event.PushData
			if data.RefType != "branch" || data.Ref != branch {
				continue
			}
			by := actor(&event.Author)
			by.Bot, err = c.isBot(ctx, by.ID)
			if err != nil {
				return nil, false, err
			}
			pushes = append(pushes, forges.Push{Before: data.CommitFrom, After: data.CommitTo, By: by})
		}
		return pushes, len(events) == perPage, nil
	})
}

var (
	pushNote = regexp.MustCompile(`^added \d+ commits?\n`)
	// previousHead matches the head before a push. It is anchored at the note's end, where no commit title can imitate
	// it.
	previousHead = regexp.MustCompile(`start_sha=([0-9a-f]+)\)$`)
)

// PullPushes implements forges.PullPushes. GitLab writes a note for each push in the pusher's name, also for a fork.
func (c *Conn) PullPushes(ctx context.Context, change engine.Change) ([]forges.Push, error) {
	notes, err := c.allNotes(ctx, change.Repo, change.Number)
	if err != nil {
		return nil, err
	}
	var pushes []forges.Push
	after := change.Head
	for _, n := range slices.Backward(notes) {
		if !n.System || !pushNote.MatchString(n.Body) {
			continue
		}
		push := forges.Push{After: after, By: engine.Actor{ID: n.Author.ID, Login: n.Author.Username}}
		if link := previousHead.FindStringSubmatch(n.Body); link != nil {
			push.Before = link[1]
			after = push.Before
		}
		pushes = append(pushes, push)
	}
	return pushes, nil
}
