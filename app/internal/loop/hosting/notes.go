package hosting

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

func noteTarget(number int, marker string) string { return fmt.Sprintf("note:%d:%s", number, marker) }

// Note creates or edits the note of a pull request. If the forge rejects the body, it writes the short note.
func (p *Poster) Note(ctx context.Context, client *repository.Client, number int, marker string, in note.Input) error {
	limit := note.Limit(client.Repo.Instance.Kind)
	return p.note(ctx, client, number, marker, note.Render(in, limit), func() string { return note.Short(in, limit) })
}

// PullNote is Poster.Note for the combined note.
func PullNote(ctx context.Context, p *Poster, client *repository.Client, number int, pull note.Pull) error {
	limit := note.Limit(client.Repo.Instance.Kind)
	return p.note(ctx, client, number, note.PullMarker, note.RenderPull(pull, limit), func() string { return note.ShortPull(pull, limit) })
}

func (p *Poster) note(ctx context.Context, client *repository.Client, number int, marker, body string, short func() string) error {
	target := noteTarget(number, marker)
	last, found, err := p.Posts.Post(ctx, client.Repo, target)
	if err != nil || found && last.Hash == PostHash(body) {
		return err
	}
	id := last.RemoteID
	if last.unanswered() {
		id = 0
	}
	if !last.rejected() {
		if err := p.Posts.SavePost(ctx, client.Repo, target, Post{Hash: unanswered + PostHash(body), RemoteID: id}); err != nil {
			return err
		}
	}
	absent := !found && client.Bare[marker]
	written, err := write(ctx, client, number, marker, body, id, absent)
	if _, invalid := errors.AsType[*forges.Rejected](err); invalid {
		written, err = write(ctx, client, number, marker, short(), id, absent)
	}
	return p.save(ctx, client.Repo, target, fmt.Sprintf("writing the note of #%d", number), last, Post{PostHash(body), written}, err)
}

// Once posts the comment with a marker at most once in the repository. If several pull requests try at the same time, the
// first one posts it, and only that one retries after a crash.
func (p *Poster) Once(ctx context.Context, client *repository.Client, number int, marker, body string) error {
	target := onceTarget(marker)
	last, found, err := p.Posts.Post(ctx, client.Repo, target)
	if err != nil || found && !last.unanswered() {
		return err
	}
	body = marker + "\n" + body
	claim := fmt.Sprintf("%s#%d:", unanswered, number)
	if !found {
		if claimed, err := p.Posts.ClaimPost(ctx, client.Repo, target, Post{Hash: claim + PostHash(body)}); err != nil || !claimed {
			return err
		}
	} else if strings.HasPrefix(last.Hash, unanswered+"#") && !strings.HasPrefix(last.Hash, claim) {
		return nil
	}
	written, err := write(ctx, client, number, marker, body, 0, false)
	return p.save(ctx, client.Repo, target, fmt.Sprintf("writing a comment on #%d", number), last, Post{PostHash(body), written}, err)
}

// write edits a comment or creates it. Without an ID it searches by marker, unless the comment is known to be absent.
func write(ctx context.Context, client *repository.Client, number int, marker, body string, id int64, absent bool) (int64, error) {
	if id == 0 && !absent {
		current, err := client.Forge.FindNote(ctx, client.Repo, number, marker)
		if err != nil && !errors.Is(err, forges.ErrNotFound) || current.Body == body {
			return current.ID, err
		}
		id = current.ID
	}
	if id != 0 {
		if _, err := client.Forge.EditNote(ctx, client.Repo, number, id, body); !errors.Is(err, forges.ErrNotFound) {
			return id, err
		}
	}
	created, err := client.Forge.CreateNote(ctx, client.Repo, number, body)
	return created.ID, err
}

// NoteAbsent reports whether a note is neither stored as written nor on the forge.
func NoteAbsent(ctx context.Context, p *Poster, client *repository.Client, number int, marker string) (bool, error) {
	if _, found, err := p.Posts.Post(ctx, client.Repo, noteTarget(number, marker)); err != nil || found {
		return false, err
	}
	_, err := client.Forge.FindNote(ctx, client.Repo, number, marker)
	if errors.Is(err, forges.ErrNotFound) {
		return true, nil
	}
	return false, err
}

// NoteWritten reports whether the poster has written a note, or may have.
func NoteWritten(ctx context.Context, p *Poster, repo engine.Repo, number int, marker string) (bool, error) {
	post, found, err := p.Posts.Post(ctx, repo, noteTarget(number, marker))
	return found && (post.RemoteID != 0 || !post.rejected()), err
}

// RetireOwn marks the note that this poster wrote as outdated, unless a CI job with the same account has rewritten it.
func RetireOwn(ctx context.Context, p *Poster, client *repository.Client, number int, marker, why string) error {
	post, _, err := p.Posts.Post(ctx, client.Repo, noteTarget(number, marker))
	if err != nil || post.RemoteID == 0 {
		return err
	}
	own, err := client.Forge.FindNote(ctx, client.Repo, number, marker)
	if err == nil && PostHash(strings.TrimRight(own.Body, "\n")+"\n") == post.Hash {
		err = retire(ctx, client, number, own.ID, own.Body, why)
	}
	if err != nil && !IsRejection(err) {
		return err
	}
	return p.Posts.SavePost(ctx, client.Repo, noteTarget(number, marker), Post{Hash: rejected})
}

// RetireFound marks the note with a marker as outdated, if chant's account has written one.
func RetireFound(ctx context.Context, client *repository.Client, number int, marker, why string) error {
	own, err := client.Forge.FindNote(ctx, client.Repo, number, marker)
	if err == nil {
		err = retire(ctx, client, number, own.ID, own.Body, why)
	}
	if IsRejection(err) {
		return nil
	}
	return err
}

// RetireOthers marks the notes of other accounts as outdated, and returns the URLs of those that
// the forge would not edit.
func RetireOthers(ctx context.Context, client *repository.Client, number int, notes []forges.Comment, why string) (left []string, err error) {
	if len(notes) == 0 {
		return nil, nil
	}
	self, err := client.Forge.Self(ctx)
	for _, c := range notes {
		if err != nil || c.Ref.Kind != engine.IssueComment || strings.EqualFold(c.Author.Login, self.Login) {
			continue
		}
		if err = retire(ctx, client, number, c.Ref.ID, c.Body, why); IsRejection(err) {
			left = append(left, c.URL)
			err = nil
		}
	}
	return left, err
}

// retire replaces a note's marker, so that it is no longer an environment's note.
func retire(ctx context.Context, client *repository.Client, number int, id int64, body, why string) error {
	body = note.Resolved(body, repository.CommentMarker+"retired -->", "**Outdated.** "+why+" Approvals remain valid.", note.Limit(client.Repo.Instance.Kind))
	_, err := client.Forge.EditNote(ctx, client.Repo, number, id, body)
	return err
}

// ForgetDeleted makes the poster write a note again if the forge no longer has it, and reports that. listed are
// the pull request's comments, which may leave out old ones.
func ForgetDeleted(ctx context.Context, p *Poster, client *repository.Client, number int, marker string, listed []forges.Comment) (bool, error) {
	target := noteTarget(number, marker)
	post, _, err := p.Posts.Post(ctx, client.Repo, target)
	if err != nil || post.RemoteID == 0 || post.rejected() || slices.ContainsFunc(listed, func(c forges.Comment) bool { return c.Ref.ID == post.RemoteID }) {
		return false, err
	}
	if _, err := client.Forge.FindNote(ctx, client.Repo, number, marker); !errors.Is(err, forges.ErrNotFound) {
		return false, err
	}
	// Keep the note's ID, so that the next write edits the note if it still exists and the forge only lagged.
	return true, p.Posts.SavePost(ctx, client.Repo, target, Post{RemoteID: post.RemoteID})
}
