package gitlab

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	gogitlab "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// FindNote returns the oldest note of our own account that begins with marker.
// The marker alone proves nothing: anybody can paste it.
func (c *Conn) FindNote(ctx context.Context, repo engine.Repo, number int, marker string) (forges.Note, error) {
	notes, err := c.notes(ctx, repo, number)
	if err != nil {
		return forges.Note{}, err
	}
	return c.own(ctx, notes, marker, fmt.Sprintf("finding our note on %s!%d", repo.FullName(), number))
}

// notes lists what people and we wrote on a merge request, inline too, oldest
// first.
func (c *Conn) notes(ctx context.Context, repo engine.Repo, number int) ([]*gogitlab.Note, error) {
	all, err := c.allNotes(ctx, repo, number)
	return slices.DeleteFunc(all, func(n *gogitlab.Note) bool { return !public(n) }), err
}

// allNotes also lists internal notes and GitLab's own.
func (c *Conn) allNotes(ctx context.Context, repo engine.Repo, number int) ([]*gogitlab.Note, error) {
	pid, iid, err := c.mergeRequest(ctx, repo, number)
	if err != nil {
		return nil, err
	}
	return list(fmt.Sprintf("listing the notes of %s!%d", repo.FullName(), number), needsRead,
		func(o gogitlab.ListOptions) ([]*gogitlab.Note, *gogitlab.Response, error) {
			return c.client.Notes.ListMergeRequestNotes(pid, iid, &gogitlab.ListMergeRequestNotesOptions{
				ListOptions: o, OrderBy: new("created_at"), Sort: new("asc"),
			}, with(ctx))
		})
}

// public reports whether a note is neither internal nor a system note. An internal note has fewer readers than the effect
// of its command would, and a system note quotes text that its author wrote elsewhere.
func public(n *gogitlab.Note) bool { return !n.System && !n.Internal }

// own is the first of some notes that our own account wrote and that begins with
// marker.
func (c *Conn) own(ctx context.Context, notes []*gogitlab.Note, marker, what string) (forges.Note, error) {
	if marker == "" {
		return forges.Note{}, errors.New("gitlab: a note needs a marker")
	}
	self, err := c.Self(ctx)
	if err != nil {
		return forges.Note{}, err
	}
	for _, n := range notes {
		if n.Author.ID == self.ID && strings.HasPrefix(n.Body, marker) {
			return forges.Note{ID: n.ID, Body: n.Body}, nil
		}
	}
	return forges.Note{}, fmt.Errorf("%s: %w", what, forges.ErrNotFound)
}

// noteURL returns the link to a note on its page. GitLab's API gives none.
func noteURL(page string, id int64) string { return fmt.Sprintf("%s#note_%d", page, id) }

// CreateNote writes a note on a merge request.
func (c *Conn) CreateNote(ctx context.Context, repo engine.Repo, number int, body string) (forges.Note, error) {
	what := fmt.Sprintf("commenting on %s!%d", repo.FullName(), number)
	return c.write(ctx, repo, number, what, func(pid, iid int64) (*gogitlab.Note, *gogitlab.Response, error) {
		return c.client.Notes.CreateMergeRequestNote(pid, iid, &gogitlab.CreateMergeRequestNoteOptions{Body: &body}, with(ctx))
	})
}

// EditNote replaces the body of a note.
func (c *Conn) EditNote(ctx context.Context, repo engine.Repo, number int, id int64, body string) (forges.Note, error) {
	what := fmt.Sprintf("editing our note on %s!%d", repo.FullName(), number)
	return c.write(ctx, repo, number, what, func(pid, iid int64) (*gogitlab.Note, *gogitlab.Response, error) {
		return c.client.Notes.UpdateMergeRequestNote(pid, iid, id, &gogitlab.UpdateMergeRequestNoteOptions{Body: &body}, with(ctx))
	})
}

// write sends a note on a merge request, and checks that GitLab stored it.
func (c *Conn) write(ctx context.Context, repo engine.Repo, number int, what string,
	send func(pid, iid int64) (*gogitlab.Note, *gogitlab.Response, error),
) (forges.Note, error) {
	pid, iid, err := c.mergeRequest(ctx, repo, number)
	if err != nil {
		return forges.Note{}, err
	}
	made, err := answered[*gogitlab.Note](what, needsRead)(send(pid, iid))
	if err != nil {
		return forges.Note{}, err
	}
	return forges.Note{ID: made.ID, Body: made.Body}, written(what, made.ID)
}
