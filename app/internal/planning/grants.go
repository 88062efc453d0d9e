package planning

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/chant-bot/chant/app/internal/failure"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stage"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
)

// grantID identifies a root by its name and directory.
func grantID(p project.Project, member, dir string) string {
	return fmt.Sprintf("%.16x", sha256.Sum256(fmt.Appendf(nil, "%q %q %q", p.Member, member, dir)))
}

// checkGrant refuses a restricted entry to a root that its owners have not accepted, since a pull request can name any root.
func (s *Session) checkGrant(ctx context.Context, host stage.RootCredentials, e stage.Entry, member string) error {
	if e.Name == "" {
		return nil
	}
	dir := project.Locations(s.in.Project)[member].Dir
	id := grantID(s.in.Project, member, dir)
	if granted, err := host.Granted(ctx, s.in.Site.Repo, s.in.Env.Name, e, id); granted || err != nil {
		return err
	}
	return engine.Tell(failure.Refusef("%q in the directory %q is new, renamed or moved, so it does not get the credentials %s yet. One of %s can allow that with this comment:\n\nchant grant %s %s %s",
		member, dir, e.Name, strings.Join(e.Owners, ", "), s.in.Env.Name, e.Name, id))
}

func (s *Session) adoptRoots(ctx context.Context, host stage.RootCredentials) error {
	for _, e := range host.Entries(s.in.Site.Repo, s.in.Env.Name) {
		if err := host.Adopt(ctx, s.in.Site.Repo, s.in.Env.Name, e, func() ([]string, error) { return s.existingRoots(ctx) }); err != nil {
			return err
		}
	}
	return nil
}

// existingRoots returns the IDs of the roots at the last applied commit, or else on the default branch.
func (s *Session) existingRoots(ctx context.Context) (ids []string, _ error) {
	site := s.in.Site
	snap, err := site.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	var commit string
	_, applied, err := repository.ReadProgress(snap, project.LedgerPrefix(s.in.Project.Member), s.in.Env.Name)
	if applied != nil {
		commit = applied.Commit
	} else if err == nil {
		commit, err = site.TipOf(ctx, site.DefaultBranch)
	}
	if err != nil {
		return nil, err
	}
	dir := filepath.Join(s.in.RunDir, "existing-"+s.NewID())
	defer func() { _ = git.RemoveWorktree(dir) }()
	checkout, err := site.Checkout(ctx, commit, dir)
	if _, invalid := errors.AsType[project.Problems](err); invalid || errors.Is(err, project.ErrNoDeclaration) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	for _, p := range checkout.Workspace.Projects {
		for member, at := range project.Locations(p) {
			ids = append(ids, grantID(p, member, at.Dir))
		}
	}
	return ids, nil
}
