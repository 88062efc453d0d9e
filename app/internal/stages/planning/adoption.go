package planning

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/app/internal/stages/planning/statecheck"
	"github.com/chant-bot/chant/engine/drivers/parallel"
	"github.com/chant-bot/chant/engine/report"
)

// adopted reads the states of the roots that a pull request declares for the first time, although their code is already
// on its base branch. Reviewers can then see whether chant has found the existing state.
func (p *planner) adopted(ctx context.Context, members []*member) ([]report.RootState, error) {
	in := p.in
	config := p.in.Project.Config
	if in.Onto == "" || config == nil {
		return nil, nil
	}
	files, err := in.Client.Clone.ChangedFiles(ctx, in.Onto, in.Checkout.Commit)
	if err != nil || !slices.Contains(files, config.File) {
		return nil, err
	}
	before, err := in.scope.Scanner.At(ctx, in.Onto)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, m := range members {
		scan := in.scope.Roots[m.name]
		if scan == nil {
			continue
		}
		if before != nil && before.HasRoot(m.name, in.scope.StateOf(m.name)) {
			continue
		}
		code := scanning.AnchorOf(in.Project, in.Project.Roots[m.name])
		if scan.Unit != nil {
			code = in.scope.HomeOf(m.name)
		}
		if found, err := in.Client.Clone.ObjectIDs(ctx, in.Onto, code); err != nil {
			return nil, err
		} else if len(found) > 0 {
			names = append(names, m.name)
		}
	}
	slices.Sort(names)
	return p.readStates(ctx, names)
}

// ReadStates reads the states of some roots, and changes none. The session must be open for planning.
func (s *Session) ReadStates(ctx context.Context, roots []string) ([]report.RootState, error) {
	return (&planner{Session: s, outputs: s.Outputs()}).readStates(ctx, roots)
}

func (p *planner) readStates(ctx context.Context, roots []string) ([]report.RootState, error) {
	if len(roots) == 0 {
		return nil, nil
	}
	rows := make([]report.RootState, len(roots))
	listed := map[string]bool{}
	var jobs []func()
	for i, name := range roots {
		root := p.in.Project.Roots[name]
		backend := fmt.Sprintf("%q %q %q", root.Dir, root.BackendConfig, root.EnvVars)
		first := !listed[backend] // list the workspaces only once for each backend
		listed[backend] = true
		p.outputs.ofUnitDependencies(ctx, name) // read these first, because the reads below use the same worktrees
		jobs = append(jobs, func() { rows[i] = p.readState(ctx, name, first) })
	}
	var started atomic.Int64
	parallel.Each(p.Parallel(), jobs, func(read func()) {
		p.Progress(fmt.Sprintf("reading state %d of %d in %s", started.Add(1), len(roots), p.in.Env.Name))
		read()
	})
	return rows, ctx.Err()
}

func (p *planner) readState(ctx context.Context, name string, listWorkspaces bool) report.RootState {
	root := p.in.Project.Roots[name]
	location := p.Scope.Roots[name].State
	row := report.RootState{Root: name, State: p.StateOf(name), Guess: root.StateGuesses()}
	if location.Backend() == "remote" {
		row.Problem = "not read, because init can create a workspace in this backend; run terraform state list in the root's directory instead"
		return row
	}
	found, err := p.readStored(ctx, name, listWorkspaces)
	if found.Stored != nil && err == nil {
		row.Resources = &found.Stored.Resources
		row.Undeclared, err = p.Scope.UndeclaredWorkspaces(name, found.Stored.Workspaces)
		if found.Stored.Empty && err == nil && !p.Scope.Roots[name].Empty {
			row.Problem, err = statecheck.UnconfirmedGuess(ctx, p.Scope, root)
		}
	}
	if err != nil {
		row.Problem = strings.TrimSpace(p.Words(ctx, err))
	}
	return row
}
