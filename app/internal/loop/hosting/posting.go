package hosting

// This file writes notes, comments and statuses on a forge, and skips those that are
// already there.

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// Post identifies what was last written to a note or a status.
type Post struct {
	Hash     string
	RemoteID int64 // of a note; 0 for a status
}

// Prefixes of a Post's hash.
const (
	unanswered = "unanswered:" // the forge's response was lost, so read before writing again
	rejected   = "refused:"
)

func (p Post) unanswered() bool { return strings.HasPrefix(p.Hash, unanswered) }

func (p Post) rejected() bool { return strings.HasPrefix(p.Hash, rejected) }

// Posts stores the last Post of each note, comment and status of a repository. Their keys are called targets.
type Posts interface {
	Post(ctx context.Context, repo engine.Repo, target string) (Post, bool, error)
	SavePost(ctx context.Context, repo engine.Repo, target string, p Post) error
	// ClaimPost saves a post only if the target has none, and reports whether it did.
	ClaimPost(ctx context.Context, repo engine.Repo, target string, p Post) (bool, error)
}

// NoPosts is the Posts of a host without a database. Its notes are found by their markers.
type NoPosts struct{}

// Post finds nothing.
func (NoPosts) Post(context.Context, engine.Repo, string) (Post, bool, error) {
	return Post{}, false, nil
}

// SavePost stores nothing.
func (NoPosts) SavePost(context.Context, engine.Repo, string, Post) error { return nil }

// ClaimPost always succeeds.
func (NoPosts) ClaimPost(context.Context, engine.Repo, string, Post) (bool, error) { return true, nil }

// Poster writes to a forge. A rejected write is only a warning, and is tried again on the next call.
type Poster struct {
	Posts Posts
	// Warn receives each rejected write once. It may be nil.
	Warn func(ctx context.Context, what string, err error)
}

// PostHash identifies a list of strings.
func PostHash(parts ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	return hex.EncodeToString(sum[:])
}

// IsRejection reports whether a forge's error is one that a retry will not fix.
func IsRejection(err error) bool {
	var invalid *forges.Rejected
	var forbidden *forges.Forbidden
	return errors.Is(err, forges.ErrNotFound) || errors.As(err, &invalid) || errors.As(err, &forbidden)
}

// save stores the result of a write. A rejection by the forge becomes a warning, and any other error is returned.
func (p *Poster) save(ctx context.Context, repo engine.Repo, target, what string, last, post Post, err error) error {
	if err != nil {
		if !IsRejection(err) {
			return fmt.Errorf("%s: %w", what, err)
		}
		post = Post{Hash: rejected + post.Hash, RemoteID: last.RemoteID}
		if !last.rejected() && p.Warn != nil {
			p.Warn(ctx, what, err)
		}
	}
	return p.Posts.SavePost(ctx, repo, target, post)
}

func statusTarget(sha, name string) string { return "status:" + sha + ":" + note.Context(name) }

// Status sets a commit status, unless it is the one last set.
func (p *Poster) Status(ctx context.Context, client *repository.Client, sha string, s forges.Status) error {
	s.Description = client.Repo.Instance.ShortenBy(s.Description)
	target := statusTarget(sha, s.Context)
	hash := PostHash(string(s.State), s.Description, s.TargetURL)
	s.Context = note.Context(s.Context)
	if client.Pipeline != 0 && s.State != forges.StatusSuccess {
		// GitLab blocks a merge only for a status in the current head pipeline, so set it again for each new one.
		hash = fmt.Sprintf("%s@%d", hash, client.Pipeline)
	}
	last, found, err := p.Posts.Post(ctx, client.Repo, target)
	if err != nil || found && last.Hash == hash {
		return err
	}
	if last.unanswered() {
		current, err := client.Forge.Status(ctx, client.Repo, sha, s.Context)
		if err != nil && !errors.Is(err, forges.ErrNotFound) {
			return fmt.Errorf("reading status %s on %s: %w", s.Context, project.Short(sha), err)
		}
		if current.State == s.State && current.Description == s.Description && current.TargetURL == s.TargetURL {
			return p.Posts.SavePost(ctx, client.Repo, target, Post{Hash: hash})
		}
	}
	if !last.rejected() {
		if err := p.Posts.SavePost(ctx, client.Repo, target, Post{Hash: unanswered + hash}); err != nil {
			return err
		}
	}
	err = client.Forge.SetStatus(ctx, client.Repo, sha, s)
	return p.save(ctx, client.Repo, target, fmt.Sprintf("setting status %s on %s", s.Context, project.Short(sha)), last, Post{Hash: hash}, err)
}

// ForgetStatus makes the next call of Status write, because the status may have been set in another way.
func ForgetStatus(ctx context.Context, p *Poster, client *repository.Client, sha, name string) error {
	target := statusTarget(sha, name)
	last, _, err := p.Posts.Post(ctx, client.Repo, target)
	if err != nil || last.Hash == "" || last.rejected() {
		return err
	}
	return p.Posts.SavePost(ctx, client.Repo, target, Post{})
}

// Refused reports whether the forge rejected the last status of a name.
func (p *Poster) Refused(ctx context.Context, client *repository.Client, sha, name string) (bool, error) {
	last, _, err := p.Posts.Post(ctx, client.Repo, statusTarget(sha, name))
	return last.rejected(), err
}
