package scanning

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/project"
)

// Scanner scans one project for one environment, at any commit. Scan needs only Env and Kinds.
type Scanner struct {
	Env   project.Env
	Kinds kinds.Registry

	Client  *repository.Client
	Project string
	// Checkout is the commit that is planned. It may be nil, except for AtIfChanged.
	Checkout *repository.Checkout
	// RunDir receives the temporary checkouts of other commits.
	RunDir string

	earlier map[string]*Scan // by commit

	anchorsMu sync.Mutex
	anchors   map[string]map[string]bool // by commit
}

// Cached returns what At has returned for a commit. tried is false if At was not called for it.
func (sc *Scanner) Cached(commit string) (_ *Scan, tried bool) {
	s, tried := sc.earlier[commit]
	return s, tried
}

// AnchorsAt returns the paths that identify the roots of a commit; see AnchorOf. It is safe for concurrent use.
func (sc *Scanner) AnchorsAt(ctx context.Context, commit string) (_ map[string]bool, err error) {
	sc.anchorsMu.Lock()
	defer sc.anchorsMu.Unlock()
	if sc.anchors == nil {
		sc.anchors = map[string]map[string]bool{}
	}
	if sc.anchors[commit] == nil {
		sc.anchors[commit], err = sc.readAnchors(ctx, commit)
	}
	return sc.anchors[commit], err
}

func (sc *Scanner) readAnchors(ctx context.Context, commit string) (map[string]bool, error) {
	found := map[string]bool{}
	if _, err := sc.Client.Declaration(ctx, commit); repository.ForUser(err) != nil { // this check is cheaper than a checkout
		return found, nil //nolint:nilerr // it declares nothing
	}
	return found, sc.WithCommit(ctx, commit, func(s *Scan) error {
		if s != nil {
			for _, root := range s.Project.Roots {
				found[AnchorOf(s.Project, root)] = true
			}
		}
		return nil
	})
}

// AtIfChanged is like At, but returns nil if no file for which matters is true differs from the planned commit.
func (sc *Scanner) AtIfChanged(ctx context.Context, commit string, matters func(file string) bool) (*Scan, error) {
	files, err := sc.Client.Clone.ChangedFiles(ctx, commit, sc.Checkout.Commit)
	if err != nil || !slices.ContainsFunc(files, matters) {
		return nil, err
	}
	return sc.At(ctx, commit)
}

// At returns the project at another commit, or nil if that has no valid declaration of it. The result is cached, and
// its files are no longer on disk.
func (sc *Scanner) At(ctx context.Context, commit string) (_ *Scan, err error) {
	if sc.earlier == nil {
		sc.earlier = map[string]*Scan{}
	}
	if sc.earlier[commit] == nil {
		err = sc.WithCommit(ctx, commit, func(s *Scan) error {
			sc.earlier[commit] = s
			return nil
		})
	}
	return sc.earlier[commit], err
}

// Scan scans a project of a checkout.
func (sc *Scanner) Scan(c *repository.Checkout, p project.Project) (*Scan, error) {
	tree := repository.TreeOf(c)
	env := sc.Env
	steps := make(map[string]project.Step, len(p.Roots))
	for _, component := range p.Components {
		for _, step := range component.Steps() {
			steps[step.RootOf()] = step
		}
	}
	s := &Scan{Checkout: c, Project: p, Steps: map[stepref.ID]*StepInputs{}, Tree: tree}
	s.ByName = sync.OnceValue(func() map[string]stepref.Ref { return membersByName(p) })
	if err := s.watchFailures(); err != nil {
		return nil, err
	}
	names := slices.Sorted(maps.Keys(p.Roots))
	requests := make([]tfscan.Request, len(names))
	for i, name := range names {
		values, unresolved, err := project.Resolve(steps[name], project.Inputs{Env: env.Name, Vars: env.Vars})
		if err != nil {
			return nil, err
		}
		req := tfscan.Request{ProjectDir: p.Dir, Root: s.Root(name), Vars: stepref.Vars(values)}
		for _, read := range unresolved {
			if len(read.Path) > 1 && read.Path[0] == "vars" {
				req.Unknown = append(req.Unknown, read.Path[1])
			}
		}
		requests[i] = req
	}
	roots, err := tree.ScanAll(requests)
	if err != nil {
		return nil, err
	}
	s.Roots = make(map[string]*tfscan.Root, len(names))
	s.Requests = make(map[string]*tfscan.Request, len(names))
	for i, name := range names {
		s.Roots[name] = roots[i]
		s.Requests[name] = &requests[i]
	}
	repository.SaveScans(c)
	return s, sc.scanSteps(s)
}

// WithCommit calls use with the project as another commit has it, or with nil if that
// commit has no valid declaration of it.
func (sc *Scanner) WithCommit(ctx context.Context, commit string, use func(*Scan) error) error {
	if err := repository.MakeDir(sc.RunDir); err != nil {
		return err
	}
	dir, err := os.MkdirTemp(sc.RunDir, "commit-")
	if err != nil {
		return err
	}
	defer func() { _ = git.RemoveWorktree(dir) }()
	var p project.Project
	checkout, release, err := repository.BorrowBeside(ctx, sc.Client, sc.Checkout, commit, filepath.Join(dir, "tree"))
	if err == nil {
		defer release()
		p, err = repository.FindProject(checkout.Workspace, sc.Project)
	}
	if repository.ForUser(err) != nil {
		return use(nil)
	}
	if err != nil {
		return err
	}
	s, err := sc.Scan(checkout, p)
	if err != nil {
		return err
	}
	return use(s)
}
