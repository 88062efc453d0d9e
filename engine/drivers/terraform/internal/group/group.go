// Package group plans and applies several roots in one Terraform run. It generates a root that calls each
// member as a module, joins the members' states, and splits the result again. A journal lets it finish after a
// crash.
package group

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/sealed"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/statelock"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/workdir"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
	"github.com/chant-bot/chant/engine/project"
)

// Grouper implements engine.Grouper.
type Grouper struct {
	Opener *workdir.Opener
	key    sealed.Key
	// AfterStep is called after each step of an apply, so that tests can crash there.
	AfterStep func(step string)

	// CheckpointEvery is how often the members' states are stored during an apply.
	CheckpointEvery time.Duration
}

var _ engine.Grouper = (*Grouper)(nil)

// group has the open directories of a group and its members.
type group struct {
	g       *Grouper
	t       engine.GroupTarget
	root    *workdir.Workdir // the generated root
	members []*member
	// sink may be nil.
	sink   engine.Sink
	names  *strings.Replacer
	joined digest.Value // the members' states, while planning
	// keepRoot stops close from deleting the generated root, which may hold a state.
	keepRoot bool
	// readsSecret marks, by name, the members whose values may derive from a sensitive output.
	readsSecret map[string]bool
}

// member is one member of an opened group.
type member struct {
	engine.GroupMember
	index int
	// id is the name of its module call.
	id   string
	w    *workdir.Workdir
	hold *statelock.Hold

	downloads []plans.Download
}

var groupName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$`)

// checkGroup rejects an invalid target. An error here is a bug in the caller.
func checkGroup(t engine.GroupTarget) error {
	fail := func(format string, args ...any) error {
		return fmt.Errorf("opening the group %s: %s", t.Group, fmt.Sprintf(format, args...))
	}
	if !groupName.MatchString(t.Group) || len(t.Members) == 0 {
		return fail("want a one-word name and at least one member")
	}
	var before []string
	for _, m := range t.Members {
		first := t.Members[0].Target
		switch {
		case m.Target.Worktree != first.Worktree || m.Target.ProjectDir != first.ProjectDir || m.Target.Base != "":
			return fail("its members do not share a complete worktree")
		case !slices.Equal(m.Target.Credentials, first.Credentials):
			return fail("its members have different credentials")
		case slices.Contains(before, m.Target.Member):
			return fail("it has the member %s twice", m.Target.Member)
		case m.Target.Destroy:
			return fail("%s is to be destroyed, which a group cannot do", m.Target.Member)
		}
		for _, r := range m.Reads {
			if !slices.Contains(before, r.Member) || len(r.Path) == 0 {
				return fail("%s reads the output %s of %s, which is not an earlier member", m.Target.Member, r.Output, r.Member)
			}
		}
		for _, name := range m.After {
			if !slices.Contains(before, name) {
				return fail("%s comes after %s, which is not an earlier member", m.Target.Member, name)
			}
		}
		before = append(before, m.Target.Member)
	}
	return nil
}

// open opens the members' directories and makes that of the generated root. The
// caller must close the group. planned is the engine of a saved plan, or empty.
func (g *Grouper) open(ctx context.Context, t engine.GroupTarget, planned string, sink engine.Sink) (*group, error) {
	if err := checkGroup(t); err != nil {
		return nil, err
	}
	grp := &group{g: g, t: t}
	var names []string
	for i, m := range t.Members {
		id := fmt.Sprintf("m%d", i+1)
		names = append(names, "module."+id+".", m.Target.Member+": ", states.OutputName(id, ""), m.Target.Member+": ")
		grp.members = append(grp.members, &member{GroupMember: m, index: i, id: id})
	}
	grp.names = strings.NewReplacer(names...)
	if sink != nil {
		sink = withoutGroupingWarnings(sink)
		var mu sync.Mutex
		grp.sink = func(line string) {
			mu.Lock()
			defer mu.Unlock()
			sink(grp.names.Replace(line))
		}
	}
	if err := grp.openDirs(ctx, planned); err != nil {
		grp.close()
		return nil, err
	}
	return grp, nil
}

func (grp *group) openDirs(ctx context.Context, planned string) error {
	if err := grp.makeRoot(); err != nil {
		return err
	}
	first := grp.t.Members[0].Target
	var err error
	for _, m := range grp.members {
		// Locking the same directory twice would block forever.
		if grp.sharesDir(m) {
			continue
		}
		target := m.Target
		target.RunDir = filepath.Join(grp.t.RunDir, "members", m.id)
		target.Ready = nil
		m.w, err = grp.g.Opener.OpenWith(ctx, target, planned)
		if err != nil {
			return err
		}
		m.w.Backend.Grouped = true
	}
	grp.root, err = grp.g.Opener.OpenWith(ctx, engine.Target{
		Member: grp.t.Group, Env: first.Env, Project: first.Project,
		Root: project.Root{
			Name: grp.t.Group, Dir: layout.ComposeDir + "/" + grp.t.Group, Workspace: first.Root.Workspace, File: layout.ComposeDir,
			BackendConfig: map[string]string{"path": grp.statePath(), "workspace_dir": grp.stateDir()},
			Parallelism:   grp.parallelism(),
		},
		ProjectDir: first.ProjectDir, Worktree: first.Worktree, RunDir: grp.t.RunDir, Credentials: first.Credentials, Ready: grp.t.Ready,
		PlanOnly: first.PlanOnly, OtherIdentity: first.OtherIdentity,
	}, grp.members[0].w.TF.Engine)
	if err != nil {
		return err
	}
	grp.root.TF.ExtraWritable = []string{grp.stateDir()}
	for _, m := range grp.members {
		if m.w != nil {
			grp.root.TF.Secrets.Add(m.w.TF.Secrets.Values)
		}
	}
	return nil
}

// sharesDir reports whether an earlier member has the same directory.
func (grp *group) sharesDir(m *member) bool {
	for _, other := range grp.members {
		if other == m {
			return false
		}
		if filepath.Clean(other.Target.Root.Dir) == filepath.Clean(m.Target.Root.Dir) {
			return true
		}
	}
	return false
}

// makeRoot creates an empty directory for the generated root.
func (grp *group) makeRoot() error {
	project, err := os.OpenRoot(grp.t.Members[0].Target.ProjectDir)
	if err == nil {
		defer func() { _ = project.Close() }()
		dir := filepath.Join(layout.ComposeDir, grp.t.Group)
		err = errors.Join(project.RemoveAll(dir), project.MkdirAll(dir, 0o755), safefile.InheritOwner(project, layout.ComposeDir, dir))
	}
	if err == nil {
		err = errors.Join(os.MkdirAll(grp.t.RunDir, 0o711), grp.makeStateDir()) //nolint:gosec // the sandbox's user must reach files inside
	}
	if err != nil {
		return fmt.Errorf("creating the root of the group %s: %w", grp.t.Group, err)
	}
	return nil
}

func (grp *group) close() {
	for _, m := range grp.members {
		if m.w != nil {
			m.w.Close()
		}
	}
	if grp.root == nil {
		return
	}
	if !grp.root.TF.InUse() && !grp.keepRoot {
		_ = grp.root.TF.Tree.RemoveAll(grp.root.TF.Rel) // it holds the variables' values
	}
	grp.root.Close()
}

// stateDir holds the joined state during a plan or an apply.
func (grp *group) stateDir() string { return filepath.Join(grp.t.RunDir, "state") }

func (grp *group) makeStateDir() error { return os.MkdirAll(filepath.Dir(grp.statePath()), 0o711) } //nolint:gosec // the sandbox's user must reach the file

// statePath returns the file of the joined state.
func (grp *group) statePath() string {
	const name = "terraform.tfstate"
	if workspace := grp.t.Members[0].Target.Root.Workspace; workspace != "" && workspace != "default" {
		return filepath.Join(grp.stateDir(), workspace, name)
	}
	return filepath.Join(grp.stateDir(), name)
}

// each calls f for every member concurrently, within the driver's limit.
func (grp *group) each(f func(*member) error) error {
	slots := make(chan struct{}, max(grp.g.Opener.Host.Config.Parallel(), 1))
	if grp.g.Opener.Host.Config.Parallel() == 0 {
		slots = make(chan struct{}, len(grp.members))
	}
	errs := make([]error, len(grp.members))
	var wg sync.WaitGroup
	for i, m := range grp.members {
		wg.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			errs[i] = f(m)
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

// withMemberNames replaces the generated module names in Terraform's output with the members' names.
func (grp *group) withMemberNames(text string) string { return grp.names.Replace(text) }

// New returns a grouper whose journals are encrypted with key.
func New(o *workdir.Opener, key sealed.Key) (*Grouper, error) {
	if o.Host.Config.StateDir == "" || key.IsZero() {
		return nil, errors.New("creating a terraform grouper: it needs a state directory and a key, for the journals of its applies")
	}
	return &Grouper{Opener: o, key: key, AfterStep: func(string) {}, CheckpointEvery: checkpointInterval}, nil
}

// parallelism returns the lowest parallelism that a member sets, or 0.
func (grp *group) parallelism() (limit int) {
	for _, m := range grp.members {
		if own := m.Target.Root.Parallelism; own != 0 {
			limit = min(own, cmp.Or(limit, own))
		}
	}
	return limit
}
