package repository

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/project"
)

// Checkout is one commit's files on disk and its workspace. The directory has no .git, and child
// processes never write to it.
type Checkout struct {
	Dir, Commit string
	Workspace   *project.Workspace

	tree  *tfscan.Tree
	scans scanFile
}

// TreeOf returns a checkout's Terraform files, which its projects parse only once.
func TreeOf(c *Checkout) *tfscan.Tree {
	if c.tree == nil {
		return tfscan.NewTree(os.DirFS(c.Dir))
	}
	return c.tree
}

// Unpacked returns a Checkout of a directory that does not belong to a commit.
func Unpacked(dir string, w *project.Workspace) *Checkout {
	return &Checkout{Dir: dir, Workspace: w, tree: tfscan.NewTree(os.DirFS(dir))}
}

// FindProject returns the workspace project with a name.
func FindProject(w *project.Workspace, projectName string) (project.Project, error) {
	for _, p := range w.Projects {
		if p.ProjectName == projectName {
			return p, nil
		}
	}
	return project.Project{}, Refusef("workspace member %q is not declared at this commit", projectName)
}

// Checkout writes the files of commit under dir and reads the workspace.
func (s *Client) Checkout(ctx context.Context, commit, dir string) (*Checkout, error) {
	if err := MakeDir(filepath.Dir(dir)); err != nil {
		return nil, fmt.Errorf("checking out %s: %w", commit, err)
	}
	if err := s.Clone.Worktree(ctx, commit, dir); err != nil {
		return nil, err
	}
	return s.load(commit, dir, tfscan.Known{})
}

// Borrow is Client.Checkout for work that applies nothing. It reuses the files and parsed code of an earlier checkout.
// Unless there is an error, the caller must call release, which removes dir.
func Borrow(ctx context.Context, s *Client, commit, dir string) (c *Checkout, release func(), err error) {
	return BorrowBeside(ctx, s, nil, commit, dir)
}

// BorrowBeside is Borrow, but shares the parsed code that another checkout has in memory. other may be nil.
func BorrowBeside(ctx context.Context, s *Client, other *Checkout, commit, dir string) (c *Checkout, release func(), err error) {
	if err := MakeDir(filepath.Dir(dir)); err != nil {
		return nil, nil, fmt.Errorf("checking out %s: %w", commit, err)
	}
	scans := cmp.Or(other, &Checkout{}).scans
	var reading sync.WaitGroup
	if scans.cache == nil {
		reading.Go(func() { scans = s.readScans() })
	}
	files, err := s.Clone.Borrow(ctx, commit, dir)
	if reading.Wait(); err != nil {
		return nil, nil, err
	}
	release = func() {
		_ = files.Release() // what is left goes with the run's directory
		scans.wait()
	}
	if c, err = s.load(commit, dir, tfscan.Known{Dirs: files.Dirs, Files: files.Files, Scans: scans.cache}); err != nil {
		release()
		return nil, nil, err
	}
	c.scans = scans
	return c, release, nil
}

func (s *Client) load(commit, dir string, known tfscan.Known) (*Checkout, error) {
	if err := os.Chmod(dir, 0o700); err != nil { //nolint:gosec // a directory
		return nil, fmt.Errorf("checking out %s: %w", commit, err)
	}
	workspace, err := tfscan.Load(dir, declare.Options{Dirs: known.Dirs, Files: known.Files})
	if err != nil {
		return nil, err
	}
	for _, p := range workspace.Projects {
		for i, c := range p.Components {
			p.Components[i], err = c.WithArtifacts()
			if err != nil {
				return nil, err
			}
		}
	}
	return &Checkout{Dir: dir, Commit: commit, Workspace: workspace, tree: known.Tree(os.DirFS(dir))}, nil
}

// Declaration reads the declaration as commit has it, without a checkout.
func (s *Client) Declaration(ctx context.Context, commit string) (*project.Declaration, error) {
	return loadDeclaration(ctx, s, commit, func(string, []byte) {})
}

// loadDeclaration passes each file that it reads to seen.
func loadDeclaration(ctx context.Context, s *Client, commit string, seen func(name string, data []byte)) (*project.Declaration, error) {
	watched := func(read func(name string) ([]byte, bool, error)) func(string) ([]byte, bool, error) {
		return func(name string) ([]byte, bool, error) {
			data, found, err := read(name)
			if found {
				seen(name, data)
			}
			return data, found, err
		}
	}
	d, err := declare.LoadLinked(
		watched(func(name string) ([]byte, bool, error) { return s.Clone.ReadFile(ctx, commit, name) }),
		watched(func(name string) ([]byte, bool, error) { return readLinked(ctx, s.Clone, commit, name) }),
	)
	if err != nil {
		return nil, err
	}
	d.DefaultBranch, d.Commit = s.DefaultBranch, commit
	d.OnServer = IsServer(s)
	return d, nil
}

// MakeDir creates a directory that the sandbox user can traverse but not list.
func MakeDir(dir string) error { return os.MkdirAll(dir, 0o711) } //nolint:gosec // a directory
