package hosting

import (
	"context"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// LastStatusIn reports whether the last status that the poster wrote under a name is among some. It is also true if there
// was none.
func LastStatusIn(ctx context.Context, p *Poster, repo engine.Repo, sha, name string, some []forges.Status) (bool, error) {
	last, found, err := p.Posts.Post(ctx, repo, statusTarget(sha, name))
	for _, s := range some {
		if strings.Contains(last.Hash, PostHash(string(s.State), s.Description, s.TargetURL)) {
			return true, err
		}
	}
	return !found, err
}

// StatusPosted reports whether the poster has written or tried a status of a name.
func StatusPosted(ctx context.Context, p *Poster, repo engine.Repo, sha, name string) (bool, error) {
	_, found, err := p.Posts.Post(ctx, repo, statusTarget(sha, name))
	return found, err
}
