package deploying

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/recovery"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/pullenv"
	"github.com/chant-bot/chant/engine/run"
)

// PullEnvInput describes a pull request environment. The merge result is applied there without
// gates.
type PullEnvInput struct {
	Client  *repository.Client
	Number  int
	Project string // "" for the top-level project
	// Head is merged into BaseTip.
	Head, BaseTip string
	Dir           string
	Progress      func(line string)
	// Follow receives progress events, one at a time. It may be nil.
	Follow func(run.Event)
}

// pullEnv is the extra state of a pull request environment.
type pullEnv struct {
	in PullEnvInput
	planning.Instance

	mu    sync.Mutex
	taken map[string]bool // the states that the ledger has
}

// OpenPullEnv merges the pull request and selects the changed components, their dependents and all
// their dependencies. Nothing runs yet.
func OpenPullEnv(ctx context.Context, st *stage.Stage, in PullEnvInput) (*Deployment, graph.Selection, error) {
	d, err := openPullEnv(ctx, st, in)
	if err != nil {
		return nil, graph.Selection{}, err
	}
	mergeBase, err := in.Client.Clone.MergeBase(ctx, in.BaseTip, in.Head)
	if err != nil {
		return nil, graph.Selection{}, err
	}
	s, err := d.selectBetween(ctx, mergeBase, in.Head, d.policy.Paths)
	if err != nil || len(s.Waves) == 0 {
		return d, s, err
	}
	s, err = graph.WithUpstreams(d.Components(), s)
	return d, s, err
}

// openPullEnv opens a deployment whose roots all run in the workspace of the pull
// request.
func openPullEnv(ctx context.Context, st *stage.Stage, in PullEnvInput) (*Deployment, error) {
	name := pullenv.Name(in.Number)
	if err := ownCredentials(ctx, st, in.Client, name); err != nil {
		return nil, err
	}
	commit, _, conflicts, err := in.Client.Clone.MergeResult(ctx, in.BaseTip, in.Head)
	if err != nil {
		return nil, err
	}
	if len(conflicts) > 0 {
		return nil, repository.Refusef("%s does not merge into %s: conflict in %s; merge or rebase the branch and push", project.Short(in.Head), project.Short(in.BaseTip), strings.Join(conflicts, ", "))
	}
	declared, err := in.declaredAtBase(ctx)
	if err != nil {
		return nil, err
	}
	checkout, err := in.Client.Checkout(ctx, commit, filepath.Join(in.Dir, "tree"))
	if err != nil {
		return nil, err
	}
	declared = append(declared, checkout.Workspace)
	own := &pullEnv{in: in, Instance: planning.Instance{Protected: declaredRoots(declared)}, taken: map[string]bool{}}
	policy := guards.PolicyOf(declared[0].Declaration, project.Env{Name: name, DeclaredAt: in.BaseTip})
	d, err := deploymentOf(ctx, st, DeployInput{
		Client: in.Client, Commit: commit, Project: in.Project, Env: name, Dir: in.Dir, Progress: in.Progress, Follow: in.Follow,
	}, policy, checkout, &own.Instance)
	if err != nil {
		return nil, err
	}
	d.own = own
	return d, nil
}

// mergedAt reopens the merge that a group was applied from.
func (d *Deployment) mergedAt(ctx context.Context, memo recovery.Memo) (*planning.Session, error) {
	in := d.own.in
	in.Head, in.BaseTip, in.Dir = memo.Head, memo.Base, filepath.Join(d.in.Dir, "group-"+d.session.NewID())
	made, err := openPullEnv(ctx, d.session.Stage, in)
	if err != nil {
		return nil, err
	}
	made.own.Protected = append(made.own.Protected, d.own.Protected...)
	return made.session, nil
}

// Deployed returns the components that the ledger lists as deployed from these commits.
func (in PullEnvInput) Deployed(ctx context.Context) ([]string, error) {
	entries, _, err := readPullEnv(ctx, in)
	var names []string
	for _, e := range pullenv.Standing(entries) {
		if e.Head == in.Head && e.Base == in.BaseTip {
			names = append(names, e.Component)
		}
	}
	return names, err
}

// declaredRoots are the roots of every project.
func declaredRoots(declared []*project.Workspace) []project.Root {
	var roots []project.Root
	for _, w := range declared {
		for _, p := range w.Projects {
			for _, name := range slices.Sorted(maps.Keys(p.Roots)) {
				roots = append(roots, p.Roots[name])
			}
		}
	}
	return roots
}

// ownCredentials requires separate credentials. Those of a declared environment are never used.
func ownCredentials(ctx context.Context, st *stage.Stage, client *repository.Client, env string) error {
	for _, kind := range []stage.CredentialKind{stage.ForPlan, stage.ForApply} {
		pairs, err := st.Credentials.For(ctx, client.Repo, env, kind)
		if err != nil {
			return fmt.Errorf("%s credentials of env %s: %w", kind, env, err)
		}
		if len(pairs) == 0 {
			return repository.Refusef("env %s has no %s credentials of its own, and those of a declared environment are never used for it; configure them (--credentials on the command line)", env, kind)
		}
	}
	return nil
}

// declaredAtBase returns the base branch's declaration, if any. An unreadable one is an error,
// since its states could not be protected.
func (in PullEnvInput) declaredAtBase(ctx context.Context) ([]*project.Workspace, error) {
	dir := filepath.Join(in.Dir, "base")
	defer os.RemoveAll(dir)
	checkout, err := in.Client.Checkout(ctx, in.BaseTip, dir)
	if errors.Is(err, project.ErrNoDeclaration) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading the base branch's declaration: %w", err)
	}
	return []*project.Workspace{checkout.Workspace}, nil
}

// admit refuses imports, which teardown would destroy. It records the state in the ledger before
// the apply, so that any machine can destroy it.
func (o *pullEnv) admit(ctx context.Context, d *Deployment, t *executor.Task) error {
	if t.Step().IsCommand() { // it leaves nothing to destroy
		return nil
	}
	for _, e := range t.Set.Document.EntriesOf(t.Member()) {
		if e.Importing {
			return repository.Refusef("root %s imports %s, which exists outside of %s and would be destroyed with it; import it when the pull request is merged", t.Member(), e.Address, d.in.Env)
		}
	}
	state, err := stateOf(t)
	if err != nil || o.Destroy {
		return err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.taken[state] {
		return nil
	}
	err = writePullEnv(ctx, d.session.Stage, o.in, pullenv.Entry{
		Component: t.Component.Name, Root: t.Member(), State: state, Head: o.in.Head, Base: o.in.BaseTip,
		DependsOn: t.Component.Dependencies(),
	})
	if err == nil {
		o.taken[state] = true
	}
	return err
}

// stateOf names the state of a planned root.
func stateOf(t *executor.Task) (string, error) {
	place := t.Set.Members[t.Member()].Planned.State
	if place == "" {
		return "", fmt.Errorf("cannot determine the state location of root %s", t.Member())
	}
	d, err := digest.Of("pull-env-state", digest.StringOf(place))
	return d.String(), err
}

// writePullEnv appends one line of the environment, stamped now.
func writePullEnv(ctx context.Context, st *stage.Stage, in PullEnvInput, e pullenv.Entry) error {
	e.Timestamp = gate.Timestamp(st.Now())
	path := pullenv.Path(project.LedgerPrefix(in.Project), in.Number)
	return repository.Pushed(in.Client.Ledger.Update(ctx, "State of a pull request's environment", func(*ledger.Snapshot) ([]ledger.File, error) {
		return []ledger.File{{Path: path, Content: e.Line(), Append: true}}, nil
	}))
}

// readPullEnv returns the environment's ledger lines and the number of unreadable ones.
func readPullEnv(ctx context.Context, in PullEnvInput) ([]pullenv.Entry, int, error) {
	snap, err := in.Client.Ledger.Snapshot(ctx)
	if err != nil {
		return nil, 0, err
	}
	data, _, err := snap.Read(pullenv.Path(project.LedgerPrefix(in.Project), in.Number))
	if err != nil {
		return nil, 0, err
	}
	entries, skipped := pullenv.Parse(data)
	return entries, skipped, nil
}
