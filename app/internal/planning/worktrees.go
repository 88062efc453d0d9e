package planning

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stage"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
)

// worktrees are the files the members of one phase run in, each member its own copy of
// what its code may write to: the code of one can't change what another plans or
// applies, and no apply runs where a plan's code ran before. All else of the
// commit they see in the one checkout, read-only, where the planner can show it to
// them; where it can't, they have copies of that too.
type worktrees struct {
	planner engine.Planner
	from    string // directory of a Checkout
	dir     string // of the copies, private to the phase
	// written is the directory of the planning phase's copies, or empty. See takeWritten.
	written string

	mu   sync.Mutex          // one copy at a time: the first member starts while the next is copied
	made map[string][]string // by member, what it has of its own
}

// newWorktrees makes the directory of a phase that is called once by that name.
func newWorktrees(st *stage.Stage, c *repository.Checkout, planner engine.Planner, runDir, phase string) (*worktrees, error) {
	t := &worktrees{planner: planner, from: c.Dir, dir: filepath.Join(runDir, phase+"-"+st.NewID()+savedByDriver), made: map[string][]string{}}
	if err := repository.MakeDir(t.dir); err != nil {
		return nil, fmt.Errorf("creating the directory of worktrees: %w", err)
	}
	return t, nil
}

// prepare puts a member's files where it runs and says so in its target: its own
// worktree, made when it is first asked for. projectDir is relative to it.
func (t *worktrees) prepare(target *engine.Target, projectDir string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	dir := filepath.Join(t.dir, SafeName(target.Member))
	own, made := t.made[target.Member]
	if !made {
		var err error
		if own, err = t.copy(target, projectDir, dir); err != nil {
			_ = os.RemoveAll(dir)
			return fmt.Errorf("creating the worktree of %s: %w", target.Member, err)
		}
		t.made[target.Member] = own
	}
	target.Worktree, target.ProjectDir = dir, filepath.Join(dir, filepath.FromSlash(projectDir))
	if !slices.Contains(own, ".") {
		target.Base, target.Own = t.from, own
	}
	return nil
}

// prepareGroup puts all files where the members of a group run, in one worktree, and
// says so in their targets.
func (t *worktrees) prepareGroup(name string, targets []engine.Target, projectDir string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	dir := filepath.Join(t.dir, SafeName(name))
	if _, made := t.made[name]; !made {
		err := git.CopyWorktree(t.from, dir, ".")
		if err == nil {
			err = t.takeWritten(name, dir)
		}
		if err != nil {
			_ = os.RemoveAll(dir)
			return fmt.Errorf("creating the worktree of %s: %w", name, err)
		}
		t.made[name] = []string{"."}
	}
	for i := range targets {
		targets[i].Worktree, targets[i].ProjectDir = dir, filepath.Join(dir, filepath.FromSlash(projectDir))
	}
	return nil
}

// copy makes the member's own directories, with what its plan wrote there.
func (t *worktrees) copy(target *engine.Target, projectDir, dir string) ([]string, error) {
	own, err := t.planner.Own(t.from, projectDir, target.Root)
	if err != nil {
		return nil, err
	}
	if err := git.CopyWorktree(t.from, dir, own...); err != nil {
		return own, err
	}
	if err := t.takeWritten(target.Member, dir); err != nil {
		return nil, fmt.Errorf("copying the files that its plan wrote: %w", err)
	}
	return own, nil
}

// remove removes a member's worktree, which nothing more runs in.
func (t *worktrees) remove(member string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, made := t.made[member]; made {
		delete(t.made, member)
		// What is left goes with the run's directory.
		_ = git.RemoveWorktree(filepath.Join(t.dir, SafeName(member)))
	}
}
