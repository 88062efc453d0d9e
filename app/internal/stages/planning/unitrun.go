package planning

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"github.com/chant-bot/chant/app/internal/rules/deployable"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
)

// prepareUnit does what a Terragrunt unit needs once it has its credentials.
func (s *Session) prepareUnit(ctx context.Context, target *engine.Target) error {
	unit := s.Scope.UnitOf(target.Member)
	if unit == nil || !unit.Conditional && unit.Pinned == "" {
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
			return failure.Refusef("%s:%d: root %s: with this environment's variables, %s", target.Root.File, target.Root.Line, target.Member, exact.Unit.Problem)
		}
	}
	if unit.Pinned == "" {
		return nil
	}
	return s.packPinned(ctx, target, unit.Pinned)
}

// packPinned accepts only a commit of the checkout's history, which every clone has and nobody can change.
func (s *Session) packPinned(ctx context.Context, target *engine.Target, pinned string) error {
	clone := s.in.Site.Clone
	commit, err := clone.Resolve(ctx, pinned+"^{commit}")
	inHistory := false
	if err == nil && strings.HasPrefix(commit, pinned) {
		inHistory, err = clone.IsAncestor(ctx, commit, s.in.Checkout.Commit)
	}
	if err != nil && !errors.Is(err, git.ErrUnknownRevision) {
		return err
	}
	if !inHistory {
		return failure.Refusef("root %s pins its source to %s, which is not in the history of this branch; pin a commit that is merged", target.Member, pinned)
	}
	target.Pinned = &engine.Pinned{Commit: commit, Pack: filepath.Join(s.in.RunDir, "pinned-"+s.NewID())}
	if err := os.MkdirAll(target.Pinned.Pack, 0o700); err != nil {
		return err
	}
	return clone.Pack(ctx, commit, target.Pinned.Pack)
}

// checkExclude refuses a unit that Terragrunt's own runs leave out, and that chant's would apply. The code of an
// earlier commit can still destroy it, because nobody can correct that.
func (s *Session) checkExclude(root string) error {
	unit := s.Scope.UnitOf(root)
	if unit == nil || !unit.OnlyAlone || s.in.destroy == root {
		return nil
	}
	return failure.Refusef("%s: root %s: %s", unit.Dir, root, deployable.ExcludedFromRunAll)
}
