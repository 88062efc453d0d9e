package planning

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
)

// worktrees gives each member a private copy of its writable files, so that it cannot affect
// another member or a later apply. The rest of the checkout is shared read-only if the sandbox
// allows, and copied otherwise.
type worktrees struct {
	planner engine.Planner
	from    string // directory of a Checkout
	dir     string // holds the copies; one for planning, another for applying

	mu   sync.Mutex          // serialises copies, so that the first member can start early
	made map[string][]string // private directories, by member
	uses int                 // counts the worktrees of roots with hooks, to name them
}

// newWorktrees creates a directory for the worktrees of a planning or an applying phase.
func newWorktrees(st *stage.Stage, c *repository.Checkout, planner engine.Planner, runDir, phase string) (*worktrees, error) {
	t := &worktrees{planner: planner, from: c.Dir, dir: filepath.Join(runDir, phase+"-"+st.NewID()), made: map[string][]string{}}
	if err := repository.MakeDir(t.dir); err != nil {
		return nil, fmt.Errorf("creating the directory of worktrees: %w", err)
	}
	return t, nil
}

// prepare sets the target's worktree, creating it on first use. projectDir is relative to it.
func (t *worktrees) prepare(target *engine.Target, projectDir string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	dir := filepath.Join(t.dir, SafeName(target.Member), target.CheckoutName)
	own, made := t.made[target.Member]
	if target.Root.Hooks.Any() { // use a fresh copy, because the driver finds what hooks write by comparing with the commit
		t.uses++
		dir = filepath.Join(t.dir, SafeName(target.Member), strconv.Itoa(t.uses), target.CheckoutName)
		made = false
	}
	if !made {
		var err error
		if own, err = t.copy(target, projectDir, dir); err != nil {
			_ = os.RemoveAll(dir)
			return fmt.Errorf("creating the worktree of %s: %w", target.Member, err)
		}
		t.made[target.Member] = own
	}
	target.Worktree = dir
	target.ProjectDir = filepath.Join(dir, filepath.FromSlash(projectDir))
	if !slices.Contains(own, ".") {
		target.Base = t.from
		target.Own = own
	}
	return nil
}

// prepareGroup gives all targets of a group one complete worktree.
func (t *worktrees) prepareGroup(name string, targets []engine.Target, projectDir string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	dir := filepath.Join(t.dir, SafeName(name))
	if _, made := t.made[name]; !made {
		if err := git.CopyWorktree(t.from, dir, "."); err != nil {
			_ = os.RemoveAll(dir)
			return fmt.Errorf("creating the worktree of %s: %w", name, err)
		}
		t.made[name] = []string{"."}
	}
	for i := range targets {
		targets[i].Worktree = dir
		targets[i].ProjectDir = filepath.Join(dir, filepath.FromSlash(projectDir))
	}
	return nil
}

// copy copies the directories that a member may write to, and returns them.
func (t *worktrees) copy(target *engine.Target, projectDir, dir string) ([]string, error) {
	own, err := t.planner.Own(t.from, projectDir, target.Root)
	if err := cmp.Or(err, repository.MakeDir(filepath.Dir(dir))); err != nil {
		return nil, err
	}
	if target.Git != nil {
		own = []string{"."}
	}
	return own, git.CopyWorktree(t.from, dir, own...)
}

// remove deletes a member's worktree.
func (t *worktrees) remove(member string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, made := t.made[member]; made {
		delete(t.made, member)
		// Leftovers are deleted with the run directory.
		_ = git.RemoveWorktree(filepath.Join(t.dir, SafeName(member)))
	}
}
