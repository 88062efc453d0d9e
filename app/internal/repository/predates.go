package repository

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/engine/project"
)

// Predates reports whether a commit is from before an environment was declared, for any branch. It is false for an
// invalid declaration, which may have the environment.
func Predates(ctx context.Context, s *Client, commit, env string) (bool, error) {
	d, err := s.Declaration(ctx, commit)
	switch {
	case errors.Is(err, project.ErrNoDeclaration):
		return true, nil
	case err != nil && ForUser(err) == nil:
		return false, err
	}
	valid := err == nil
	return valid && !slices.ContainsFunc(d.Envs(env), func(e project.Env) bool { return e.Name == env }), nil
}
