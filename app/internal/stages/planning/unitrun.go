package planning

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/deployable"
	"github.com/chant-bot/chant/engine/drivers/git"
)

// prepareUnit does the checks of a Terragrunt unit that need its environment variables, and provides the commit that
// its source is pinned to.
func (s *Session) prepareUnit(ctx context.Context, target *engine.Target) error {
	unit := s.Scope.UnitOf(target.Member)
	if unit == nil {
		return nil
	}
	if unit.Conditional {
		req := *s.Scope.Requests[target.Member]
		req.Environ = map[string]string{}
		for _, pair := range target.Credentials {
			name, value, _ := strings.Cut(pair, "=")
			req.Environ[name] = value
		}
		exact, err := s.Scope.Tree.Scan(req)
		if err != nil {
			return err
		}
		if exact.Unit.Problem != "" {
			return repository.Refusef("%s:%d: root %s: with this environment's variables, %s", target.Root.File, target.Root.Line, target.Member, exact.Unit.Problem)
		}
	}
	if unit.Pinned == "" {
		return nil
	}
	return s.packPinned(ctx, target, unit.Pinned)
}

// packPinned packs the commit that a unit's source is pinned to, for use in the sandbox. It accepts only an ancestor of
// the checkout, which every clone has and nobody can change.
func (s *Session) packPinned(ctx context.Context, target *engine.Target, pinned string) error {
	clone := s.in.Client.Clone
	commit, err := clone.Resolve(ctx, pinned+"^{commit}")
	inHistory := false
	if err == nil && strings.HasPrefix(commit, pinned) {
		inHistory, err = clone.IsAncestor(ctx, commit, s.in.Checkout.Commit)
	}
	if err != nil && !errors.Is(err, git.ErrUnknownRevision) {
		return err
	}
	if !inHistory {
		return repository.Refusef("root %s pins its source to %s, which is not in the history of this branch; pin a commit that is merged", target.Member, pinned)
	}
	target.Pinned = &engine.Pinned{Commit: commit, Pack: filepath.Join(s.in.RunDir, "pinned-"+s.NewID())}
	if err := os.MkdirAll(target.Pinned.Pack, 0o700); err != nil {
		return err
	}
	return clone.Pack(ctx, commit, target.Pinned.Pack)
}

// checkExclude refuses a unit whose exclude block affects only terragrunt run --all, because chant runs units one by
// one and would apply it. A removed unit can still be destroyed, since its old code cannot be corrected.
func (s *Session) checkExclude(root string) error {
	unit := s.Scope.UnitOf(root)
	if unit == nil || !unit.OnlyAlone || s.in.destroy == root {
		return nil
	}
	return repository.Refusef("%s: root %s: %s", unit.Dir, root, deployable.ExcludedFromRunAll)
}
