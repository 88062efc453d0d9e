package commands

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

type replyForge struct {
	forges.Forge
	comment forges.Comment
	replies []string
}

func (f *replyForge) Comment(context.Context, engine.Repo, engine.CommentRef) (forges.Comment, error) {
	return f.comment, nil
}

func (*replyForge) Self(context.Context) (engine.Actor, error) {
	return engine.Actor{Login: "chant[bot]", ID: 1}, nil
}

func (*replyForge) React(context.Context, engine.Repo, engine.CommentRef, forges.Reaction) error {
	return nil
}

func (f *replyForge) FindReply(_ context.Context, _ engine.Repo, _ engine.CommentRef, marker string) (forges.Note, error) {
	for _, reply := range f.replies {
		if strings.HasPrefix(reply, marker) {
			return forges.Note{ID: 1}, nil
		}
	}
	return forges.Note{}, forges.ErrNotFound
}

func (f *replyForge) Reply(_ context.Context, _ engine.Repo, _ engine.CommentRef, body string) (forges.Note, error) {
	f.replies = append(f.replies, body)
	return forges.Note{ID: 1}, nil
}

func TestAnInternalErrorGetsOneReply(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		comment forges.Comment
		want    int
	}{
		"a command":            {forges.Comment{Body: "chant plan", Author: engine.Actor{ID: 2}}, 1},
		"something else":       {forges.Comment{Body: "looks good", Author: engine.Actor{ID: 2}}, 0},
		"a bot":                {forges.Comment{Body: "chant plan", Author: engine.Actor{ID: 3, Bot: true}}, 0},
		"what we posted there": {forges.Comment{Body: "chant plan", Author: engine.Actor{ID: 1}}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			forge := &replyForge{comment: tt.comment}
			for range 2 {
				if err := (Handler{Host: &hosting.Host{}}).CommentFailed(t.Context(), &repository.Client{Forge: forge}, engine.CommentRef{}, "job-7"); err != nil {
					t.Fatal(err)
				}
			}
			if len(forge.replies) != tt.want || tt.want > 0 && !strings.Contains(forge.replies[0], "Reference `job-7`") {
				t.Errorf("answered %q, want %d", forge.replies, tt.want)
			}
		})
	}
}

func TestAMissingPermissionIsNamedInTheReply(t *testing.T) {
	t.Parallel()
	forge := &replyForge{comment: forges.Comment{Body: "chant plan", Author: engine.Actor{ID: 2}}}
	refusal := &forges.Forbidden{Call: "reading a team", Permission: "membership of the team"}
	if err := CommentForbidden(t.Context(), Handler{Host: &hosting.Host{}}, &repository.Client{Forge: forge}, engine.CommentRef{}, refusal); err != nil {
		t.Fatal(err)
	}
	if len(forge.replies) != 1 || !strings.Contains(forge.replies[0], "For reading a team, chant's account needs membership of the team.") {
		t.Errorf("answered %q", forge.replies)
	}
}

func TestAnAnsweredCommandRunsAgainOnlyIfItStopsSomething(t *testing.T) {
	t.Parallel()
	forge := &replyForge{}
	q := &request{Handler: Handler{Host: &hosting.Host{}}, client: &repository.Client{Forge: forge}}
	answered := []command.Command{{Verb: command.Apply, Line: 1}, {Verb: command.Approve, Line: 2}, {Verb: command.Revoke, Line: 3}}
	for _, cmd := range answered {
		forge.replies = append(forge.replies, q.answerMarker(q.comment.Ref, cmd))
	}
	left, err := q.unanswered(t.Context(), append(answered, command.Command{Verb: command.Apply, Line: 4}))
	if err != nil || len(left) != 2 || left[0].Line != 3 || left[1].Line != 4 {
		t.Errorf("got %+v and %v, want the revocation and the last line", left, err)
	}
}

func TestACommentFromBeforeTheHorizonDoesNotRun(t *testing.T) {
	t.Parallel()
	horizon := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	for written, want := range map[time.Time]int{horizon.Add(-time.Second): 0, horizon: 1, {}: 1} {
		forge := &replyForge{comment: forges.Comment{Body: "chant help", Author: engine.Actor{Login: "alice", ID: 2}, CreatedAt: written}}
		_, err := Handler{Host: &hosting.Host{}}.Handle(t.Context(), &repository.Client{Forge: forge}, engine.CommentRef{}, "", horizon)
		if err != nil || len(forge.replies) != want {
			t.Errorf("written at %s: %d replies and %v, want %d", written, len(forge.replies), err, want)
		}
	}
}
