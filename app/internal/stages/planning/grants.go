package planning

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// grantID identifies a root by its name and directory.
func grantID(p project.Project, member, dir string) string {
	return fmt.Sprintf("%.16x", sha256.Sum256(fmt.Appendf(nil, "%q %q %q", p.ProjectName, member, dir)))
}

// checkGrant refuses restricted credentials to a root until one of their owners has granted them. Otherwise a pull
// request could get them by giving a root a matching name.
func (l logins) checkGrant(ctx context.Context, member string) error {
	e := l.entryOf(member)
	if e.Name == "" {
		return nil
	}
	dir := project.Locations(l.project)[member].Dir
	id := grantID(l.project, member, dir)
	if granted, err := l.stage.Credentials.Granted(ctx, l.client.Repo, l.env, e, id); granted || err != nil {
		return err
	}
	return engine.Tell(repository.Refusef("%q in the directory %q is new, renamed or moved, so it does not get the credentials %s yet. One of %s can allow that with this comment:\n\nchant grant %s %s %s",
		member, dir, e.Name, strings.Join(e.Owners, ", "), l.env, e.Name, id))
}

// updateGrants grants new credentials entries to the roots that already exist, and ends the grants of removed roots. It
// uses the last applied commit or, before any apply, the default branch.
func (l logins) updateGrants(ctx context.Context) error {
	host := l.stage.Credentials
	client := l.client
	env := l.env
	projectName := l.project.ProjectName
	entries := host.Entries(client.Repo, env)
	if len(entries) == 0 {
		return nil
	}
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return err
	}
	records, err := repository.ReadDeployed(snap, project.LedgerPrefix(projectName), env)
	if err != nil {
		return err
	}
	applied := cmp.Or(records.Applied, &record.Apply{})
	for _, e := range entries {
		if err := host.Adopt(ctx, client.Repo, env, e, func() ([]string, error) { return l.rootsAt(ctx, applied.Commit, true) }); err != nil {
			return err
		}
	}
	return host.Expire(ctx, client.Repo, env, projectName, applied.Timestamp, func() ([]string, error) { return l.rootsAt(ctx, applied.Commit, false) })
}

// rootsAt returns the grant IDs of the roots at a commit: of every project if all is set, else of this one. An empty
// commit means the default branch.
func (l logins) rootsAt(ctx context.Context, commit string, all bool) (ids []string, err error) {
	client := l.client
	if commit == "" {
		if commit, err = client.TipOf(ctx, client.DefaultBranch); err != nil {
			return nil, err
		}
	}
	dir := filepath.Join(l.runDir, "existing-"+l.stage.NewID())
	defer func() { _ = git.RemoveWorktree(dir) }()
	checkout, err := client.Checkout(ctx, commit, dir)
	if _, invalid := errors.AsType[project.Problems](err); invalid || errors.Is(err, project.ErrNoDeclaration) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	for _, p := range checkout.Workspace.Projects {
		for member, at := range project.Locations(p) {
			if all || p.ProjectName == l.project.ProjectName {
				ids = append(ids, grantID(p, member, at.Dir))
			}
		}
	}
	return ids, nil
}
