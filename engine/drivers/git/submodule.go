package git

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

// ContentError reports a submodule or LFS file whose content could not be fetched. Its message is
// meant for the author of the change.
type ContentError struct{ Kind, Path, Reason string }

func (e *ContentError) Error() string {
	return fmt.Sprintf("%s %s cannot be fetched: %s", e.Kind, e.Path, e.Reason)
}

func contentError(ctx context.Context, kind, path string, err error) error {
	if cause := context.Cause(ctx); cause != nil {
		return cause
	}
	return &ContentError{Kind: kind, Path: path, Reason: withoutUserInfo(err.Error())}
}

// SkipMissingContent makes later worktrees call report instead of failing with a ContentError. The submodule is then an
// empty directory, and the LFS file a pointer, so nothing may be planned in them.
func (c *Clone) SkipMissingContent(report func(*ContentError)) { c.missing.Store(&report) }

// unlessSkipped returns nil for a ContentError that SkipMissingContent allows.
func (x *export) unlessSkipped(err error) error {
	report := x.top.missing.Load()
	if missing, ok := errors.AsType[*ContentError](err); ok && report != nil {
		(*report)(missing)
		x.incomplete = true
		return nil
	}
	return err
}

// submodule is one entry of .gitmodules with the commit that the tree pins.
type submodule struct{ name, path, url, commit string }

// writeSubmodules exports each submodule into its directory.
func (x *export) writeSubmodules(ctx context.Context) error {
	if len(x.submodules) == 0 {
		return nil
	}
	declared, err := x.committedSettings(ctx, ".gitmodules")
	if err != nil {
		return contentError(ctx, "submodule", x.submodules[0].Path, err)
	}
	for _, e := range x.submodules {
		s := submodule{path: x.relative(e.Path), commit: e.OID}
		for _, d := range declared {
			if section, ok := strings.CutSuffix(d.key, ".path"); ok && filepath.Clean(d.value) == s.path {
				s.name, s.url = strings.TrimPrefix(section, "submodule."), valueOf(declared, section+".url")
			}
		}
		if valueOf(declared, "submodule."+s.name+".update") == "none" {
			// Terraform would read an empty directory as a module without resources.
			err = x.root.Remove(e.Path)
		} else {
			err = x.writeSubmodule(ctx, s, e.Path)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (x *export) writeSubmodule(ctx context.Context, s submodule, at string) error {
	clone, err := x.openSubmodule(ctx, s)
	if err != nil {
		return x.unlessSkipped(contentError(ctx, "submodule", at, err))
	}
	defer clone.Close()
	inner := &export{top: x.top, clone: clone, root: x.root, commit: s.commit, prefix: at}
	err = inner.run(ctx)
	x.links, x.size = append(x.links, inner.links...), x.size+inner.size
	x.incomplete = x.incomplete || inner.incomplete
	return err
}

// openSubmodule returns a repository that has the submodule's commit.
func (x *export) openSubmodule(ctx context.Context, s submodule) (*Clone, error) {
	if s.url == "" {
		return nil, errors.New(".gitmodules has no URL for it; add one, or remove it with `git rm --cached`")
	}
	if !x.top.cmd.owned {
		return x.openUserSubmodule(ctx, s)
	}
	source, err := x.top.cmd.sourceOf(ctx, resolveAddress(x.clone.cmd.remoteURL(), s.url))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.url, err)
	}
	clone, err := x.top.cachedSubmodule(ctx, source, s.commit, nil)
	if err != nil && source.Auth.Header == nil {
		err = withListingAdvice(err)
	}
	return clone, err
}

// openUserSubmodule prefers the user's own copy, and otherwise fetches with the user's credentials.
func (x *export) openUserSubmodule(ctx context.Context, s submodule) (*Clone, error) {
	if clone := initializedSubmodule(ctx, x.clone.cmd, s); clone != nil {
		return clone, nil
	}
	remotes, err := x.clone.cmd.settings(ctx, `^remote\..*\.url$`)
	if err != nil {
		return nil, err
	}
	// CI checkouts store their token in the repository's configuration, scoped to the forge's URL.
	scoped, err := x.top.cmd.settings(ctx, `^((http|credential|url)\..+\..+|core\.sshcommand)$`, "--local", "--includes")
	if err != nil {
		return nil, err
	}
	address := resolveAddress(cmp.Or(valueOf(remotes, "remote."+x.clone.cmd.remote+".url"), x.clone.cmd.dir), s.url)
	clone, err := x.top.cachedSubmodule(ctx, Source{URL: address}, s.commit, scoped)
	if err == nil {
		return clone, nil
	}
	if u := parseAddress(address); u != nil && u.Scheme == "ssh" {
		if clone, err := x.top.cachedSubmodule(ctx, Source{URL: overHTTP(u)}, s.commit, scoped); err == nil {
			return clone, nil
		}
	}
	return nil, fmt.Errorf("%w; run `git submodule update --init --recursive` first, or give git credentials for it", err)
}

// initializedSubmodule returns the checkout's own copy of a submodule if it has the commit.
func initializedSubmodule(ctx context.Context, checkout *runner, s submodule) *Clone {
	dir := filepath.Join(checkout.dir, s.path)
	if _, err := os.Lstat(filepath.Join(dir, ".git")); err != nil {
		return nil
	}
	clone, err := Existing(ctx, dir, Access{})
	if err != nil {
		return nil
	}
	if !clone.objects.hasCommit(ctx, s.commit) {
		clone.Close()
		return nil
	}
	clone.cmd.token = checkout.token
	return clone
}

func (s *objectStore) hasCommit(ctx context.Context, commit string) bool {
	o, err := s.cat.info(ctx, commit)
	return err == nil && o.kind == "commit"
}

// cachedSubmodule fetches a commit into a bare repository inside c's git directory. The URL may
// hold a token, so it is passed in the environment and never stored. Anonymous sources have their
// own cache: a repository that is no longer allowed is not served from an earlier fetch.
func (c *Clone) cachedSubmodule(ctx context.Context, source Source, commit string, extra []setting) (*Clone, error) {
	key := sha256.Sum256(fmt.Appendf(nil, "%s %t", withoutUserInfo(source.URL), source.Auth.Header != nil))
	dir := filepath.Join(c.repo.gitDir(), "chant-submodules", fmt.Sprintf("%x", key[:16]))
	env := withSettings(c.cmd.env, append(slices.Clip(extra), setting{"remote.origin.url", source.URL}))
	clone := &Clone{cmd: &runner{
		program: c.cmd.program, dir: dir, remote: "origin", owned: c.cmd.owned, token: c.cmd.token,
		auth: Auth{Header: source.Auth.Header, Refused: source.Auth.Refused, Allowed: c.cmd.auth.Allowed},
		env:  append(env, "GIT_DIR="+dir, "GIT_PROTOCOL_FROM_USER=0"), // as `git submodule` sets it
	}}
	clone.cmd.url.Store(&source.URL)
	lock, _ := c.submodules.LoadOrStore(dir, new(sync.Mutex))
	mu, _ := lock.(*sync.Mutex)
	mu.Lock()
	defer mu.Unlock()
	if _, err := os.Stat(filepath.Join(dir, "objects")); err != nil {
		if err := c.cmd.initBare(ctx, dir, commit); err != nil {
			return nil, err
		}
	}
	if err := clone.prepare(ctx); err != nil {
		return nil, err
	}
	if err := clone.fetcher.fetchPinned(ctx, commit); err != nil {
		clone.Close()
		return nil, fmt.Errorf("%s: %w", source.URL, err)
	}
	return clone, nil
}

func (f *fetcher) fetchPinned(ctx context.Context, commit string) error {
	if f.objects.hasCommit(ctx, commit) {
		return nil
	}
	err := f.fetch(ctx, []string{"+" + commit + ":refs/pinned/" + commit})
	if errors.Is(err, ErrUnknownRevision) { // some servers give only what a ref names
		err = f.fetch(ctx, []string{originRefspec, "+refs/tags/*:refs/tags/*"})
	}
	if err == nil && !f.objects.hasCommit(ctx, commit) {
		err = fmt.Errorf("commit %s was not found; push it", commit)
	}
	return err
}
