package repository

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"path"
	"slices"
	"sync"

	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges"
)

// resolvedMu guards Client.resolved. It is not a field, because a Client may be copied.
var resolvedMu sync.Mutex

// ResolveAuthors returns the recorded authors of a merge, with the other names of their accounts. Email addresses that
// have since been linked or mapped to a user are replaced. It asks the forge only if an address is unknown.
func ResolveAuthors(ctx context.Context, s *Client, m record.Merge) ([]string, error) {
	known, err := s.knownAccounts(ctx)
	if err != nil {
		return nil, err
	}
	return s.resolveAuthors(ctx, known, m)
}

func (s *Client) resolveAuthors(ctx context.Context, known record.Accounts, m record.Merge) ([]string, error) {
	authors, err := s.resolveAddresses(ctx, m)
	return known.WithOtherNames(authors), err
}

func (s *Client) resolveAddresses(ctx context.Context, m record.Merge) ([]string, error) {
	if !applygates.HasUnknown(m.Authors) || m.PR == nil || s.Forge == nil {
		return m.Authors, nil
	}
	key := fmt.Sprint(*m.PR, m.Authors)
	resolvedMu.Lock()
	authors, cached := s.resolved[key]
	resolvedMu.Unlock()
	if cached {
		return authors, nil
	}
	authors, err := s.resolveAgain(ctx, m)
	if err != nil {
		return nil, fmt.Errorf("finding the accounts of the authors of #%d: %w", *m.PR, err)
	}
	resolvedMu.Lock()
	defer resolvedMu.Unlock()
	if s.resolved == nil {
		s.resolved = map[string][]string{}
	}
	s.resolved[key] = authors
	return authors, nil
}

// ResolveMerges returns a copy of some records, with ResolveAuthors applied to each.
func ResolveMerges(ctx context.Context, s *Client, merges []record.Merge) ([]record.Merge, error) {
	known, err := s.knownAccounts(ctx)
	merges = slices.Clone(merges)
	for i := 0; i < len(merges) && err == nil; i++ {
		merges[i].Authors, err = s.resolveAuthors(ctx, known, merges[i])
	}
	return merges, err
}

// ResolveIdle is ResolveMerges for the merges that left a root's plan empty, so that the root never ran their code.
func ResolveIdle(ctx context.Context, s *Client, byRoot map[string]record.Idle) (map[string]record.Idle, error) {
	known, err := s.knownAccounts(ctx)
	if err != nil {
		return nil, err
	}
	byRoot = maps.Clone(byRoot)
	for root, idle := range byRoot {
		idle.Merges = slices.Clone(idle.Merges)
		for i, m := range idle.Merges {
			merge := record.Merge{Commit: m.Commit, Base: m.Base, Authors: m.Authors}
			if m.PR != 0 {
				merge.PR = &m.PR
			}
			authors, err := s.resolveAuthors(ctx, known, merge)
			if err != nil {
				return nil, err
			}
			idle.Merges[i].Authors = authors
		}
		byRoot[root] = idle
	}
	return byRoot, nil
}

func (s *Client) resolveAgain(ctx context.Context, m record.Merge) ([]string, error) {
	var found forges.Authors
	change, err := s.Forge.Change(ctx, s.Repo, *m.PR)
	if err == nil {
		found, err = s.pullAccounts(ctx, change, cmp.Or(m.Base, m.Commit+"^"))
	}
	// A mapping must work even if the forge has deleted the pull request or its commits.
	if err != nil && !errors.Is(err, forges.ErrNotFound) && !errors.Is(err, git.ErrUnknownRevision) {
		return nil, err
	}
	linked := map[string]string{}
	for address, login := range found.ByEmail {
		linked[address] = s.Repo.Instance.Principal(login)
	}
	return WithMapped(ctx, s, cmp.Or(change.BaseBranch, s.DefaultBranch), applygates.Resolve(m.Authors, linked))
}

// WithMapped replaces unknown email addresses among authors, using the central rules and the approved entries of
// x-bot.authors on a branch.
func WithMapped(ctx context.Context, s *Client, branch string, authors []string) ([]string, error) {
	authors, final := s.mappedByServer(authors)
	if final || !applygates.HasUnknown(authors) || branch == "" {
		return authors, nil
	}
	b, _, err := s.BoundNow(ctx, branch)
	if errors.Is(err, ErrGone) && branch != s.DefaultBranch { // it may have been renamed
		return WithMapped(ctx, s, s.DefaultBranch, authors)
	}
	if err != nil || len(b.Authors()) == 0 {
		return authors, err
	}
	held, err := s.heldOnBranch(ctx, b, branch)
	if err != nil {
		return nil, err
	}
	return applygates.Resolve(authors, applygates.MappedAuthors(s.Repo.Instance.Login, b.Declaration, held...)), nil
}

// mappedByServer replaces unknown email addresses using the central rules. final is true if they forbid mapping more
// with x-bot.authors.
func (s *Client) mappedByServer(authors []string) (_ []string, final bool) {
	owners, final := Central(s).Authors()
	if len(owners) == 0 {
		return authors, final
	}
	declared := &project.Declaration{Bot: &project.Bot{Authors: owners}}
	return applygates.Resolve(authors, applygates.MappedAuthors(s.Repo.Instance.Login, declared)), final
}

// heldOnBranch returns the earlier declarations whose approval settings are still in force in any environment of a
// branch.
func (s *Client) heldOnBranch(ctx context.Context, b Bound, branch string) (all []*project.Declaration, _ error) {
	snap, err := s.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	for _, projectName := range b.projectNames {
		envs := b.EnvsOf(branch, "")
		if !b.HasEnvs() {
			envs, err = defaultEnvs(snap, b, projectName)
			if err != nil {
				return nil, err
			}
		}
		for _, env := range envs {
			held, err := HeldDeclarations(ctx, s, snap, env, projectName)
			if err != nil {
				return nil, err
			}
			all = append(all, held...)
		}
	}
	return all, nil
}

// defaultEnvs returns the default environment once for each name that has merge records, because each host can name it
// differently.
func defaultEnvs(snap *ledger.Snapshot, b Bound, projectName string) (envs []project.Env, _ error) {
	dirs, err := snap.List(project.LedgerPrefix(projectName) + "_merges")
	for _, dir := range dirs {
		if name, err := url.PathUnescape(path.Base(dir)); err == nil {
			envs = append(envs, b.Envs(name)...)
		}
	}
	return envs, err
}
