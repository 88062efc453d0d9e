package repository

import (
	"context"
	"errors"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// A forge may log a push shortly after it has moved the branch, so the log is read more than once.
const (
	pusherTries = 4
	pusherPause = time.Second
)

// Pusher returns the user who pushed a commit to a branch, or the zero Actor if the forge does not say. A bot counts as
// unknown too, because anyone who can edit a pipeline can push as one.
func Pusher(ctx context.Context, s *Client, branch, commit string) (engine.Actor, error) {
	if s.Forge == nil {
		return engine.Actor{}, nil
	}
	for try := 1; ; try++ {
		push, found, err := s.pushOf(ctx, branch, commit)
		_, refused := errors.AsType[*forges.Forbidden](err)
		switch {
		case refused, errors.Is(err, forges.ErrNotFound), push.By.Bot:
			return engine.Actor{}, nil
		case err != nil, found, try == pusherTries:
			return push.By, err
		}
		select {
		case <-ctx.Done():
			return engine.Actor{}, ctx.Err()
		case <-time.After(pusherPause):
		}
	}
}

// pushOf finds the newest push that added a commit to a branch, or moved the branch back to it.
func (s *Client) pushOf(ctx context.Context, branch, commit string) (none forges.Push, found bool, _ error) {
	for push, err := range s.Forge.Pushes(ctx, s.Repo, branch) {
		if err != nil {
			return none, false, err
		}
		if push.After == commit {
			return push, true, nil
		}
		after, afterErr := s.includes(ctx, push.After, commit)
		before, beforeErr := s.includes(ctx, push.Before, commit)
		if err := errors.Join(afterErr, beforeErr); err != nil {
			return none, false, err
		}
		if after && !before {
			return push, true, nil
		}
	}
	return none, false, nil
}

// includes reports whether tip contains commit. It is false for a tip that a force push removed before this clone saw
// it.
func (s *Client) includes(ctx context.Context, tip, commit string) (bool, error) {
	if tip == "" || lacks(ctx, s, tip+"^{commit}") {
		return false, nil
	}
	return s.Clone.IsAncestor(ctx, commit, tip)
}
